//! Case conversion of identifiers, and suggestions for misspelt names.

use proc_macro2::{Ident, Span};

/// Converts a message type, which may contain any characters, to the name of an enum variant: `read_ok` to `ReadOk`.
pub(crate) fn variant(wire: &str, span: Span) -> Ident {
    let mut name = String::new();
    for word in wire.split(|c: char| !c.is_alphanumeric()).filter(|word| !word.is_empty()) {
        let mut chars = word.chars();
        name.extend(chars.next().into_iter().flat_map(char::to_uppercase));
        name.push_str(chars.as_str());
    }
    // Not valid as identifiers: an empty name, a leading digit, and the keyword `Self`.
    if name.is_empty() || name.starts_with(|c: char| !c.is_alphabetic()) {
        name.insert(0, '_');
    }
    if name == "Self" || name == "_" {
        name.push('_');
    }
    syn::parse_str::<Ident>(&name).map_or_else(|_| Ident::new("Unnamed", span), |_| Ident::new(&name, span))
}

/// Converts the name of a type to that of a method: `KeyValue` to `key_value`, and `HTTPStore` to `http_store`.
pub(crate) fn method(ty: &str, span: Span) -> Ident {
    let letters: Vec<char> = ty.chars().collect();
    let is_lower =
        |index: usize| letters.get(index).is_some_and(|letter| letter.is_lowercase() || letter.is_numeric());

    let mut name = String::new();
    for (index, letter) in letters.iter().enumerate() {
        let begins_word = index > 0 && letter.is_uppercase() && (is_lower(index - 1) || is_lower(index + 1));
        name.extend(begins_word.then_some('_'));
        name.extend(letter.to_lowercase());
    }
    ident(&name, span)
}

/// Returns an identifier, which is raw if the name is a keyword.
pub(crate) fn ident(name: &str, span: Span) -> Ident {
    match name {
        // `gen` is a keyword since edition 2024, but syn does not treat it as one.
        "gen" => Ident::new_raw(name, span),
        _ if syn::parse_str::<Ident>(name).is_ok() => Ident::new(name, span),
        // These keywords cannot be raw.
        "self" | "Self" | "super" | "crate" => Ident::new(&format!("{name}_"), span),
        _ => Ident::new_raw(name, span),
    }
}

/// Returns the candidate that is most similar to a misspelt word, if any is similar enough.
pub(crate) fn similar<'c>(word: &str, candidates: &[&'c str]) -> Option<&'c str> {
    let word = word.to_lowercase();
    candidates
        .iter()
        .map(|candidate| (strsim::osa_distance(&word, candidate), *candidate))
        .filter(|(distance, candidate)| *distance <= if candidate.len() > 4 { 2 } else { 1 })
        .min()
        .map(|(_, candidate)| candidate)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::annotation::{ANNOTATIONS, FIELD};

    #[track_caller]
    fn check_variant(wire: &str, expected: &str) {
        assert_eq!(variant(wire, Span::call_site()).to_string(), expected);
    }

    #[test]
    fn variants_are_in_camel_case() {
        check_variant("read_ok", "ReadOk");
        check_variant("add-all", "AddAll");
        check_variant("requestVote", "RequestVote");
        check_variant("raft/append entries", "RaftAppendEntries");
        check_variant("größe", "Größe");
    }

    #[test]
    fn methods_are_in_snake_case() {
        for (ty, expected) in [
            ("Kv", "kv"),
            ("KV", "kv"),
            ("KeyValue", "key_value"),
            ("HTTPStore", "http_store"),
            ("Type", "r#type"),
        ] {
            assert_eq!(method(ty, Span::call_site()).to_string(), expected);
        }
    }

    #[test]
    fn invalid_identifiers_get_an_underscore() {
        check_variant("self", "Self_");
        check_variant("2-phase", "_2Phase");
        check_variant("…", "__");
        check_variant("_", "__");
    }

    #[test]
    fn a_similar_name_is_found() {
        let known = ["rpc", "message", "every", "name", "reply"];
        for (written, meant) in [
            ("rcp", Some("rpc")),
            ("RPC", Some("rpc")),
            ("mesage", Some("message")),
            ("messages", Some("message")),
            ("evry", Some("every")),
            ("nmae", Some("name")),
            ("repl", Some("reply")),
            ("inline", None),
            ("expect", None),
            ("p", None),
            ("tokio", None),
        ] {
            assert_eq!(similar(written, &known), meant, "{written}");
        }
    }

    #[test]
    fn standard_attributes_are_not_misspelt_annotations() {
        for name in [
            "allow",
            "cfg",
            "cfg_attr",
            "cold",
            "deny",
            "deprecated",
            "doc",
            "expect",
            "forbid",
            "ignore",
            "inline",
            "must_use",
            "test",
            "track_caller",
            "warn",
        ] {
            assert_eq!(similar(name, &ANNOTATIONS).or_else(|| similar(name, &[FIELD])), None, "{name}");
        }
    }
}
