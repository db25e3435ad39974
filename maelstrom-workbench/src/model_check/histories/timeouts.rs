//! The calls that clients wait for, and what a client would do after a timeout.

use std::time::Duration;

use super::{Client, Histories, Operation};
use crate::model_check::{
    ids::{ClientIndex, HistoryId, MessageId},
    local_steps::{Cause, Input},
    messages::{Messages, Role},
    participant::Failure,
};

/// The maximum number of timeouts of a scenario in a trace. One that retries for ever would have endless states.
pub(crate) const MAX_TIMEOUTS: usize = 3;

/// A request whose client waits for the reply.
#[derive(Clone, Copy)]
pub(crate) struct OpenCall {
    pub(crate) client: ClientIndex,
    pub(crate) request: MessageId,
}

impl Histories {
    pub(in crate::model_check) fn open_calls(&self, id: HistoryId, messages: &Messages) -> Vec<OpenCall> {
        let mut calls = Vec::new();

        for (client, state) in self.clients().zip(&self.history(id).clients) {
            calls.extend(state.open_requests(messages).map(|request| OpenCall { client, request }));
        }
        calls
    }

    pub(in crate::model_check) fn has_open_call(&self, id: HistoryId, messages: &Messages) -> bool {
        self.history(id).clients.iter().any(|client| client.open_requests(messages).next().is_some())
    }

    pub(in crate::model_check) fn is_open(&self, id: HistoryId, request: MessageId) -> bool {
        self.history(id).operations().any(|it| it.request == request && it.reply.is_none())
    }

    pub(in crate::model_check) fn is_scripted(&self, client: ClientIndex) -> bool {
        client.index() < self.scripts.len()
    }

    /// Whether a client has had as many timeouts as a trace allows.
    pub(in crate::model_check) fn is_out_of_timeouts(
        &self,
        id: HistoryId,
        client: ClientIndex,
        messages: &Messages,
    ) -> bool {
        let replies = self.history(id).clients[client.index()].operations.iter().filter_map(|it| it.reply);
        let timeouts = replies.filter(|reply| messages.get(*reply).role == Role::Timeout);

        self.is_scenario(client) && timeouts.count() >= MAX_TIMEOUTS
    }

    /// Returns the timeout of a scenario's open call. Returns `None` if it has several open calls, whose timeouts can't be
    /// distinguished.
    pub(in crate::model_check) fn call_timeout(
        &self,
        id: HistoryId,
        client: ClientIndex,
        messages: &Messages,
    ) -> Option<Duration> {
        let state = &self.history(id).clients[client.index()];
        let has_one_call = state.open_requests(messages).count() == 1;

        self.scripts[client.index()].state(state.script).timer.filter(|_| has_one_call)
    }

    /// Whether it is worth letting this call time out: the script then sends another request, or is a scenario that does not give
    /// up.
    pub(in crate::model_check) fn goes_on_after(
        &mut self,
        id: HistoryId,
        OpenCall { client, request }: OpenCall,
        messages: &mut Messages,
    ) -> bool {
        let is_scenario = self.is_scenario(client);
        let from = self.history(id).clients[client.index()].script;
        let script = &mut self.scripts[client.index()];

        let before = script.state(from);
        if before.is_finished || before.failure.is_some() {
            return false;
        }

        let timeout = Input::of(Cause::Message(messages.timeout(request)));
        let step = script.step(from, timeout, messages);
        let gives_up = matches!(script.state(step.to).failure.as_deref(), Some(Failure::ScenarioGaveUp(_)));

        // A scenario that runs to its end shows something about the nodes. A load that ends shows nothing.
        !script.sent(step).is_empty() || is_scenario && !gives_up
    }
}

impl Client {
    fn open_requests(&self, messages: &Messages) -> impl Iterator<Item = MessageId> {
        let is_open = |it: &&Operation| it.reply.is_none() && messages.get(it.request).is_call();
        self.operations.iter().filter(is_open).map(|it| it.request)
    }
}
