//! Probes: a type deserializes a text with one edit, and what it then writes shows how it reads the edited value.
//!
//! A probe uses a [`Sample`], in which each long list or map is cut to one item, and each long string is shortened. So its cost does not grow with the text.

use std::{cell::Cell, panic};

use serde::{Serialize, de::DeserializeOwned};

use super::tree::{Kind, MAX_DEPTH, Node, Tree};
use crate::base::wire::write_json;

/// A string that no enum has as a variant.
pub(super) const MARKER: &str = r#""?probe?""#;

/// The size limits for a sample, in the order in which they are tried. The next limits are tried if the type refuses the reduced
/// sample, as a tuple or a validated string does.
const LIMITS: [Limits; 8] = [
    Limits { elements: 4, fields: 48, shortens_strings: true },
    Limits { elements: 32, fields: 48, shortens_strings: true },
    Limits { elements: 32, fields: 512, shortens_strings: true },
    Limits { elements: 4, fields: 48, shortens_strings: false },
    Limits { elements: 32, fields: 48, shortens_strings: false },
    Limits { elements: 32, fields: 512, shortens_strings: false },
    Limits { elements: usize::MAX, fields: usize::MAX, shortens_strings: true },
    Limits { elements: usize::MAX, fields: usize::MAX, shortens_strings: false },
];
/// The length of a shortened string. It is a multiple of 4, so that Base64 and hexadecimal texts stay valid.
const SHORTENED_STRING_BYTES: usize = 256;
/// The maximum size of a text whose samples keep their strings whole. A shortened string may select another variant of an
/// untagged enum.
const MAX_UNSHORTENED_TEXT_BYTES: usize = 4096;
/// The budget for the probes of one text: together they may deserialize this many times its size, plus [`EXTRA_BYTES`].
const BYTES_PER_BYTE: usize = 64;
const EXTRA_BYTES: usize = 8 << 20;

thread_local! {
    static IS_IN_PROBE: Cell<bool> = const { Cell::new(false) };
}

/// Deserializes a text, and serializes the value again. Returns the error's text if either fails.
pub type RoundTrip = fn(&str) -> Result<String, String>;

/// The error when the probes of a text have used up their budget, so that it is undecided whether the text has unknown data.
pub(super) struct Undecided;

/// Runs the probes of one text.
pub(super) struct Prober {
    round_trip: RoundTrip,
    remaining_bytes: Cell<usize>,
}

/// The longest arrays and objects that a sample keeps whole, and whether it shortens the strings that are not probed.
#[derive(Clone, Copy)]
struct Limits {
    elements: usize,
    fields: usize,
    shortens_strings: bool,
}

/// A reduced text around one value.
pub(super) struct Sample<'s> {
    prober: &'s Prober,
    /// The value and those around it, the innermost first.
    ancestors: Vec<Node<'s>>,
    limits: Limits,
    /// What the type writes for the sample without an edit.
    pub(super) output: String,
}

/// A change of the value that a [`Sample`] is made for.
#[derive(Clone, Copy)]
pub(super) enum Edit<'e> {
    None,
    Duplicate,
    Remove,
    Value(&'e str),
    Key(&'e str),
}

/// The [`RoundTrip`] of a type.
///
/// # Errors
/// If the type can't deserialize the text, or can't serialize the value.
pub fn round_trip<T: Serialize + DeserializeOwned>(text: &str) -> Result<String, String> {
    let value = serde_json::from_str::<T>(text).map_err(|error| error.to_string())?;
    let mut written = Vec::new();

    write_json(&mut written, &value).map_err(|error| error.to_string())?;
    String::from_utf8(written).map_err(|error| error.to_string())
}

/// Installs a panic hook that prints nothing during a probe. A user's `Deserialize` may panic on a probe's input, which says
/// nothing about the data.
pub(crate) fn hide_panics_of_probes() {
    let hook = panic::take_hook();

    panic::set_hook(Box::new(move |panic| {
        if !IS_IN_PROBE.get() {
            hook(panic);
        }
    }));
}

/// Whether two texts consist of the same bytes in any order. The order is ignored because it differs between two equal
/// `HashSet`s.
pub(crate) fn has_same_bytes(one: &str, other: &str) -> bool {
    let counts = |text: &str| {
        let mut counts = [0_usize; 256];
        text.bytes().for_each(|byte| counts[usize::from(byte)] += 1);
        counts
    };
    one == other || one.len() == other.len() && counts(one) == counts(other)
}

impl Prober {
    pub(super) fn new(round_trip: RoundTrip, text: &str) -> Self {
        Self {
            round_trip,
            remaining_bytes: Cell::new(text.len().saturating_mul(BYTES_PER_BYTE) + EXTRA_BYTES),
        }
    }

    pub(super) fn sample<'s>(&'s self, node: Node<'s>) -> Result<Sample<'s>, Undecided> {
        self.first_accepted(node, LIMITS)
    }

    /// Returns a sample in which each array has only one element, if the type accepts that.
    pub(super) fn narrow_sample<'s>(&'s self, node: Node<'s>) -> Result<Sample<'s>, Undecided> {
        let narrow =
            [true, false].map(|shortens_strings| Limits { elements: 1, fields: 48, shortens_strings });
        self.first_accepted(node, narrow.into_iter().chain(LIMITS))
    }

    fn first_accepted<'s>(
        &'s self,
        node: Node<'s>,
        limits: impl IntoIterator<Item = Limits>,
    ) -> Result<Sample<'s>, Undecided> {
        let ancestors = node.ancestors().collect();
        let mut sample = Sample { prober: self, ancestors, limits: LIMITS[0], output: String::new() };
        let is_long = node.root().text().len() > MAX_UNSHORTENED_TEXT_BYTES;

        for limits in limits.into_iter().filter(|limits| is_long || !limits.shortens_strings) {
            sample.limits = limits;

            if let Some(output) = sample.probe(Edit::None)? {
                return Ok(Sample { output, ..sample });
            }
        }
        Err(Undecided)
    }
}

impl Sample<'_> {
    /// Returns what the type writes for the edited sample, or `None` if the type refuses it.
    pub(super) fn probe(&self, edit: Edit<'_>) -> Result<Option<String>, Undecided> {
        Ok(self.outcome(edit)?.ok())
    }

    /// Returns what the type writes for the edited sample, or the text of its error. That text is empty after a panic.
    pub(super) fn outcome(&self, edit: Edit<'_>) -> Result<Result<String, String>, Undecided> {
        let Prober { round_trip, remaining_bytes } = self.prober;
        if remaining_bytes.get() == 0 {
            return Err(Undecided);
        }

        let text = self.text(edit);
        remaining_bytes.set(remaining_bytes.get().saturating_sub(text.len()));

        IS_IN_PROBE.set(true);
        let output = panic::catch_unwind(|| round_trip(&text));
        IS_IN_PROBE.set(false);
        Ok(output.unwrap_or(Err(String::new())))
    }

    /// Returns whether the type accepts an edit, and writes the same as without it.
    pub(super) fn ignores(&self, edit: Edit<'_>) -> Result<bool, Undecided> {
        self.probe(edit)?.map_or(Ok(false), |output| self.is_unchanged(&output))
    }

    pub(super) fn is_unchanged(&self, output: &str) -> Result<bool, Undecided> {
        if has_same_bytes(output, &self.output) {
            return Ok(true);
        }

        // A default may be random, or the time. Then no two outputs are equal, and only the marker shows an effect.
        let is_repeatable = |again: String| has_same_bytes(&again, &self.output);
        Ok(!self.has_marker(output) && !self.probe(Edit::None)?.is_some_and(is_repeatable))
    }

    /// Whether the [`MARKER`] appears in the output of a probe, perhaps in a different letter case.
    pub(super) fn has_marker(&self, output: &str) -> bool {
        let count = |text: &str| text.to_lowercase().matches("probe").count();
        count(output) > count(&self.output)
    }

    /// Whether the type writes a string as often as the sample has it.
    pub(super) fn keeps(&self, string: &str) -> bool {
        self.output.matches(string).count() >= self.text(Edit::None).matches(string).count()
    }

    /// Whether the type writes the sample's field. Its object may have moved, so each object at that path has to have the field.
    pub(super) fn writes_field(&self) -> bool {
        let output = Tree::parse(&self.output);
        let mut objects = vec![output.root()];

        for ancestor in self.ancestors[1..].iter().rev().skip(1) {
            objects = objects
                .into_iter()
                .flat_map(Node::children)
                .filter(|node| node.key() == ancestor.key())
                .collect();
        }
        !objects.is_empty()
            && objects.iter().all(|object| object.fields().get(self.ancestors[0].key()).is_some())
    }

    fn text(&self, edit: Edit<'_>) -> String {
        let mut text = String::new();

        self.write_item(&mut text, self.ancestors[0].root(), edit, 0);
        text
    }

    /// Writes a value with its key, after a comma if it needs one.
    fn write_item(&self, text: &mut String, node: Node<'_>, edit: Edit<'_>, depth: usize) {
        let own_edit = if node.index == self.ancestors[0].index { edit } else { Edit::None };
        let copies = match own_edit {
            Edit::Remove => 0,
            Edit::Duplicate => 2,
            _ => 1,
        };

        for _ in 0..copies {
            if !text.is_empty() && !text.ends_with(['{', '[']) {
                text.push(',');
            }
            if !node.key().is_empty() {
                text.extend([if let Edit::Key(key) = own_edit { key } else { node.key() }, ":"]);
            }

            match own_edit {
                Edit::Value(value) => text.push_str(value),
                _ => self.write_value(text, node, edit, depth),
            }
        }
    }

    fn write_value(&self, text: &mut String, node: Node<'_>, edit: Edit<'_>, depth: usize) {
        let (open, close, kept_items) = match node.kind() {
            Kind::Array if depth <= MAX_DEPTH => ('[', ']', self.limits.elements),
            Kind::Object if depth <= MAX_DEPTH => ('{', '}', self.limits.fields),
            Kind::String if self.limits.shortens_strings && node.index != self.ancestors[0].index => {
                return write_shortened(text, node.text());
            }
            _ => return text.push_str(node.text()),
        };

        text.push(open);
        if node.len() <= kept_items {
            node.children().for_each(|child| self.write_item(text, child, edit, depth + 1));
        } else {
            let is_child = |child: &Node<'_>| child.parent().is_some_and(|parent| parent.index == node.index);

            match self.ancestors.iter().copied().find(is_child) {
                Some(child) => self.write_item(text, child, edit, depth + 1),
                None => {
                    node.children().take(1).for_each(|child| self.write_item(text, child, edit, depth + 1));
                }
            }
        }
        text.push(close);
    }
}

/// Writes the beginning of a JSON string. The cut may split an escape sequence, so none is kept.
fn write_shortened(text: &mut String, string: &str) {
    let content = &string[1..string.len() - 1];
    if content.len() <= SHORTENED_STRING_BYTES {
        return text.push_str(string);
    }

    let beginning = &content[..content.floor_char_boundary(SHORTENED_STRING_BYTES)];
    text.extend(["\"", &beginning.replace(['\\', '"'], "/"), "\""]);
}
