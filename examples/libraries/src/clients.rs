//! The clients of one node that wait for a reply.

use std::{collections::BTreeMap, fmt};

use maelstrom::{Error, Reply, Result, storage::Storage};
use serde_json::Value;

use crate::store::RequestId;

/// Neither library says when it has lost a proposal, so the oldest request is given up when more than these wait.
const MAX_WAITING: usize = 1_000;

pub(crate) struct Clients {
    last_id: RequestId,
    waiting: BTreeMap<RequestId, Client>,
}

/// A client, by the reply that it expects.
pub(crate) enum Client {
    Reader(Reply<Value>),
    Writer(Reply<()>),
}

impl Clients {
    /// Counts this start in the storage. Otherwise an entry from before a crash could answer a new request.
    pub(crate) fn new(node: u64, storage: Storage<'_>) -> Result<Self> {
        let start = storage.get("starts")?.unwrap_or(0) + 1;
        storage.put("starts", &start)?;

        Ok(Self { last_id: RequestId { node, start, count: 0 }, waiting: BTreeMap::new() })
    }

    /// Returns the id of the client's request.
    pub(crate) fn add(&mut self, client: Client) -> RequestId {
        if self.waiting.len() == MAX_WAITING
            && let Some((_, oldest)) = self.waiting.pop_first()
        {
            oldest.answer(Err(Error::timeout("the request was not decided in time")));
        }

        self.last_id.count += 1;
        self.waiting.insert(self.last_id, client);
        self.last_id
    }

    /// Replies to a request, unless it is another node's or already has its reply.
    pub(crate) fn answer(&mut self, id: RequestId, result: Result<Value>) {
        if let Some(client) = self.waiting.remove(&id) {
            client.answer(result);
        }
    }
}

impl Client {
    fn answer(self, result: Result<Value>) {
        match self {
            Self::Reader(reply) => reply.complete(result),
            Self::Writer(reply) => reply.complete(result.map(drop)),
        }
    }
}

impl fmt::Debug for Clients {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_list().entries(self.waiting.keys().map(|id| id.count)).finish()
    }
}
