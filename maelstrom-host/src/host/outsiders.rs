//! Refuses a node's calls to nodes outside its service.
//!
//! A call is refused if the host has never heard of its receiver, and the transport is sure that it has delivered the call to nobody.
//! A call to a node that is merely down is lost, as in tests, so that its retries go on.

use std::collections::{BTreeMap, BTreeSet};

use maelstrom::{Body, Message, NodeId, RawMessage, driver_api::wrapper::undelivered};
use maelstrom_admin::PREFIX;

/// The maximum number of remembered calls. Nothing confirms that a call has arrived, so beyond this number the oldest is
/// forgotten, and can only time out.
const MAX_CALLS: usize = 100_000;

#[derive(Default)]
pub(super) struct Outsiders {
    /// The ids that are known to belong to nodes of the service. Only an operator adds new ids, so the set stays small.
    insiders: BTreeSet<NodeId>,
    /// The node's calls to receivers that are not in `insiders`, keyed by the number of the line.
    calls: BTreeMap<u64, Call>,
    last_number: u64,
}

struct Call {
    sender: NodeId,
    receiver: NodeId,
    msg_id: u64,
}

impl Outsiders {
    /// Records ids as belonging to the service. They come from a host's list of nodes, or from the members of a cluster.
    pub(super) fn add_insiders<'n>(&mut self, ids: impl IntoIterator<Item = &'n NodeId>) {
        self.insiders.extend(ids.into_iter().cloned());
    }

    /// Records a line that the node sends, and returns its number for [`refuse`](Self::refuse).
    pub(super) fn note_sent(&mut self, receiver: &str, line: &[u8]) -> u64 {
        self.last_number += 1;

        if !self.insiders.contains(receiver)
            && let Some(call) = Call::read(line)
        {
            self.calls.insert(self.last_number, call);
        }
        if self.calls.len() > MAX_CALLS {
            self.calls.pop_first();
        }
        self.last_number
    }

    /// Returns the reply, if any, to a line that has reached nobody.
    pub(super) fn refuse(&mut self, number: u64) -> Option<String> {
        let Call { sender, receiver, msg_id } = self.calls.remove(&number)?;
        let text = format!(
            "`{receiver}` is not a node of this service, and a node can call no others: let a worker that polls this service make the call"
        );

        let body = Body { msg_id: None, in_reply_to: Some(msg_id), payload: undelivered(&receiver, text) };
        serde_json::to_string(&Message { src: receiver, dest: sender, body }).ok()
    }

    /// Forgets all recorded calls, since the node may reuse their ids for other calls after a restart.
    pub(super) fn forget_calls(&mut self) {
        self.calls.clear();
    }
}

impl Call {
    fn read(line: &[u8]) -> Option<Self> {
        let RawMessage { src, dest, body } = RawMessage::from_line(str::from_utf8(line).ok()?).ok()?;

        // A member learns of a new member before its host does, and would mistake an error for that member's
        // answer.
        if body.in_reply_to.is_some() || body.payload.kind().starts_with(PREFIX) {
            return None;
        }
        Some(Self { sender: src, receiver: dest, msg_id: body.msg_id? })
    }
}

#[cfg(test)]
mod tests {
    use serde_json::{Value, json};

    use super::*;

    #[test]
    fn exactly_the_calls_of_this_start_to_unknown_nodes_are_refused_once() {
        for case in 0..32 {
            let [is_insider, is_one_way, is_reply, is_raft, has_restarted] =
                [0, 1, 2, 3, 4].map(|bit| case >> bit & 1 == 1);

            let payload = json!({"type": if is_raft { "$replicated.append" } else { "$once" }});
            let body =
                Body { msg_id: (!is_one_way).then_some(7), in_reply_to: is_reply.then_some(3), payload };
            let line = serde_json::to_vec(&Message { src: "n1".into(), dest: "n4".into(), body }).unwrap();

            let mut outsiders = Outsiders::default();
            outsiders.add_insiders(&is_insider.then(|| "n4".into()));
            let number = outsiders.note_sent("n4", &line);
            if has_restarted {
                outsiders.forget_calls();
                outsiders.note_sent("n4", &line);
            }

            let reply = outsiders.refuse(number).map(|reply| reply.parse::<Value>().unwrap());
            let header =
                reply.map(|it| json!([it["src"], it["dest"], it["body"]["in_reply_to"], it["body"]["code"]]));
            assert_eq!(header, (case == 0).then(|| json!(["n4", "n1", 7, 1])), "{case:05b}");
            assert_eq!(outsiders.refuse(number), None);
        }
    }
}
