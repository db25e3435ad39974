//! Extracts the Rust blocks of each page into one source file, which `tests/manual/examples.rs` includes.
//!
//! Doctests compile each block alone, so a page would have to repeat its node in hidden lines, which GitHub shows.

use std::{env, fs, io, path::Path};

fn main() -> io::Result<()> {
    let output = env::var_os("OUT_DIR").expect("cargo runs this script");

    for name in ["README.md", "docs"] {
        println!("cargo::rerun-if-changed=../../{name}");
        extract(&Path::new("../..").join(name), &Path::new(&output).join(name))?;
    }

    write_shops(Path::new(&output))?;
    write_async_tutorial(Path::new(&output))?;
    write_macro_examples(Path::new(&output))?;
    write_readme(Path::new(&output))
}

/// Writes the README's two programs, and the variants of the second program that its text describes.
fn write_readme(output: &Path) -> io::Result<()> {
    let readme = fs::read_to_string("../../README.md")?;
    let start = readme.find("## Declare a node").expect("README.md has this heading");
    let (echo, rest) = readme.split_at(start);

    // The blank lines preserve the page's line numbers.
    let broadcast = "\n".repeat(echo.lines().count()) + rest;

    fs::write(output.join("README-echo.rs"), rust_of(echo))?;
    fs::write(output.join("README.md"), rust_of(&broadcast))?;
    fs::write(output.join("README-with-count.rs"), node_with_count(&broadcast))?;
    fs::write(output.join("README-with-bug.rs"), node_with_bug(&broadcast))
}

/// Writes each program that a reader of the async tutorial builds. In the last one, the second file is an inline module.
fn write_async_tutorial(output: &Path) -> io::Result<()> {
    const PAGE: &str = "docs/async-tutorial.md";

    let page = fs::read_to_string(Path::new("../..").join(PAGE))?;
    let blocks: Vec<&str> = page.split("```").filter_map(|block| block.strip_prefix("rust\n")).collect();
    let [with_peers, with_store, logs, module, annotation] = blocks[..] else {
        panic!("{PAGE} does not have the five expected Rust blocks")
    };

    let moved = module.split_once("impl Logs {\n").and_then(|(_, rest)| rest.strip_suffix("}\n"));
    let moved = moved.expect("the module ends with a block of handlers");
    assert!(logs.contains(moved), "{PAGE}: the module's handlers differ from those of the node");

    let annotation = annotation.replace("mod commits;", &format!("mod commits {{\n{module}}}"));
    let split = logs.replace(moved, "").replace("#[maelstrom::node]\n", &annotation);

    fs::write(output.join("counter-with-peers.rs"), with_peers)?;
    fs::write(output.join("counter-with-store.rs"), with_store)?;
    fs::write(output.join("logs-in-one-file.rs"), logs)?;
    fs::write(output.join(PAGE), split)
}

/// Writes the example in the comment of each macro. The macro crate can't run these examples, because it does not depend on `maelstrom`.
fn write_macro_examples(output: &Path) -> io::Result<()> {
    const SOURCE: &str = "../../maelstrom-derive/src/lib.rs";

    println!("cargo::rerun-if-changed={SOURCE}");
    let mut comment = String::new();

    for line in fs::read_to_string(SOURCE)?.lines() {
        if let Some(text) = line.strip_prefix("///") {
            comment.push_str(text);
            comment.push('\n');
        } else if let Some((name, _)) = line.strip_prefix("pub fn ").and_then(|rest| rest.split_once('(')) {
            fs::write(output.join(format!("macro-{name}.rs")), rust_of(&comment))?;
            comment.clear();
        }
    }
    Ok(())
}

/// Plants the bug that the README describes. Its test then has to fail, so the test becomes a plain function.
fn node_with_bug(readme: &str) -> String {
    let bug = readme.split('`').find(|code| code.starts_with("self.seen = "));
    let bug = bug.expect("README.md describes a bug in `merge`");

    rust_of(readme).replace("self.seen.extend(seen)", bug).replace("#[test]", "")
}

/// Writes the `src/main.rs` that a reader of the service's tutorial has after each Rust block.
fn write_shops(output: &Path) -> io::Result<()> {
    const TEMPLATE: &str = include_str!("../../maelstrom-cli/templates/replicated.rs");
    const PAGE: &str = "docs/service-tutorial.md";

    let page = fs::read_to_string(Path::new("../..").join(PAGE))?;
    let blocks: Vec<&str> = page.split("```").filter_map(|block| block.strip_prefix("rust\n")).collect();
    let [node, invariant, remedy] = blocks[..] else { panic!("{PAGE} has other steps now") };

    let main = TEMPLATE.find("fn main").expect("the template is a program");
    let with_timer = [node, &TEMPLATE[main..]].join("\n");
    let with_invariant = insert_below(&with_timer, "impl Shop {", invariant);
    let fixed = insert_below(&with_invariant, "fn reserve(", remedy);

    for (index, source) in [&with_timer, &with_invariant, &fixed].into_iter().enumerate() {
        fs::write(output.join(format!("shop-{index}.rs")), source)?;
    }

    // The tests of the shop with the bug have to fail, so they become plain functions.
    fs::write(output.join("shop-with-bug.rs"), with_invariant.replace("#[test]\n", ""))?;
    fs::write(output.join(PAGE), fixed)
}

/// Inserts lines below the first line that has this text.
fn insert_below(source: &str, text: &str, lines: &str) -> String {
    let line = source.split_inclusive('\n').find(|line| line.contains(text));
    let line = line.unwrap_or_else(|| panic!("the shop has no line with `{text}`"));

    source.replacen(line, &[line, lines].concat(), 1)
}

/// Adds the README's method `count` to its broadcast node, as a reader is told to.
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

            // Skips hidden files, such as macOS's `._README.md`, which is not text.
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
