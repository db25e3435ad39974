//! The direct transport for a client. It has a link to each member, so it can follow a new leader at once.

use maelstrom::{Error, NodeId, RawPayload, Result, driver_api::once::KEYED};
use tracing::warn;

use super::{
    connection::{Received, Sender},
    frame::{Frame, Kind},
    handshake::{Hello, Purpose},
    links::{Links, Routes, State},
};
use crate::transport::{ClientTransport, Event, host_status::HostStatus};

// The id of a frame is one of these, or the `msg_id` of its attempt.
const OF_STATUS: u64 = u64::MAX;
const OF_ONE_WAY: u64 = u64::MAX - 1;

pub(crate) struct Transport {
    links: Links,
    replies: Received<(NodeId, u32)>,
    /// The member that has most recently said that it takes requests.
    last_open: Option<NodeId>,
}

impl Transport {
    pub(crate) async fn connect(routes: Routes) -> Result<Self> {
        let (links, replies) = Links::open(routes, Hello { purpose: Purpose::Requests, run: String::new() });

        links.until_any_is_up().await?;
        Ok(Self { links, replies, last_open: None })
    }
}

impl ClientTransport for Transport {
    async fn send(
        &mut self,
        host: Option<&str>,
        msg_id: Option<u64>,
        payload: &RawPayload<'_>,
    ) -> Result<bool> {
        let is_wanted = |state: &State| matches!(state, State::Up { run, .. } if Some(run.as_str()) == host);
        let wanted =
            self.links.states().find(|(_, state)| is_wanted(state)).and_then(|(_, state)| state.sender());
        let is_direct = wanted.is_some();

        let last_open = || self.links.get(self.last_open.as_ref()?)?.borrow().sender();
        let Some(sender) = wanted.or_else(last_open).or_else(|| self.links.senders().next()) else {
            // Even a refused certificate may be renewed while the call retries.
            return Err(Error::temporarily_unavailable(self.why_silent().text()));
        };

        let frame = Frame::new(Kind::Request, msg_id.unwrap_or(OF_ONE_WAY), serde_json::to_vec(payload)?);
        let send = if payload.kind() == KEYED { Sender::send_keyed } else { Sender::send };

        send(&sender, frame.named(payload.kind()))?;
        Ok(is_direct)
    }

    async fn ask_for_statuses(&mut self) {
        self.links.follow_folder();
        self.links.send_to_all(&Frame::new(Kind::Discovery, OF_STATUS, ""));
    }

    async fn next(&mut self) -> Event {
        loop {
            let ((member, connection), frame, _) =
                self.replies.recv().await.expect("the links keep the queue");

            match frame.id {
                OF_STATUS => {
                    let status = HostStatus::read(&frame.payload);
                    if status.as_ref().is_ok_and(|status| status.takes_requests) {
                        self.last_open = Some(member);
                    }
                    return Event::Status(
                        status.map(|status| HostStatus { session: Some(connection), ..status }),
                    );
                }
                OF_ONE_WAY => warn!(
                    "dropped the answer to a one-way message: {:.200}",
                    String::from_utf8_lossy(&frame.payload)
                ),
                msg_id => return Event::Reply { msg_id, body: Ok(frame.payload) },
            }
        }
    }

    /// Returns a constant while any link is up. The loss of a single connection shows in the hosts' statuses instead.
    fn session(&self) -> Option<u64> {
        self.links.senders().next().map(|_| 0)
    }

    fn is_congested(&mut self) -> bool {
        self.links.senders().any(|sender| sender.is_congested())
    }

    fn why_silent(&self) -> Error {
        self.links.why_silent()
    }

    async fn flush(&self) {
        self.links.flush().await;
    }
}
