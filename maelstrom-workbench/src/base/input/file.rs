//! Reads text files of a limited size, in the encodings that editors and shells save.

use std::{
    fmt,
    fs::{self, File},
    io::{self, ErrorKind, Read},
    path::Path,
};

use super::{InputError, line_after};

const UTF_8_MARK: &[u8] = b"\xef\xbb\xbf";
const UTF_16_LE_MARK: &[u8] = b"\xff\xfe";
const UTF_16_BE_MARK: &[u8] = b"\xfe\xff";

/// The number of bytes by which a file is found to be binary, before the rest is read.
const SNIFFED_BYTES: u64 = 4 << 10;

/// Reads a file or a pipe of up to `max_mib` MiB, as UTF-8, or as UTF-16 with a byte-order mark.
///
/// # Errors
/// If it can't be read, is larger, or is no text. The error begins with the path.
pub fn read_file(path: &Path, max_mib: u64) -> io::Result<String> {
    read_open(path, File::open(path).map_err(|error| in_file(path, error.kind(), error))?, max_mib)
}

/// Like [`read_file`], for a file that nobody has named, such as one of a stored run.
///
/// # Errors
/// Also if it is no regular file.
pub fn read_regular(path: &Path, max_mib: u64) -> io::Result<String> {
    read_open(path, open_regular(path)?, max_mib)
}

/// Opens a regular file. A pipe or a device could block for ever, or have no end.
///
/// # Errors
/// If it is none, or can't be opened. The error begins with the path.
pub fn open_regular(path: &Path) -> io::Result<File> {
    let file = match fs::metadata(path) {
        Ok(metadata) if metadata.is_file() => File::open(path),
        Ok(_) => Err(io::Error::other("it is not a regular file")),
        Err(error) => Err(error),
    };
    file.map_err(|error| in_file(path, error.kind(), error))
}

/// Returns an error that begins with the path of its file.
pub fn in_file(path: &Path, kind: ErrorKind, error: impl fmt::Display) -> io::Error {
    io::Error::new(kind, format!("{}: {error}", path.display()))
}

fn read_open(path: &Path, file: File, max_mib: u64) -> io::Result<String> {
    let bytes = read_bytes(file, max_mib).map_err(|error| in_file(path, error.kind(), error))?;
    decode(bytes).map_err(|error| in_file(path, ErrorKind::InvalidData, error))
}

fn read_bytes(file: File, max_mib: u64) -> io::Result<Vec<u8>> {
    let max_bytes = max_mib << 20;
    let too_large = || io::Error::other(format!("it is larger than the limit of {max_mib} MiB"));

    let length = file.metadata()?.len();
    if length > max_bytes {
        return Err(too_large());
    }

    let mut input = file.take(max_bytes + 1);
    let mut bytes = Vec::new();
    input.by_ref().take(SNIFFED_BYTES).read_to_end(&mut bytes)?;
    let is_utf_16 = bytes.starts_with(UTF_16_LE_MARK) || bytes.starts_with(UTF_16_BE_MARK);
    if let Some(zero) = memchr::memchr(0, &bytes).filter(|_| !is_utf_16) {
        let cause =
            "this is binary data, or UTF-16 without a byte-order mark; expected UTF-8 text".to_owned();
        return Err(io::Error::other(InputError { line: line_after(&bytes[..zero]), cause }));
    }

    // Growing by doubling would need up to twice the memory.
    bytes.try_reserve_exact(usize::try_from(length).unwrap_or_default())?;
    input.read_to_end(&mut bytes)?;
    if input.limit() == 0 { Err(too_large()) } else { Ok(bytes) }
}

fn decode(mut bytes: Vec<u8>) -> Result<String, InputError> {
    // `>` in Windows PowerShell writes UTF-16.
    if let Some(units) = bytes.strip_prefix(UTF_16_LE_MARK) {
        return decode_utf_16(units, u16::from_le_bytes);
    }
    if let Some(units) = bytes.strip_prefix(UTF_16_BE_MARK) {
        return decode_utf_16(units, u16::from_be_bytes);
    }
    if bytes.starts_with(UTF_8_MARK) {
        bytes.drain(..UTF_8_MARK.len());
    }

    String::from_utf8(bytes)
        .map_err(|error| not_text_after(&error.as_bytes()[..error.utf8_error().valid_up_to()]))
}

fn decode_utf_16(bytes: &[u8], unit: fn([u8; 2]) -> u16) -> Result<String, InputError> {
    let (pairs, rest) = bytes.as_chunks();
    let mut text = String::new();

    for character in char::decode_utf16(pairs.iter().copied().map(unit)) {
        text.push(character.map_err(|_| not_text_after(text.as_bytes()))?);
    }
    if rest.is_empty() { Ok(text) } else { Err(not_text_after(text.as_bytes())) }
}

fn not_text_after(valid: &[u8]) -> InputError {
    let line = line_after(valid);
    InputError { line, cause: "this is not UTF-8; save the file in that encoding".to_owned() }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_byte_order_mark_selects_the_encoding() {
        for bytes in [
            &b"a\xe2\x86\x92"[..],
            b"\xef\xbb\xbfa\xe2\x86\x92",
            b"\xff\xfea\0\x92\x21",
            b"\xfe\xff\0a\x21\x92",
        ] {
            assert_eq!(decode(bytes.to_vec()).unwrap(), "a→");
        }
    }

    #[test]
    fn another_encoding_is_refused_with_its_line() {
        for bytes in [&b"a\nK\xf6ln"[..], b"\xff\xfe\n\0\0\xd8", b"\xff\xfe\n\0a"] {
            assert_eq!(decode(bytes.to_vec()).unwrap_err().line, 2);
        }
    }
}
