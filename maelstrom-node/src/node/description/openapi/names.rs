//! Chooses the names of the OpenAPI schemas. Client generators make a type of each schema, so each name must
//! be a distinct identifier.
//!
//! A name follows from its own type or handler alone, so that a new handler renames nothing. If two schemas still want the same
//! name, neither gets it: it would otherwise pass from one to the other.

use std::collections::{BTreeMap, BTreeSet};

/// The name of an error without a detail, which no other schema can have.
pub(super) const ERROR: &str = "ErrorReply";

#[derive(Clone)]
pub(super) struct Name {
    pub(super) wanted: String,
    /// The wanted name, qualified with module paths.
    qualified: String,
    /// The preferred name without type arguments. It has `Input` only if the type also occurs in a reply. A body or a variant
    /// that contains the type does not take this name, since a reader would expect the name to mean the type.
    short: String,
}

impl Name {
    pub(super) fn plain(name: &str) -> Self {
        let name = name.to_owned();
        Self { wanted: name.clone(), qualified: name.clone(), short: name }
    }

    /// Takes the name that schemars has given to a type, such as `Page2`, and its id, such as `shop::Page<string>`.
    pub(super) fn of_type(own_name: &str, id: &str) -> Self {
        let (path, arguments) = id.split_at(id.find('<').unwrap_or(id.len()));
        let name = path.rsplit("::").next().unwrap_or(path);

        // Another name is the type's own choice, and already has the arguments: `Result_of_string_or_uint8`.
        let number = own_name.strip_prefix(name);
        if !number.is_some_and(|number| number.bytes().all(|byte| byte.is_ascii_digit())) {
            let own = Self { qualified: in_words(id), ..Self::plain(&pascal_case(own_name)) };

            if !has_generic_argument(arguments) {
                return own;
            }
            return Self { wanted: in_words(&without_paths(id)), ..own };
        }

        Self {
            wanted: in_words(&format!("{name}{}", without_paths(arguments))),
            qualified: in_words(id),
            short: pascal_case(name),
        }
    }

    /// Returns the name of the type's form in requests.
    pub(super) fn of_input(self, is_in_replies: bool) -> Self {
        let input = self.followed_by("Input");
        if is_in_replies { input } else { Self { short: self.short, ..input } }
    }

    pub(super) fn followed_by(&self, suffix: &str) -> Self {
        Self {
            wanted: format!("{}{suffix}", self.wanted),
            qualified: format!("{}{suffix}", self.qualified),
            short: format!("{}{suffix}", self.short),
        }
    }

    /// Adds a number where that is needed to differ from these names.
    pub(super) fn apart_from(self, others: &[&Self]) -> Self {
        let is_free = |name: &String| others.iter().all(|other| !other.includes(name));
        let free = |name: &str| numbered(name).find(is_free).expect("the numbers have no end");

        Self { wanted: free(&self.wanted), short: free(&self.short), ..self }
    }

    pub(super) fn includes(&self, name: &str) -> bool {
        folded(&self.wanted) == folded(name) || folded(&self.short) == folded(name)
    }
}

/// Decides the names of all schemas. The one at the position `error` is called [`ERROR`].
pub(super) fn assign(names: &[&Name], error: Option<usize>) -> Vec<String> {
    let mut wishes = counts(names.iter().map(|name| &name.wanted));
    wishes.insert(folded(ERROR), usize::MAX);

    let mut taken: BTreeSet<String> = wishes.keys().cloned().collect();
    let mut assigned = Vec::new();

    for (position, Name { wanted, qualified, .. }) in names.iter().enumerate() {
        let name = if wishes[&folded(wanted)] == 1 || error == Some(position) {
            wanted.clone()
        } else {
            numbered(qualified).find(|name| taken.insert(folded(name))).expect("the numbers have no end")
        };

        assigned.push(name);
    }
    assigned
}

pub(super) fn pascal_case(text: &str) -> String {
    let words =
        text.split(|sign: char| !sign.is_ascii_alphanumeric()).filter_map(|word| word.split_at_checked(1));
    let name: String = words.map(|(first, rest)| first.to_ascii_uppercase() + rest).collect();

    if name.starts_with(char::is_alphabetic) { name } else { format!("Type{name}") }
}

/// Turns `Pair<[Item],string>` into `PairOfListOfItemAndString`.
fn in_words(id: &str) -> String {
    let words = [("<", " Of "), (",", " And "), ("[", " ListOf "), ("(", " TupleOf ")];
    pascal_case(&words.iter().fold(id.to_owned(), |id, (sign, word)| id.replace(sign, word)))
}

/// Returns whether these type arguments include a user's generic type, as in `<shop::Page<string>,string>`. A name such as
/// `Result_of_Page_or_string` lacks the arguments of that type.
fn has_generic_argument(arguments: &str) -> bool {
    arguments
        .split_inclusive(|sign| "<>()[],; ".contains(sign))
        .any(|piece| piece.ends_with('<') && piece.contains("::"))
}

fn without_paths(id: &str) -> String {
    let pieces = id.split_inclusive(|sign| "<>()[],; ".contains(sign));
    pieces.filter_map(|piece| piece.rsplit("::").next()).collect()
}

fn numbered(name: &str) -> impl Iterator<Item = String> {
    (1..usize::MAX).map(move |number| if number == 1 { name.to_owned() } else { format!("{name}{number}") })
}

fn counts<'n>(names: impl Iterator<Item = &'n String>) -> BTreeMap<String, usize> {
    let mut counts = BTreeMap::new();
    for name in names {
        *counts.entry(folded(name)).or_default() += 1;
    }
    counts
}

/// Returns a name with its case folded. Generators name files after types, so names must differ in more than
/// their case.
fn folded(name: &str) -> String {
    name.to_ascii_lowercase()
}
