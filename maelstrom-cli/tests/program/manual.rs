//! The manual's command reference, generated from `--help`. `UPDATE_EXPECT=1` rewrites it.

use std::fmt::Write;

use expect_test::expect_file;
use test_support::sandbox;

const INTRODUCTION: &str = "\
# Commands

<!-- Generated from the help texts: UPDATE_EXPECT=1 cargo test -p maelstrom-cli manual:: -->

Run the program as `cargo workbench` in a clone, or as `maelstrom-workbench` once it is
[installed](guide/command-line.md#installing). See also its [exit codes](guide/command-line.md#exit-codes) and
[deprecated commands](upgrading.md#deprecated-and-still-working). Jepsen's SSH options, such as `--no-ssh`, are accepted
by `test` and ignored.

| Command | Purpose |
| --- | --- |
";

#[test]
fn the_command_reference_matches_the_help_texts() {
    let sandbox = sandbox!();
    let overview = sandbox.run("--help").stdout;
    let commands = overview.split("\n\n").find_map(|section| section.strip_prefix("Commands:\n")).unwrap();

    let mut index = INTRODUCTION.to_owned();
    let mut details = String::new();
    for (name, purpose) in commands.lines().map(columns).filter(|(name, _)| *name != "help") {
        let help = sandbox.run(&format!("{name} --help")).stdout;
        writeln!(index, "| [`{name}`](#{name}) | {purpose} |").unwrap();
        write!(details, "\n## {name}\n\n{}", markdown(&help)).unwrap();
    }

    expect_file![concat!(env!("CARGO_MANIFEST_DIR"), "/../docs/commands.md")].assert_eq(&(index + &details));
}

/// Converts a help text to Markdown, with a table for each group of options.
fn markdown(help: &str) -> String {
    let convert = |line: &str| {
        if let Some(usage) = line.strip_prefix("Usage: ") {
            format!("```text\n{usage}\n```\n")
        } else if line.starts_with(' ') {
            let (option, meaning) = columns(line);
            format!("| `{option}` | {meaning} |\n")
        } else if let Some(group) = line.strip_suffix(':') {
            format!("| {group} | Meaning |\n| --- | --- |\n")
        } else {
            format!("{line}\n")
        }
    };
    help.lines().map(convert).collect()
}

/// Splits a line into a name and its description. Brackets become parentheses, which cannot be taken for links.
fn columns(line: &str) -> (&str, String) {
    let (name, description) = line.trim().split_once("  ").expect(line);
    (name, description.trim().replace('[', "(").replace(']', ")"))
}
