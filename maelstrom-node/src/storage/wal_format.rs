//! The format of a write-ahead log: a header, then a line for each batch.
//!
//! ```text
//! maelstrom storage VERSION NODE CHECKSUM
//! CHECKSUM NUMBER LENGTH BATCH
//! ```
//!
//! A checksum is the CRC-32 of the rest of its line, in eight hex digits. The node is a JSON string. The number counts
//! the lines from 0. The length is that of the batch, in bytes.
//!
//! Every version begins with `maelstrom storage VERSION`. In version 1 the header ends there, and no record is a
//! `drop_prefix`.
//!
//! A file starts with a snapshot: batches that restore what was stored when the file was created, followed by an empty
//! batch, the seal. It gets its name only after that is synced. Later lines are synced one by one, so that only the
//! last one can be incomplete. An invalid line before the seal, or before a valid line, is damage.
//!
//! JSON on one line contains no newline, so the next valid line can be found after any invalid one.

use std::{fmt, io::Write as _};

use super::{Batch, Snapshot};

const MAGIC: &str = "maelstrom storage ";

/// The version that is written. A new kind of record needs a new version.
const VERSION: u64 = 2;

/// The length of a checksum and the space after it.
const CHECKSUM_LEN: usize = 9;

#[derive(Debug)]
pub(super) struct Contents {
    /// The node that wrote the file. `None` in version 1.
    pub(super) node: Option<String>,
    pub(super) snapshot: Snapshot,
    /// The number of lines after the header.
    pub(super) lines: u64,
    /// The position after the last valid line.
    pub(super) end: usize,
}

/// Why a file cannot be read. Its text continues "the file is".
#[derive(Debug)]
pub(super) enum Unreadable {
    Damaged { offset: usize, reason: String },
    Newer { version: u64 },
}

impl fmt::Display for Unreadable {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Damaged { offset, reason } => write!(f, "damaged at byte {offset}: {reason}"),
            Self::Newer { version } => write!(
                f,
                "in a newer format (version {version}; this program reads up to {VERSION}): build the node with a \
                 newer release of the crate `maelstrom`"
            ),
        }
    }
}

/// Returns the first line of a node's file.
pub(super) fn header(node: &str) -> String {
    let node = serde_json::to_string(node).expect("a string can be serialized");
    let checked = format!("{MAGIC}{VERSION} {node}");
    format!("{checked} {:08x}\n", crc32fast::hash(checked.as_bytes()))
}

/// Writes the line of a batch, given as text.
pub(super) fn write_line(out: &mut Vec<u8>, number: u64, batch: &str) {
    let checked = format!("{number} {} {batch}", batch.len());
    let checksum = crc32fast::hash(checked.as_bytes());
    writeln!(out, "{checksum:08x} {checked}").expect("writing to a vector succeeds");
}

/// Reads a file. Whatever follows [`Contents::end`] is an incomplete line.
pub(super) fn read(bytes: &[u8]) -> Result<Contents, Unreadable> {
    let header = bytes.split_inclusive(|byte| *byte == b'\n').next().unwrap_or_default();
    let node = read_header(&String::from_utf8_lossy(header))?;

    let mut contents = Contents { node, snapshot: Snapshot::default(), lines: 0, end: header.len() };
    let mut sealed = false;
    while contents.end < bytes.len() {
        let rest = &bytes[contents.end..];
        match read_line(rest) {
            Some((number, batch, length)) if number == contents.lines => {
                let batch: Batch = match batch.parse() {
                    Ok(batch) => batch,
                    Err(error) => return damage(contents.end, error.text()),
                };
                sealed |= batch.is_empty();
                contents.snapshot.apply(&batch);
                contents.lines += 1;
                contents.end += length;
            }
            Some((number, ..)) => {
                let reason = format!("expected batch {}, found batch {number}", contents.lines);
                return damage(contents.end, &reason);
            }
            None if sealed && is_incomplete(rest) => return Ok(contents),
            None => return damage(contents.end, "invalid checksum or length"),
        }
    }
    if sealed { Ok(contents) } else { damage(contents.end, "the file is incomplete") }
}

/// Returns the node that a header names, if its version has one.
fn read_header(line: &str) -> Result<Option<String>, Unreadable> {
    let Some(rest) = line.strip_prefix(MAGIC) else {
        return damage(0, "the header `maelstrom storage` is missing");
    };
    if rest == "1\n" {
        return Ok(None);
    }

    // Nothing is assumed about what follows a newer version.
    let (version, rest) = rest.split_once([' ', '\n']).unwrap_or((rest, ""));
    if let Ok(version) = version.parse::<u64>()
        && version > VERSION
    {
        return Err(Unreadable::Newer { version });
    }

    let node = rest.rsplit_once(' ').and_then(|(node, _checksum)| serde_json::from_str::<String>(node).ok());
    match node {
        Some(node) if header(&node) == line => Ok(Some(node)),
        _ => damage(0, "invalid header"),
    }
}

fn damage<T>(offset: usize, reason: &str) -> Result<T, Unreadable> {
    Err(Unreadable::Damaged { offset, reason: reason.to_owned() })
}

/// Returns the number of a line, its batch, and its length. Returns `None` if the line is invalid.
fn read_line(bytes: &[u8]) -> Option<(u64, &str, usize)> {
    let line = &bytes[..memchr::memchr(b'\n', bytes)?];
    let (number, length, batch) = split_line(line)?;
    // Compared as text, so that only the one correct spelling is valid.
    let checksum = format!("{:08x} ", crc32fast::hash(&line[CHECKSUM_LEN..]));
    if !line.starts_with(checksum.as_bytes()) || batch.len() != length {
        return None;
    }
    Some((number, std::str::from_utf8(batch).ok()?, line.len() + 1))
}

/// Returns the number of a line, the stated length of its batch, and what follows these.
fn split_line(bytes: &[u8]) -> Option<(u64, usize, &[u8])> {
    let mut words = bytes.get(CHECKSUM_LEN..)?.splitn(3, |byte| *byte == b' ');
    let mut number = || std::str::from_utf8(words.next()?).ok()?.parse::<u64>().ok();
    let (number, length) = (number()?, usize::try_from(number()?).ok()?);
    Some((number, length, words.next()?))
}

/// Returns whether an invalid line is the last one: nothing follows its stated length, and no valid line follows a
/// newline.
fn is_incomplete(bytes: &[u8]) -> bool {
    let is_followed =
        split_line(bytes).is_some_and(|(_, length, rest)| rest.len() > length.saturating_add(1));
    !is_followed && memchr::memchr_iter(b'\n', bytes).all(|at| read_line(&bytes[at + 1..]).is_none())
}
