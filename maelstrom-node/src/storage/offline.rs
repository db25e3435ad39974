//! Read-only access to a node's data directory from another process.

use std::{
    io::{self, Seek, SeekFrom},
    path::Path,
};

use super::{
    Snapshot, directory, unused_space,
    write_ahead_log::{FILE, read_contents},
};
use crate::base::error::{Error, Result};

/// What a node would find in its directory.
#[derive(Debug)]
pub struct StoredData {
    /// The data of all complete batches.
    pub snapshot: Snapshot,
    /// The length of the incomplete line after them, or 0.
    pub incomplete_bytes: u64,
}

/// Reads a directory, which may be read-only.
///
/// # Errors
/// If a node runs on it, or its file is missing, damaged or of a newer version.
pub fn read_directory(path: &Path) -> Result<StoredData> {
    if directory::is_locked(path) {
        return Err(Error::precondition_failed("a node is running on it: stop that first"));
    }

    let file = path.join(FILE);
    let contents = read_contents(directory::read_file(&file), &file.to_string_lossy(), |_, _, _| {})?;
    let contents = contents.ok_or_else(|| {
        Error::precondition_failed(format_args!("it has no data, since {} does not exist", file.display()))
    })?;

    Ok(StoredData { snapshot: contents.snapshot, incomplete_bytes: contents.incomplete })
}

/// Returns how many bytes at the end of the directory's file are not used yet. A node may be running on it.
///
/// # Errors
/// If the file can't be read.
pub fn unused_bytes(path: &Path) -> io::Result<u64> {
    let Some(mut file) = directory::read_file(&path.join(FILE))? else { return Ok(0) };

    let length = file.seek(SeekFrom::End(0))?;
    Ok(length.saturating_sub(unused_space::find_start(&mut file)?))
}
