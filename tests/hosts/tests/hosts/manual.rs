//! The manual's reference pages for both programs.
//!
//! The part of a page between its two markers is generated from the help texts, and `UPDATE_EXPECT=1` rewrites it. The rest is
//! written by hand, and compared with the sources.

#![allow(clippy::unused_async, reason = "`trials!` takes only async tests")]

#[path = "../../../../maelstrom-cli/tests/program/help_text.rs"]
#[allow(dead_code, reason = "only the workbench's help has examples")]
mod help_text;
#[path = "../../../../maelstrom-nats/src/subjects.rs"]
#[allow(dead_code, reason = "the manual needs only the names")]
mod subjects;

use std::{
    collections::BTreeSet,
    env, fs,
    os::unix::process::CommandExt,
    path::{Path, PathBuf},
};

use self::{
    help_text::{Entry, Help, command_reference},
    subjects::{DISCOVERY, Subjects},
};
use crate::support;

const HOST: &str = "maelstrom-host";
const NATS: &str = "maelstrom-nats";

const BEGIN: &str =
    "<!-- Generated from the help texts: UPDATE_EXPECT=1 cargo test --workspace --test hosts manual:: -->";
const END: &str = "<!-- End of the generated part. -->";

trials![the_references_match_the_programs: direct];

/// This is one test, since another could read a page while it is rewritten.
async fn the_references_match_the_programs() {
    for program in [HOST, NATS] {
        let page = current_page(program);

        check_variables(program, &page);
        check_exit_statuses(program, &page);
        if program == NATS {
            check_subjects(&page);
        }
    }
}

/// Returns a program's page, and fails if its generated part is outdated.
fn current_page(program: &str) -> String {
    let path = in_repository(&format!("docs/{program}.md"));
    let page = fs::read_to_string(&path).unwrap();

    let (before, _) = page.split_once(BEGIN).unwrap();
    let (_, after) = page.split_once(END).unwrap();
    let expected = format!("{before}{BEGIN}\n\n{}\n{END}{after}", generate(program));

    if env::var_os("UPDATE_EXPECT").is_some() {
        fs::write(&path, &expected).unwrap();
    } else {
        assert!(page == expected, "docs/{program}.md is outdated: run this test with UPDATE_EXPECT=1");
    }
    expected
}

fn generate(program: &str) -> String {
    let overview = help(program, None);
    let names = overview.commands();
    let mut commands: Vec<_> = names.iter().map(|name| (name.as_str(), help(program, Some(name)))).collect();

    let options = commands.iter().flat_map(|(_, help)| &help.options);
    let variables: BTreeSet<String> = options.filter_map(variable_row).collect();
    let variables: String = variables.into_iter().collect();

    let flags = overview.options.iter().filter(|entry| entry.syntax.starts_with('-'));
    let global: Vec<String> = flags.filter(|flag| flag.name() != "--version").map(Entry::markdown).collect();
    for (_, help) in &mut commands {
        help.options.retain(|option| !global.contains(&option.markdown()));
    }

    let sections = [
        format!("Every command accepts:\n\n{}", global.concat()),
        command_reference(commands),
        format!("## Environment variables\n\n| Variable | Option |\n| --- | --- |\n{variables}"),
    ];
    sections.join("\n")
}

fn help(program: &str, command: Option<&str>) -> Help {
    let file = if program == HOST { support::HOST_PROGRAM } else { support::PROGRAM };

    let output = support::command(file).arg0(program).args(command).arg("--help").output().unwrap();
    assert!(output.status.success(), "{output:?}");

    Help::parse(&String::from_utf8(output.stdout).unwrap())
}

fn variable_row(option: &Entry) -> Option<String> {
    let (_, rest) = option.description.split_once("[env: ")?;
    let (variable, _) = rest.split_once(']')?;

    Some(format!("| `{variable}` | `{}` |\n", option.name()))
}

/// Some variables have no option, and so are in no help text.
fn check_variables(program: &str, page: &str) {
    let is_variable = |literal: &&str| {
        (literal.starts_with("MAELSTROM_") || literal.starts_with("NATS_"))
            && literal.bytes().all(|byte| matches!(byte, b'A'..=b'Z' | b'_'))
    };

    let source = read_sources(&in_repository(program).join("src"));
    let variables: Vec<&str> = source.split('"').filter(is_variable).collect();
    assert!(!variables.is_empty());

    for variable in variables {
        assert!(page.contains(&format!("`{variable}`")), "docs/{program}.md lacks {variable}");
    }
}

fn check_exit_statuses(program: &str, page: &str) {
    let source = read_sources(&in_repository("maelstrom-host/src/cli/exit_status.rs"));
    let constants = source.lines().filter_map(|line| line.split_once(": u8 = ")?.1.strip_suffix(';'));

    // Success has no constant, and clap chooses the status for a wrong command line.
    let statuses: BTreeSet<&str> = constants.chain(["0", "2"]).collect();
    assert_eq!(first_column(page, "Status"), statuses, "in docs/{program}.md");
}

fn check_subjects(page: &str) {
    let subjects = Subjects::of(None).unwrap();
    let names = [
        subjects.request("TYPE"),
        subjects.request(DISCOVERY),
        subjects.hosts(),
        subjects.direct("HOST", "TYPE"),
        subjects.node("ID"),
        subjects.status_poll(),
        subjects.operation("OPERATION", "ID"),
    ];
    assert_eq!(first_column(page, "Subject"), names.iter().map(String::as_str).collect());

    let example = Subjects::of(Some("shop")).unwrap().request("restock");
    assert!(page.contains(&example), "docs/{NATS}.md lacks {example}");
}

/// Returns the first cell of each row of the table that begins with this heading.
fn first_column<'p>(page: &'p str, heading: &str) -> BTreeSet<&'p str> {
    let start = format!("| {heading} |");
    let rows = page.lines().skip_while(|line| !line.starts_with(&start)).skip(2);

    rows.map_while(|row| row.split('|').nth(1)).map(|cell| cell.trim_matches([' ', '`'])).collect()
}

/// Returns the text of a Rust file, or of all Rust files below a directory.
fn read_sources(path: &Path) -> String {
    if path.is_dir() {
        fs::read_dir(path).unwrap().map(|entry| read_sources(&entry.unwrap().path())).collect()
    } else if path.extension().is_some_and(|extension| extension == "rs") {
        String::from_utf8_lossy(&fs::read(path).unwrap()).into_owned()
    } else {
        String::new()
    }
}

fn in_repository(path: &str) -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("../..").join(path)
}
