//! Blocks marked `rust,ignore` are excerpts from an example or a side workspace, which compiles and tests them.

use std::fs;

use crate::page::{Page, book, root};

/// Checks that the file that the first line names has the other lines in a row, at any indentation.
fn check_excerpt(block: &str) -> Result<(), String> {
    let lines: Vec<&str> = block.lines().map(str::trim).collect();
    let [first, excerpt @ ..] = &lines[..] else { return Err("it is empty".into()) };

    let path = first.strip_prefix("// ").ok_or("its first line has to be a comment that names a file")?;
    let source = fs::read_to_string(root().join(path)).map_err(|error| format!("{path}: {error}"))?;
    let source: Vec<&str> = source.lines().map(str::trim).collect();

    if excerpt.is_empty() || !source.windows(excerpt.len()).any(|window| window == excerpt) {
        return Err(format!("{path} does not have these lines"));
    }
    Ok(())
}

#[test]
fn every_excerpt_is_in_its_file() {
    let mut checked = 0;

    for page in book().into_iter().chain([Page::read("README.md")]) {
        for rest in page.text.split("```rust,ignore\n").skip(1) {
            let (block, _) = rest.split_once("```").unwrap();
            assert_eq!(check_excerpt(block), Ok(()), "{}:\n{block}", page.path.display());
            checked += 1;
        }
    }
    assert!(checked > 0);
}

#[test]
fn stale_excerpts_are_detected() {
    assert_eq!(check_excerpt("// Cargo.toml\n  [workspace]\n"), Ok(()));

    for block in ["", "[workspace]", "// Cargo.toml", "// missing.rs\nx", "// Cargo.toml\n[workspace]\nx"] {
        assert!(check_excerpt(block).is_err(), "{block}");
    }
}
