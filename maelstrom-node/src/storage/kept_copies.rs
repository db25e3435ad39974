//! Backup copies of a node's data from before its migrations, which stay until an operator removes them.
//!
//! Each is a data directory of its own within the node's. It gets its name only when it is complete and synced.
//!
//! **No copy is ever changed or replaced,** because nothing shows whether the current data descends from it.
//! So each has a new number. An attempt that finds its data in the latest copy makes none, or a node that
//! keeps crashing before its migration would fill the disk.

use std::{
    cell::OnceCell,
    fs::{self, DirBuilder},
    io::{self, Read, Write},
    iter,
    path::{Path, PathBuf},
    rc::Rc,
    time::SystemTime,
};

use super::{
    Snapshot,
    directory::{read_file, system},
    wal_format,
    write_ahead_log::FILE,
};
use crate::base::error::{Error, Result};

/// The file that only the copy of a replicated service has, with what a restoration needs to know of its cluster.
pub const COPIED_CLUSTER: &str = "cluster.json";

/// The prefix of a copy's directory name, which is followed by the copy's number.
const PREFIX: &str = "before-conversion-";
/// The directory name of a copy that is not complete yet.
const DRAFT: &str = "before-conversion.new";

/// The number of lines, of about a mebibyte each, after which the copy is synced. One sync of a large file
/// would delay the syncs of a member's log.
const LINES_PER_SYNC: usize = 16;

/// A complete copy.
#[derive(Debug)]
pub struct KeptCopy {
    /// The name of its directory.
    pub name: String,
    /// The size of its data.
    pub bytes: u64,
    /// When it was written.
    pub time: SystemTime,
}

/// The data that goes into a backup copy.
pub(crate) struct UnmigratedData {
    pub(crate) node: String,
    pub(crate) data: Snapshot,
    /// The content of [`COPIED_CLUSTER`].
    pub(crate) cluster: Option<String>,
}

/// The result of a backup copy, which is set once the copy is durable or has failed.
pub type CopyOutcome = Rc<OnceCell<Result<()>>>;

/// Returns the copies in a data directory, the earliest first. A node may be running on it.
pub fn kept_copies(directory: &Path) -> Vec<KeptCopy> {
    let describe = |number| {
        let name = name_of(number);
        let file = directory.join(&name).join(FILE).metadata().ok()?;

        Some(KeptCopy { name, bytes: file.len(), time: file.modified().ok()? })
    };

    numbers_in(directory).unwrap_or_default().into_iter().filter_map(describe).collect()
}

/// Frees the space of a copy that was not completed. If that fails, the next copy reports it.
pub(crate) fn remove_draft(directory: &Path) {
    fs::remove_dir_all(directory.join(DRAFT)).ok();
}

impl UnmigratedData {
    /// Returns the name of a durable copy with this data. The caller has locked the directory.
    pub(crate) fn keep_in(&self, directory: &Path) -> Result<String> {
        self.find_or_add(directory).map_err(|error| {
            remove_draft(directory);

            let draft = directory.join(DRAFT);
            Error::from(error).context(format_args!("copying the unconverted data to {}", draft.display()))
        })
    }

    fn find_or_add(&self, directory: &Path) -> io::Result<String> {
        let latest = numbers_in(directory)?.pop().unwrap_or(0);

        if self.is_in(&directory.join(name_of(latest))).unwrap_or(false) {
            // The process that wrote the copy may have ended before it synced the directory.
            system::sync_directory(directory)?;
            return Ok(name_of(latest));
        }

        let name = name_of(latest.saturating_add(1));
        let copy = directory.join(&name);
        let draft = self.write_draft(directory)?;
        fs::rename(&draft, &copy)?;

        // After a failed sync, a later one proves nothing. So no attempt may find this copy.
        system::sync_directory(directory).inspect_err(|_| drop(fs::rename(&copy, &draft)))?;
        Ok(name)
    }

    fn write_draft(&self, directory: &Path) -> io::Result<PathBuf> {
        let draft = directory.join(DRAFT);
        create_private_directory(&draft)?;

        write_file(&draft.join(FILE), self.lines())?;
        if let Some(cluster) = &self.cluster {
            write_file(&draft.join(COPIED_CLUSTER), iter::once(format!("{cluster}\n").into_bytes()))?;
        }

        system::sync_directory(&draft)?;
        Ok(draft)
    }

    /// Returns whether a copy already has this data, by comparing their lines. The comparison needs no space,
    /// so it also works on a disk that this copy has filled.
    fn is_in(&self, copy: &Path) -> io::Result<bool> {
        let Some(mut file) = read_file(&copy.join(FILE))? else { return Ok(false) };

        for line in self.lines() {
            let mut found = vec![0; line.len()];
            file.read_exact(&mut found)?;

            if found != line {
                return Ok(false);
            }
        }
        Ok(file.read(&mut [0])? == 0)
    }

    /// Returns the lines of a write-ahead log with this data.
    fn lines(&self) -> impl Iterator<Item = Vec<u8>> {
        let batches = self.data.to_batches().map(|batch| batch.to_string());

        let lines = batches.chain([wal_format::SEAL.to_owned()]).zip(0..).map(|(batch, number)| {
            let mut line = Vec::new();
            wal_format::write_line(&mut line, number, &batch);
            line
        });
        iter::once(wal_format::header(&self.node).into_bytes()).chain(lines)
    }
}

fn name_of(number: u64) -> String {
    format!("{PREFIX}{number}")
}

/// Returns the numbers that are in use, in ascending order.
fn numbers_in(directory: &Path) -> io::Result<Vec<u64>> {
    let mut numbers = Vec::new();

    for entry in fs::read_dir(directory)? {
        let name = entry?.file_name();
        numbers.extend(name.to_str().and_then(|name| name.strip_prefix(PREFIX)?.parse::<u64>().ok()));
    }

    numbers.sort_unstable();
    Ok(numbers)
}

fn create_private_directory(path: &Path) -> io::Result<()> {
    let builder = &mut DirBuilder::new();

    #[cfg(unix)]
    std::os::unix::fs::DirBuilderExt::mode(builder, 0o700);
    builder.create(path)
}

fn write_file(path: &Path, lines: impl Iterator<Item = Vec<u8>>) -> io::Result<()> {
    let mut file = system::create_private(path)?;

    for (count, line) in (1_usize..).zip(lines) {
        file.write_all(&line)?;

        if count.is_multiple_of(LINES_PER_SYNC) {
            file.sync_data()?;
        }
    }
    file.sync_data()
}
