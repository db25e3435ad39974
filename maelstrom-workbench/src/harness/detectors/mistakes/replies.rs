//! Detects replies that match no request, because of their address or their id.

use std::{collections::BTreeSet, time::Duration};

use super::{
    Mistake,
    mistake::as_written,
    strays::{Flaw, Stray, Strays},
};
use crate::{
    Value,
    harness::{
        network::{Address, Network},
        operation::RequestHeader,
        reply::{body_of, type_of},
    },
};

const COPY_THE_ID: &str = "copy the `msg_id` of the request's body to `in_reply_to` in the reply's body";

/// A message that a node has meant for a client.
#[derive(Clone, Copy)]
pub(crate) struct ClientMessage<'l> {
    pub(crate) time: Duration,
    pub(crate) node: usize,
    pub(crate) client: Address,
    pub(crate) line: &'l str,
    /// Whether the run has had a fault, which can repeat a message.
    pub(crate) is_after_fault: bool,
}

/// The state of the client for which a message is meant.
#[derive(Clone, Copy)]
pub(crate) struct ClientState {
    pub(crate) is_waiting: bool,
    pub(crate) last_msg_id: u64,
    /// Whether it is the caller of a live cluster.
    pub(crate) is_live: bool,
}

/// The replies so far that have reached no request.
#[derive(Default)]
pub(crate) struct Replies {
    strays: Strays,
    /// The first duplicate reply, that is, a reply to a request that had already been answered.
    second_reply: Option<Mistake>,
    /// The nodes that have sent an `init_ok`, each with its receiver.
    answered_inits: BTreeSet<(usize, Address)>,
}

impl Replies {
    /// Notes that a client no longer waits for a reply, which is then only late.
    pub(crate) fn abandon(&mut self, client: Address, msg_id: u64) {
        self.strays.abandon(client, msg_id);
    }

    pub(super) fn take_second_reply(&mut self) -> Option<Mistake> {
        self.second_reply.take()
    }

    /// Records a message that has completed no request as a stray, unless it is only late.
    pub(super) fn check_stray(
        &mut self,
        message: ClientMessage<'_>,
        body: Option<&Value>,
        network: &Network,
        state: ClientState,
    ) {
        let ClientMessage { node, client, line, .. } = message;
        let flaw = Flaw::from_body(body);
        if self.strays.is_late_reply(client, &flaw) {
            return;
        }

        let repeats_id =
            matches!(flaw, Flaw::OtherId(id) if id > 0 && id.unsigned_abs() <= state.last_msg_id);
        if !message.is_after_fault && repeats_id && self.second_reply.is_none() {
            let description = format!("replied to a request of {} that had its reply", network.name(client));
            let fix = "only the first reply counts, so return after sending it";
            self.second_reply = Some(Mistake::new(node, description, fix).with_line(line));
        }

        self.record_stray(message, flaw, state);
    }

    /// Examines a message to a client before the run has begun, or to one that is closed.
    pub(crate) fn check_for_second_init_ok(&mut self, message: ClientMessage<'_>) {
        let ClientMessage { node, client, line, .. } = message;
        let is_init_ok =
            line.contains("init_ok") && body_of(line).is_some_and(|body| type_of(&body) == Some("init_ok"));

        if is_init_ok && !self.answered_inits.insert((node, client)) && !message.is_after_fault {
            let description =
                "answered its `init` twice, after which Maelstrom may stop reading it".to_owned();
            let mistake = Mistake::new(node, description, "send one `init_ok`").with_line(line);
            self.second_reply.get_or_insert(mistake);
        }
    }

    /// Records a reply whose `src` is a client as a stray.
    pub(crate) fn check_for_unswapped(&mut self, message: ClientMessage<'_>, state: ClientState) {
        // A node may forward a request under its client's name.
        if body_of(message.line).is_some_and(|body| body.get("in_reply_to").is_some()) {
            self.record_stray(message, Flaw::Unswapped, state);
        }
    }

    /// Returns the mistake in the stray that was meant as the reply to a request, for an operation with the function `f`.
    pub(crate) fn explain_timeout(
        &self,
        header: RequestHeader,
        requested: Duration,
        f: Option<&str>,
        network: &Network,
        has_had_fault: bool,
    ) -> Option<Mistake> {
        let RequestHeader { client, node, msg_id } = header;
        let stray = self.strays.meant_for(client, node, requested)?;

        let (description, fix) = describe(stray, client, msg_id, network);
        let mistake = Mistake::new(stray.node, description, fix).with_shortened_line(stray.line.clone());

        // An id that is merely another one can be that of a repeated reply, while this request had no reply for a good reason.
        let may_be_repeated = matches!(stray.flaw, Flaw::OtherId(id) if id > 0 && id.unsigned_abs() < msg_id)
            || stray.client != client;
        if may_be_repeated {
            (!has_had_fault).then_some(mistake)
        } else {
            Some(mistake.causing_timeout(f.map(str::to_owned)))
        }
    }

    fn record_stray(&mut self, message: ClientMessage<'_>, flaw: Flaw, state: ClientState) {
        let ClientMessage { time, node, client, line, .. } = message;
        let was_awaited = state.is_waiting;

        self.strays.insert(Stray { node, client, was_awaited, time, flaw, line: as_written(line) });
    }
}

/// Returns the description and the fix for a stray that was meant as the reply to a request.
fn describe(stray: &Stray, client: Address, msg_id: u64, network: &Network) -> (String, &'static str) {
    let name = network.name(client);
    let receiver = network.name(stray.client);

    match &stray.flaw {
        Flaw::Unswapped => (
            format!("sent its reply from {receiver} instead of to it"),
            "a reply swaps `src` and `dest` of its request",
        ),
        Flaw::Unreadable => (
            format!("sent {receiver} a reply that can't be read"),
            "nest values at most 128 levels deep, and keep numbers within the range of a 64-bit float",
        ),
        Flaw::NoId { similar: Some(similar) } => {
            (format!("replied to {receiver} with {similar} instead of \"in_reply_to\""), COPY_THE_ID)
        }
        Flaw::NoId { similar: None } => (format!("replied to {receiver} without `in_reply_to`"), COPY_THE_ID),
        Flaw::NotAnInteger(id) => {
            (format!("replied to {receiver} with `in_reply_to` {id}, which is not an integer"), COPY_THE_ID)
        }
        Flaw::OtherId(_) if stray.client != client => (
            format!("replied to {receiver}, which was not waiting, and not to {name}, which was"),
            "send each reply to the `src` of its own request",
        ),
        Flaw::OtherId(id) => (
            format!("replied to {name} with `in_reply_to` {id}, but its request had the `msg_id` {msg_id}"),
            COPY_THE_ID,
        ),
    }
}
