//! The help texts, and the manual's command reference, which is generated from them. `UPDATE_EXPECT=1` rewrites it.

use expect_test::expect_file;
use test_support::sandbox;

use crate::help_text::{Help, command_reference};

const INTRODUCTION: &str = "\
# Commands

<!-- Generated from the help texts: UPDATE_EXPECT=1 cargo test -p maelstrom-cli manual:: -->

Run the program as `cargo workbench` in a clone, or as `maelstrom-workbench` once it is
[installed](guide/command-line.md#installing). After a command, `-h` prints its main options, and `--help` all of them.
Jepsen's SSH options, such as `--no-ssh`, are accepted by `test` and ignored.
";

const SCREEN_LINES: usize = 24;
const SCREEN_COLUMNS: usize = 80;

/// The commands that the overview does not list.
const UNLISTED: [&str; 1] = ["analyze"];
/// The commands that come first in the reference, and so describe the options that others share.
const MAIN: [&str; 2] = ["test", "check"];

#[test]
fn every_short_help_fits_on_a_screen_and_every_help_is_wrapped() {
    let sandbox = sandbox!();

    for command in commands().iter().map(String::as_str).chain(UNLISTED).chain([""]) {
        let short = sandbox.run(&format!("{command} -h")).stdout;
        let long = sandbox.run(&format!("{command} --help")).stdout;

        let after_usage = short.lines().skip_while(|line| !line.starts_with("Usage: ")).nth(1);
        assert_eq!(after_usage, Some(""), "the usage has to fit on one line: {short}");

        assert!(short.lines().count() <= SCREEN_LINES, "{short}");
        assert!(short == long || short.contains("see more with '--help'"), "{short}");

        for line in short.lines().chain(long.lines()) {
            assert!(line.chars().count() <= SCREEN_COLUMNS, "`{command}` prints: {line}");
        }
    }
}

#[test]
fn the_examples_have_only_options_that_exist() {
    let examples: Vec<String> = commands().iter().filter_map(|command| help(command).example).collect();
    assert!(examples.iter().any(|example| example.starts_with("test ")));

    for example in examples {
        // The words before `-h` are parsed, but nothing runs.
        assert_eq!(sandbox!().run(&format!("{example} -h")).status, 0, "{example}");
    }
}

#[test]
fn the_command_reference_matches_the_help_texts() {
    let mut commands = commands();
    commands.sort_by_key(|command| !MAIN.contains(&command.as_str()));

    let helps = commands.iter().map(|command| (command.as_str(), help(command))).collect();
    let page = format!("{INTRODUCTION}\n{}", command_reference(helps));

    expect_file![concat!(env!("CARGO_MANIFEST_DIR"), "/../docs/commands.md")].assert_eq(&page);
}

fn help(command: &str) -> Help {
    Help::parse(&sandbox!().run(&format!("{command} --help")).stdout)
}

/// Returns the commands that the overview lists.
fn commands() -> Vec<String> {
    help("").commands()
}
