//! Preallocation: unused space at the end of a [log](super::WriteAheadLog)'s file, which is written and
//! synced before any line needs it.
//!
//! A sync of an appended line also has to store the file's new length, which on most file systems commits their journal. A sync of a line
//! within the file stores only that line.
//!
//! # Why recovery is as safe as without it
//!
//! The space holds [`FILLER`], which no line has, and not zeros. Zeros are what a failing disk leaves of acknowledged lines, and must
//! not pass for the end of the log. For the same reason the space is written, and not only allocated.
//!
//! The file grows by a write with a sync of its own. So when the power fails, at most one of four changes is not synced, and any subset of
//! its sectors may have reached the disk. A sector that has not reached it keeps its filler, or has zeros if it is beyond the synced length.
//!
//! | The change | After the last valid line, the file has |
//! | --- | --- |
//! | growth | filler and zeros |
//! | a line within the space | parts of that line between filler, and only filler after its end |
//! | a line that makes the file longer | parts of that line between filler and zeros, and nothing after its end |
//! | a truncation | zeros, filler, and parts of a line whose beginning is erased |
//!
//! A line's number and length can be read only if they are whole, since neither filler nor zero is a digit or a blank. So after a crash,
//! only filler follows the length that an invalid line states, and no valid line follows at all. Without unused space, this is the
//! rule that nothing follows. Filler alone is no incomplete write.
//!
//! The third row never ends with filler if it has zeros. So before unused space, a crash leaves parts of at most one line, never all of
//! them, and no zeros after its beginning. Anything else is damage.
//!
//! A start cuts off all that follows the last valid line, and syncs that. So no remains of a line or of a failed growth are ever reused.
//! Before it cuts, it makes the last valid line durable, and [erases the beginning](super::log_file::LogFile::recover) of an incomplete one.
//!
//! Like any log, this one can't tell if a device reports a sync and then drops all its writes. Zeros from the very beginning of a line into
//! the last line look like a growth or a truncation. A file system without a journal may show old blocks in place of zeros, which are damage.
//!
//! # Readers that know no unused space
//!
//! Such readers treat the filler as an incomplete write, and remove it. But they treat a stated length with
//! bytes after it as damage. A kill can end a write between two pages, so a line's beginning is [written
//! last](super::log_file::LogFile::append). After a power loss, they may refuse the file until this module
//! has recovered it.

use std::io::{self, Read, Seek, SeekFrom};

/// The control character SUB. JSON has it only in an escaped form, and the file stays text.
pub(super) const FILLER: u8 = 0x1a;

/// When a file gets unused space, and how much.
#[derive(Clone, Copy, Debug)]
pub(super) struct Growth {
    pub(super) step_bytes: usize,
    /// The size of the largest batch that makes the file grow ahead. A longer batch is appended if it does
    /// not fit, since writing its bytes twice would cost more than the file system's journal does.
    pub(super) max_batch_bytes: usize,
}

impl Growth {
    pub(super) const USUAL: Self = Self { step_bytes: 64 << 10, max_batch_bytes: 4 << 10 };
}

/// Returns the position at which a file's unused space begins, or else its length.
pub(super) fn find_start(file: &mut (impl Read + Seek)) -> io::Result<u64> {
    const UNUSED: [u8; 8 << 10] = [FILLER; _];

    let mut block = UNUSED;
    let mut end = file.seek(SeekFrom::End(0))?;

    while end > 0 {
        let length = block.len().min(usize::try_from(end).unwrap_or(usize::MAX));
        let start = file.seek(SeekFrom::Start(end - length as u64))?;
        file.read_exact(&mut block[..length])?;

        // A host asks ten times a second, and comparing a block is much faster than searching it.
        if block[..length] != UNUSED[..length]
            && let Some(last) = block[..length].iter().rposition(|byte| *byte != FILLER)
        {
            return Ok(start + last as u64 + 1);
        }
        end = start;
    }
    Ok(0)
}
