//! Distinguishes clients from peers, and rejects a client's message if its type is only for peers.
//!
//! No handler gets such a message from a client. `part/peers_only.rs` says which types of messages are only for peers.

use serde::{Serialize, Serializer};

use super::{Runtime, identity::Identity};
use crate::base::{
    error::Error,
    wire::{NodeId, PayloadSerializer, RawMessage},
};

/// The prefixes of NATS reply subjects, within an account and across accounts. On NATS, a client's name is its reply subject.
const REPLY_SUBJECTS: [&str; 2] = ["_INBOX.", "_R_."];

/// An error reply with a field by which a program can distinguish it from the error for a type without a
/// handler.
struct Refusal(Error);

impl Identity {
    /// Returns whether a name is that of a client. All others are peers: a node is not told of the members that join after
    /// its `init`, nor of their roles, so only clients can be known by their names.
    pub(crate) fn is_client(&self, name: &NodeId) -> bool {
        let has_form = name.role() == "c" || is_reply_subject(name);
        // The sender of `init` counts as a client, since it may follow up with a client's request, such as
        // `topology`.
        let is_starter = *name == self.starter && *name != self.id;

        (has_form || is_starter) && !self.node_ids.contains(name)
    }

    /// Returns whether a test or a person has started the node, as opposed to a host or a wrapper. Then its author reads its replies.
    pub(crate) fn is_under_test(&self) -> bool {
        self.deployment.is_none() && self.starter != self.id
    }
}

impl Runtime {
    /// Tells a client that its message is only for peers, or logs that if it expects no reply.
    #[cold]
    pub(crate) fn refuse_client(&self, message: &RawMessage<'_>) {
        let (kind, client) = (message.kind(), &message.src);
        let error =
            Error::not_supported(format_args!("`{kind}` is only for peers: a client may not send it"));

        let Some(id) = message.body.msg_id else {
            return self.report_refused(kind, client, error);
        };
        self.reply(&self.identity().id, client, id, &Refusal(error));
    }
}

/// Returns whether a name is that of a client whose messages come through a machine's host.
pub(crate) fn is_reply_subject(name: &NodeId) -> bool {
    REPLY_SUBJECTS.iter().any(|prefix| name.starts_with(prefix))
}

impl Serialize for Refusal {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        let Self(error) = self;
        let payload = PayloadSerializer::new(serializer, "error").field("code", &error.code().number());

        payload.field("text", &error.text()).field("peers_only", &true).end()
    }
}
