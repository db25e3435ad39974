//! Reads text files of a limited size, in the encodings that editors and shells save.

use std::{
    fmt,
    fs::{self, File},
    io::{self, ErrorKind, Read},
    path::Path,
};

use maelstrom_check::__private::decoded;

use super::{InputError, line_after};

/// The number of bytes at the start of a file that are checked for binary content before the rest is read.
const SNIFFED_BYTES: u64 = 4 << 10;

/// Reads a file or a pipe of up to `max_mib` MiB, as UTF-8, or as UTF-16 with a byte-order mark.
///
/// # Errors
/// If it can't be read, is larger, or is no text. The error begins with the path.
pub fn read_file(path: &Path, max_mib: u64) -> io::Result<String> {
    read_open(path, File::open(path).map_err(|error| in_file(path, error.kind(), error))?, max_mib)
}

/// Like [`read_file`], but only for regular files. Use it for a file that the user has not named, such as one of a stored run.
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
    let bytes = read_decoded(file, max_mib).map_err(|error| in_file(path, error.kind(), error))?;

    String::from_utf8(bytes).map_err(|error| {
        let line = line_after(&error.as_bytes()[..error.utf8_error().valid_up_to()]);
        let cause = "this is not UTF-8; save the file in that encoding".to_owned();
        in_file(path, ErrorKind::InvalidData, InputError { line, cause })
    })
}

fn read_decoded(file: File, max_mib: u64) -> io::Result<Vec<u8>> {
    let max_bytes = max_mib << 20;
    let too_large = || io::Error::other(format!("it is larger than the limit of {max_mib} MiB"));

    let length = file.metadata()?.len();
    if length > max_bytes {
        return Err(too_large());
    }

    let mut input = file.take(max_bytes + 1);
    let mut text = decoded(&mut input);
    let mut bytes = Vec::new();

    text.by_ref().take(SNIFFED_BYTES).read_to_end(&mut bytes)?;
    if let Some(zero) = memchr::memchr(0, &bytes) {
        let cause =
            "this is binary data, or UTF-16 without a byte-order mark; expected UTF-8 text".to_owned();
        return Err(io::Error::other(InputError { line: line_after(&bytes[..zero]), cause }));
    }

    // Growing by doubling would need up to twice the memory.
    bytes.try_reserve_exact(usize::try_from(length).unwrap_or_default())?;
    { text }.read_to_end(&mut bytes)?;
    if input.limit() == 0 { Err(too_large()) } else { Ok(bytes) }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn another_encoding_is_refused_with_its_line() {
        let file = tempfile::NamedTempFile::new().unwrap();

        for bytes in [&b"a\nK\xf6ln"[..], b"\xff\xfe\n\0\0\xd8", b"\xff\xfe\n\0a"] {
            fs::write(&file, bytes).unwrap();

            let error = read_file(file.path(), 1).unwrap_err().to_string();
            assert!(error.ends_with("line 2: this is not UTF-8; save the file in that encoding"), "{error}");
        }
    }
}
