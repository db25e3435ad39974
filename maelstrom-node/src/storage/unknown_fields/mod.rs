//! Detects the data in a JSON text that a type does not deserialize: unknown fields, and variants that `#[serde(other)]` hides.
//!
//! The given text is compared by position with the text that the type writes for it. Where the two differ, *probes* find the reason: the type
//! deserializes a small edited sample of the text. Watching the deserializer would not work, since serde buffers all fields for `flatten` and for
//! tagged or untagged enums. The results are cached in a [`Schema`], so each distinct shape is probed once, and a check takes linear time.
//!
//! - [`tree`] splits a text without decoding it, and [`probe`] edits and deserializes the samples.
//! - [`schema`] caches what the probes have shown, and [`finder`] compares two texts. A [`template`] lets similar texts skip both.
//! - [`defaults`] lets a program declare the defaults of its fields, which a program without those fields may then drop.
//! - [`removal`] distinguishes a write that removes a whole value from one that erases a part of it.

mod defaults;
mod finder;
mod probe;
mod removal;
mod schema;
mod template;
mod tree;

use std::collections::BTreeSet;

pub(crate) use self::probe::{has_same_bytes, hide_panics_of_probes};
pub use self::{
    defaults::{Declaration, Defaults},
    probe::{RoundTrip, round_trip},
    schema::Schema,
};
use self::{
    finder::{Cause, Loss},
    tree::Tree,
};

/// Data that is lost when a text is deserialized and serialized again.
#[derive(Debug, PartialEq)]
pub struct Unknown {
    /// The path of the data, such as `.rooms[].floor`. All elements of a list have the same path.
    pub path: String,
    /// The kind of the data.
    pub kind: UnknownKind,
}

/// The kinds of [`Unknown`] data.
#[derive(Debug, PartialEq)]
pub enum UnknownKind {
    /// A field that the type ignores.
    Field {
        /// The fields that the type writes in the same object, and that the text lacks.
        missing: Vec<String>,
    },
    /// A variant that the type reads as its fallback.
    Variant,
    /// The probes have reached their limit, so the value may have unknown data.
    Undecided,
}

/// A text, the text that its type writes for it, and the defaults that the text's writer has declared.
#[derive(Clone, Copy, Debug)]
pub struct Comparison<'c> {
    /// The text that was stored or received.
    pub given: &'c str,
    /// The result of its [`RoundTrip`].
    pub own: &'c str,
    /// The defaults that the text's writer has declared. An unknown field holds no data if it has its default value, which is
    /// `null` unless another is declared.
    pub defaults: &'c Defaults,
}

impl Schema {
    /// Returns up to `limit` distinct paths of unknown data, in the order of the text.
    pub fn unknown(&mut self, texts: Comparison<'_>, limit: usize) -> Vec<Unknown> {
        let (given, own) = (Tree::parse(texts.given), Tree::parse(texts.own));
        let losses = finder::find(self, given.root(), own.root(), texts.defaults);

        let mut paths = BTreeSet::new();
        let distinct = losses.iter().filter(|loss| paths.insert(loss.node.path_from(0)));
        distinct.take(limit).map(|loss| loss.describe(0)).collect()
    }

    /// Returns the first unknown data that is neither a variant nor a field of an unknown variant.
    pub(crate) fn first_unknown_field(&mut self, texts: Comparison<'_>) -> Option<Unknown> {
        let (given, own) = (Tree::parse(texts.given), Tree::parse(texts.own));
        let losses = finder::find(self, given.root(), own.root(), texts.defaults);

        let object_of = |loss: &Loss<'_>| loss.node.parent().map(|object| object.index);
        let variants: BTreeSet<_> =
            losses.iter().filter(|loss| loss.cause == Cause::Tag).map(object_of).collect();

        let is_reported = |loss: &&Loss<'_>| match loss.cause {
            Cause::Field => !variants.contains(&object_of(loss)),
            Cause::Variant | Cause::Tag => false,
            Cause::Undecided => true,
        };
        losses.iter().find(is_reported).map(|loss| loss.describe(0))
    }

    /// Returns whether a text has any unknown data.
    pub(crate) fn has_unknown(&mut self, texts: Comparison<'_>) -> bool {
        if self.with_unknown.matches(texts.given) {
            return true;
        }

        let (given, own) = (Tree::parse(texts.given), Tree::parse(texts.own));
        let losses = finder::find(self, given.root(), own.root(), texts.defaults);

        let lacks_default =
            |loss: &&Loss<'_>| loss.cause == Cause::Field && !texts.defaults.has_key(loss.node.key());
        if let Some(loss) = losses.iter().find(lacks_default) {
            self.with_unknown.add(&given, &self.tag_keys, Some(loss.node));
        }
        !losses.is_empty()
    }

    /// Returns the first unknown data within the value that is written as `inner`. Its path begins at that value.
    pub fn unknown_within(&mut self, texts: Comparison<'_>, inner: &str) -> Option<Unknown> {
        let start = texts.given.rfind(inner).unwrap_or(0);
        let (given, own) = (Tree::parse(texts.given), Tree::parse(texts.own));
        let losses = finder::find(self, given.root(), own.root(), texts.defaults);

        let is_within = |loss: &&Loss<'_>| loss.cause == Cause::Undecided || loss.node.span().start >= start;
        losses.iter().find(is_within).map(|loss| loss.describe(start))
    }

    /// Returns the first unknown data that is erased if `new` replaces the text. Data does not count if the value around it is removed.
    pub(crate) fn erased_by(&mut self, texts: Comparison<'_>, new: &str) -> Option<Unknown> {
        let (given, own, new) = (Tree::parse(texts.given), Tree::parse(texts.own), Tree::parse(new));
        let losses = finder::find(self, given.root(), own.root(), texts.defaults);

        removal::first_erased(&losses, &own, &new).map(|loss| loss.describe(0))
    }
}
