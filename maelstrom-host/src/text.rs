//! Turns the bytes of a file into text: UTF-8, or UTF-16 with a byte-order mark, as PowerShell saves it.

use std::{borrow::Cow, fmt};

/// The error for bytes that are neither valid UTF-8 nor UTF-16 with a byte-order mark.
#[derive(Debug)]
pub(crate) struct Malformed {
    /// The first line with a replacement character.
    pub(crate) line: usize,
}

impl Malformed {
    pub(crate) const CAUSE: &str = "the text is not in Unicode: save the file as UTF-8";
}

pub(crate) fn decode(bytes: &[u8]) -> Result<Cow<'_, str>, Malformed> {
    let (text, _, is_malformed) = encoding_rs::UTF_8.decode(bytes);

    if is_malformed {
        let before = text.chars().take_while(|letter| *letter != char::REPLACEMENT_CHARACTER);
        return Err(Malformed { line: before.filter(|letter| *letter == '\n').count() + 1 });
    }
    Ok(text)
}

/// Decodes a stream, such as a backup, which may not fit into memory. Malformed UTF-8 passes unchanged, and
/// malformed UTF-16 is replaced, so the caller has to check the UTF-8 and the checksum.
#[cfg(feature = "hosting")]
pub(crate) fn decode_stream(bytes: impl std::io::Read) -> impl std::io::BufRead {
    let text =
        encoding_rs_io::DecodeReaderBytesBuilder::new().utf8_passthru(true).strip_bom(true).build(bytes);

    std::io::BufReader::new(text)
}

impl fmt::Display for Malformed {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "line {}: {}", self.line, Self::CAUSE)
    }
}
