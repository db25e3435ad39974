//! Converts a client's request into a line for the node. A large request is converted on another thread,
//! since that can take a second, during which the member's heartbeats must continue.

use std::future::pending;

use bytes::Bytes;
use maelstrom::{Error, NodeId, Result, driver_api::once::KEYED};
use tokio::task::{JoinHandle, spawn_blocking};

use super::lines::{request_line, wrap_if_keyed};

/// The maximum size of a request that is converted inline rather than on a blocking thread. That takes a few milliseconds at most.
const MAX_INLINE_BYTES: usize = 64 << 10;

/// Converts clients' requests to lines for the node, using a blocking thread for large requests. While it is busy, the host reads
/// nothing from clients, which keeps the requests in order and bounds the memory.
#[derive(Default)]
pub(super) struct Converter {
    /// The running conversion, with the inbox of its request.
    task: Option<(String, JoinHandle<Result<Converted>>)>,
}

pub(super) struct Converted {
    pub(super) line: String,
    pub(super) has_key: bool,
}

impl Converter {
    /// Converts a small request at once. For a large one, starts a background task and returns `None`; the result then comes from
    /// [`next`](Self::next).
    pub(super) fn begin(
        &mut self,
        inbox: &str,
        node: &NodeId,
        kind: &str,
        payload: &Bytes,
    ) -> Option<Result<Converted>> {
        if payload.len() <= MAX_INLINE_BYTES {
            return Some(convert(inbox, node, kind, payload));
        }

        let [sender, node, kind] = [inbox, node.as_str(), kind].map(str::to_owned);
        let payload = payload.clone();

        self.task =
            Some((inbox.to_owned(), spawn_blocking(move || convert(&sender, &node, &kind, &payload))));
        None
    }

    pub(super) fn is_idle(&self) -> bool {
        self.task.is_none()
    }

    pub(super) fn cancel(&mut self) {
        self.task = None;
    }

    /// Waits for the background conversion, and returns the inbox with the converted request. This is cancel safe.
    pub(super) async fn next(&mut self) -> (String, Result<Converted>) {
        let Some((inbox, task)) = &mut self.task else { return pending().await };
        let request = task.await.unwrap_or_else(|error| Err(Error::crash(error)));
        let inbox = inbox.clone();

        self.task = None;
        (inbox, request)
    }
}

fn convert(inbox: &str, node: &str, kind: &str, payload: &[u8]) -> Result<Converted> {
    let (kind, payload) = wrap_if_keyed(kind, payload)?;
    Ok(Converted { line: request_line(inbox, node, kind, &payload)?, has_key: kind == KEYED })
}
