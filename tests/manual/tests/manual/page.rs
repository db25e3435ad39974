//! The repository's Markdown files, parsed.

use std::{
    fs,
    path::{Path, PathBuf},
};

use pulldown_cmark::{BrokenLink, CodeBlockKind, Event, Options, Parser, Tag, TagEnd};

#[derive(Default)]
pub(crate) struct Page {
    /// Relative to the root of the repository.
    pub(crate) path: PathBuf,
    pub(crate) text: String,
    pub(crate) anchors: Vec<String>,
    /// The destinations of links and images.
    pub(crate) links: Vec<String>,
    /// The info string of each fenced code block.
    pub(crate) languages: Vec<String>,
}

impl Page {
    pub(crate) fn read(path: impl AsRef<Path>) -> Self {
        let text = fs::read_to_string(root().join(&path)).unwrap();
        let mut page = Self { path: path.as_ref().to_owned(), ..Self::default() };

        // A rustdoc link such as [`Type`] has no destination on a forge. This makes it a broken link.
        let undefined = |link: BrokenLink<'_>| Some((link.reference.to_string().into(), "".into()));
        let mut heading = String::new();

        for event in Parser::new_with_broken_link_callback(&text, Options::ENABLE_TABLES, Some(undefined)) {
            match event {
                Event::Start(Tag::Heading { .. }) => heading.clear(),
                Event::Text(words) | Event::Code(words) => heading.push_str(&words),
                Event::End(TagEnd::Heading(_)) => page.anchors.push(anchor(&heading)),
                Event::Start(Tag::Link { dest_url, .. } | Tag::Image { dest_url, .. }) => {
                    page.links.push(dest_url.to_string());
                }
                Event::Start(Tag::CodeBlock(CodeBlockKind::Fenced(info))) => {
                    page.languages.push(info.to_string());
                }
                _ => {}
            }
        }
        Self { text, ..page }
    }
}

pub(crate) fn root() -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("../..").canonicalize().unwrap()
}

/// Returns the pages of the book.
pub(crate) fn book() -> Vec<Page> {
    files("docs", "md").iter().map(Page::read).collect()
}

/// Returns the source files with this extension below a directory. Paths are relative to the root.
pub(crate) fn files(directory: impl AsRef<Path>, extension: &str) -> Vec<PathBuf> {
    let mut found = Vec::new();

    for entry in fs::read_dir(root().join(&directory)).unwrap() {
        let entry = entry.unwrap();
        let name = entry.file_name().into_string().unwrap();
        if name.starts_with('.') || ["target", "node_modules", "store"].contains(&name.as_str()) {
            continue;
        }

        let path = directory.as_ref().join(name);
        if entry.file_type().unwrap().is_dir() {
            found.extend(files(path, extension));
        } else if path.extension().is_some_and(|actual| actual == extension) {
            found.push(path);
        }
    }
    found
}

/// Returns the anchor that both mdBook and GitHub give a heading.
fn anchor(heading: &str) -> String {
    let mut anchor = heading.to_lowercase().replace(' ', "-");
    anchor.retain(|letter| letter.is_alphanumeric() || matches!(letter, '-' | '_'));
    anchor
}
