//! Visits the fields of the objects in a JSON text, at any depth. Nothing is decoded, so numbers of any size
//! and any nesting are fine.

use std::borrow::Cow;

/// The prefix of the path of each field within a key.
pub const KEY_ROOT: &str = "key";
/// The prefix of the path of each field within a value.
pub const VALUE_ROOT: &str = "value";

/// A field of a JSON object.
#[derive(Debug)]
pub struct Member<'m> {
    /// The field's path, such as `value.rooms[].floor`. All elements of a list have the same path.
    pub path: &'m str,
    /// The text of its value.
    pub value: &'m str,
}

/// A JSON object or list that the scan has entered and not left yet.
struct Level {
    is_object: bool,
    /// The length of the path of this object or list.
    path_bytes: usize,
    /// The offset at which the value of the object's current field begins.
    value_start: Option<usize>,
}

/// Visits each field of a valid JSON text, after the fields nested within it.
#[doc(alias = "for_each_field")]
pub fn for_each_member(root: &str, json: &str, visit: &mut dyn FnMut(Member<'_>)) {
    if !json.contains('{') {
        return;
    }

    let mut path = root.to_owned();
    let mut levels: Vec<Level> = Vec::new();
    let mut bytes = json.bytes().enumerate();

    while let Some((position, byte)) = bytes.next() {
        match (byte, levels.last_mut()) {
            (b'"', level) => {
                let Some(end) = closing_quote(&mut bytes) else { return };

                if let Some(Level { is_object: true, path_bytes, value_start: None }) = level {
                    path.truncate(*path_bytes);
                    path.push('.');
                    path.push_str(&unquoted(&json[position..=end]));
                }
            }
            (b':', Some(level)) => level.value_start = Some(position + 1),
            (b'{' | b'[', _) => {
                levels.push(Level { is_object: byte == b'{', path_bytes: path.len(), value_start: None });
                path.push_str(if byte == b'[' { "[]" } else { "" });
            }
            (b',' | b'}' | b']', Some(level)) => {
                let path_bytes = level.path_bytes;

                if let Some(start) = level.value_start.take() {
                    let value = json[start..position].trim();
                    visit(Member { path: &path, value });
                }
                if byte != b',' {
                    path.truncate(path_bytes);
                    levels.pop();
                }
            }
            _ => {}
        }
    }
}

fn closing_quote(bytes: &mut impl Iterator<Item = (usize, u8)>) -> Option<usize> {
    loop {
        match bytes.next()? {
            (position, b'"') => return Some(position),
            (_, b'\\') => _ = bytes.next(),
            _ => {}
        }
    }
}

pub(super) fn unquoted(string: &str) -> Cow<'_, str> {
    let inner = &string[1..string.len() - 1];

    if inner.contains('\\') {
        serde_json::from_str(string).map_or(Cow::Borrowed(inner), Cow::Owned)
    } else {
        Cow::Borrowed(inner)
    }
}
