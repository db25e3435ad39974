//! Extracts the Rust blocks of each page into one source file, which `tests/manual/examples.rs` includes.
//!
//! Doctests compile each block alone, so a page would have to repeat its node in hidden lines, which a forge shows.

use std::{env, fs, io, path::Path};

fn main() -> io::Result<()> {
    let output = env::var_os("OUT_DIR").expect("cargo runs this script");

    for name in ["README.md", "docs"] {
        println!("cargo::rerun-if-changed=../../{name}");
        extract(&Path::new("../..").join(name), &Path::new(&output).join(name))?;
    }

    let readme = fs::read_to_string("../../README.md")?;
    fs::write(Path::new(&output).join("README-with-count.rs"), node_with_count(&readme))
}

/// Adds the README's method `count` to its first node, as a reader is told to.
fn node_with_count(readme: &str) -> String {
    let block_with = |text: &str| {
        let mut blocks = readme.split("```").skip(1).step_by(2);
        let block = blocks.find(|block| block.contains(text)).and_then(|block| block.split_once('\n'));

        block.unwrap_or_else(|| panic!("README.md has no block with `{text}`")).1
    };

    let opening = "impl Broadcast {";
    block_with(opening).replace(opening, &format!("{opening}\n{}", block_with("fn count(")))
}

fn extract(source: &Path, target: &Path) -> io::Result<()> {
    if source.is_dir() {
        fs::create_dir_all(target)?;
        for entry in fs::read_dir(source)? {
            let entry = entry?;

            // Such as `._README.md` of macOS, which is no text.
            if !entry.file_name().to_string_lossy().starts_with('.') {
                extract(&entry.path(), &target.join(entry.file_name()))?;
            }
        }
    } else if source.extension().is_some_and(|extension| extension == "md") {
        fs::write(target, rust_of(&fs::read_to_string(source)?))?;
    }
    Ok(())
}

/// Blanks every line outside the Rust blocks, so that compiler errors have the page's line numbers.
fn rust_of(page: &str) -> String {
    let mut rust = String::new();
    let mut is_rust = false;

    for line in page.lines() {
        if let Some(language) = line.trim_start().strip_prefix("```") {
            is_rust = language == "rust";
        } else if is_rust {
            rust.push_str(line);
        }
        rust.push('\n');
    }
    rust
}
