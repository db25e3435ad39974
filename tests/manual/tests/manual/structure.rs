//! Pages work both on a forge and in the book.

use std::{collections::BTreeSet, fs, path::Path};

use test_support::releases;

use crate::page::{Page, book, files, root};

fn check_link(page: &Page, link: &str) -> Result<(), &'static str> {
    if link.starts_with("https://") {
        return Ok(());
    }

    let (file, anchor) = link.split_once('#').unwrap_or((link, ""));
    let source = root().join(&page.path);
    let target = if file.is_empty() { source } else { source.with_file_name(file) };
    let target = target.canonicalize().map_err(|_| "no such file")?;

    if page.path.starts_with("docs") && !page.path.ends_with("SUMMARY.md") {
        if !target.starts_with(root().join("docs")) {
            return Err("the built book does not contain this file");
        }
        if file.ends_with("README.md") {
            return Err("mdBook renames this page to index.html, but not the links to it");
        }
    }

    if !anchor.is_empty() && !Page::read(target).anchors.iter().any(|known| known == anchor) {
        return Err("no such heading");
    }
    Ok(())
}

#[test]
fn every_link_leads_to_a_file_and_a_heading() {
    // Rustdoc checks the fragments that crates include from their own `docs` directories.
    let is_rustdoc = |path: &Path| path.iter().nth(1).is_some_and(|name| name == "docs");
    let mut broken = Vec::new();

    for page in files("", "md").iter().filter(|path| !is_rustdoc(path)).map(Page::read) {
        for link in &page.links {
            if let Err(reason) = check_link(&page, link) {
                broken.push(format!("{}: {link}: {reason}", page.path.display()));
            }
        }
    }
    assert!(broken.is_empty(), "{broken:#?}");
}

#[test]
fn broken_links_are_detected() {
    let page = Page::read("docs/tutorial.md");

    assert_eq!(check_link(&page, "limits.md#model-checker"), Ok(()));
    for link in ["missing.md", "#missing", "limits.md#missing", "../Cargo.toml", "README.md", "crate::run"] {
        assert!(check_link(&page, link).is_err(), "{link}");
    }
}

#[test]
fn pages_named_in_code_and_prose_exist() {
    for path in [files("", "rs"), files("", "md")].concat() {
        let text = fs::read_to_string(root().join(&path)).unwrap();
        for name in text.split('`').filter(|quoted| quoted.starts_with("docs/")) {
            assert!(root().join(name).exists(), "{} names {name}", path.display());
        }
    }
}

#[test]
fn only_the_changelog_names_releases() {
    let mut pages = book();
    pages.push(Page::read("README.md"));

    for release in releases::all() {
        for page in &pages {
            assert!(!page.text.contains(release), "{} names {release}", page.path.display());
        }
    }
}

#[test]
fn the_summary_lists_every_page() {
    let summary = Page::read("docs/SUMMARY.md");
    let listed: BTreeSet<_> = summary.links.iter().map(|link| Path::new("docs").join(link)).collect();
    let pages: BTreeSet<_> = files("docs", "md").into_iter().filter(|path| *path != summary.path).collect();

    assert_eq!(listed, pages);
}

#[test]
fn every_page_has_a_title_and_needs_no_preprocessor() {
    for page in book() {
        assert!(page.text.starts_with("# "), "{} has no title", page.path.display());
        assert!(!page.text.contains("{{#"), "{} has an mdBook directive", page.path.display());
    }
}

/// Hidden lines need no test of their own: they do not compile.
#[test]
fn every_rust_block_is_compiled() {
    let examples = include_str!("examples.rs");

    for page in book().into_iter().chain([Page::read("README.md")]) {
        let path = page.path.display();
        for language in &page.languages {
            match language.as_str() {
                "rust" => {
                    assert!(examples.contains(&format!("page!(\"{path}\")")), "add {path} to examples.rs");
                }
                // `excerpts.rs` compares blocks of the first kind with their sources.
                "rust,ignore" | "go" | "java" | "json" | "python" | "sh" | "text" | "toml" | "typescript"
                | "yaml" => {}
                other => panic!("{path}: mark the block as plain `rust` or another language, not {other:?}"),
            }
        }
    }
}
