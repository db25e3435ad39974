//! The requests that a node has got in any step of its table, and its replies to them.

use std::iter::successors;

use super::{Cause, Edge, LocalSteps};
use crate::model_check::{
    ids::MessageId,
    messages::{Message, Messages},
};

/// A request, and the version of the node that has got it.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Received {
    pub(crate) version: usize,
    pub(crate) request: MessageId,
}

impl LocalSteps {
    pub(crate) fn requests<'t>(&'t self, messages: &'t Messages) -> impl Iterator<Item = Received> + 't {
        self.steps.keys().filter_map(|edge| self.request_in(*edge, messages))
    }

    /// Returns each reply that the node has sent, with its request. The request is `None` if another node received it.
    pub(crate) fn replies<'t>(
        &'t self,
        messages: &'t Messages,
    ) -> impl Iterator<Item = (MessageId, Option<Received>)> + 't {
        self.steps.iter().flat_map(move |(edge, step)| {
            let replies = self.sent(*step).iter().filter(|id| messages.get(**id).in_reply_to.is_some());
            replies.map(move |reply| (*reply, self.request_before(*edge, messages.get(*reply), messages)))
        })
    }

    fn request_before(&self, last: Edge, reply: &Message, messages: &Messages) -> Option<Received> {
        let path = successors(Some(last), |edge| self.state(edge.from).reached_by);
        let mut requests = path.filter_map(|edge| self.request_in(edge, messages));

        requests.find(|received| reply.is_reply_to(messages.get(received.request)))
    }

    fn request_in(&self, edge: Edge, messages: &Messages) -> Option<Received> {
        let Cause::Message(request) = edge.input.cause else { return None };
        let Message { msg_id, in_reply_to, .. } = messages.get(request);

        let version = self.state(edge.from).version?;
        (msg_id.is_some() && in_reply_to.is_none()).then_some(Received { version, request })
    }
}
