//! The interface of a transport for a client. The transport sends each message once, and makes no decisions
//! about calls.

use bytes::Bytes;
use maelstrom::{Error, RawPayload, Result};

use crate::transport::host_status::HostStatus;

pub trait ClientTransport: 'static {
    /// Sends a request, or without `msg_id` a one-way message. Returns whether it went to the wanted host, and not just to any.
    /// After an error it never leaves.
    async fn send(
        &mut self,
        host: Option<&str>,
        msg_id: Option<u64>,
        payload: &RawPayload<'_>,
    ) -> Result<bool>;

    /// Asks each host for its status. The question may be lost.
    async fn ask_for_statuses(&mut self);

    /// Waits for the next event, and reconnects meanwhile. Dropping the future loses nothing.
    async fn next(&mut self) -> Event;

    /// Returns a number that changes whenever replies may have been lost, or `None` without a connection.
    fn session(&self) -> Option<u64>;

    /// Returns whether a long message has been on its way since the last call, behind which all others wait.
    fn is_congested(&mut self) -> bool;

    /// Returns the likely reason if no host answers. Its code is 11 unless somebody has to change a setting.
    fn why_silent(&self) -> Error;

    /// Returns whether [`reconnect`](Self::reconnect) could lead to other hosts. Only a transport through servers has such a choice.
    async fn has_other_way(&self) -> bool {
        false
    }

    /// Ends the session, and begins another.
    async fn reconnect(&mut self) {}

    /// Waits a while for the sent messages to leave the process.
    async fn flush(&self);
}

pub enum Event {
    Reply {
        msg_id: u64,
        body: Result<Bytes>,
    },
    /// What [`HostStatus::read`] has made of a host's answer.
    Status(Result<HostStatus>),
    /// The other side will end this session soon.
    Closing,
}
