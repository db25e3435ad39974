//! Tests that the command lines of earlier releases are still accepted.

use std::fs;

use clap::{Parser, error::ErrorKind};
use test_support::releases;

use crate::{
    Cli,
    arguments::{Plan, Test},
};

#[test]
fn released_command_lines_keep_their_meaning() {
    let parse = |line: &str| match Cli::try_parse_from(["workbench"].into_iter().chain(line.split(' '))) {
        Ok(cli) => format!("{cli:?}"),
        Err(error) => panic!("`{line}` is no longer accepted: {error}"),
    };

    for line in lines_of_all_releases("command_lines.txt") {
        let (left, right) = line.split_once(" == ").unwrap_or((&line, &line));
        assert_eq!(parse(left), parse(right), "{line}");
    }
}

#[test]
fn released_values_of_options_are_accepted() {
    for line in lines_of_all_releases("option_values.txt") {
        let (option, values) = line.split_once(' ').unwrap();
        for value in values.split(' ') {
            let test = Test::parse(&format!("--simulate {option} {value}"));
            assert_eq!(Plan::new(&test).err(), None);
        }
    }
}

#[test]
fn released_sets_of_options_are_accepted() {
    for line in lines_of_all_releases("option_sets.txt") {
        let test = Test::parse(&format!("--simulate {line}"));
        assert_eq!(Plan::new(&test).err(), None, "{line}");
    }
}

#[test]
fn help_and_version_are_displayed() {
    let kind = |argument| Cli::try_parse_from(["workbench", argument]).unwrap_err().kind();

    assert_eq!(["help", "--help", "-h"].map(kind), [ErrorKind::DisplayHelp; 3]);
    assert_eq!(["--version", "-V"].map(kind), [ErrorKind::DisplayVersion; 2]);
}

fn lines_of_all_releases(name: &str) -> Vec<String> {
    let files = releases::with(name).into_iter().map(|release| releases::data(release).join(name));
    let text: String = files.map(|file| fs::read_to_string(file).unwrap()).collect();

    text.lines().filter(|line| !line.is_empty() && !line.starts_with('#')).map(str::to_owned).collect()
}
