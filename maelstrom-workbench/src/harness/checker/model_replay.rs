//! A model that gets the operations of a history one after another, in the order in which they began.

use std::collections::BTreeMap;

use maelstrom_check::__private::{Answer, Receiver, sender_of};

use super::{
    StartModel,
    model::{Request, State},
};
use crate::{
    Value,
    base::history::{History, Kind, Operation},
};

pub(crate) struct ModelReplay<'h> {
    model: Box<dyn Receiver>,
    history: &'h History,
    independent_by: Option<&'h str>,
    states: BTreeMap<Option<&'h Value>, State>,
}

impl<'h> ModelReplay<'h> {
    pub(crate) fn new(start: StartModel, history: &'h History, independent_by: Option<&'h str>) -> Self {
        Self { model: start(), history, independent_by, states: BTreeMap::new() }
    }

    /// Whether the model refuses any request of a type, or else the last one from three more clients. So does that of a lock, for
    /// which a node may let its client wait. `has_others` says whether it also gets the other operations that may have happened.
    pub(crate) fn refuses(mut self, f: &str, has_others: bool) -> bool {
        let has_failed = |completion: Option<&Operation>| completion.is_some_and(|it| it.kind == Kind::Fail);
        let given = self.history.invocations();
        let given = given
            .filter(|(invocation, completion)| invocation.f == f || has_others && !has_failed(*completion));

        let mut calls: Vec<_> =
            given.map(|(invocation, _)| (invocation, self.sender_of(invocation))).collect();
        let Some(&(last, _)) = calls.iter().rfind(|(invocation, _)| invocation.f == f) else { return false };
        calls.extend(["c9001", "c9002", "c9003"].map(|sender| (last, sender)));

        calls.into_iter().any(|(invocation, sender)| {
            let answer = self.perform(invocation, sender);
            invocation.f == f && answer.is_none_or(|answer| answer.error.is_some())
        })
    }

    /// Returns its answers to the operations that have succeeded. It also gets the one-way messages, apart from those of one type.
    pub(crate) fn answers_without(mut self, lost: Option<&str>) -> Vec<Option<Answer>> {
        let mut answers = Vec::new();

        for (invocation, completion) in self.history.invocations() {
            let sender = self.sender_of(invocation);

            if completion.is_some_and(|completion| completion.kind == Kind::Ok) {
                answers.push(self.perform(invocation, sender));
            } else if completion.is_some_and(Operation::is_one_way) && lost != Some(&invocation.f) {
                self.perform(invocation, sender);
            }
        }
        answers
    }

    fn sender_of(&self, invocation: &Operation) -> &'h str {
        sender_of(self.history, invocation.process).unwrap_or("c1")
    }

    fn perform(&mut self, invocation: &'h Operation, sender: &str) -> Option<Answer> {
        let key = self.independent_by.and_then(|field| invocation.value.get(field));
        let state = self.states.entry(key).or_default();

        self.model.set_sender(Some(sender));
        let answer = self.model.answer(*state, Request { f: &invocation.f, fields: &invocation.value });
        *state = self.model.next_state();
        answer.ok()
    }
}
