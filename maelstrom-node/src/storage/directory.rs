//! The file operations of a [`WriteAheadLog`](super::WriteAheadLog), which tests replace.
//!
//! The lock covers the directory rather than the log file, because compaction replaces that file.

use std::{
    fs::{self, File, OpenOptions},
    io::{self, BufRead, BufReader, Seek},
    path::{Path, PathBuf},
    thread::{self, JoinHandle},
};

use crate::base::{
    error::{Error, Result},
    limits::shortened,
};

/// The file that is locked in place of the directory, since Windows can lock only files.
const LOCK_FILE: &str = "storage.lock";
/// The size up to which a removed file is closed on the node's own thread. Freeing a gigabyte can take longer
/// than an election timeout.
const MAX_QUICKLY_FREED_BYTES: u64 = 16 << 20;

pub(crate) trait Directory {
    type File: DataFile;

    fn path(&self) -> &Path;

    /// Opens a file for reading. Returns `None` if it does not exist.
    fn read(&self, name: &str) -> io::Result<Option<impl BufRead + Seek>>;

    /// Opens an existing file for writing.
    fn open(&self, name: &str) -> io::Result<Self::File>;

    /// Creates an empty file for its owner alone, in place of any existing one. If `original` exists, the file gets its permissions.
    fn create(&self, name: &str, original: &str) -> io::Result<Self::File>;

    /// Gives a file the permissions and the owners of `original`, if that exists. Where this process may not, it gives fewer permissions.
    fn copy_permissions(&self, _original: &str, _file: &Self::File) -> io::Result<()> {
        Ok(())
    }

    /// Renames a file, and replaces an existing one.
    fn rename(&self, from: &str, to: &str) -> io::Result<()>;

    /// Removes a file if it exists.
    fn remove(&self, name: &str) -> io::Result<()>;

    /// Makes creations, renames and removals durable.
    fn sync(&self) -> io::Result<()>;

    /// Makes the creation of the directory durable, and that of the directories above it.
    fn sync_ancestors(&self) -> io::Result<()>;
}

/// A file that is open for writing.
pub(crate) trait DataFile: Sized {
    /// Writes at this position, which is not beyond the end.
    fn write_at(&mut self, position: u64, bytes: &[u8]) -> io::Result<()>;

    /// Cuts the file to this length, in bytes.
    fn truncate(&mut self, length: u64) -> io::Result<()>;

    /// Makes the writes since the last sync durable. Those before a sync that has failed may never be.
    fn sync(&mut self) -> io::Result<()>;

    /// Closes a file that has been removed or replaced, without waiting until its space is freed. Returns the thread that does
    /// the waiting, if one was started.
    fn close_removed(self, _length: u64) -> Option<JoinHandle<()>> {
        None
    }
}

/// A directory of the file system, locked by this process.
pub(crate) struct SystemDirectory {
    /// The path as the user wrote it, for messages.
    path: PathBuf,
    /// The resolved path at the time of locking. The working directory or a symbolic link may have changed
    /// since.
    resolved: PathBuf,
    /// Holds the lock, which the system releases when the process ends.
    handle: File,
}

impl SystemDirectory {
    /// Creates the directory if it does not exist, and locks it. `name` is what an error calls it.
    pub(crate) fn lock(path: &Path, name: &str) -> Result<Self> {
        Self::create_and_lock(path).map_err(|error| {
            let path = shortened(&path.to_string_lossy());
            Error::from(error).context(format_args!("opening {name} directory {path}"))
        })
    }

    pub(crate) fn resolved(&self) -> &Path {
        &self.resolved
    }

    fn create_and_lock(path: &Path) -> io::Result<Self> {
        create(path)?;
        let resolved = fs::canonicalize(path)?;

        let handle = system::open_lock(&resolved)?;
        handle.try_lock().map_err(|error| match error {
            fs::TryLockError::WouldBlock => {
                io::Error::new(io::ErrorKind::ResourceBusy, "another process uses it")
            }
            fs::TryLockError::Error(error) => error,
        })?;
        Ok(Self { path: path.to_owned(), resolved, handle })
    }
}

impl Drop for SystemDirectory {
    fn drop(&mut self) {
        // Closing is not enough: a child process that any thread is starting shares the lock until its `exec`.
        let _ = self.handle.unlock();
    }
}

/// Opens a file for reading. Returns `None` if it does not exist.
pub(super) fn read_file(path: &Path) -> io::Result<Option<BufReader<File>>> {
    match fs::metadata(path) {
        Ok(metadata) if metadata.is_file() => Ok(Some(BufReader::new(File::open(path)?))),
        // Opening a pipe would block, and a device may have no end.
        Ok(_) => Err(io::Error::new(io::ErrorKind::InvalidData, "it is not a regular file")),
        Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(None),
        Err(error) => Err(error),
    }
}

/// Returns whether a running node holds the lock on a directory. Returns false on a file system that does not support locks.
pub(super) fn is_locked(directory: &Path) -> bool {
    let path = if cfg!(windows) { &directory.join(LOCK_FILE) } else { directory };
    let is_held = |lock: File| matches!(lock.try_lock_shared(), Err(fs::TryLockError::WouldBlock));

    directory.is_dir() && File::open(path).is_ok_and(is_held)
}

/// Creates a directory for its owner alone. One that exists keeps its mode, on which another user's job may rely.
fn create(path: &Path) -> io::Result<()> {
    match fs::metadata(path) {
        Ok(metadata) if metadata.is_dir() => Ok(()),
        Ok(_) => Err(io::ErrorKind::NotADirectory.into()),
        Err(error) if error.kind() == io::ErrorKind::NotFound => system::create_private_directory(path),
        Err(error) => Err(error),
    }
}

/// Returns whether an error shows that this process may not create directories there: the directory is read-only, or permission
/// is denied, as in another user's directory.
fn is_closed_to_us(error: &io::Error) -> bool {
    matches!(error.kind(), io::ErrorKind::PermissionDenied | io::ErrorKind::ReadOnlyFilesystem)
}

impl Directory for SystemDirectory {
    type File = File;

    fn path(&self) -> &Path {
        &self.path
    }

    fn read(&self, name: &str) -> io::Result<Option<impl BufRead + Seek>> {
        read_file(&self.resolved.join(name))
    }

    fn open(&self, name: &str) -> io::Result<File> {
        OpenOptions::new().write(true).open(self.resolved.join(name))
    }

    fn create(&self, name: &str, original: &str) -> io::Result<File> {
        let path = self.resolved.join(name);

        // Whoever has opened an existing file could go on reading it.
        self.remove(name)?;
        let file = system::create_private(&path)?;

        self.copy_permissions(original, &file)?;
        Ok(file)
    }

    #[cfg(unix)]
    fn copy_permissions(&self, original: &str, file: &File) -> io::Result<()> {
        match fs::metadata(self.resolved.join(original)) {
            Ok(original) => system::copy_permissions(&original, file),
            Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(()),
            Err(error) => Err(error),
        }
    }

    fn rename(&self, from: &str, to: &str) -> io::Result<()> {
        fs::rename(self.resolved.join(from), self.resolved.join(to))
    }

    fn remove(&self, name: &str) -> io::Result<()> {
        match fs::remove_file(self.resolved.join(name)) {
            Err(error) if error.kind() != io::ErrorKind::NotFound => Err(error),
            _ => Ok(()),
        }
    }

    fn sync(&self) -> io::Result<()> {
        system::sync_locked(&self.handle, &self.resolved)
    }

    fn sync_ancestors(&self) -> io::Result<()> {
        for ancestor in self.resolved.ancestors().skip(1) {
            // A mount point is older than this node.
            #[cfg(unix)]
            if !system::is_on_same_device(&self.handle, ancestor)? {
                break;
            }

            match system::sync_directory(ancestor) {
                Err(error) if !is_closed_to_us(&error) => return Err(error),
                _ => {}
            }
        }
        Ok(())
    }
}

impl DataFile for File {
    fn write_at(&mut self, position: u64, bytes: &[u8]) -> io::Result<()> {
        system::write_at(self, position, bytes)
    }

    fn truncate(&mut self, length: u64) -> io::Result<()> {
        self.set_len(length)
    }

    fn sync(&mut self) -> io::Result<()> {
        self.sync_data()
    }

    fn close_removed(self, length: u64) -> Option<JoinHandle<()>> {
        if length <= MAX_QUICKLY_FREED_BYTES {
            return None;
        }

        // If no thread can be started, the file is closed here.
        thread::Builder::new().spawn(|| drop(self)).ok()
    }
}

#[cfg(unix)]
pub(super) mod system {
    use std::{
        fs::{self, DirBuilder, File, Metadata, Permissions},
        io,
        os::unix::fs::{DirBuilderExt, FileExt, MetadataExt, OpenOptionsExt, PermissionsExt, fchown},
        path::Path,
    };

    const PRIVATE: u32 = 0o600;
    const PRIVATE_DIRECTORY: u32 = 0o700;
    const OF_GROUP: u32 = 0o070;
    const OF_ALL: u32 = 0o777;

    pub(in crate::storage) fn create_private(path: &Path) -> io::Result<File> {
        File::options().write(true).create_new(true).mode(PRIVATE).open(path)
    }

    /// Creates a directory that only its owner can access. Missing parents get the default mode, since they
    /// may also lead to the directories of other users.
    pub(super) fn create_private_directory(path: &Path) -> io::Result<()> {
        if let Some(parent) = path.parent() {
            fs::create_dir_all(parent)?;
        }
        DirBuilder::new().recursive(true).mode(PRIVATE_DIRECTORY).create(path)
    }

    pub(super) fn copy_permissions(original: &Metadata, file: &File) -> io::Result<()> {
        let present = file.metadata()?;

        // Only root can give a file away, and anybody else only to one of its groups.
        if present.uid() != original.uid() {
            fchown(file, Some(original.uid()), None).ok();
        }
        let has_group = present.gid() == original.gid() || fchown(file, None, Some(original.gid())).is_ok();

        let wanted = original.mode() & if has_group { OF_ALL } else { OF_ALL & !OF_GROUP };
        let mode = present.mode() & OF_ALL;
        if mode == wanted {
            return Ok(());
        }

        // Some file systems refuse any change, and a file that is more private does no harm.
        let is_more_open = mode & !wanted != 0;
        file.set_permissions(Permissions::from_mode(wanted))
            .or_else(|error| if is_more_open { Err(error) } else { Ok(()) })
    }

    pub(super) fn open_lock(directory: &Path) -> io::Result<File> {
        File::open(directory)
    }

    pub(super) fn sync_locked(lock: &File, _directory: &Path) -> io::Result<()> {
        lock.sync_all()
    }

    pub(in crate::storage) fn sync_directory(directory: &Path) -> io::Result<()> {
        File::open(directory)?.sync_all()
    }

    pub(super) fn is_on_same_device(file: &File, other: &Path) -> io::Result<bool> {
        Ok(file.metadata()?.dev() == fs::metadata(other)?.dev())
    }

    pub(super) fn write_at(file: &File, position: u64, bytes: &[u8]) -> io::Result<()> {
        file.write_all_at(bytes, position)
    }
}

#[cfg(windows)]
pub(super) mod system {
    use std::{
        fs::File,
        io::{self, Seek, SeekFrom, Write},
        os::windows::fs::OpenOptionsExt,
        path::Path,
    };

    /// The flag that Windows needs in order to open a directory.
    const FILE_FLAG_BACKUP_SEMANTICS: u32 = 0x0200_0000;

    /// Creates a file, which inherits the permissions of its directory.
    pub(in crate::storage) fn create_private(path: &Path) -> io::Result<File> {
        File::create_new(path)
    }

    /// Creates a directory, which inherits the permissions of its parent.
    pub(super) fn create_private_directory(path: &Path) -> io::Result<()> {
        std::fs::create_dir_all(path)
    }

    pub(super) fn open_lock(directory: &Path) -> io::Result<File> {
        File::options().write(true).create(true).truncate(false).open(directory.join(super::LOCK_FILE))
    }

    pub(super) fn sync_locked(_lock: &File, directory: &Path) -> io::Result<()> {
        sync_directory(directory)
    }

    pub(in crate::storage) fn sync_directory(directory: &Path) -> io::Result<()> {
        File::options().write(true).custom_flags(FILE_FLAG_BACKUP_SEMANTICS).open(directory)?.sync_all()
    }

    pub(super) fn write_at(mut file: &File, position: u64, bytes: &[u8]) -> io::Result<()> {
        file.seek(SeekFrom::Start(position))?;
        file.write_all(bytes)
    }
}

#[cfg(test)]
mod tests {
    use std::{env, process};

    use super::*;

    #[test]
    fn a_copy_of_the_descriptor_does_not_keep_the_lock() {
        let path = env::temp_dir().join(format!("maelstrom-lock-{}", process::id()));
        let directory = SystemDirectory::lock(&path, "the data").unwrap();
        let as_in_a_child = directory.handle.try_clone().unwrap();

        drop(directory);
        let refusal = SystemDirectory::lock(&path, "the data").err();

        drop(as_in_a_child);
        fs::remove_dir_all(path).unwrap();
        assert!(refusal.is_none(), "{refusal:?}");
    }
}
