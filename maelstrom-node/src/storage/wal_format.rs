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
//! last one can be incomplete. An invalid line before the seal, or before a valid line, is damage. A copy of a file ends
//! with a seal too, so there may be several. A compaction also writes checkpoints, which are ordinary batches without an effect.
//!
//! JSON on one line contains no newline, so the next valid line can be found after any invalid one. The last line may be followed by
//! [unused space](super::unused_space).
//!
//! A file is read line by line, since it may be several times as large as its data. A stated length only limits how much
//! of a line is kept, so that neither a wrong length nor a long run of garbage takes memory.
//!
//! The log is text, so that a learner can read it. Storage crates hold opaque bytes, and would leave most of the work
//! to us: making batches atomic, and distinguishing a torn last write from other damage. Besides, `redb` and `sled`
//! would add a page store to every node, `okaywal` and `commitlog` have had no release for years, and `open-wal` is
//! young.

use std::{
    fmt,
    hint::black_box,
    io::{self, BufRead, Read, Seek, SeekFrom, Write as _},
};

use super::{
    Batch, Snapshot,
    unused_space::{self, FILLER},
};

const MAGIC: &str = "maelstrom storage ";

/// The version that is written. A new kind of record needs a new version.
const VERSION: u64 = 2;

/// The text of an empty batch.
pub(super) const SEAL: &str = "[]";

/// The length of a checksum and the space after it.
pub(super) const CHECKSUM_LEN: usize = 9;

/// How much of an incomplete line a start erases: the checksum, and the first digit of the number.
pub(super) const ERASED_LEN: usize = CHECKSUM_LEN + 1;

const INVALID_LINE: &str = "invalid checksum or length";

/// An upper bound on the size of a line's prefix: its checksum, its number and its length.
pub(super) const MAX_PREFIX_LEN: usize = 64;

/// An upper bound on the length of a header. The node's name in it has at most 4 KiB before it is escaped.
const MAX_HEADER_LEN: usize = 64 << 10;

/// The interval, in bytes read, at which the reader checks that there is enough memory for the data.
const MEMORY_CHECK_BYTES: u64 = 1 << 20;

#[derive(Debug)]
pub(super) struct Contents {
    /// The node that wrote the file. `None` in version 1.
    pub(super) node: Option<String>,
    pub(super) snapshot: Snapshot,
    /// The number of lines after the header.
    pub(super) lines: u64,
    /// The position after the header.
    pub(super) start: u64,
    /// The position of the last valid line, unless that is a seal.
    pub(super) last_batch: Option<u64>,
    /// The position after the last valid line.
    pub(super) end: u64,
    /// The length of the incomplete write after the last valid line, without unused space, or 0.
    pub(super) incomplete: u64,
    pub(super) has_unused_space: bool,
}

/// The lines of a file up to the first invalid one, whose batches are not decoded.
pub(super) struct Lines<R> {
    file: R,
    line: Vec<u8>,
    next_number: u64,
    position: u64,
}

impl<R: BufRead> Lines<R> {
    /// Reads the header line without checking it. Returns the header, and a reader of the lines after it.
    pub(super) fn after_header(mut file: R) -> io::Result<(Vec<u8>, Self)> {
        let mut header = Vec::new();
        extend_line(&mut file, &mut header, MAX_HEADER_LEN)?;

        let position = header.len() as u64;
        Ok((header, Self { file, line: Vec::new(), next_number: 0, position }))
    }

    /// Returns the number and the batch of the next line.
    pub(super) fn next_batch(&mut self) -> io::Result<Option<(u64, &str)>> {
        next_line(&mut self.file, &mut self.line)?;
        let found = parse_line(&self.line).filter(|(number, _)| *number == self.next_number);

        if found.is_some() {
            self.next_number += 1;
            self.position += self.line.len() as u64;
        }
        Ok(found)
    }

    /// Returns the position after the last valid line.
    pub(super) fn position(&self) -> u64 {
        self.position
    }
}

/// Why a file cannot be read. Its text continues "the file is".
#[derive(Debug)]
pub(super) enum Unreadable {
    Damaged { offset: u64, reason: String, remedy: Remedy },
    Newer { version: u64 },
    Io(io::Error),
}

/// The suggested remedy for a corrupt file.
#[derive(Clone, Copy, Debug, PartialEq)]
pub(super) enum Remedy {
    /// Restore a backup. The damage precedes the seal, so the lines before it don't form a state that the node has ever had.
    OnlyBackup,
    /// Truncate the file at the damage. It then opens, without the later writes. The manual has the conditions for this, so the
    /// error gives no command.
    Cut,
    /// Like [`Cut`](Self::Cut), but the file may not be damaged: if a program truncates the file before it has erased an
    /// incomplete line's beginning, a power loss leaves zeros there. A zeroed block in an acknowledged line looks the same, so
    /// the file can't be opened.
    CutOrRepeatStart,
}

impl From<io::Error> for Unreadable {
    fn from(error: io::Error) -> Self {
        Self::Io(error)
    }
}

impl fmt::Display for Unreadable {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Damaged { offset, reason, remedy } => {
                let advice = match remedy {
                    Remedy::OnlyBackup => {
                        ". Cutting the file can't repair this part of it: only a backup helps, or the other members of a replicated service"
                    }
                    Remedy::Cut => "",
                    Remedy::CutOrRepeatStart => {
                        ". If the power failed during a start of another build of this node, start that build once more, and stop it. \
                         If it refuses the file too, the file is damaged"
                    }
                };
                write!(f, "damaged at byte {offset}: {reason}{advice}")
            }
            Self::Io(error) => write!(f, "unreadable: {error}"),
            Self::Newer { version } => write!(
                f,
                "in a newer format (version {version}; this program reads up to {VERSION}): build the node with a \
                 newer release of the crate `maelstrom`. If no such release has written the file, its header is damaged, and only a backup helps"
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

/// Reads a file. `observe` gets the number and the batch of each line, and the data before that line.
pub(super) fn read(
    mut file: impl BufRead + Seek,
    mut observe: impl FnMut(u64, &str, &Snapshot),
) -> Result<Contents, Unreadable> {
    let mut line = Vec::new();
    extend_line(&mut file, &mut line, MAX_HEADER_LEN)?;
    let node = read_header(&String::from_utf8_lossy(&line))?;

    let start = line.len() as u64;
    let snapshot = Snapshot::default();
    let mut contents = Contents {
        node,
        snapshot,
        lines: 0,
        start,
        last_batch: None,
        end: start,
        incomplete: 0,
        has_unused_space: false,
    };
    let mut sealed = false;
    while next_line(&mut file, &mut line)? {
        let remedy = if sealed { Remedy::Cut } else { Remedy::OnlyBackup };

        match parse_line(&line) {
            Some((number, batch)) if number == contents.lines => {
                let end = contents.end + line.len() as u64;
                if end / MEMORY_CHECK_BYTES > contents.end / MEMORY_CHECK_BYTES {
                    check_memory(batch.len())?;
                }

                observe(number, batch, &contents.snapshot);

                let batch: Batch = match batch.parse() {
                    Ok(batch) => batch,
                    Err(error) => return damage(contents.end, error.text(), remedy),
                };
                sealed |= batch.is_empty();
                contents.snapshot.apply(&batch);
                contents.lines += 1;
                contents.last_batch = (!batch.is_empty()).then_some(contents.end);
                contents.end = end;
            }
            Some((number, _)) => {
                let reason = format!("expected batch {}, found batch {number}", contents.lines);
                return damage(contents.end, &reason, remedy);
            }
            None => {
                let written = unused_space::find_start(&mut file)?.saturating_sub(contents.end);
                contents.incomplete = written;
                contents.has_unused_space = file.seek(SeekFrom::End(0))? > contents.end + written;

                if !sealed || !is_incomplete(&mut file, contents.end, written)? {
                    return damage(contents.end, INVALID_LINE, remedy);
                }
                if !contents.has_unused_space || is_torn(&mut file, contents.end, written)? {
                    return Ok(contents);
                }
                if has_zeros(&mut file, contents.end, written)? {
                    return damage(contents.end, "the last line has zeros", Remedy::CutOrRepeatStart);
                }
                return damage(contents.end, INVALID_LINE, remedy);
            }
        }
    }
    if sealed { Ok(contents) } else { damage(contents.end, "the file is incomplete", Remedy::OnlyBackup) }
}

/// Returns whether a line has the checksum and the length that it states.
pub(super) fn is_valid(line: &[u8]) -> bool {
    parse_line(line).is_some()
}

/// Returns the node that a header names, if its version has one.
fn read_header(line: &str) -> Result<Option<String>, Unreadable> {
    let Some(rest) = line.strip_prefix(MAGIC) else {
        return damage(0, "the header `maelstrom storage` is missing", Remedy::OnlyBackup);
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
        _ => damage(0, "invalid header", Remedy::OnlyBackup),
    }
}

fn damage<T>(offset: u64, reason: &str, remedy: Remedy) -> Result<T, Unreadable> {
    Err(Unreadable::Damaged { offset, reason: reason.to_owned(), remedy })
}

/// Reads the next line into `line`, with its newline. Skips any bytes beyond the length that the line states. Returns false at
/// the end of the file.
fn next_line(file: &mut impl BufRead, line: &mut Vec<u8>) -> io::Result<bool> {
    line.clear();
    extend_line(file, line, MAX_PREFIX_LEN)?;
    if let Some(length) = stated_length(line) {
        extend_line(file, line, length)?;
    }

    if !line.ends_with(b"\n") {
        file.skip_until(b'\n')?;
    }
    Ok(!line.is_empty())
}

/// Reads until `line` has a newline or this length, or the file ends.
fn extend_line(file: &mut impl BufRead, line: &mut Vec<u8>, length: usize) -> io::Result<()> {
    const STEP_BYTES: usize = 64 << 10;

    while line.len() < length && !line.ends_with(b"\n") {
        let step = STEP_BYTES.min(length - line.len());
        line.try_reserve(step)?;
        if file.take(step as u64).read_until(b'\n', line)? == 0 {
            break;
        }
    }
    Ok(())
}

/// Fails if a batch of this length and the small ones up to the next check may not fit in memory. Otherwise the
/// allocation that fails would abort the process, without naming the file.
fn check_memory(batch_len: usize) -> io::Result<()> {
    const SPARE_BYTES: usize = 16 << 20;

    let mut allocation = Vec::<u8>::new();
    allocation.try_reserve_exact(batch_len + SPARE_BYTES)?;
    // An unused allocation would be optimised away.
    black_box(&allocation);
    Ok(())
}

/// Returns the number of a line and its batch, or `None` if the line is invalid.
fn parse_line(line: &[u8]) -> Option<(u64, &str)> {
    let line = line.strip_suffix(b"\n")?;
    let (number, length, batch) = split_line(line)?;
    // Compared as text, so that only the one correct spelling is valid.
    let checksum = format!("{:08x} ", crc32fast::hash(&line[CHECKSUM_LEN..]));
    if !line.starts_with(checksum.as_bytes()) || batch.len() != length {
        return None;
    }
    Some((number, std::str::from_utf8(batch).ok()?))
}

/// Returns the length, with its newline, that a line has according to its beginning.
fn stated_length(beginning: &[u8]) -> Option<usize> {
    let (_, batch_len, rest) = split_line(beginning)?;
    Some(batch_len.saturating_add(beginning.len() - rest.len() + 1))
}

/// Returns the number of a line, the stated length of its batch, and what follows these.
fn split_line(bytes: &[u8]) -> Option<(u64, usize, &[u8])> {
    let mut words = bytes.get(CHECKSUM_LEN..)?.splitn(3, |byte| *byte == b' ');
    let mut number = || std::str::from_utf8(words.next()?).ok()?.parse::<u64>().ok();
    let (number, length) = (number()?, usize::try_from(number()?).ok()?);
    Some((number, length, words.next()?))
}

/// Returns whether the invalid line at `start` is the last one: only unused space follows its stated length, and no valid line
/// follows a newline. `rest` is the number of bytes from `start` to the unused space.
fn is_incomplete(file: &mut (impl BufRead + Seek), start: u64, rest: u64) -> io::Result<bool> {
    // Not only up to a newline, which may be the wrong byte.
    let mut line = read_beginning(file, start)?;
    if stated_length(&line).is_some_and(|length| rest > length as u64) {
        return Ok(false);
    }

    file.seek(SeekFrom::Start(start))?;
    while next_line(file, &mut line)? {
        if is_valid(&line) {
            return Ok(false);
        }
    }
    Ok(true)
}

/// Returns whether a crash can leave the `rest` bytes at `start` before [unused space](unused_space).
fn is_torn(file: &mut (impl BufRead + Seek), start: u64, rest: u64) -> io::Result<bool> {
    let beginning = read_beginning(file, start)?;
    let (mut has_zeros, mut has_filler, mut has_newline) = (false, false, false);

    file.seek(SeekFrom::Start(start))?;
    for byte in file.take(rest).bytes() {
        match byte? {
            0 => has_zeros = true,
            FILLER => has_filler = true,
            // Only one line is ever unsynced.
            _ if has_newline => return Ok(false),
            byte => has_newline = byte == b'\n',
        }
    }

    // Zeros come from a growth, which follows a valid line, or from a truncation, which follows the erasure.
    if has_zeros {
        return Ok(
            beginning.starts_with(&[0]) || beginning.iter().take(ERASED_LEN).any(|byte| *byte == FILLER)
        );
    }

    // A line of which every part has reached the disk is valid.
    let has_end = has_newline || stated_length(&beginning).is_some_and(|length| length as u64 == rest);
    Ok(has_filler || !has_end)
}

/// Returns whether one of the `rest` bytes at `start` is zero.
fn has_zeros(file: &mut (impl BufRead + Seek), start: u64, rest: u64) -> io::Result<bool> {
    file.seek(SeekFrom::Start(start))?;

    for byte in file.take(rest).bytes() {
        if byte? == 0 {
            return Ok(true);
        }
    }
    Ok(false)
}

/// Returns enough bytes at `start` for the checksum, the number and the length of a line.
fn read_beginning(file: &mut (impl Read + Seek), start: u64) -> io::Result<Vec<u8>> {
    let mut beginning = Vec::new();

    file.seek(SeekFrom::Start(start))?;
    file.take(MAX_PREFIX_LEN as u64).read_to_end(&mut beginning)?;
    Ok(beginning)
}
