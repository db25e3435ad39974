//! The commands of `docs/service-tutorial.md`, and the outputs that it shows. `examples.rs` tests its code.

mod reader;
mod shell;
mod steps;

use self::{
    reader::Reader,
    steps::{Command, Step},
};
use crate::page::Page;

fn steps_of_page() -> Vec<Step> {
    steps::parse(&Page::read("docs/service-tutorial.md").text)
}

fn commands(steps: &[Step]) -> impl Iterator<Item = &Command> {
    steps.iter().filter_map(|step| match step {
        Step::Run(command) => Some(command),
        Step::Edit => None,
    })
}

/// Compares the message of a failed test with the first failure on the page.
pub(crate) fn assert_shows_failure(message: &str) {
    let steps = steps_of_page();
    let test = commands(&steps).find(|command| command.fails()).unwrap();

    assert!(test.shows(message), "docs/service-tutorial.md has to show this failure:\n{message}");
}

#[test]
#[ignore = "run by `.ci/soak tutorial`, because it builds a new crate"]
fn a_reader_sees_what_the_page_shows() {
    let steps = steps_of_page();
    let mut reader = Reader::start();

    for step in &steps {
        reader.follow(step);
    }
    reader.finish();
}
