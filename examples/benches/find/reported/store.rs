//! The key-value store that the nodes replicate.

use std::collections::BTreeMap;

use maelstrom::{Error, Result, oneshot};
use serde::{Deserialize, Serialize};

/// Who waits for the result of a command.
pub(crate) type Client = oneshot::Sender<Result<u64>>;

#[derive(Clone, Copy, Debug, Serialize, Deserialize)]
pub(crate) enum Command {
    Read { key: u64 },
    Write { key: u64, value: u64 },
    Cas { key: u64, from: u64, to: u64 },
}

#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub(crate) struct Store(BTreeMap<u64, u64>);

impl Store {
    /// Returns the value that the key has afterwards.
    pub(crate) fn apply(&mut self, command: Command) -> Result<u64> {
        match command {
            Command::Read { key } => self.0.get(&key).copied().ok_or_else(|| Error::key_does_not_exist(key)),
            Command::Write { key, value } => {
                self.0.insert(key, value);
                Ok(value)
            }
            Command::Cas { key, from, to } => {
                if self.apply(Command::Read { key })? != from {
                    return Err(Error::precondition_failed("the key has another value"));
                }
                self.apply(Command::Write { key, value: to })
            }
        }
    }
}

/// Stands for a log: the position of its last entry, and the store after it.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub(crate) struct Snapshot {
    pub(crate) epoch: u64,
    /// The number of commands in this epoch.
    count: u64,
    store: Store,
}

impl Snapshot {
    pub(crate) fn position(&self) -> (u64, u64) {
        (self.epoch, self.count)
    }

    pub(crate) fn begin(&mut self, epoch: u64) {
        self.epoch = epoch;
        self.count = 0;
    }

    pub(crate) fn apply(&mut self, command: Command) -> Result<u64> {
        self.count += 1;
        self.store.apply(command)
    }

    pub(crate) fn advance_to(&mut self, other: Self) {
        if self.position() < other.position() {
            *self = other;
        }
    }
}

pub(crate) fn no_leader() -> Error {
    Error::temporarily_unavailable("no leader")
}
