//! Replaces a reply that could not reach its receiver with an error.
//!
//! That happens before the reply is stored under a key or leaves the engine. So each retry gets the same error, and no member copies
//! or forwards a huge text while its peers wait for a heartbeat.

use super::{Runtime, dropped::Dropped, sending::WritePayload};
use crate::base::{
    error::Error,
    limits::MAX_REPLY_BYTES,
    wire::{NodeId, write_json, write_within},
};

impl Runtime {
    /// Returns the limit on replies to clients. There is none unless a host or a member passes them on.
    pub(crate) fn max_reply_to_client(&self) -> Option<usize> {
        let of_host = || Some(self.identity().deployment?.max_reply_bytes);
        self.max_reply_of_wrapper.or_else(of_host)
    }

    /// Writes a reply into the empty buffer `text`. If the reply exceeds the size limit, it writes an error instead.
    #[inline]
    pub(crate) fn write_reply(
        &self,
        to: &NodeId,
        text: &mut Vec<u8>,
        payload: WritePayload<'_>,
    ) -> serde_json::Result<()> {
        let limit = match self.max_reply_to_client() {
            None => return payload(text),
            Some(limit) if self.identity().is_client(to) => limit,
            Some(_) => MAX_REPLY_BYTES,
        };

        if write_within(limit, text, payload)? { Ok(()) } else { self.write_refusal(to, text, limit) }
    }

    /// Writes the error that replaces an oversized reply. The error is indefinite, because the handler has
    /// run, and no client retries it.
    #[cold]
    fn write_refusal(&self, to: &NodeId, text: &mut Vec<u8>, limit: usize) -> serde_json::Result<()> {
        let limit = if limit.is_multiple_of(1 << 20) {
            format!("{} MiB", limit >> 20)
        } else {
            format!("{limit} bytes")
        };
        let cause = format!("it is too long, and the limit is {limit}");
        self.report_dropped(Dropped::LongReply { to: to.clone(), cause: cause.clone() });

        text.clear();
        write_json(
            text,
            &Error::crash(format_args!("the reply was not sent: {cause}. The request may have taken effect")),
        )
    }
}
