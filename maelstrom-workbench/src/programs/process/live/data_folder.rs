//! The data that a live cluster keeps for its next start, besides a directory for each node.

use std::{
    fs::{self, File, TryLockError},
    io,
    path::{self, Path, PathBuf},
    thread,
    time::{Duration, Instant},
};

use maelstrom::driver_api::DurableTexts;

use crate::{
    harness::service::lasting::Entry,
    programs::process::node::{KILL_TIMEOUT, context},
};

/// The file with the names of the nodes.
const NODES: &str = "nodes.txt";
/// The directory with the entries of services, whose keys are like `lin-kv "x"`, and with [`MSG_ID`].
const SERVICES: &str = "services";
/// The key under which a `msg_id` above those of all earlier requests is stored. A node that remembers requests would treat a
/// reused id as a duplicate.
const MSG_ID: &str = "msg_id";
/// The number of ids that one write reserves.
const RESERVED_IDS: u64 = 100_000;
const LOCK_RETRY: Duration = Duration::from_millis(10);

/// The data of a cluster, which no other run can use until this is dropped.
#[expect(missing_debug_implementations, reason = "the log has none")]
pub struct DataFolder {
    pub(super) root: PathBuf,
    nodes: String,
    texts: DurableTexts,
    unused_msg_id: u64,
}

impl DataFolder {
    /// Opens the folder of these nodes, and creates it if need be.
    ///
    /// # Errors
    /// If it is in use, is that of other nodes, or can't be read.
    pub fn open(root: &Path, nodes: &[String]) -> io::Result<Self> {
        let texts = DurableTexts::open(&root.join(SERVICES)).map_err(|error| io_error(&error))?;

        let (file, names) = (root.join(NODES), nodes.join(" "));
        let owners = fs::read_to_string(&file).unwrap_or_default();
        if !["", &names].contains(&owners.trim()) {
            return Err(io::Error::other(format!(
                "it has the data of the nodes {}, and a cluster of {names} could lose writes; use the same `--node-count` or \
                 another folder, or delete {} if the nodes can cope",
                owners.trim(),
                file.display()
            )));
        }
        nodes.iter().try_for_each(|node| await_unlocked(&root.join(node)))?;

        let stored_id = texts.entries().find(|(key, _)| *key == MSG_ID).and_then(|(_, id)| id.parse().ok());
        Ok(Self { root: path::absolute(root)?, nodes: names, texts, unused_msg_id: stored_id.unwrap_or(1) })
    }

    /// Marks the folder as belonging to its nodes, once they have started.
    pub(in crate::programs::process) fn claim(&self) -> io::Result<()> {
        let file = self.root.join(NODES);
        fs::write(&file, format!("{}\n", self.nodes))
            .map_err(|error| context(&error, &format!("writing {}", file.display())))
    }

    pub(in crate::programs::process) fn unused_msg_id(&self) -> u64 {
        self.unused_msg_id
    }

    pub(super) fn entries(&self) -> io::Result<Vec<Entry>> {
        let mut entries = Vec::new();

        for (key, value) in self.texts.entries() {
            if let Some((service, key)) = key.split_once(' ') {
                entries.push(Entry { service: service.to_owned(), key: key.parse()?, value: value.parse()? });
            }
        }
        Ok(entries)
    }

    /// Durably stores the entries of services, and the fact that the ids before `next_msg_id` are used.
    pub(in crate::programs::process) fn store(
        &mut self,
        entries: &[Entry],
        next_msg_id: u64,
    ) -> io::Result<()> {
        let as_texts =
            |Entry { service, key, value }: &Entry| (format!("{service} {key}"), value.to_string());
        let mut texts: Vec<_> = entries.iter().map(as_texts).collect();

        if next_msg_id > self.unused_msg_id {
            self.unused_msg_id = next_msg_id + RESERVED_IDS;
            texts.push((MSG_ID.to_owned(), self.unused_msg_id.to_string()));
        }
        self.texts.store(&texts).map_err(|error| io_error(&error))
    }
}

/// Waits for a node of a run that was killed, which takes a moment to notice the end of its input.
fn await_unlocked(directory: &Path) -> io::Result<()> {
    let Ok(lock) = File::open(directory) else { return Ok(()) };
    let start = Instant::now();

    while matches!(lock.try_lock(), Err(TryLockError::WouldBlock)) {
        if start.elapsed() > KILL_TIMEOUT {
            return Err(io::Error::other(format!("another process uses {}", directory.display())));
        }
        thread::sleep(LOCK_RETRY);
    }

    // A child process that is starting would keep the lock after the file is closed.
    let _ = lock.unlock();
    Ok(())
}

fn io_error(error: &maelstrom::Error) -> io::Error {
    io::Error::other(error.text().to_owned())
}
