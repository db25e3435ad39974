//! The states of the nodes, abridged, for a property that has failed without saying why.

use std::{fmt::Write, str::Chars};

use super::{Condition, Scene};
use crate::harness::{checker::format, panics};

/// The number of different states that are shown.
const MAX_STATES: usize = 7;
/// A longer state has its collections shortened, so that a long log hides no later field.
const MAX_WHOLE_CHARS: usize = 200;
const MAX_ELEMENTS: usize = 3;
const MAX_CHARS: usize = 400;

/// Returns a line for each different state, with the nodes that have it. `None` if no node that is up has `Debug`.
pub(super) fn describe(scene: &Scene<'_>) -> Option<String> {
    let mut groups: Vec<(String, Vec<&str>)> = Vec::new();

    for member in scene.members {
        let Condition::Up(node) = member.condition else { continue };
        let Ok(Some(state)) = panics::catch(|| node.own_debug_state()) else { continue };

        match groups.iter_mut().find(|(known, _)| *known == state) {
            Some((_, names)) => names.push(member.name),
            None => groups.push((state, vec![member.name])),
        }
    }

    let shown = groups.iter().take(MAX_STATES);
    let mut lines: Vec<String> =
        shown.map(|(state, names)| format!("{}: {}", names.join(", "), abridged(state))).collect();
    if groups.len() > lines.len() {
        lines.push(format!("… and {}", format::count(groups.len() - lines.len(), "more state")));
    }

    (!lines.is_empty()).then(|| lines.join("\n"))
}

/// An open bracket of a `Debug` text.
struct Bracket {
    is_collection: bool,
    elements: usize,
    /// The length of the output after the last element that is kept.
    cut: Option<usize>,
}

fn abridged(state: &str) -> String {
    if state.len() <= MAX_WHOLE_CHARS {
        return state.to_owned();
    }

    let mut output = String::new();
    let mut open: Vec<Bracket> = Vec::new();
    let mut rest = state.chars();

    while let Some(letter) = rest.next() {
        match (letter, open.last_mut()) {
            ('[' | '{' | '(', _) => {
                // A struct has a blank after its brace.
                let is_collection = letter != '(' && !rest.as_str().starts_with(' ');
                open.push(Bracket { is_collection, elements: 1, cut: None });
            }
            (',', Some(bracket)) if bracket.is_collection => {
                if bracket.elements == MAX_ELEMENTS {
                    bracket.cut = Some(output.len());
                }
                bracket.elements += 1;
            }
            (']' | '}' | ')', _) => {
                if let Some(Bracket { elements, cut: Some(cut), .. }) = open.pop() {
                    output.truncate(cut);
                    write!(output, ", … {} more", elements - MAX_ELEMENTS)
                        .expect("a string accepts everything");
                }
            }
            _ => {}
        }

        output.push(letter);
        if letter == '"' {
            copy_string(&mut rest, &mut output);
        }
    }
    format::truncated(&output, MAX_CHARS)
}

/// Copies the rest of a string literal, with its closing quote.
fn copy_string(rest: &mut Chars<'_>, output: &mut String) {
    while let Some(letter) = rest.next() {
        output.push(letter);

        match letter {
            '\\' => output.extend(rest.next()),
            '"' => return,
            _ => {}
        }
    }
}
