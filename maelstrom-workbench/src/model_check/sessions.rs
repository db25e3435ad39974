//! Clients with a [`Session`], whose operations have several requests, or none.
//!
//! A session can't be cloned or compared. It is a function of its client's requests and replies, so it is made
//! anew from those whenever it is needed.

use std::rc::Rc;

use super::{
    Address, Setup,
    ids::{ClientIndex, MessageId},
    messages::{Body, Message, Messages, Role, Sender},
};
use crate::{
    base::history::Kind,
    harness::{
        operation::{Completion, ReplyReader},
        recorder::Further,
        workload::{Next, Op, RequestBody, Session, new_session},
    },
};

/// The sessions of a workload that has them.
pub(super) struct Sessions(Rc<Setup>);

/// What the last request or reply of a client adds to the history.
pub(super) struct SessionStep {
    pub(super) op: Op,
    pub(super) invoked: Option<Further>,
    pub(super) completed: Option<(Completion, Further)>,
}

/// A session that was rebuilt by replaying its client's requests and replies.
struct Replayed {
    session: Box<dyn Session>,
    /// What the last event adds to the history, or `None` before the first event.
    last: Option<SessionStep>,
    /// The request that the session sends after the last event, if any.
    request: Option<RequestBody>,
}

impl Sessions {
    pub(super) fn new(setup: Rc<Setup>) -> Self {
        Self(setup)
    }

    /// Returns the request with which an idle client begins an operation, after the events of all clients.
    pub(super) fn first_request(
        &self,
        sender: Sender,
        op: &Op,
        events: &[MessageId],
        messages: &mut Messages,
    ) -> MessageId {
        let mut replayed = self.replay(events_of(sender.client, events, messages));

        if let Next::Request(request) = replayed.session.begin(op) {
            return messages.request(sender, request.to_map(), Some(op), Role::First);
        }
        let body = Body::from_iter([("type".to_owned(), op.f.as_ref().into())]);
        messages.request(sender, body, Some(op), Role::Placeholder)
    }

    /// Returns the request with which a client goes on after its last reply, unless that ended its operation.
    pub(super) fn further_request(
        &self,
        sender: Sender,
        events: &[MessageId],
        messages: &mut Messages,
    ) -> Option<MessageId> {
        let Replayed { last, request, .. } = self.replay(events_of(sender.client, events, messages));
        Some(messages.request(sender, request?.to_map(), Some(&last?.op), Role::Further))
    }

    /// Returns what the last of one client's `events` adds to the history.
    pub(super) fn last_step(&self, events: &[MessageId], messages: &Messages) -> SessionStep {
        let replayed = self.replay(events.iter().map(|event| messages.get(*event)));
        replayed.last.expect("the first event begins an operation")
    }

    fn replay<'m>(&self, events: impl Iterator<Item = &'m Message>) -> Replayed {
        let workload = self.0.workload();
        let reader = ReplyReader { workload, compat: self.0.test.config.compat };
        let new_session = || new_session(workload, reader.compat).expect("the workload has sessions");
        let mut replayed = Replayed { session: new_session(), last: None, request: None };

        for event in events {
            replayed.add(event, reader);

            let completion = replayed.last.as_ref().and_then(|last| last.completed.as_ref());
            let has_crashed = completion.is_some_and(|(completion, _)| completion.kind() == Kind::Info);
            if has_crashed && !workload.has_reusable_clients() {
                replayed.session = new_session();
            }
        }
        replayed
    }
}

impl Replayed {
    fn add(&mut self, event: &Message, reader: ReplyReader<'_>) {
        let current = self.last.take().map(|last| last.op);
        self.request = None;

        // A request that a person wrote is no part of the session, and neither is its reply.
        let op = if event.src.is_client() { event.op.as_deref().cloned() } else { current };
        let Some(op) = op else { return };
        let mut last_step = SessionStep { op, invoked: None, completed: None };
        let op = &last_step.op;

        let next = if !event.src.is_client() {
            Some(reader.read(op, event.body(), |body| self.session.reply(op, body)))
        } else if event.role == Role::Further {
            None
        } else {
            let next = self.session.begin(op);
            last_step.invoked = Some(self.session.further(op, Kind::Invoke));
            Some(Ok(next))
        };

        let completion = match next {
            None => None,
            Some(Ok(Next::Request(request))) => {
                self.request = Some(request);
                None
            }
            Some(Ok(Next::Done(value))) => Some(Completion::Ok(value)),
            Some(Ok(Next::Crash)) => Some(Completion::Info { error: None }),
            Some(Err(completion)) => {
                reader.end_in(&mut *self.session, op, &completion);
                Some(completion)
            }
        };

        last_step.completed = completion.map(|completion| {
            let further = self.session.further(op, completion.kind());
            (completion, further)
        });
        self.last = Some(last_step);
    }
}

fn events_of<'m>(
    client: ClientIndex,
    events: &'m [MessageId],
    messages: &'m Messages,
) -> impl Iterator<Item = &'m Message> {
    let events = events.iter().map(|event| messages.get(*event));
    events.filter(move |event| [event.src, event.dest].contains(&Address::Client(client)))
}
