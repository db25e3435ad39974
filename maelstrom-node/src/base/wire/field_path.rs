//! The path of the nested field at which deserialization has failed.
//!
//! It follows from the error's position in the text. Tracking it while reading would slow down every message, and compile
//! each type's deserializer twice.

use crate::base::limits::shortened;

/// Where the parser is in an object or a list that it has not finished.
enum Level<'j> {
    /// The key whose value it reads. `None` while it reads a key.
    Object(Option<&'j str>),
    /// The index of the element.
    List(usize),
}

/// Returns the path of the value that caused an error, such as `entries[2].term`. `root` is that of the whole text.
#[cold]
pub(crate) fn field_path(root: &str, json: &str, error: &serde_json::Error) -> String {
    // Messages and stored values are on one line. An error without a position has line 0.
    let read = json.get(..error.column()).filter(|_| error.line() == 1).unwrap_or_default();

    let mut path = root.to_owned();
    for level in open_levels(read) {
        match level {
            Level::Object(Some(key)) => path.extend([if path.is_empty() { "" } else { "." }, key]),
            Level::Object(None) => {}
            Level::List(index) => path.extend(["[", &index.to_string(), "]"]),
        }
    }
    shortened(&path)
}

/// Returns the objects and lists that are still open at the end of `json`, outermost first. `json` is a prefix of a JSON text.
fn open_levels(json: &str) -> Vec<Level<'_>> {
    let mut levels = Vec::new();
    let mut last_string = "";
    let mut bytes = json.bytes().enumerate();

    while let Some((start, byte)) = bytes.next() {
        match (byte, levels.last_mut()) {
            (b'"', _) => {
                let mut is_escaped = false;
                let end = bytes.find(|(_, byte)| {
                    let is_end = *byte == b'"' && !is_escaped;
                    is_escaped = *byte == b'\\' && !is_escaped;
                    is_end
                });
                last_string = end.map_or("", |(end, _)| &json[start + 1..end]);
            }
            (b'{', _) => levels.push(Level::Object(None)),
            (b'[', _) => levels.push(Level::List(0)),
            (b'}' | b']', _) => drop(levels.pop()),
            (b':', Some(Level::Object(key))) => *key = Some(last_string),
            (b',', Some(Level::Object(key))) => *key = None,
            (b',', Some(Level::List(index))) => *index += 1,
            _ => {}
        }
    }
    levels
}
