//! The probes for enums: which strings are tags, and which are read as the variant with `#[serde(other)]`.

use super::{ClassId, Learner, MAX_FIELDS, NESTED_PROBE, Rewritten, Role};
use crate::storage::unknown_fields::{
    defaults::Step,
    probe::{Edit, MARKER, Undecided},
    tree::{Kind, Node},
};

/// The maximum number of variants of an enum that get a class of their own. Further variants share one class.
const MAX_VARIANTS: usize = 128;
/// Serde's errors for a misspelt tag. A validated string has its own error, unless an untagged enum around it hides that.
const VARIANT_ERRORS: [&str; 2] = ["unknown variant", "did not match any variant"];

impl Learner<'_> {
    /// Returns the class of an object's variant, which is the given class unless the object has a tag.
    pub(in crate::storage::unknown_fields) fn variant(
        &mut self,
        mut class: ClassId,
        object: Node<'_>,
    ) -> Result<ClassId, Undecided> {
        for field in object.children().filter(|field| field.kind() == Kind::String) {
            let known = self.classes[class].fields.get(field.key()).map(|known| self.classes[*known].is_tag);
            if known == Some(Some(false)) || !may_be_variant(field.text()) {
                continue;
            }

            let (role, tag) = self.role(class, field, Rewritten::Yes, &mut None)?;
            if role != Role::Field || !self.is_tag(tag, field)? {
                self.classes[tag].is_tag.get_or_insert(false);
                continue;
            }

            if let Some(variant) = self.classes[tag].variants.get(field.text()) {
                class = *variant;
            } else if self.classes[tag].variants.len() < MAX_VARIANTS {
                class = self.add(class, Step::Tag(field.key().into(), field.text().into()));
                self.classes[tag].variants.insert(field.text().into(), class);
            }
        }
        Ok(class)
    }

    /// Returns whether a string, or the key of a map's entry, is read as the variant with `#[serde(other)]`.
    pub(in crate::storage::unknown_fields) fn is_fallback(
        &mut self,
        class: ClassId,
        node: Node<'_>,
        is_key: bool,
    ) -> Result<bool, Undecided> {
        let (name, edit) =
            if is_key { (node.key(), Edit::Key(MARKER)) } else { (node.text(), Edit::Value(MARKER)) };
        let class = &mut self.classes[class];

        if class.lacks_fallback {
            return Ok(false);
        }
        if let Some(known) = class.fallbacks.get(name) {
            return Ok(*known);
        }

        let sample = self.prober.sample(node)?;
        let Some(output) = sample.probe(edit)?.filter(|output| !sample.has_marker(output)) else {
            class.lacks_fallback = true;
            return Ok(false);
        };

        // The fallback's own name is read in the same way, but it is written again.
        let is_fallback = sample.is_unchanged(&output)? && !sample.keeps(name);
        if class.fallbacks.len() < MAX_FIELDS {
            class.fallbacks.insert(name.into(), is_fallback);
        }
        Ok(is_fallback)
    }

    /// Returns whether a string is the tag of an internally tagged enum, so that the other fields of its object belong to the variant.
    pub(in crate::storage::unknown_fields) fn is_internal_tag(
        &mut self,
        class: ClassId,
        string: Node<'_>,
    ) -> Result<bool, Undecided> {
        let is_internal_tag = if let Some(known) = self.classes[class].is_internal_tag {
            known
        } else {
            let outcome = self.prober.sample(string)?.outcome(Edit::Value(NESTED_PROBE))?;
            outcome.is_err_and(|error| error.contains("expected variant identifier"))
        };
        Ok(*self.classes[class].is_internal_tag.insert(is_internal_tag))
    }

    /// Returns whether a string selects the variant of the object around it.
    fn is_tag(&mut self, class: ClassId, field: Node<'_>) -> Result<bool, Undecided> {
        if let Some(is_tag) = self.classes[class].is_tag {
            return Ok(is_tag);
        }
        let sample = self.prober.sample(field)?;

        // A field with an enum also accepts its variant as an object. So does an adjacent tag, which has only the content beside it.
        let has_two_fields = field.parent().is_some_and(|object| object.len() == 2);
        let is_plain_enum =
            !has_two_fields && sample.probe(Edit::Value(&format!("{{{}:null}}", field.text())))?.is_some();

        let is_tag = if is_plain_enum {
            false
        } else if cfg!(panic = "abort") {
            // A user's parser may panic at a misspelt text, which would end the process. Serde writes a tag as the first field.
            field.parent().is_some_and(|object| object.index + 1 == field.index)
        } else {
            let misspelt = misspelt(field.text());
            match sample.outcome(Edit::Value(&misspelt))? {
                Ok(output) => !output.contains(&misspelt),
                Err(error) => VARIANT_ERRORS.iter().any(|text| error.contains(text)),
            }
        };

        self.classes[class].is_tag = Some(is_tag);
        self.tag_keys.extend(is_tag.then(|| field.key().into()));
        Ok(is_tag)
    }
}

/// Whether a string looks as if it could name a variant. This rules out dates, ids and prose, whose types may refuse a misspelt
/// text as a tag does.
fn may_be_variant(string: &str) -> bool {
    string.len() <= 80
        && !string.contains('\\')
        && string.bytes().any(|byte| byte.is_ascii_alphabetic())
        && string.bytes().filter(u8::is_ascii_digit).count() < 4
}

/// Returns the string with its first letter replaced. The result is still a valid name or address, but not a
/// variant.
fn misspelt(string: &str) -> String {
    let position = string.find(|letter: char| letter.is_ascii_alphabetic()).unwrap_or(1);
    let letter = match string.as_bytes()[position] {
        b'q' => "z",
        b'Q' => "Z",
        b'A'..=b'Z' => "Q",
        _ => "q",
    };
    [&string[..position], letter, &string[position + 1..]].concat()
}
