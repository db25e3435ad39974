//! The file operations of a [`WriteAheadLog`](super::WriteAheadLog), which tests replace.

use std::{
    fs::{self, File, OpenOptions},
    io::{self, BufRead, BufReader, Seek, Write},
    path::{Path, PathBuf},
};

pub(crate) trait Directory {
    type File: DataFile;

    fn path(&self) -> &Path;

    /// Opens a file for reading. Returns `None` if it does not exist.
    fn read(&self, name: &str) -> io::Result<Option<impl BufRead + Seek>>;

    /// Opens an existing file for appending.
    fn open(&self, name: &str) -> io::Result<Self::File>;

    /// Creates an empty file, or empties an existing one.
    fn create(&self, name: &str) -> io::Result<Self::File>;

    /// Renames a file, and replaces an existing one.
    fn rename(&self, from: &str, to: &str) -> io::Result<()>;

    /// Removes a file if it exists.
    fn remove(&self, name: &str) -> io::Result<()>;

    /// Makes creations, renames and removals durable.
    fn sync(&self) -> io::Result<()>;
}

/// A file that is open for appending.
pub(crate) trait DataFile {
    fn write(&mut self, bytes: &[u8]) -> io::Result<()>;

    /// Cuts the file to this length, in bytes.
    fn truncate(&mut self, length: u64) -> io::Result<()>;

    /// Makes all writes durable.
    fn sync(&mut self) -> io::Result<()>;
}

/// A directory of the file system, locked by this process.
pub(crate) struct SystemDirectory {
    path: PathBuf,
    /// Holds the lock, which the system releases when the process ends.
    handle: File,
}

impl SystemDirectory {
    /// Creates the directory if it does not exist, and locks it.
    pub(crate) fn lock(path: &Path) -> io::Result<Self> {
        create_durably(path)?;
        let handle = File::open(path)?;
        handle.try_lock().map_err(|error| match error {
            fs::TryLockError::WouldBlock => {
                io::Error::new(io::ErrorKind::ResourceBusy, "another process uses it")
            }
            fs::TryLockError::Error(error) => error,
        })?;
        Ok(Self { path: path.to_owned(), handle })
    }
}

/// Creates a directory and its parents, and syncs each parent.
fn create_durably(path: &Path) -> io::Result<()> {
    match fs::metadata(path) {
        Ok(metadata) if metadata.is_dir() => return Ok(()),
        Ok(_) => return Err(io::ErrorKind::NotADirectory.into()),
        Err(error) if error.kind() == io::ErrorKind::NotFound => {}
        // Also for a path that is too long, which bounds the recursion.
        Err(error) => return Err(error),
    }

    let parent = match path.parent() {
        Some(parent) if !parent.as_os_str().is_empty() => parent,
        _ => Path::new("."),
    };
    create_durably(parent)?;
    // Unlike `create_dir`, it succeeds if another process has created the directory in the meantime.
    fs::create_dir_all(path)?;
    File::open(parent)?.sync_all()
}

impl Directory for SystemDirectory {
    type File = File;

    fn path(&self) -> &Path {
        &self.path
    }

    fn read(&self, name: &str) -> io::Result<Option<impl BufRead + Seek>> {
        let path = self.path.join(name);
        match fs::metadata(&path) {
            Ok(metadata) if metadata.is_file() => Ok(Some(BufReader::new(File::open(path)?))),
            // Opening a pipe would block, and a device may have no end.
            Ok(_) => Err(io::Error::new(io::ErrorKind::InvalidData, "it is not a regular file")),
            Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(None),
            Err(error) => Err(error),
        }
    }

    fn open(&self, name: &str) -> io::Result<File> {
        OpenOptions::new().append(true).open(self.path.join(name))
    }

    fn create(&self, name: &str) -> io::Result<File> {
        File::create(self.path.join(name))
    }

    fn rename(&self, from: &str, to: &str) -> io::Result<()> {
        fs::rename(self.path.join(from), self.path.join(to))
    }

    fn remove(&self, name: &str) -> io::Result<()> {
        match fs::remove_file(self.path.join(name)) {
            Err(error) if error.kind() != io::ErrorKind::NotFound => Err(error),
            _ => Ok(()),
        }
    }

    fn sync(&self) -> io::Result<()> {
        self.handle.sync_all()
    }
}

impl DataFile for File {
    fn write(&mut self, bytes: &[u8]) -> io::Result<()> {
        self.write_all(bytes)
    }

    fn truncate(&mut self, length: u64) -> io::Result<()> {
        self.set_len(length)
    }

    fn sync(&mut self) -> io::Result<()> {
        self.sync_data()
    }
}
