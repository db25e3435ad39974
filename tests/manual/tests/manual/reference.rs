//! Reference pages agree with the code.

use std::{collections::BTreeSet, fs};

use maelstrom_workbench::{
    __private::{
        DiagnosticKind,
        options::{InMaelstrom, OPTIONS, TestOption, Use},
    },
    Quirk, Severity,
    nemesis::FaultKind,
};

use crate::page::{Page, files, root};

/// The part of the rustdoc of `Simulation` that lists its methods.
const OPTIONS_PAGE: &str = "maelstrom-workbench/docs/options.md";

/// Returns the first cell of each table row that starts with code.
fn first_cells(path: &str) -> Vec<String> {
    let page = Page::read(path);
    let rows = page.text.lines().filter(|line| line.starts_with("| `"));
    rows.map(|row| row.split('|').nth(1).unwrap().trim().to_owned()).collect()
}

#[test]
fn every_quirk_is_documented() {
    let quirks: Vec<_> = Quirk::ALL.iter().map(|quirk| format!("`{quirk:?}` ({})", quirk.name())).collect();
    assert_eq!(first_cells("docs/quirks.md"), quirks);
}

#[test]
fn every_fault_is_documented() {
    let mut faults: Vec<_> = FaultKind::ALL
        .iter()
        .chain(&[FaultKind::TimeJump])
        .map(|fault| format!("`{}`", fault.name()))
        .collect();
    let mut documented = first_cells("docs/guide/simulation.md");

    faults.sort();
    documented.sort();
    assert_eq!(documented, faults);
}

#[test]
fn the_guide_to_verdicts_lists_each_reason_once_under_its_verdict() {
    let page = Page::read("docs/guide/verdicts.md");
    let mut documented = Vec::new();

    for section in page.text.split("\n## ") {
        let severity = match section.lines().next().unwrap().rsplit(' ').next() {
            Some("invalid") => Severity::Invalid,
            Some("unknown") => Severity::Unknown,
            _ => continue,
        };
        let cells =
            section.lines().filter(|line| line.starts_with("| `")).map(|row| row.split('|').nth(1).unwrap());
        documented.extend(
            cells.flat_map(|cell| cell.split(',')).map(|name| (name.trim().trim_matches('`'), severity)),
        );
    }

    let mut reasons = DiagnosticKind::TABLE.to_vec();
    reasons.retain(|(_, severity)| *severity >= Severity::Unknown);

    reasons.sort_unstable();
    documented.sort_unstable();
    assert_eq!(documented, reasons);
}

/// Returns the public methods of `Simulation` in a source file, without the hidden ones. It relies on rustfmt's layout.
fn simulation_methods(source: &str) -> Vec<String> {
    let mut methods = Vec::new();
    let mut is_in_impl = false;
    let mut is_hidden = false;

    for line in source.lines() {
        if line.starts_with("impl") {
            is_in_impl = line.contains("> Simulation<");
        } else if line == "}" {
            is_in_impl = false;
        } else if line == "    #[doc(hidden)]" {
            is_hidden = true;
        } else if line == "    }" {
            is_hidden = false;
        } else if let Some(signature) = line.strip_prefix("    pub fn ")
            && is_in_impl
            && !is_hidden
        {
            methods.push(signature.split(['(', '<']).next().unwrap().to_owned());
        }
    }
    methods
}

fn matrix_row(option: &TestOption) -> String {
    let [methods, flags] = [option.methods, option.flags]
        .map(|names| names.iter().map(|name| format!("`{name}`")).collect::<Vec<_>>().join(", "));

    let uses = option.uses.map(|used| match used {
        Use::Used => "yes",
        Use::Ignored => "ignored",
        Use::Refused => "refused",
        Use::IgnoredWithWorkload => "refused with a workload",
        Use::Needless => "no",
    });
    let in_maelstrom = match option.in_maelstrom {
        InMaelstrom::Present => "yes",
        InMaelstrom::Absent => "no",
        InMaelstrom::Contrary => "incompatible",
    };

    format!("| {methods} | {flags} | {} | {in_maelstrom} |\n", uses.join(" | "))
}

#[test]
fn the_matrix_of_options_is_that_of_their_table() {
    const HEAD: &str = "| Maelstrom |\n| --- | --- | --- | --- | --- | --- |\n";

    let path = root().join(OPTIONS_PAGE);
    let page = fs::read_to_string(&path).unwrap();
    let (before, rest) = page.split_once(HEAD).unwrap();
    let (_, after) = rest.split_once("\n\n").unwrap();

    let rows: String = OPTIONS.iter().map(matrix_row).collect();
    let generated = format!("{before}{HEAD}{rows}\n{after}");

    if std::env::var_os("UPDATE_EXPECT").is_some() {
        fs::write(path, generated).unwrap();
    } else {
        assert!(page == generated, "{OPTIONS_PAGE} is outdated: run this test with UPDATE_EXPECT=1");
    }
}

fn all_simulation_methods() -> BTreeSet<String> {
    let mut methods = BTreeSet::new();
    for path in files("maelstrom-workbench/src", "rs") {
        methods.extend(simulation_methods(&fs::read_to_string(root().join(path)).unwrap()));
    }
    methods
}

#[test]
fn every_method_of_a_simulation_has_one_purpose() {
    let page = Page::read(OPTIONS_PAGE).text;
    let (table, _) = page.split_once("\n# Creating and running a test").unwrap();

    let mut listed: Vec<_> = table.split('`').skip(1).step_by(2).collect();
    listed.sort_unstable();

    assert_eq!(listed, Vec::from_iter(all_simulation_methods()));
}

#[test]
fn the_guide_names_every_strategy() {
    let guide = Page::read("docs/guide/search.md").text;
    let mut names = Vec::new();

    // A search never chooses a retired strategy by itself, so the guide need not name those.
    let sources = files("maelstrom-workbench/src/timed/strategy", "rs");
    for path in sources.into_iter().filter(|path| !path.ends_with("retired.rs")) {
        let source = fs::read_to_string(root().join(path)).unwrap();
        let definitions = source.split("Named { name: \"").skip(1);
        names.extend(definitions.map(|rest| rest.split('"').next().unwrap().to_owned()));
    }

    assert!(!names.is_empty());
    for name in names {
        assert!(guide.contains(&format!("`{name}`")), "the guide lacks `{name}`");
    }
}

#[test]
fn every_method_of_a_simulation_is_documented() {
    let methods = all_simulation_methods();

    let cells = first_cells(OPTIONS_PAGE);
    let quoted = cells.iter().flat_map(|cell| cell.split('`').skip(1).step_by(2));
    let documented: BTreeSet<_> = quoted.map(str::to_owned).collect();

    let differing: Vec<_> = methods.symmetric_difference(&documented).collect();
    assert!(differing.is_empty(), "only `Simulation` or only {OPTIONS_PAGE} has {differing:?}");
}

#[test]
fn every_environment_variable_is_documented() {
    // The variables of the lock-step protocol are documented with its commands.
    let driver = fs::read_to_string(root().join("maelstrom-node/src/drivers/program/lockstep.rs")).unwrap();
    let mut documented: String = driver.lines().filter(|line| line.starts_with("//!")).collect();
    documented.extend(first_cells("docs/guide/command-line.md"));

    let is_variable = |literal: &&str| {
        literal.starts_with("MAELSTROM_") && literal.bytes().all(|byte| matches!(byte, b'A'..=b'Z' | b'_'))
    };

    for directory in ["maelstrom-node/src", "maelstrom-workbench/src", "maelstrom-cli/src"] {
        for path in files(directory, "rs") {
            let source = fs::read_to_string(root().join(&path)).unwrap();
            for name in source.split('"').filter(is_variable) {
                assert!(documented.contains(&format!("`{name}`")), "{name}, in {}", path.display());
            }
        }
    }
}

#[test]
fn the_storage_file_is_the_one_that_the_runtime_is_tested_with() {
    let sample = include_str!("../../../../maelstrom-node/src/storage/tests/sample.wal");
    assert!(Page::read("docs/formats.md").text.contains(sample));
}
