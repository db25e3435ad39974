//! [`SplitJson`], a serialized value whose fields become those of a message.

use std::{borrow::Cow, ops::Range};

use serde::{
    Deserializer, Serialize,
    de::{MapAccess, Visitor},
    ser::Error as _,
};
use serde_json::{Error, Result};
use smallvec::SmallVec;

use super::{
    RawJson,
    decode::{CowStr, decode_str},
    writer::{Marks, write_marked},
};

/// The names and values of an object, in their order.
pub(super) type Fields<'j> = SmallVec<(Cow<'j, str>, RawJson<'j>), 4>;

/// The ranges of the names of an object's fields.
type NameRanges = SmallVec<Range<usize>, 4>;

/// The JSON text of a value, with the positions at which the writer has put its outermost fields.
pub(super) struct SplitJson {
    text: String,
    names: NameRanges,
}

impl Marks for &mut NameRanges {
    fn mark(&mut self, name: Range<usize>) {
        self.push(name);
    }
}

impl SplitJson {
    /// Serializes a value, without loss.
    pub(super) fn of<T: Serialize + ?Sized>(value: &T) -> Result<Self> {
        let (mut text, mut names) = (Vec::with_capacity(256), NameRanges::new());
        write_marked(&mut text, value, &mut names)?;

        Ok(Self { text: String::from_utf8(text).map_err(Error::custom)?, names })
    }

    pub(super) fn whole(&self) -> RawJson<'_> {
        RawJson::from_valid(&self.text)
    }

    /// Returns the fields of an object, or none for `null`. Fails for other values, and for a name with an invalid escape.
    pub(super) fn fields(&self) -> Result<Fields<'_>> {
        // The writer does not look into a raw value.
        if self.names.is_empty() {
            // With `arbitrary_precision`, `deserialize_any` would pass a float as a map.
            let whole = self.whole();
            return if whole == RawJson::NULL {
                Ok(Fields::new())
            } else {
                whole.deserialize_map(FieldsVisitor)
            };
        }

        let mut fields = Fields::new();
        for (index, name) in self.names.iter().enumerate() {
            // A value lies between its colon and the next comma or the closing brace.
            let next = self.names.get(index + 1).map_or(self.text.len(), |next| next.start);
            let value = RawJson::from_valid(&self.text[name.end + 1..next - 1]);

            fields.push((decode_str(&self.text[name.clone()])?, value));
        }
        Ok(fields)
    }
}

/// Collects the fields of an object in their order.
struct FieldsVisitor;

impl<'de> Visitor<'de> for FieldsVisitor {
    type Value = Fields<'de>;

    fn expecting(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str("an object")
    }

    fn visit_map<A: MapAccess<'de>>(self, mut map: A) -> std::result::Result<Self::Value, A::Error> {
        let entries = std::iter::from_fn(|| map.next_entry().transpose());
        entries.map(|entry| entry.map(|(CowStr(name), value)| (name, value))).collect()
    }
}
