//! The handshake: a node gets `init` at each start, and the workload's set-up request after its first one.

use std::{error::Error, fmt, time::Duration};

use maelstrom::ErrorCode;
use maelstrom_check::__private::format;
use serde::Serialize;

use super::reply::{ErrorReply, is_only_for_peers, type_of};
use crate::{
    Value,
    base::layout::Roster,
    harness::{
        network::topology::Topology,
        workload::{RequestBody, Workload, fields},
    },
};

/// The `msg_id` of every `init`.
pub(crate) const INIT_MSG_ID: u64 = 1;

/// The length of a wrong reply in an error, in characters.
const MAX_SHOWN: usize = 500;

/// One exchange of the handshake.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Stage {
    Init,
    SetUp { reply_type: &'static str },
}

/// A workload's set-up request, such as `topology`. As in Maelstrom, a restarted node does not get it again.
#[derive(Clone, Debug)]
pub(crate) struct SetUp {
    pub(crate) request: RequestBody,
    pub(crate) stage: Stage,
}

/// A wrong or missing reply in the handshake.
#[derive(Clone, Debug)]
pub(crate) struct HandshakeError {
    node: String,
    stage: Stage,
    reply: Option<Value>,
}

/// Returns the body of a node's `init`.
pub(crate) fn init_request(node: &str, nodes: &[impl Serialize]) -> RequestBody {
    with_names(RequestBody::new().with("type", "init"), node, nodes)
}

/// Returns the body of the `init` of a member of a cluster whose nodes have these names.
pub(crate) fn init_request_of(node: usize, names: &[String], roster: &Roster) -> RequestBody {
    with_membership(RequestBody::new().with("type", "init"), node, names, roster)
}

/// Returns the same `init` as a whole message, like [`init_line`].
pub(crate) fn init_line_of(src: &str, node: usize, names: &[String], roster: &Roster) -> String {
    let header = RequestBody::new().with("type", "init").with("msg_id", INIT_MSG_ID);
    line(src, &names[node], &with_membership(header, node, names, roster))
}

/// Returns `init` as a whole message, for a node that is started without a network.
///
/// In the model checker its bytes seed the node's random numbers, so saved traces rely on the order of
/// fields.
pub(crate) fn init_line(src: &str, node: &str, nodes: &[impl Serialize]) -> String {
    let header = RequestBody::new().with("type", "init").with("msg_id", INIT_MSG_ID);
    line(src, node, &with_names(header, node, nodes))
}

impl Stage {
    /// How long Maelstrom waits for the reply.
    pub(crate) fn timeout(self) -> Duration {
        match self {
            Self::Init => Duration::from_secs(10),
            Self::SetUp { .. } => Duration::from_secs(5),
        }
    }

    /// Checks the body of a node's reply, which is `None` after a timeout.
    pub(crate) fn check(self, node: &str, reply: Option<Value>) -> Result<(), HandshakeError> {
        if reply.as_ref().is_some_and(|body| self.flaw_of(body).is_none()) {
            return Ok(());
        }
        Err(HandshakeError { node: node.to_owned(), stage: self, reply })
    }

    /// Returns what is wrong with the body of a reply. Of the handshake's replies, Maelstrom has a schema for `topology_ok` only.
    fn flaw_of(self, body: &Value) -> Option<String> {
        let expected = self.reply_type();

        if type_of(body) != Some(expected) {
            Some(format!("expected the type `{expected}`"))
        } else if expected == "topology_ok" {
            fields(body, expected, []).err()
        } else {
            None
        }
    }

    pub(crate) fn reply_type(self) -> &'static str {
        match self {
            Self::Init => "init_ok",
            Self::SetUp { reply_type } => reply_type,
        }
    }
}

impl SetUp {
    pub(crate) fn of(workload: &dyn Workload, nodes: &[String], topology: Topology) -> Option<Self> {
        let (request, reply_type) = workload.set_up(nodes, topology)?;
        Some(Self { request, stage: Stage::SetUp { reply_type } })
    }

    /// Returns the message that follows [`init_line`].
    pub(crate) fn line(&self, src: &str, node: &str) -> String {
        line(src, node, &self.request.clone().with("msg_id", INIT_MSG_ID + 1))
    }
}

impl HandshakeError {
    pub(crate) fn is_timeout(&self) -> bool {
        self.reply.is_none()
    }

    pub(crate) fn stage(&self) -> Stage {
        self.stage
    }
}

impl fmt::Display for HandshakeError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { node, stage, reply } = self;
        let limit = stage.timeout().as_secs();
        let request = stage.reply_type().strip_suffix("_ok").unwrap_or("?");
        let code = reply.as_ref().and_then(ErrorReply::of).map(|error| error.code);

        match (stage, reply) {
            // Maelstrom's words.
            (Stage::Init, None) => {
                write!(
                    f,
                    "expected node {node} to respond to an init message, but it did not within {limit} s"
                )
            }
            (Stage::Init, Some(body)) => {
                write!(f, "{node} replied to its `init` with {}, expected an `init_ok`", shown(body))
            }
            (Stage::SetUp { .. }, None) => {
                write!(
                    f,
                    "{node} did not reply within {limit} s to `{request}`, which each node gets before all other \
                     requests: it needs a handler that replies `{request}_ok`"
                )
            }
            (Stage::SetUp { .. }, Some(body)) if is_only_for_peers(body) => write!(
                f,
                "`{request}` is only for peers at {node}, but a client sends it before all other requests: \
                 remove `peers_only` from it"
            ),
            (Stage::SetUp { .. }, Some(_)) if code == Some(ErrorCode::NotSupported) => write!(
                f,
                "{node} does not support `{request}`, which each node gets before all other requests: add a \
                 handler that replies `{request}_ok`"
            ),
            (Stage::SetUp { .. }, Some(body)) if code.is_some() => {
                write!(f, "{node} replied to `{request}` with {}", shown(body))
            }
            (Stage::SetUp { .. }, Some(body)) => {
                let flaw = stage.flaw_of(body).unwrap_or_default();
                write!(f, "{node} replied to `{request}` with {}; {flaw}", shown(body))
            }
        }
    }
}

impl Error for HandshakeError {}

/// Returns the beginning of a body.
fn shown(body: &Value) -> String {
    format::truncated(&body.to_string(), MAX_SHOWN)
}

fn with_membership(header: RequestBody, node: usize, names: &[String], roster: &Roster) -> RequestBody {
    let node_ids: Vec<&String> = roster.node_ids(node).into_iter().map(|node| &names[node]).collect();
    let request = with_names(header, &names[node], &node_ids);

    if roster.is_founder(node) { request } else { request.with("joins", true) }
}

fn with_names(header: RequestBody, node: &str, nodes: &[impl Serialize]) -> RequestBody {
    header.with("node_id", node).with("node_ids", nodes)
}

fn line(src: &str, dest: &str, body: &RequestBody) -> String {
    format!(r#"{{"src":"{src}","dest":"{dest}","body":{body}}}"#)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn init_has_the_bytes_that_saved_traces_were_made_with() {
        let body = r#"{"type":"init","msg_id":1,"node_id":"n1","node_ids":["n0","n1"]}"#;
        let expected = format!(r#"{{"src":"init","dest":"n1","body":{body}}}"#);

        assert_eq!(init_line("init", "n1", &["n0", "n1"]), expected);
    }
}
