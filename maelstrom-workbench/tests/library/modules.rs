//! Dependencies between the library's modules point one way.

use std::{
    collections::{BTreeMap, BTreeSet},
    fs,
    path::{Path, PathBuf},
};

use proc_macro2::{Delimiter, TokenStream, TokenTree};

/// The modules that each top-level module depends on, with a file that does.
type Dependencies = BTreeMap<String, BTreeMap<String, PathBuf>>;

#[test]
fn no_top_level_modules_use_each_other_in_a_cycle() {
    let src = Path::new(env!("CARGO_MANIFEST_DIR")).join("src");
    let exports = exports(&src);
    let mut dependencies = Dependencies::new();
    for file in rust_files(&src) {
        let path = file.strip_prefix(&src).expect("it was found there");
        let module = path.iter().next().expect("a file has a name").to_string_lossy();
        let module = module.trim_end_matches(".rs").to_owned();
        let mut names = BTreeSet::new();
        let depth = path.with_extension("").iter().filter(|part| *part != "mod").count();
        collect(tokens(&file), depth, &mut names);
        for name in names {
            let used = exports.get(&name).unwrap_or(&name);
            if *used != module && module != "lib" {
                dependencies.entry(module.clone()).or_default().insert(used.clone(), path.to_owned());
            }
        }
    }
    assert!(dependencies.len() > 10, "the modules were not found: {dependencies:?}");
    // A module that uses none of the others, or that none of them uses, is in no cycle.
    loop {
        let using: BTreeSet<String> = dependencies.keys().cloned().collect();
        for others in dependencies.values_mut() {
            others.retain(|name, _| using.contains(name));
        }
        let used: BTreeSet<String> = dependencies.values().flat_map(BTreeMap::keys).cloned().collect();
        dependencies.retain(|name, others| !others.is_empty() && used.contains(name));
        if dependencies.len() == using.len() {
            break;
        }
    }
    assert!(
        dependencies.is_empty(),
        "modules that use each other in a cycle, each with a file that does: {dependencies:#?}"
    );
}

/// What `lib.rs` re-exports, with the module that it comes from.
fn exports(src: &Path) -> BTreeMap<String, String> {
    let mut exports = BTreeMap::new();
    let text = fs::read_to_string(src.join("lib.rs")).expect("the crate has a root");
    for line in text.split(';').filter_map(|item| item.trim().strip_prefix("pub use ")) {
        let (module, items) = line.split_once("::").expect("only items of modules are re-exported");
        let words = items.split(|c: char| !c.is_alphanumeric() && c != '_');
        exports
            .extend(words.filter(|word| !word.is_empty()).map(|word| (word.to_owned(), module.to_owned())));
    }
    exports
}

fn rust_files(folder: &Path) -> Vec<PathBuf> {
    let entries = fs::read_dir(folder).expect("sources can be read");
    let paths = entries.map(|entry| entry.expect("sources can be read").path());
    paths
        .flat_map(|path| if path.is_dir() { rust_files(&path) } else { vec![path] })
        .filter(|path| path.extension().is_some_and(|extension| extension == "rs"))
        .collect()
}

/// The tokens of a file without its unit tests.
fn tokens(file: &Path) -> TokenStream {
    let text = fs::read_to_string(file).expect("sources can be read");
    let text = text.split("#[cfg(test)]\nmod ").next().unwrap_or_default();
    text.parse().unwrap_or_else(|error| panic!("{}: {error}", file.display()))
}

/// Collects the names that follow `crate::`, or as many `super::` as lead there.
fn collect(tokens: TokenStream, depth: usize, names: &mut BTreeSet<String>) {
    let mut tokens = tokens.into_iter().peekable();
    let mut supers = 0;
    while let Some(token) = tokens.next() {
        match token {
            TokenTree::Ident(word) if word == "crate" => supers = depth,
            TokenTree::Ident(word) if word == "super" => supers += 1,
            TokenTree::Punct(colon) if colon.as_char() == ':' => {
                let is_root = supers == depth;
                match tokens.peek() {
                    Some(TokenTree::Ident(name)) if is_root && name != "super" => {
                        names.insert(name.to_string());
                        supers = 0;
                    }
                    Some(TokenTree::Group(group)) if is_root && group.delimiter() == Delimiter::Brace => {
                        names.extend(first_names(group.stream()));
                        supers = 0;
                    }
                    _ => {}
                }
            }
            TokenTree::Group(group) => {
                collect(group.stream(), depth, names);
                supers = 0;
            }
            _ => supers = 0,
        }
    }
}

/// The first name of each path in `{a::b, c::{d, e}}`.
fn first_names(tokens: TokenStream) -> Vec<String> {
    let mut is_first = true;
    let mut names = Vec::new();
    for token in tokens {
        match token {
            TokenTree::Ident(name) if is_first => names.push(name.to_string()),
            TokenTree::Punct(comma) if comma.as_char() == ',' => {
                is_first = true;
                continue;
            }
            _ => {}
        }
        is_first = false;
    }
    names
}
