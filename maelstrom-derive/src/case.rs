//! The option `rename_all`, with serde's rules for the names of fields.

use proc_macro2::Ident;
use syn::parse::{ParseStream, Result};

use crate::annotation::wire_name;

/// How the name of a field is spelt on the wire.
#[derive(Clone, Copy, Default)]
pub(crate) enum Case {
    #[default]
    AsWritten,
    Upper,
    Pascal,
    Camel,
    Kebab,
    UpperKebab,
}

const CASES: [(&str, Case); 8] = [
    ("camelCase", Case::Camel),
    ("PascalCase", Case::Pascal),
    ("kebab-case", Case::Kebab),
    ("snake_case", Case::AsWritten),
    ("lowercase", Case::AsWritten),
    ("UPPERCASE", Case::Upper),
    ("SCREAMING_SNAKE_CASE", Case::Upper),
    ("SCREAMING-KEBAB-CASE", Case::UpperKebab),
];

/// The option `rename_all` of a block.
#[derive(Clone)]
pub(crate) struct RenameAll {
    pub(crate) word: Ident,
    /// The name of the rule, such as `camelCase`.
    pub(crate) rule: &'static str,
    pub(crate) case: Case,
}

impl RenameAll {
    /// Parses `= "camelCase"`.
    pub(crate) fn parse(word: &Ident, input: ParseStream<'_>) -> Result<Self> {
        let written = wire_name(word, input)?;

        if let Some(&(rule, case)) = CASES.iter().find(|(name, _)| *name == written.value()) {
            return Ok(Self { word: word.clone(), rule, case });
        }

        let names = CASES.map(|(name, _)| format!("{name:?}")).join(", ");
        Err(syn::Error::new(written.span(), format_args!("expected one of {names}")))
    }
}

impl Case {
    pub(crate) fn apply(self, name: &str) -> String {
        match self {
            Self::AsWritten => name.to_owned(),
            Self::Upper => name.to_ascii_uppercase(),
            Self::Pascal => name.split('_').map(|word| with_first(word, char::to_ascii_uppercase)).collect(),
            Self::Camel => with_first(&Self::Pascal.apply(name), char::to_ascii_lowercase),
            Self::Kebab => name.replace('_', "-"),
            Self::UpperKebab => Self::Kebab.apply(name).to_ascii_uppercase(),
        }
    }
}

fn with_first(word: &str, change: fn(&char) -> char) -> String {
    let mut letters = word.chars();
    let first = letters.next().as_ref().map(change);

    first.into_iter().chain(letters).collect()
}
