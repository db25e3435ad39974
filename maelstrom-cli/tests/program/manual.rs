//! The help texts, and the manual's command reference, which is generated from them. `UPDATE_EXPECT=1` rewrites it.

use std::{collections::BTreeMap, fmt::Write};

use expect_test::expect_file;
use test_support::sandbox;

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
const DEPRECATED: [&str; 4] = ["sweep", "shrink", "show", "analyze"];
/// The commands that come first in the reference, and so describe the options that others share.
const MAIN: [&str; 2] = ["test", "check"];

/// The indentation of an option's description in `--help`.
const DESCRIPTION_INDENT: &str = "          ";

/// A command's `--help`, without its line breaks.
#[derive(Default)]
struct Help {
    summary: String,
    /// The text after the options.
    note: String,
    usage: String,
    example: Option<String>,
    options: Vec<Entry>,
}

/// An option, or a positional argument.
struct Entry {
    heading: String,
    /// `-w, --workload <NAME>`
    syntax: String,
    description: String,
}

#[test]
fn every_short_help_fits_on_a_screen_and_every_help_is_wrapped() {
    let sandbox = sandbox!();

    for command in commands().iter().map(String::as_str).chain(DEPRECATED).chain([""]) {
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
    let examples: Vec<String> = commands().iter().filter_map(|command| Help::read(command).example).collect();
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

    let links: Vec<String> = commands.iter().map(|command| format!("[`{command}`](#{command})")).collect();
    let mut page = format!("{INTRODUCTION}\nThe commands are {}.\n", links.join(", "));
    let mut described_at = BTreeMap::new();

    for command in &commands {
        let Help { summary, note, usage, options, .. } = Help::read(command);
        let summary = summary.trim_end_matches('.');
        write!(page, "\n## {command}\n\n{summary}.\n\n```text\n{usage}\n```\n").unwrap();

        let mut own = Vec::new();
        let mut shared: BTreeMap<&str, Vec<String>> = BTreeMap::new();
        for option in options {
            let owner = *described_at.entry(option.markdown()).or_insert(command);
            if owner == command {
                own.push(option);
            } else {
                shared.entry(owner).or_default().push(format!("`{}`", option.name()));
            }
        }

        write_options(&mut page, &own);
        for (owner, names) in shared {
            writeln!(page, "\nAs for [`{owner}`](#{owner}): {}.", names.join(", ")).unwrap();
        }
        if !note.is_empty() {
            writeln!(page, "\n### Notes\n\n{note}").unwrap();
        }
    }

    expect_file![concat!(env!("CARGO_MANIFEST_DIR"), "/../docs/commands.md")].assert_eq(&page);
}

impl Help {
    fn read(command: &str) -> Self {
        let text = sandbox!().run(&format!("{command} --help")).stdout;
        let mut help = Self::default();
        let mut heading = "";

        for line in text.lines().filter(|line| !line.is_empty()) {
            if let Some(usage) = line.strip_prefix("Usage: ") {
                usage.clone_into(&mut help.usage);
            } else if let Some(example) = line.strip_prefix("  maelstrom-workbench ") {
                help.example = Some(example.to_owned());
            } else if line.starts_with(DESCRIPTION_INDENT) {
                append(&mut help.options.last_mut().unwrap().description, line);
            } else if line.starts_with(' ') {
                help.options.push(Entry::parse(heading, line.trim()));
            } else if let Some(name) = line.strip_suffix(':') {
                heading = name;
            } else if heading.is_empty() {
                append(&mut help.summary, line);
            } else {
                append(&mut help.note, line);
            }
        }

        help.options.retain(|option| option.name() != "--help");
        help
    }
}

impl Entry {
    fn parse(heading: &str, line: &str) -> Self {
        let (syntax, description) = line.split_once("  ").unwrap_or((line, ""));
        let heading = if matches!(heading, "Arguments" | "Options") { "" } else { heading };

        Self {
            heading: heading.to_owned(),
            syntax: syntax.to_owned(),
            description: description.trim().to_owned(),
        }
    }

    fn name(&self) -> &str {
        self.syntax.split(' ').find(|word| word.starts_with("--")).unwrap_or(&self.syntax)
    }

    fn markdown(&self) -> String {
        // Brackets could be taken for links.
        let description = self.description.replace('[', "(").replace(']', ")");
        format!("- `{}`: {description}\n", self.syntax)
    }
}

/// Returns the commands that the overview lists.
fn commands() -> Vec<String> {
    let listed = Help::read("").options.into_iter().filter(|entry| entry.heading == "Commands");
    listed.map(|entry| entry.syntax).filter(|name| name != "help").collect()
}

fn write_options(page: &mut String, options: &[Entry]) {
    let groups: Vec<&[Entry]> = options.chunk_by(|a, b| a.heading == b.heading).collect();

    // A short list needs no headings.
    if groups.len() <= 2 {
        page.push('\n');
        return page.extend(options.iter().map(Entry::markdown));
    }

    for group in groups {
        if !group[0].heading.is_empty() {
            writeln!(page, "\n### {}", group[0].heading).unwrap();
        }
        page.push('\n');
        page.extend(group.iter().map(Entry::markdown));
    }
}

fn append(text: &mut String, line: &str) {
    if !text.is_empty() {
        text.push(' ');
    }
    text.push_str(line.trim());
}
