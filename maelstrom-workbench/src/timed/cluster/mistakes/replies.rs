//! Replies that reach no request, because of their address or their id.

use std::time::Duration;

use super::{Mistake, as_written};
use crate::{
    Value,
    harness::{
        network::Address,
        reply::{body_of, type_of},
    },
    timed::cluster::{
        Cluster,
        state::{Flaw, Requester, Stray, TimedOut},
    },
};

const COPY_THE_ID: &str = "copy the `msg_id` of the request's body to `in_reply_to` in the reply's body";

impl Cluster<'_> {
    /// Records a message to a client that has completed no request. Its body is `None` if it can't be read.
    pub(in crate::timed::cluster) fn handle_stray(
        &mut self,
        node: usize,
        client: Address,
        body: Option<&Value>,
        line: &str,
    ) {
        // In other protocols than Maelstrom's, nodes may send clients messages of their own.
        let is_reply = |kind: &str| kind.ends_with("_ok") || kind == "error";
        if !self.has_maelstroms_workload() && !body.and_then(type_of).is_some_and(is_reply) {
            return;
        }

        let flaw = Flaw::of(body);
        if self.strays.is_late_reply(client, &flaw) {
            return;
        }

        if self.is_second_reply(client, &flaw) && self.second_reply.is_none() {
            let deed = format!("replied to a request of {} that had its reply", self.network.name(client));
            let fix = "only the first reply counts, so return after sending it";
            self.second_reply = Some(Mistake::new(node, deed, fix).shown_by(line));
        }

        self.record_stray(self.now, node, client, flaw, line);
    }

    /// Looks at a message to a client before the run has begun, or to one that is closed. Those never become strays.
    pub(in crate::timed::cluster) fn check_for_second_init_ok(
        &mut self,
        node: usize,
        client: Address,
        line: &str,
    ) {
        let is_init_ok =
            line.contains("init_ok") && body_of(line).is_some_and(|body| type_of(&body) == Some("init_ok"));

        if is_init_ok && !self.answered_inits.insert((node, client)) && self.fault_kinds.is_empty() {
            let deed = "answered its `init` twice, after which Maelstrom may stop reading it".to_owned();
            let mistake = Mistake::new(node, deed, "send one `init_ok`").shown_by(line);
            self.second_reply.get_or_insert(mistake);
        }
    }

    fn record_stray(&mut self, time: Duration, node: usize, client: Address, flaw: Flaw, line: &str) {
        let was_awaited = self.requests.by_client.contains_key(&client);
        self.strays.insert(Stray { node, client, was_awaited, time, flaw, line: as_written(line) });
    }

    /// Records a reply as a stray if its `src` is a client. A request that is forwarded under its client's name is none.
    pub(crate) fn check_for_unswapped_reply(&mut self, now: Duration, node: usize, src: &str, line: &str) {
        let Some(client) = self.network.find(src).filter(|src| self.network.is_client(*src)) else { return };
        if body_of(line).is_none_or(|body| body.get("in_reply_to").is_none()) {
            return;
        }

        self.record_stray(now, node, client, Flaw::Unswapped, line);
    }

    /// Looks for a message that was meant as the reply to a request that has timed out.
    pub(in crate::timed::cluster) fn explain_timeout(
        &mut self,
        TimedOut { client, msg_id, requester, at }: TimedOut,
    ) {
        self.strays.abandon(client, msg_id);

        let (node, f) = match requester {
            Requester::Init(node) | Requester::SetUp(node, _) => (node, None),
            Requester::Worker(worker) => (self.node_of_worker(worker), self.workers[worker].function()),
        };
        let requested = at.saturating_sub(self.timeout_of(requester));
        let Some(stray) = self.strays.meant_for(client, node, requested) else { return };

        let (deed, fix) = self.describe(stray, client, msg_id);
        let mistake = Mistake { line: Some(stray.line.clone()), ..Mistake::new(stray.node, deed, fix) };

        // An id that is merely another one can be that of a repeated reply, while this request had no reply for a good reason.
        let may_be_repeated = matches!(stray.flaw, Flaw::OtherId(id) if id > 0 && id.unsigned_abs() < msg_id)
            || stray.client != client;
        if !may_be_repeated {
            self.mistake(mistake.cause_of(f.map(str::to_owned)));
        } else if self.fault_kinds.is_empty() {
            self.mistake(mistake);
        }
    }

    /// Returns the deed and the fix for a stray that was meant as the reply to a request.
    fn describe(&self, stray: &Stray, client: Address, msg_id: u64) -> (String, &'static str) {
        let (name, receiver) = (self.network.name(client), self.network.name(stray.client));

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
            Flaw::NoId { similar: None } => {
                (format!("replied to {receiver} without `in_reply_to`"), COPY_THE_ID)
            }
            Flaw::NotAnInteger(id) => (
                format!("replied to {receiver} with `in_reply_to` {id}, which is not an integer"),
                COPY_THE_ID,
            ),
            Flaw::OtherId(_) if stray.client != client => (
                format!("replied to {receiver}, which was not waiting, and not to {name}, which was"),
                "send each reply to the `src` of its own request",
            ),
            Flaw::OtherId(id) => (
                format!(
                    "replied to {name} with `in_reply_to` {id}, but its request had the `msg_id` {msg_id}"
                ),
                COPY_THE_ID,
            ),
        }
    }

    /// Whether a stray repeats the id of a request that was answered, though no fault has repeated a message.
    fn is_second_reply(&self, client: Address, flaw: &Flaw) -> bool {
        let Flaw::OtherId(id) = flaw else { return false };
        let last_id = || self.workers.iter().find_map(|worker| worker.last_msg_id_of(client)).unwrap_or(1);

        self.fault_kinds.is_empty() && *id > 0 && id.unsigned_abs() <= last_id()
    }
}
