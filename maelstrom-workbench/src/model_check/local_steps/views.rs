//! Views: the fields and the storage of a node, without its tasks and timers.
//!
//! A node has far fewer views than states. A handler that only reads its view does the same in all of their states, so it
//! runs once. Views also show cheaply that a message stays [inert](crate::model_check::state_space::pruning::inert).

use super::{Cause, Edge, Input, LocalStep, LocalSteps};
use crate::model_check::{
    hashing::{Digest, FastMap, FastSet},
    ids::{LocalStateId, MessageId, ViewId},
    messages::Messages,
};

#[derive(Default)]
pub(super) struct Views {
    all: Vec<View>,
    ids: FastMap<Digest, ViewId>,
    /// The pairs of a view and one of its successors.
    edges: FastSet<(ViewId, ViewId)>,
    /// The steps that have only read their view.
    reads: FastMap<Delivery, LocalStep>,
    is_inert: FastMap<Delivery, bool>,
    /// The deliveries that have yet to be verified as inert (changing nothing), because they are inert in an earlier view.
    unverified: Vec<Delivery>,
}

struct View {
    /// The first state that had this view.
    example: LocalStateId,
    successors: Vec<ViewId>,
    inert: Vec<MessageId>,
}

#[derive(Clone, Copy, PartialEq, Eq, Hash)]
struct Delivery {
    view: ViewId,
    message: MessageId,
}

/// What a message does in a view that follows one in which it is inert.
pub(crate) enum Verified {
    StaysInert,
    Revives(MessageId),
}

impl Views {
    /// Returns the id of a new state's view. A state without a digest gets a view of its own.
    pub(super) fn intern(&mut self, digest: Option<Digest>, state: LocalStateId) -> ViewId {
        let new = ViewId::new(self.all.len());
        let id = digest.map_or(new, |digest| *self.ids.entry(digest).or_insert(new));

        if id == new {
            self.all.push(View { example: state, successors: Vec::new(), inert: Vec::new() });
        }
        id
    }

    #[inline]
    pub(super) fn example(&self, view: ViewId) -> LocalStateId {
        self.all[view.index()].example
    }

    /// Notes a step from one view to another.
    pub(super) fn connect(&mut self, from: ViewId, to: ViewId) {
        if from == to || !self.edges.insert((from, to)) {
            return;
        }

        let view = &mut self.all[from.index()];
        view.successors.push(to);
        self.unverified.extend(view.inert.iter().map(|&message| Delivery { view: to, message }));
    }

    fn add_inert(&mut self, Delivery { view, message }: Delivery) {
        let view = &mut self.all[view.index()];

        view.inert.push(message);
        self.unverified.extend(view.successors.iter().map(|&view| Delivery { view, message }));
    }
}

impl LocalSteps {
    /// Whether a message that is no reply changes nothing in a state, and causes at most a reply. If so, that is
    /// [verified](Self::verify_next) for all later states.
    #[inline]
    pub(crate) fn is_inert(
        &mut self,
        state: LocalStateId,
        message: MessageId,
        messages: &mut Messages,
    ) -> bool {
        let delivery = Delivery { view: self.state(state).view, message };
        if let Some(known) = self.views.is_inert.get(&delivery) {
            return *known;
        }

        let step = self.step(state, Input::of(Cause::Message(message)), messages);
        let only_replies =
            self.sent(step).iter().all(|sent| messages.get(*sent).is_reply_to(messages.get(message)));
        let is_inert = only_replies && self.views.reads.contains_key(&delivery);

        self.views.is_inert.insert(delivery, is_inert);
        if is_inert {
            self.views.add_inert(delivery);
        }
        is_inert
    }

    /// Tries one inert message in a later view. Returns `None` when all have been tried in all.
    pub(crate) fn verify_next(&mut self, messages: &mut Messages) -> Option<Verified> {
        let Delivery { view, message } = self.views.unverified.pop()?;
        let example = self.views.example(view);

        // No trace goes on after a failure.
        let stays_inert = self.state(example).failure.is_some() || self.is_inert(example, message, messages);
        Some(if stays_inert { Verified::StaysInert } else { Verified::Revives(message) })
    }

    /// Returns the result of a step without executing it, if the same message was handled read-only in another state with the
    /// same view.
    pub(super) fn known_read(&self, edge: Edge, messages: &Messages) -> Option<LocalStep> {
        let read = self.views.reads.get(&self.delivery(edge, messages)?)?;
        Some(LocalStep { to: edge.from, ..*read })
    }

    /// Notes a step that has only read its view.
    pub(super) fn add_read(&mut self, edge: Edge, step: LocalStep, messages: &Messages) {
        self.views.reads.extend(self.delivery(edge, messages).map(|delivery| (delivery, step)));
    }

    /// Returns the view and the message of a step that delivers a message. Returns `None` for replies, since their effect depends
    /// on the waiting tasks.
    fn delivery(&self, edge: Edge, messages: &Messages) -> Option<Delivery> {
        let Cause::Message(message) = edge.input.cause else { return None };
        messages
            .get(message)
            .in_reply_to
            .is_none()
            .then(|| Delivery { view: self.state(edge.from).view, message })
    }
}
