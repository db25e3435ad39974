//! The dictionary of a derived load: the short strings and the numbers in a node's source, with which its
//! handlers may compare their arguments.
//!
//! The files are read when the test begins, so no program contains them. Tests are left out, or pasting the line that reproduces a run
//! would change that run.

use std::{
    collections::BTreeSet,
    env, fs,
    path::{Path, PathBuf},
};

use super::tokens::{Token, tokens};

const MAX_TEXT_BYTES: usize = 64;
/// The smallest number that is collected from the source. The load draws smaller numbers anyway.
const MIN_NUMBER: u64 = 6;

#[derive(Debug, Default, PartialEq)]
pub(super) struct Literals {
    pub(super) texts: Vec<String>,
    pub(super) numbers: Vec<u64>,
}

impl Literals {
    /// Reads these files, and the files of the modules that they name. It skips a file that is not there.
    pub(super) fn of_files<'f>(files: impl IntoIterator<Item = &'f str>) -> Self {
        let own: BTreeSet<PathBuf> = files.into_iter().filter_map(locate).collect();
        let named: BTreeSet<PathBuf> = own.iter().flat_map(|path| modules_of(path)).collect();

        Self::of_sources(own.union(&named).filter_map(|path| fs::read_to_string(path).ok()))
    }

    fn of_sources(sources: impl IntoIterator<Item = String>) -> Self {
        let mut texts = BTreeSet::new();
        let mut numbers = BTreeSet::new();

        for source in sources {
            for token in without_tests(&tokens(&source)) {
                match token {
                    Token::Text(text) if may_be_argument(text) => _ = texts.insert(text.to_owned()),
                    Token::Word(word) => numbers.extend(number(word).filter(|number| *number >= MIN_NUMBER)),
                    _ => {}
                }
            }
        }
        Self { texts: Vec::from_iter(texts), numbers: Vec::from_iter(numbers) }
    }
}

/// Finds a source file below the current folder or one of its ancestors. Cargo runs a test in its package's folder, but the paths
/// of `file!()` are relative to the workspace.
fn locate(file: &str) -> Option<PathBuf> {
    env::current_dir().ok()?.ancestors().map(|folder| folder.join(file)).find(|path| path.is_file())
}

/// Returns the paths that the modules in a file's `mod` items and paths could have.
fn modules_of(file: &Path) -> Vec<PathBuf> {
    let source = fs::read_to_string(file).unwrap_or_default();
    let mut paths = Vec::new();

    for window in without_tests(&tokens(&source)).windows(3) {
        let ([Token::Word("mod"), Token::Word(name), _]
        | [Token::Word(name), Token::Sign(':'), Token::Sign(':')]) = *window
        else {
            continue;
        };

        let name = if name == "crate" { "lib" } else { name };
        for module in [file.with_file_name(name), file.with_extension("").join(name)] {
            paths.extend([module.with_extension("rs"), module.join("mod.rs")]);
        }
    }
    paths
}

/// Leaves out attributes, and each function that has `#[test]` or names a `Simulation`, except for the `impl` blocks within it.
fn without_tests<'s>(mut rest: &[Token<'s>]) -> Vec<Token<'s>> {
    let mut kept = Vec::new();
    let mut is_test = false;

    loop {
        let skipped = match rest {
            [] => return kept,
            [Token::Sign('#'), Token::Sign('['), ..] => {
                let attribute = through_group(rest, '[', ']');
                is_test |= attribute.ends_with(&[Token::Word("test"), Token::Sign(']')]);
                attribute.len()
            }
            [Token::Word("fn"), Token::Word(_), ..] => {
                let function = through_group(rest, '{', '}');
                let is_of_test =
                    std::mem::take(&mut is_test) || function.contains(&Token::Word("Simulation"));

                if is_of_test {
                    kept.extend(impls_within(function).flat_map(without_tests));
                    function.len()
                } else {
                    1
                }
            }
            [token, ..] => {
                kept.push(*token);
                1
            }
        };
        rest = &rest[skipped..];
    }
}

fn impls_within<'t, 's>(function: &'t [Token<'s>]) -> impl Iterator<Item = &'t [Token<'s>]> {
    let is_item = |pair: &[Token<'_>]| matches!(pair, [Token::Sign(']' | '}' | ';'), Token::Word("impl")]);
    let starts = function.windows(2).enumerate().filter(move |(_, pair)| is_item(pair));

    starts.map(|(index, _)| through_group(&function[index + 1..], '{', '}'))
}

/// Returns the tokens up to the end of the first group with these brackets.
fn through_group<'t, 's>(tokens: &'t [Token<'s>], open: char, close: char) -> &'t [Token<'s>] {
    let mut depth = 0;

    let end = tokens.iter().position(|token| {
        depth += i32::from(*token == Token::Sign(open)) - i32::from(*token == Token::Sign(close));
        *token == Token::Sign(close) && depth <= 0
    });
    end.map_or(tokens, |end| &tokens[..=end])
}

/// Whether a string literal is plausible as an argument: short, with at most one space, and without placeholders or escapes.
/// Whole sentences are usually error messages.
fn may_be_argument(text: &str) -> bool {
    (1..=MAX_TEXT_BYTES).contains(&text.len())
        && !text.contains(['{', '\\', '\n'])
        && text.matches(' ').count() <= 1
}

fn number(word: &str) -> Option<u64> {
    let digits = word.split(['u', 'i']).next()?.replace('_', "");

    match digits.strip_prefix("0x") {
        Some(digits) => u64::from_str_radix(digits, 16).ok(),
        None => digits.parse().ok(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const SOURCE: &str = r##"
        // "comment" 11
        /* "outer" /* 12 */ "still" */
        const REGIONS: [&'static str; 2] = ["eu-west", r#"é"x"#];

        #[rpc(name = "attribute")]
        fn pay(sign: char) { if sign == '"' || sign == '\'' { f("New York", "no such \" account", 10_000_u64, 0xff) } }

        #[test]
        fn a_test() { struct A; impl A { fn f() { "inner" } } helper().strategy("swarm").find(200) }

        fn helper() -> Simulation<Shop> { test.seeds(77..78) }
    "##;

    #[test]
    fn only_the_literals_of_the_nodes_code_count() {
        let Literals { texts, numbers } = Literals::of_sources([SOURCE.to_owned()]);

        assert_eq!(texts, ["New York", "eu-west", "inner", "é\"x"]);
        assert_eq!(numbers, [255, 10_000]);
    }

    #[test]
    fn a_file_that_is_being_edited_is_read_as_far_as_it_goes() {
        for (end, _) in SOURCE.char_indices() {
            let Literals { texts, .. } = Literals::of_sources([SOURCE[..end].to_owned()]);
            assert!(texts.iter().all(|text| SOURCE.contains(text)));
        }
    }
}
