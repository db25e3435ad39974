//! The structure of the workbench and the runtime: layers import only downwards.

use std::{
    collections::{BTreeMap, BTreeSet},
    fs,
    path::{Path, PathBuf},
};

use proc_macro2::{TokenStream, TokenTree};

/// From the bottom up.
const LAYERS: [&str; 10] = [
    "base",
    "harness",
    "timed",
    "report",
    "diagnosis",
    "model_check",
    "fuzzing",
    "programs",
    "simulation",
    "public",
];

/// The layers of the runtime, from the bottom up.
const RUNTIME_LAYERS: [&str; 9] =
    ["base", "storage", "delivery", "shared_state", "task", "node", "engine", "drivers", "gossip"];

/// The layers that are one module, split into files. The others consist of modules.
const SINGLE_MODULES: [&str; 4] = ["diagnosis", "fuzzing", "simulation", "public"];

/// What the root of the crate has from `maelstrom-check`.
const FROM_CHECK: [&str; 5] = ["Difference", "Integer", "Quirk", "UnknownName", "Value"];

/// The files that coordinate the parts of `Cluster`, and the parts of `StateSpace`.
const COORDINATORS: [&str; 16] = [
    "branching.rs",
    "injection.rs",
    "judging.rs",
    "live.rs",
    "repetitions.rs",
    "requests.rs",
    "routing.rs",
    "starts.rs",
    "stepping.rs",
    "actions.rs",
    "checks.rs",
    "delays.rs",
    "fair_run/mod.rs",
    "jumps.rs",
    "steps.rs",
    "transitions.rs",
];

/// A source file without its unit tests.
struct Source {
    /// Below `src`.
    path: String,
    /// The name of its crate, with which a path can begin in place of `crate`.
    crate_name: &'static str,
    module: Vec<String>,
    tokens: Vec<TokenTree>,
}

#[test]
fn layers_import_only_from_those_below_them() {
    let mut imports = 0;

    for file in sources() {
        let Some(own) = height(file.module.first()) else { continue };

        for path in file.imports().iter().filter(|path| !FROM_CHECK.contains(&&*path[0])) {
            // A public path would hide the layer that it comes from.
            let other = height(path.first())
                .unwrap_or_else(|| panic!("{} imports {path:?} from the root", file.path));

            assert!(other <= own, "{} imports {path:?}", file.path);
            imports += 1;
        }
    }
    assert!(imports > 1_000, "only {imports} imports were found");
}

#[test]
fn no_part_imports_the_whole() {
    let sources = sources();

    for (folder, whole) in [("timed/cluster/", "Cluster"), ("model_check/state_space/", "StateSpace")] {
        let importers: Vec<&str> = sources
            .iter()
            .filter(|file| file.imports().iter().flatten().any(|name| name == whole))
            .filter_map(|file| file.path.strip_prefix(folder))
            .collect();
        assert!(!importers.is_empty(), "nothing imports `{whole}`");

        // Rust would let a part reach the private fields of the whole, and through those every other part.
        for file in importers {
            assert!(COORDINATORS.contains(&file), "{folder}{file} imports `{whole}`");
        }
    }
}

#[test]
fn no_modules_of_a_layer_use_each_other_in_a_cycle() {
    let sources = sources();
    let mut uses: BTreeMap<Vec<String>, BTreeSet<Vec<String>>> = BTreeMap::new();

    // A re-export at the root of a layer would hide the module that it comes from.
    let homes: BTreeMap<Vec<String>, Vec<String>> =
        sources.iter().filter(|file| file.module.len() == 1).flat_map(Source::reexports).collect();

    for file in
        sources.iter().filter(|file| file.module.len() > 1 && !SINGLE_MODULES.contains(&&*file.module[0]))
    {
        let own = file.module[..2].to_vec();
        let others = file.imports().into_iter().filter_map(|path| Some(path.get(..2)?.to_vec()));
        let others = others.map(|path| homes.get(&path).cloned().unwrap_or(path));

        uses.entry(own.clone()).or_default().extend(others.filter(|other| *other != own));
    }
    assert!(uses.len() > 30, "the modules were not found: {uses:?}");

    // A module that uses none of those that are left is in no cycle.
    while let Some(free) =
        uses.iter().find(|(_, used)| used.iter().all(|it| !uses.contains_key(it))).map(|(it, _)| it.clone())
    {
        uses.remove(&free);
    }
    assert!(uses.is_empty(), "modules that are in a cycle, or use one: {uses:#?}");
}

#[test]
fn each_crate_consists_of_its_layers() {
    for (sources, layers) in [(sources(), &LAYERS[..]), (runtime_sources(), &RUNTIME_LAYERS[..])] {
        let mut folders: BTreeSet<String> =
            sources.iter().filter_map(|file| Some(file.path.split_once('/')?.0.to_owned())).collect();
        // The module `annotations` contains only documentation, so it belongs to no layer.
        folders.remove("annotations");

        assert_eq!(folders, layers.iter().copied().map(str::to_owned).collect());
    }
}

#[test]
fn the_layers_of_the_runtime_import_only_from_those_below_them() {
    let sources = runtime_sources();
    let mut exported = sources.iter().find(|file| file.module.is_empty()).unwrap().used_paths();
    // The macro `node` has the name of a layer.
    exported.retain(|item| item[0] != "maelstrom_derive");

    let layer_of = |path: &[String]| {
        let module = path.first()?.as_str();
        RUNTIME_LAYERS.iter().position(|layer| *layer == module)
    };
    // Modules that tests compile outside of the crate import from its root. Such an item counts where it comes from, and other
    // crates are at the bottom. The files beside `lib.rs` are at the top.
    let height = |path: &[String]| match exported.iter().find(|item| item.last() == path.first()) {
        Some(item) => layer_of(item).unwrap_or(0),
        None => layer_of(path).unwrap_or(RUNTIME_LAYERS.len() - 1),
    };
    let mut imports = 0;

    for file in &sources {
        for path in file.imports() {
            assert!(height(&path) <= height(&file.module), "{} imports {path:?}", file.path);
            imports += 1;
        }
    }
    assert!(imports > 1_000, "only {imports} imports were found");
}

#[test]
fn the_centre_of_the_engine_names_no_feature() {
    const FEATURES: [&str; 17] = [
        "atomic",
        "checks",
        "collector",
        "embedding",
        "fingerprints",
        "is_atomic",
        "is_wrapper",
        "keys",
        "links",
        "observed",
        "sandbox",
        "schedule",
        "store",
        "supervision",
        "time_jumps",
        "transactions",
        "Scope",
    ];
    let sources = runtime_sources();

    for name in ["any_engine", "deadline", "injection", "lifecycle", "tasks"] {
        let file = sources.iter().find(|file| file.module == ["engine", name]).unwrap();
        let mut named = file.words();
        named.retain(|word| FEATURES.contains(&word.as_str()));

        assert!(named.is_empty(), "{} names {named:?}: call a seam instead", file.path);
    }
}

impl Source {
    fn read(file: &Path, src: &Path, crate_name: &'static str) -> Self {
        let path = file.strip_prefix(src).unwrap().to_str().unwrap().to_owned();
        let module = path.trim_end_matches(".rs").split('/').filter(|part| !["mod", "lib"].contains(part));

        let text = fs::read_to_string(file).unwrap();
        let text = text.split("#[cfg(test)]\nmod tests {").next().unwrap_or_default();
        let tokens: TokenStream = text.parse().unwrap_or_else(|error| panic!("{path}: {error}"));

        Self {
            module: module.map(str::to_owned).collect(),
            tokens: tokens.into_iter().collect(),
            path,
            crate_name,
        }
    }

    /// Returns its tokens as texts, with an opening bracket before those of each group.
    fn words(&self) -> Vec<String> {
        fn add(tokens: impl IntoIterator<Item = TokenTree>, words: &mut Vec<String>) {
            for token in tokens {
                if let TokenTree::Group(group) = token {
                    words.push("{".to_owned());
                    add(group.stream(), words);
                } else {
                    words.push(token.to_string());
                }
            }
        }

        let mut words = Vec::new();
        add(self.tokens.iter().cloned(), &mut words);
        words
    }

    /// Returns the paths that begin with `crate`, `super` or the crate's name, from the root of the crate.
    fn imports(&self) -> Vec<Vec<String>> {
        let mut paths = Vec::new();
        self.find_paths(&self.tokens, &mut paths);
        paths
    }

    /// Returns the path of each item that it re-exports with `use self::`, and that of the item's own module.
    fn reexports(&self) -> Vec<(Vec<String>, Vec<String>)> {
        let mut paths = Vec::new();
        for (at, token) in self.tokens.iter().enumerate() {
            if matches!(token, TokenTree::Ident(word) if word == "self")
                && is_separator(&self.tokens[at + 1..])
            {
                follow(&self.tokens[at + 3..], self.module.clone(), &mut paths);
            }
        }

        let depth = self.module.len();
        let with_home =
            |path: Vec<String>| ([&self.module, &path[path.len() - 1..]].concat(), path[..=depth].to_vec());
        paths.into_iter().map(with_home).collect()
    }

    /// Returns the paths of its `use` items, as they are written.
    fn used_paths(&self) -> Vec<Vec<String>> {
        let mut paths = Vec::new();
        for (at, token) in self.tokens.iter().enumerate() {
            if matches!(token, TokenTree::Ident(word) if word == "use") {
                follow(&self.tokens[at + 1..], Vec::new(), &mut paths);
            }
        }
        paths
    }

    fn find_paths(&self, tokens: &[TokenTree], paths: &mut Vec<Vec<String>>) {
        for (at, token) in tokens.iter().enumerate() {
            let is_first = at < 2 || !is_separator(&tokens[at - 2..]);

            match token {
                TokenTree::Group(group) => self.find_paths(&Vec::from_iter(group.stream()), paths),
                TokenTree::Ident(word)
                    if (word == "crate" || word == "super")
                        && is_first
                        && is_separator(&tokens[at + 1..]) =>
                {
                    follow(&tokens[at..], self.module.clone(), paths);
                }
                TokenTree::Ident(word) if word == self.crate_name && is_separator(&tokens[at + 1..]) => {
                    follow(&tokens[at + 3..], Vec::new(), paths);
                }
                _ => {}
            }
        }
    }
}

/// Adds the paths of the `use` tree or the path with which the tokens begin.
fn follow(tokens: &[TokenTree], mut path: Vec<String>, paths: &mut Vec<Vec<String>>) {
    match tokens.first() {
        Some(TokenTree::Group(group)) => {
            let branches = Vec::from_iter(group.stream());
            let is_comma = |token: &TokenTree| matches!(token, TokenTree::Punct(it) if it.as_char() == ',');

            for branch in branches.split(is_comma).filter(|branch| !branch.is_empty()) {
                follow(branch, path.clone(), paths);
            }
            return;
        }
        Some(TokenTree::Ident(word)) if word == "crate" => path.clear(),
        Some(TokenTree::Ident(word)) if word == "super" => drop(path.pop()),
        Some(TokenTree::Ident(word)) if word != "self" => path.push(word.to_string()),
        // A `self` at the beginning of a path.
        Some(TokenTree::Ident(_)) if is_separator(&tokens[1..]) => {}
        _ => return paths.push(path),
    }

    if is_separator(&tokens[1..]) { follow(&tokens[3..], path, paths) } else { paths.push(path) }
}

fn is_separator(tokens: &[TokenTree]) -> bool {
    matches!(tokens, [TokenTree::Punct(one), TokenTree::Punct(other), ..] if one.as_char() == ':' && other.as_char() == ':')
}

fn height(layer: Option<&String>) -> Option<usize> {
    LAYERS.iter().position(|known| Some(*known) == layer.map(String::as_str))
}

fn sources() -> Vec<Source> {
    sources_in("../src", "maelstrom_workbench")
}

fn runtime_sources() -> Vec<Source> {
    sources_in("../../maelstrom-node/src", "maelstrom")
}

fn sources_in(folder: &str, crate_name: &'static str) -> Vec<Source> {
    let src = Path::new(env!("CARGO_MANIFEST_DIR")).join(folder);

    let mut files = rust_files(&src);
    files.retain(|file| !file.to_string_lossy().ends_with("tests.rs"));
    files.sort();

    files.iter().map(|file| Source::read(file, &src, crate_name)).collect()
}

fn rust_files(folder: &Path) -> Vec<PathBuf> {
    let entries = fs::read_dir(folder).unwrap().map(Result::unwrap);

    entries
        .filter(|entry| !entry.file_name().to_string_lossy().starts_with('.'))
        .map(|entry| entry.path())
        .flat_map(|path| if path.is_dir() { rust_files(&path) } else { vec![path] })
        .filter(|path| path.extension().is_some_and(|extension| extension == "rs"))
        .collect()
}
