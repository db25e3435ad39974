//! The state that a node has built from the committed entries.

use std::{
    fmt,
    sync::{Arc, Mutex, MutexGuard},
};

use maelstrom::Result;
use openraft::EntryPayload;
use serde::{Deserialize, Serialize};
use serde_json::Value;

use crate::{
    store::{Command, Store},
    types::{Entry, LogId, Membership},
};

/// The key under which the latest snapshot is stored.
pub(crate) const SNAPSHOT: &str = "snapshot";

/// The state after a prefix of the log. It is also the content of a snapshot.
#[derive(Debug, Default, Serialize, Deserialize)]
pub struct Replica {
    pub(crate) applied: Option<LogId>,
    pub(crate) membership: Membership,
    pub(crate) store: Store,
}

/// A replica that the library's tasks change, and handlers read.
#[derive(Clone)]
pub(crate) struct SharedReplica(Arc<Mutex<Replica>>);

impl Replica {
    /// Returns the reply to the entry's client.
    pub(crate) fn apply(&mut self, entry: Entry) -> Result<Value> {
        self.applied = Some(entry.log_id);

        match entry.payload {
            EntryPayload::Normal(command) => return self.store.apply(command),
            EntryPayload::Membership(members) => self.membership = Membership::new(self.applied, members),
            EntryPayload::Blank => {}
        }
        Ok(Value::Null)
    }
}

impl SharedReplica {
    pub(crate) fn new(replica: Replica) -> Self {
        Self(Arc::new(Mutex::new(replica)))
    }

    pub(crate) fn lock(&self) -> MutexGuard<'_, Replica> {
        self.0.lock().expect("nothing panics while it holds the replica")
    }
}

/// The library wants this for its logs.
impl fmt::Display for Command {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{:?} of {}", self.operation, self.key)
    }
}
