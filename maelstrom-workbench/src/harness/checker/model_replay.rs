//! Replays the operations of a history on a model, one after another, in the order in which they began.

use std::collections::BTreeMap;

use maelstrom_check::__private::{Answer, Receiver, sender_of};

use super::{
    StartModel,
    model::{Request, State},
};
use crate::{
    Value,
    base::history::{History, Kind, Operation},
    harness::workload::Op,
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

    /// Whether the model may refuse a request of the type `f` with an error whose name `counts`. The `further` requests, each with its
    /// sender, follow the history.
    ///
    /// The order in which operations took effect is not known, nor whether those without a result did. So there are three replays: of
    /// this type alone, of all that may have happened, and of the successes before the requests of this type that are still open.
    pub(crate) fn refuses(
        mut self,
        further: &'h [(Op, &'h str)],
        f: &str,
        counts: &dyn Fn(&str) -> bool,
    ) -> bool {
        let call = |invocation: &'h Operation| (request_of(invocation), self.sender_of(invocation));
        let calls = |keeps: &dyn Fn(&Operation, Option<Kind>) -> bool| -> Vec<_> {
            let all = self.history.invocations();
            all.filter(|(it, end)| keeps(it, end.map(|end| end.kind))).map(|(it, _)| call(it)).collect()
        };

        let alone = calls(&|it, _| it.f == f);
        let possible = calls(&|it, end| it.f == f || end != Some(Kind::Fail));
        let mut open_last = calls(&|_, end| end == Some(Kind::Ok));
        open_last.extend(calls(&|it, end| it.f == f && end != Some(Kind::Ok)));

        let further = further.iter().map(|(op, sender)| (Request { f: &op.f, fields: &op.value }, *sender));

        [(alone, false), (possible, true), (open_last, true)].into_iter().any(|(calls, has_others)| {
            self.states.clear();
            let further = further.clone().filter(|(request, _)| has_others || request.f == f);

            calls.into_iter().chain(further).any(|(request, sender)| {
                let answer = self.perform(request, sender);
                request.f == f && answer.is_none_or(|answer| answer.error.is_some_and(counts))
            })
        })
    }

    /// Replays the history, and returns the model's answers to the operations that have succeeded. The model also gets the
    /// one-way messages, except those of the type `lost`.
    pub(crate) fn answers_without(mut self, lost: Option<&str>) -> Vec<Option<Answer>> {
        let mut answers = Vec::new();

        for (invocation, completion) in self.history.invocations() {
            let sender = self.sender_of(invocation);

            if completion.is_some_and(|completion| completion.kind == Kind::Ok) {
                answers.push(self.perform(request_of(invocation), sender));
            } else if completion.is_some_and(Operation::is_one_way) && lost != Some(&invocation.f) {
                self.perform(request_of(invocation), sender);
            }
        }
        answers
    }

    fn sender_of(&self, invocation: &Operation) -> &'h str {
        sender_of(self.history, invocation.process).unwrap_or("c1")
    }

    fn perform(&mut self, request: Request<'h>, sender: &str) -> Option<Answer> {
        let key = self.independent_by.and_then(|field| request.fields.get(field));
        let state = self.states.entry(key).or_default();

        self.model.set_sender(Some(sender));
        let answer = self.model.answer(*state, request);
        *state = self.model.next_state();
        answer.ok()
    }
}

fn request_of(invocation: &Operation) -> Request<'_> {
    Request { f: &invocation.f, fields: &invocation.value }
}
