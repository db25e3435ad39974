//! [`Bytes`], binary data in Base64.

use std::{
    borrow::Borrow,
    cmp::Ordering,
    fmt,
    hash::{Hash, Hasher},
    iter,
    ops::Deref,
};

use base64::{
    Engine as _,
    prelude::{BASE64_STANDARD, BASE64_STANDARD_NO_PAD},
};
use serde::{
    Deserialize, Deserializer, Serialize, Serializer,
    de::{self, IgnoredAny, MapAccess, SeqAccess, Visitor},
    ser::SerializeStruct,
};

use super::decode::CowStr;

const DESCRIPTION: &str = "description";
const BASE64: &str = "base64";

/// Binary data that is written as a string in Base64. A `Vec<u8>` is a list of numbers, which is almost three times as long.
///
/// `Bytes` dereferences to `[u8]`, and can have a [description](Self::described), which reports show.
///
/// ```
/// use maelstrom::{Bytes, testing::{TestNode, json}};
///
/// #[derive(Default)]
/// struct Mirror;
///
/// #[maelstrom::node]
/// impl Mirror {
///     #[rpc(reply(data))]
///     fn reverse(&self, data: Bytes) -> Bytes {
///         data.iter().rev().copied().collect()
///     }
/// }
///
/// let mut node = TestNode::<Mirror>::new("n1", ["n1"]);
/// assert_eq!(node.request(json!({"type": "reverse", "data": "AQID"}))?["data"], "AwIB");
/// # Ok::<(), maelstrom::Error>(())
/// ```
#[derive(Clone, Default)]
pub struct Bytes {
    data: Vec<u8>,
    description: Option<Box<str>>,
}

impl Bytes {
    /// Wraps bytes, without a description.
    pub fn new(data: impl Into<Vec<u8>>) -> Self {
        Self { data: data.into(), description: None }
    }

    /// Adds a description of the bytes. It is serialized before them, so reports, traces and journals show it. `==`, `Ord` and `Hash`
    /// ignore the description. A test's model and Maelstrom's services compare JSON, so for them a different description makes a different
    /// value.
    ///
    /// ```
    /// let vote = maelstrom::Bytes::new([8, 3]).described("a vote in term 3");
    /// assert_eq!(serde_json::to_string(&vote)?, r#"{"description":"a vote in term 3","base64":"CAM="}"#);
    /// # Ok::<(), serde_json::Error>(())
    /// ```
    #[must_use]
    pub fn described(self, description: impl fmt::Display) -> Self {
        Self { description: Some(description.to_string().into()), ..self }
    }

    /// Returns the [description](Self::described).
    pub fn description(&self) -> Option<&str> {
        self.description.as_deref()
    }

    /// Returns the bytes, without copying them.
    pub fn into_vec(self) -> Vec<u8> {
        self.data
    }
}

impl From<Vec<u8>> for Bytes {
    fn from(data: Vec<u8>) -> Self {
        Self::new(data)
    }
}

impl From<&[u8]> for Bytes {
    fn from(data: &[u8]) -> Self {
        Self::new(data)
    }
}

impl From<Bytes> for Vec<u8> {
    fn from(bytes: Bytes) -> Self {
        bytes.data
    }
}

impl FromIterator<u8> for Bytes {
    fn from_iter<I: IntoIterator<Item = u8>>(data: I) -> Self {
        Self::new(Vec::from_iter(data))
    }
}

impl Deref for Bytes {
    type Target = [u8];

    fn deref(&self) -> &[u8] {
        &self.data
    }
}

impl AsRef<[u8]> for Bytes {
    fn as_ref(&self) -> &[u8] {
        self
    }
}

impl Borrow<[u8]> for Bytes {
    fn borrow(&self) -> &[u8] {
        self
    }
}

impl PartialEq for Bytes {
    fn eq(&self, other: &Self) -> bool {
        self.data == other.data
    }
}

impl Eq for Bytes {}

impl PartialOrd for Bytes {
    fn partial_cmp(&self, other: &Self) -> Option<Ordering> {
        Some(self.cmp(other))
    }
}

impl Ord for Bytes {
    fn cmp(&self, other: &Self) -> Ordering {
        self.data.cmp(&other.data)
    }
}

impl Hash for Bytes {
    fn hash<H: Hasher>(&self, hasher: &mut H) {
        self.data.hash(hasher);
    }
}

/// Formats all bytes without truncation, because the model checker distinguishes states by their `Debug`
/// text.
impl fmt::Debug for Bytes {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let mut fields = f.debug_tuple("Bytes");

        if let Some(description) = &self.description {
            fields.field(description);
        }
        fields.field(&BASE64_STANDARD.encode(self)).finish()
    }
}

impl Serialize for Bytes {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        let text = BASE64_STANDARD.encode(self);
        let Some(description) = &self.description else { return serializer.serialize_str(&text) };

        // A report shows only the beginning of a long message.
        let mut fields = serializer.serialize_struct("Bytes", 2)?;
        fields.serialize_field(DESCRIPTION, description)?;
        fields.serialize_field(BASE64, &text)?;
        fields.end()
    }
}

/// Deserializes Base64, with or without padding. Also accepts the list of numbers that a `Vec<u8>` is
/// serialized as.
impl<'de> Deserialize<'de> for Bytes {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        deserializer.deserialize_any(BytesVisitor)
    }
}

struct BytesVisitor;

impl<'de> Visitor<'de> for BytesVisitor {
    type Value = Bytes;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("bytes in Base64")
    }

    fn visit_str<E: de::Error>(self, text: &str) -> Result<Bytes, E> {
        decode_base64(text).map(Bytes::new).map_err(E::custom)
    }

    fn visit_seq<A: SeqAccess<'de>>(self, mut list: A) -> Result<Bytes, A::Error> {
        iter::from_fn(|| list.next_element::<u8>().transpose()).collect()
    }

    fn visit_map<A: MapAccess<'de>>(self, mut fields: A) -> Result<Bytes, A::Error> {
        let (mut data, mut description) = (None, None);

        while let Some(CowStr(name)) = fields.next_key()? {
            match &*name {
                DESCRIPTION => description = fields.next_value()?,
                BASE64 => {
                    let CowStr(text) = fields.next_value()?;
                    data = Some(decode_base64(&text).map_err(de::Error::custom)?);
                }
                _ => drop(fields.next_value::<IgnoredAny>()?),
            }
        }

        Ok(Bytes { data: data.ok_or_else(|| de::Error::missing_field(BASE64))?, description })
    }
}

/// Reads Base64 with the standard alphabet, as in section 4 of RFC 4648, with all of its padding or none.
fn decode_base64(text: &str) -> Result<Vec<u8>, String> {
    // The crate's mode for optional padding would also accept half of it.
    let decoder = if text.ends_with('=') { &BASE64_STANDARD } else { &BASE64_STANDARD_NO_PAD };

    decoder.decode(text).map_err(|_| explain_invalid_base64(text))
}

/// Says why a text is not Base64. The crate's errors have the number of a byte, which may be in the middle of a character.
#[cold]
fn explain_invalid_base64(text: &str) -> String {
    let mut digits = text.trim_end_matches('=').char_indices();

    match digits.find(|(_, digit)| !matches!(digit, 'A'..='Z' | 'a'..='z' | '0'..='9' | '+' | '/')) {
        Some((offset, found)) => {
            format!("invalid Base64: {found:?} at offset {offset} is not in the standard alphabet")
        }
        None => "invalid Base64: it is cut off, or has the wrong padding".to_owned(),
    }
}
