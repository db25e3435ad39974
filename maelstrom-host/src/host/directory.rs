//! The node's data directory: what the host finds there, the files that it adds, and whether the storage is
//! still in it.

use std::{
    fs::{self, File},
    io,
    os::unix::fs::MetadataExt,
    path::{Path, PathBuf},
    time::{Duration, Instant},
};

use maelstrom::{Result, driver_api::wrapper};
use rustix::{fs::statvfs, process::Pid};
use tokio::task::{JoinHandle, spawn_blocking};
use tracing::warn;

use super::stamp;
use crate::rules::{
    Contents,
    copies::KeptCopy,
    disk::{DiskUse, Space},
    identity::Identity,
    report::Report,
};

const STORAGE: &str = "storage.wal";
/// The copy that a compaction writes.
const NEW_STORAGE: &str = "storage.wal.new";
/// After a compaction, the old file's space is neither free nor in a file for a moment. That deserves no warning.
const WARNING_DELAY: Duration = Duration::from_secs(10);
/// The time between two warnings about the disk's space.
const WARNING_INTERVAL: Duration = Duration::from_secs(600);

/// The numbers of a device and an inode.
type FileId = (u64, u64);

pub(super) struct Directory {
    path: PathBuf,
    storage: Storage,
    /// The latest update of the host's files. It runs on a blocking thread, since it syncs to disk.
    update: Option<Update>,
    /// When the disk's lack of space is logged next, if it lasts until then.
    warning_due: Option<Instant>,
}

enum Storage {
    Unseen,
    Seen {
        /// An open handle to the directory. It keeps the system from reusing the inode number for a new directory.
        directory: File,
        /// The file that the node writes to. `is_replaced` says whether another file has taken its name.
        file: FileId,
        is_replaced: bool,
    },
    /// The node has ended after its storage was lost, so any storage that appears later has other data.
    Lost,
}

struct Update {
    began: Instant,
    identity: Option<Identity>,
    task: JoinHandle<()>,
}

/// The file that keeps a member of a replaced cluster from serving again, even when it does not hear of the new cluster.
pub(super) fn replacement_mark(data: &Path) -> PathBuf {
    data.join("host.replaced")
}

impl Directory {
    pub(super) fn open(path: &Path) -> Result<(Self, Contents)> {
        let directory =
            Self { path: path.to_owned(), storage: Storage::Unseen, update: None, warning_due: None };
        let has_storage = directory.has_storage();

        let identity = if has_storage {
            Identity::read(path)?
        } else {
            // An identity speaks of the storage beside it, and must not pass to the next one.
            fs::remove_file(Identity::path(path)).ok();
            None
        };
        Ok((directory, Contents { has_storage, identity, is_replaced: replacement_mark(path).exists() }))
    }

    /// Returns the size of all files, without the space that the storage has not used yet.
    pub(super) fn bytes(&self) -> u64 {
        let files = fs::read_dir(&self.path).into_iter().flatten();
        let lengths: u64 = files.filter_map(|file| Some(file.ok()?.metadata().ok()?.len())).sum();
        let of_copies: u64 = self.copies().iter().map(|copy| copy.bytes).sum();

        (lengths + of_copies).saturating_sub(wrapper::unused_bytes(&self.path).unwrap_or(0))
    }

    pub(super) fn copies(&self) -> Vec<KeptCopy> {
        wrapper::kept_copies(&self.path).into_iter().map(KeptCopy::from).collect()
    }

    pub(super) fn space(&self) -> Option<Space> {
        // A file system without a known size reports no blocks.
        let disk = statvfs(&self.path).ok().filter(|disk| disk.f_blocks > 0)?;
        let length = |name| self.path.join(name).metadata().map_or(0, |file| file.len());

        Some(Space {
            free_bytes: disk.f_bavail.saturating_mul(disk.f_frsize),
            file_bytes: length(STORAGE) + length(NEW_STORAGE),
        })
    }

    pub(super) fn warn_if_running_out(&mut self, report: &Report) {
        let Some(disk) = DiskUse::of(report).filter(|disk| disk.is_running_out()) else {
            self.warning_due = None;
            return;
        };

        let now = Instant::now();
        if now >= *self.warning_due.get_or_insert(now + WARNING_DELAY) {
            warn!("{} {disk}", report.node);
            self.warning_due = Some(now + WARNING_INTERVAL);
        }
    }

    pub(super) fn mark_as_replaced(&self) -> io::Result<()> {
        File::create(replacement_mark(&self.path))?;
        File::open(&self.path)?.sync_all()
    }

    /// Whether the node's storage has been deleted, moved or replaced. A node does not notice that itself while it has the file
    /// open.
    pub(super) fn is_lost(&self) -> bool {
        match &self.storage {
            Storage::Unseen => false,
            Storage::Seen { directory, is_replaced, .. } => {
                *is_replaced
                    || !self.has_storage()
                    || file_id(directory.metadata()) != file_id(self.path.metadata())
            }
            Storage::Lost => true,
        }
    }

    /// Tracks which storage file the running node uses, in order to detect that the file is replaced.
    pub(super) fn watch(&mut self, node: Pid) {
        let Some(found) = file_id(self.path.join(STORAGE).metadata()) else { return };

        match &mut self.storage {
            Storage::Unseen => {
                if let Ok(directory) = File::open(&self.path) {
                    self.storage = Storage::Seen { directory, file: found, is_replaced: false };
                }
            }
            Storage::Seen { file, is_replaced, .. } => {
                // A compaction replaces the file too, but then the node has the new one open.
                *is_replaced = *file != found && has_open(node, *file) && !has_open(node, found);
                if !*is_replaced {
                    *file = found;
                }
            }
            Storage::Lost => {}
        }
    }

    /// Updates the storage's state after the node's process has ended. A lost storage is forgotten for a member, which copies the
    /// data from the others if it starts empty. It stays lost for any other node, which would serve without its data.
    pub(super) fn notice_end_of_node(&mut self, is_replicated: bool) {
        if is_replicated {
            self.storage = Storage::Unseen;
        } else if self.is_lost() {
            self.storage = Storage::Lost;
        }
    }

    /// Keeps the host's files up to date, while the node runs. A directory without a storage is left alone, since nodes may share it.
    pub(super) fn tend(&mut self, identity: Option<Identity>, needs_stamp: bool) {
        let is_due = |last: &Update| {
            last.task.is_finished()
                && (last.identity != identity || last.began.elapsed() >= stamp::RENEWAL_INTERVAL)
        };
        if self.update.as_ref().is_none_or(is_due) && self.has_storage() && !self.is_lost() {
            let (path, wanted) = (self.path.clone(), identity.clone());
            let task = spawn_blocking(move || {
                if let Err(error) = update_files(&path, wanted, needs_stamp) {
                    warn!("writing the host's files in {}: {error}", path.display());
                }
            });

            self.update = Some(Update { began: Instant::now(), identity, task });
        }
    }

    fn has_storage(&self) -> bool {
        self.path.join(STORAGE).exists()
    }
}

fn file_id(metadata: io::Result<fs::Metadata>) -> Option<FileId> {
    metadata.ok().map(|found| (found.dev(), found.ino()))
}

/// Whether a process has this file open. Only Linux provides that information; elsewhere this returns false.
fn has_open(process: Pid, file: FileId) -> bool {
    let links = fs::read_dir(format!("/proc/{}/fd", process.as_raw_nonzero()));
    links.into_iter().flatten().flatten().any(|link| file_id(link.path().metadata()) == Some(file))
}

fn update_files(path: &Path, identity: Option<Identity>, needs_stamp: bool) -> io::Result<()> {
    let stored = Identity::read(path).ok().flatten();

    if let Some(identity) = identity.filter(|identity| Some(identity) != stored.as_ref()) {
        identity.write(path)?;
    }
    if needs_stamp { stamp::renew(path) } else { Ok(()) }
}
