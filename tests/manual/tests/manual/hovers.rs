//! An editor can show the documentation of each item. rust-analyzer leaves out all text that a macro such as `include_str!` makes.

use std::{fs, path::Path};

use crate::page::{files, root};

/// Returns the line number and the fault of each doc attribute with a macro that leaves a gap in a hover text.
fn gaps(source: &str) -> Vec<(usize, &'static str)> {
    let lines: Vec<&str> = source.lines().map(str::trim).collect();
    let mut gaps = Vec::new();

    for (index, line) in lines.iter().enumerate() {
        if !["#[doc = include_str!", "#[doc = concat!"].iter().any(|start| line.contains(start)) {
            continue;
        }

        let before = lines[..index].last().unwrap_or(&"");
        let after = lines.get(index + 1).unwrap_or(&"");

        // For a re-export, an editor shows only the documentation of the original item.
        if after.starts_with("pub use ") {
            continue;
        }

        if !before.starts_with("///") {
            gaps.push((index + 1, "begin the documentation with a `///` comment"));
        } else if before.starts_with("/// ```") && *after == "/// ```" {
            gaps.push((index + 1, "an editor shows an empty block of code"));
        }
    }
    gaps
}

fn is_published(path: &Path) -> bool {
    let mut folders = path.iter().map(|name| name.to_str().unwrap());

    folders.next().is_some_and(|name| name.starts_with("maelstrom-")) && folders.next() == Some("src")
}

#[test]
fn the_documentation_of_each_item_begins_with_a_plain_comment() {
    let mut sources = files("", "rs");
    sources.retain(|path| is_published(path));
    assert!(sources.len() > 100, "only {} files were found", sources.len());

    let mut found = Vec::new();
    for path in sources {
        for (line, fault) in gaps(&fs::read_to_string(root().join(&path)).unwrap()) {
            found.push(format!("{}:{line}: {fault}", path.display()));
        }
    }
    assert!(found.is_empty(), "{found:#?}");
}

#[test]
fn gaps_are_detected() {
    let count = |before, after| gaps(&format!("{before}\n#[doc = include_str!(\"a.md\")]\n{after}")).len();

    assert_eq!(count("", "pub struct A;"), 1);
    assert_eq!(count("/// ```", "/// ```"), 1);
    assert_eq!(count("/// Does something.", "pub struct A;"), 0);
    assert_eq!(count("/// ```", "/// run();"), 0);
    assert_eq!(count("", "pub use a::A;"), 0);
}
