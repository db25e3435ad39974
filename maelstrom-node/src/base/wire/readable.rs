//! Detects JSON that `serde_json` can write but can't read back. `lossless.rs` rejects the values that it
//! would read back changed.

use std::io;

use serde::Serialize;
use serde_json::ser::Formatter;

use super::{plain_len, refuse_reserved_key};
use crate::base::error::{Error, Result};

/// The maximum nesting depth of lists and objects that `serde_json` parses.
pub(super) const MAX_LEVELS: usize = 127;

/// Writes `null` for each raw value.
struct WithoutRawValues;

impl Formatter for WithoutRawValues {
    fn write_raw_fragment<W: io::Write + ?Sized>(&mut self, writer: &mut W, _: &str) -> io::Result<()> {
        writer.write_all(b"null")
    }
}

/// Fails unless a value, whose JSON is given, can be decoded.
pub(crate) fn require_readable<T: Serialize + ?Sized>(value: &T, json: &str) -> Result<()> {
    refuse_reserved_key(value, json.as_bytes()).map_err(Error::crash)?;
    check(json.as_bytes(), MAX_LEVELS)
}

/// Checks that a receiving handler will be able to deserialize the fields of `payload`, whose serialized form is `json`. A field
/// that is sent as a raw value is assumed to be received as a raw value too.
pub(crate) fn require_readable_fields<T: Serialize + ?Sized>(payload: &T, json: &[u8]) -> Result<()> {
    refuse_reserved_key(payload, json).map_err(Error::crash)?;

    // Each field is decoded by itself.
    let check_fields = |json: &[u8]| check(json, MAX_LEVELS + 1);

    check_fields(json).or_else(|_| {
        let mut serializer = serde_json::Serializer::with_formatter(Vec::new(), WithoutRawValues);
        payload.serialize(&mut serializer)?;

        check_fields(&serializer.into_inner())
    })
}

fn check(json: &[u8], max_levels: usize) -> Result<()> {
    let mut levels = 0_usize;
    let mut rest = json;

    while let [byte, after @ ..] = rest {
        rest = after;

        match byte {
            b'"' => rest = after_string(rest),
            b'[' | b'{' if levels == max_levels => {
                return Err(Error::crash(format_args!(
                    "a value that is nested more than {MAX_LEVELS} levels deep could not be read again"
                )));
            }
            b'[' | b'{' => levels += 1,
            b']' | b'}' => levels = levels.saturating_sub(1),
            _ => {}
        }
    }
    Ok(())
}

/// Returns what follows a string that has been opened.
fn after_string(mut rest: &[u8]) -> &[u8] {
    loop {
        match &rest[plain_len(rest)..] {
            [b'\\', _, after @ ..] => rest = after,
            [_, after @ ..] => return after,
            [] => return &[],
        }
    }
}
