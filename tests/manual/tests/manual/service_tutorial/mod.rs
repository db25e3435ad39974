//! The commands of `docs/service-tutorial.md`, and the outputs that it shows. `examples.rs` tests its code.

mod reader;
mod shell;
mod steps;

use self::{
    reader::Reader,
    steps::{Command, Step},
};
use crate::page::Page;

/// Returns the steps on the reader's own machine, and those that need three more.
fn steps_of_page() -> [Vec<Step>; 2] {
    let page = Page::read("docs/service-tutorial.md");
    let (local, remote) = page.text.split_once("\n## Move to three machines\n").unwrap();

    [local, remote].map(steps::parse)
}

fn commands(steps: &[Step]) -> impl Iterator<Item = &Command> {
    steps.iter().filter_map(|step| match step {
        Step::Run(command) => Some(command),
        Step::Edit => None,
    })
}

/// Compares the message of a failed test with the first failure on the page.
pub(crate) fn assert_shows_failure(message: &str) {
    let [local, _] = steps_of_page();
    let test = commands(&local).find(|command| command.fails()).unwrap();

    assert!(test.shows(message), "docs/service-tutorial.md has to show this failure:\n{message}");
}

#[test]
#[ignore = "run by `.ci/soak tutorial`, because it builds a new crate"]
fn a_reader_sees_what_the_page_shows() {
    let [local, _] = steps_of_page();
    let mut reader = Reader::start();

    for step in &local {
        reader.follow(step);
    }
    reader.finish();
}

/// No test has those machines, but the two pages must not drift apart.
#[test]
fn the_commands_for_three_machines_are_those_of_the_guide() {
    let [_, remote] = steps_of_page();
    let guide = Page::read("docs/guide/machines.md");
    assert!(commands(&remote).next().is_some());

    for Command { text, .. } in commands(&remote) {
        assert!(guide.text.contains(&format!("{text}\n")), "the guide lacks:\n{text}");
    }
}
