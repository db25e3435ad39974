//! What a derived test without a failure has not tested.
//!
//! The verdict is unknown if the test has exercised nothing, or if a hint would surely get it further. Whatever else a correct node could
//! also do is a warning, with the line that silences it.

use std::collections::BTreeSet;

use maelstrom::{
    __private::{Fact, declared::Signature},
    ErrorCode,
};

use super::{
    DerivedLoad,
    handler::{Handler, Parameter, is_read, kind_of},
    hints::Allowance,
    name::Words,
    outcomes::{Calls, Occurrences, Outcomes},
};
use crate::base::history::{NO_REPLY, is_transient};

#[derive(Clone, Debug, Default)]
pub(crate) struct Assessment {
    /// Why the verdict is unknown. A cause comes before what follows from it.
    pub(crate) causes: Vec<String>,
    /// Each with the first seed that shows it, unless it is about all runs.
    pub(crate) warnings: Vec<(String, Option<u64>)>,
}

struct Assessor<'a> {
    outcomes: &'a Outcomes,
    load: &'a DerivedLoad,
    result: Assessment,
}

impl Assessment {
    /// A replayed schedule need not call all handlers, but has to fit them.
    pub(crate) fn of(outcomes: &Outcomes, load: &DerivedLoad, is_replay: bool) -> Self {
        let causes = outcomes.misfits.iter().cloned().collect();
        let mut assessor = Assessor { outcomes, load, result: Self { causes, warnings: Vec::new() } };

        assessor.add_facts();
        if !is_replay {
            assessor.add_untested();
        }
        assessor.result
    }
}

impl Assessor<'_> {
    fn add_facts(&mut self) {
        let outcomes = self.outcomes;

        for ((name, fact), (seed, error)) in &outcomes.facts {
            let is_deadlock = outcomes.has(name, Fact::Blocking) && !outcomes.has(name, Fact::Signalled);

            let (allowance, text) = match fact {
                Fact::Blocking if is_deadlock => {
                    let text = format!(
                        "`{name}` is in a deadlock with seed {seed}: it waits without a limit, while it holds what another task waits for. \
                         Take locks in one order, and none twice"
                    );
                    self.result.causes.extend(self.unless_allowed(name, Allowance::Unanswered, &text));
                    continue;
                }
                Fact::Unanswered if !is_deadlock => (
                    Allowance::Unanswered,
                    format!("a call of `{name}` was never answered: give its wait a limit"),
                ),
                Fact::Crashed => {
                    (Allowance::Crash, format!("`{name}` has returned the error `crash`: {error}"))
                }
                Fact::FailedUnseen
                    if !outcomes.has(name, Fact::Succeeded) && !outcomes.has(name, Fact::Crashed) =>
                {
                    (Allowance::Untested, format!("`{name}` has failed each time that it ran: {error}"))
                }
                Fact::Reordered => (
                    Allowance::ChangeOnError,
                    format!("a handler has reordered a list in `{name}`, and then returned a definite error"),
                ),
                _ => continue,
            };

            let warning = self.unless_allowed(name, allowance, &text);
            self.result.warnings.extend(warning.map(|text| (text, Some(*seed))));
        }
    }

    fn add_untested(&mut self) {
        let Self { outcomes, load, .. } = *self;
        let mut gaps = Vec::new();

        let mut handlers: Vec<&Handler> = load.handlers().collect();
        handlers.sort_by_key(|handler| &handler.kind);
        handlers.dedup_by_key(|handler| &handler.kind);
        handlers.sort_by_key(|handler| (handler.is_read(), self.needs_earlier_calls(handler)));

        for handler in &handlers {
            let Some(text) = self.lack_of(handler) else { continue };
            let text = self.unless_allowed(&handler.kind, Allowance::Untested, &text);

            // The few runs of a replicated service can't show much. The test of its bare node has to.
            if load.node.wrapped.is_none() && self.needs_hint(handler) {
                self.result.causes.extend(text);
            } else {
                gaps.extend(text);
            }
        }

        for kind in load.skipped.iter().filter(|kind| !outcomes.has_succeeded(kind)) {
            let text = outcomes.calls.get(kind).and_then(|calls| never_succeeded(kind, calls));
            self.result
                .causes
                .extend(text.and_then(|text| self.unless_allowed(kind, Allowance::Untested, &text)));
        }

        // If there is any write, reads alone show nothing.
        let is_write =
            |kind: &String| handlers.iter().all(|handler| handler.kind != *kind || !handler.is_read());
        let has_writes = outcomes.calls.keys().any(is_write);
        let mut succeeded = outcomes.calls.keys().filter(|kind| outcomes.has_succeeded(kind));

        let nothing = if !succeeded.any(|kind| !has_writes || is_write(kind)) {
            Some(if has_writes { "no call that can write has succeeded" } else { "no call has succeeded" })
        } else if self.are_fields_unchanged() && self.expects_change() {
            Some("no durable field has ever changed")
        } else {
            None
        };
        if nothing.is_some() || !self.result.causes.is_empty() {
            self.result.causes.append(&mut gaps);
            self.result.causes.extend(nothing.map(str::to_owned));
        }

        gaps.extend(self.unrun());
        self.result.warnings.extend(gaps.into_iter().map(|text| (text, None)));
    }

    fn are_fields_unchanged(&self) -> bool {
        !self.outcomes.has_changed_fields && !self.load.node.declared().durable_fields().is_empty()
    }

    /// Whether the test has called a handler that takes `&mut self`, in a node that has nothing else to change than its durable fields.
    ///
    /// Such a handler may have nothing to do if the data has to come from a skipped handler, or from a peer.
    fn expects_change(&self) -> bool {
        let Self { outcomes, load, .. } = *self;
        let node = load.node.declared();

        let mut has_called_writer = false;
        for message in node.of_clients().iter().filter(|message| !is_read(message)) {
            let kind = kind_of(message);
            if load.skipped.contains(&kind) && !outcomes.has_succeeded(&kind) {
                return false;
            }

            has_called_writer |= message.signature == Signature::Write
                && outcomes.calls.contains_key(&kind)
                && !self.is_allowed(&kind, Allowance::Untested);
        }
        has_called_writer && node.has_only_durable_fields() && !node.has_messages_of_peers()
    }

    /// Describes the handlers that never ran, and that no client can call.
    fn unrun(&self) -> Vec<String> {
        let unrun: BTreeSet<String> = self.outcomes.coverage.unrun_methods().collect();

        let texts = unrun.intersection(&self.load.internal_handlers).filter_map(|name| {
            let remedy = if self.load.is_alone {
                "add runs, or `.nodes(3)` if peers send its message"
            } else {
                "add runs"
            };
            self.unless_allowed(name, Allowance::Untested, &format!("`{name}` never ran: {remedy}"))
        });
        texts.collect()
    }

    /// Describes what a handler has never done, with the remedy.
    fn lack_of(&self, handler: &Handler) -> Option<String> {
        let Handler { kind, message, .. } = handler;
        let Some(calls) = self.outcomes.calls.get(kind) else {
            return Some(format!("`{kind}` was never called: add runs"));
        };

        let lack = if !self.outcomes.has_succeeded(kind) {
            never_succeeded(kind, calls)?
        } else if self.may_refuse_by_value(handler) && calls.negative > 0 && calls.negative == calls.successes
        {
            format!("`{kind}` has replied only with `false` or `None`")
        } else if message.signature == Signature::Write
            && self.load.stores_all()
            && !self.outcomes.has(kind, Fact::Wrote)
        {
            format!("`{kind}` takes `&mut self`, but never changed a durable field")
        } else if !handler.is_read() && self.are_fields_unchanged() {
            format!("`{kind}` can write, but never changed a durable field")
        } else {
            return None;
        };
        Some(format!("{lack}. {}", self.remedy(handler, calls)))
    }

    /// With `false` or `None`, a read only says what it has found, and a long poll that its time is up.
    fn may_refuse_by_value(&self, handler: &Handler) -> bool {
        !handler.is_read() && !self.outcomes.has(&handler.kind, Fact::Waited)
    }

    fn remedy(&self, handler: &Handler, calls: &Calls) -> String {
        if calls.successes == 0 && calls.commonest_error().is_some_and(|error| error.least.name == NO_REPLY) {
            return "Wait longer with `.client_timeout(…)`".to_owned();
        }

        // A parameter of which no value is known is surely to blame.
        let mut suspects: Vec<&Parameter> =
            handler.parameters.iter().filter(|it| !self.is_from_earlier_call(it)).collect();
        if suspects.iter().any(|it| it.shape.example().is_none()) {
            suspects.retain(|it| it.shape.example().is_none());
        }

        let lines: Vec<String> = suspects
            .iter()
            .map(|it| format!("`.values(\"{}.{}\", […])`", handler.kind, it.name.text))
            .collect();
        let lacks_id =
            |it: &Parameter| self.is_from_earlier_call(it) && !self.outcomes.has_values_for(it.name.words);

        if lines.is_empty() || handler.parameters.iter().any(lacks_id) {
            return "It may need a series of other calls before it: add runs, or a `.load(…)` that makes them".to_owned();
        }
        format!("Give it values that it accepts with {}, or add runs", lines.join(" or "))
    }

    /// Whether a handler never succeeded for a cause that is not the state of the node.
    fn needs_hint(&self, handler: &Handler) -> bool {
        let calls =
            self.outcomes.calls.get(&handler.kind).filter(|_| !self.outcomes.has_succeeded(&handler.kind));
        let Some(calls) = calls else { return false };

        let names = calls.errors.values().map(|error| &*error.least.name);
        let errors: BTreeSet<&str> = names.filter(|name| !is_transient(name)).collect();
        if errors.is_empty() {
            return calls.errors.values().all(|error| error.least.name == NO_REPLY);
        }

        // A handler that takes an id may also call an unknown id malformed.
        let takes_id = self.needs_earlier_calls(handler);
        let mut own = handler.parameters.iter().filter(|it| !self.is_from_earlier_call(it));

        errors.iter().all(|name| *name == ErrorCode::MalformedRequest.name())
            && own.any(|it| !takes_id || it.shape.example().is_none())
    }

    fn needs_earlier_calls(&self, handler: &Handler) -> bool {
        handler.parameters.iter().any(|parameter| self.is_from_earlier_call(parameter))
    }

    /// Whether a parameter is an id, or another value that a write brings about.
    fn is_from_earlier_call(&self, parameter: &Parameter) -> bool {
        let field = parameter.name.words;
        let takes_it = |handler: &Handler| handler.parameters.iter().any(|it| it.name.words == field);

        let makers = self.load.handlers().filter(|handler| !handler.is_read() && !takes_it(handler));
        let mut made = makers
            .filter_map(|handler| handler.message.handled.reply.as_ref())
            .flat_map(|reply| reply.fields);

        self.outcomes.has_values_for(field)
            || made
                .any(|made| Words::of(if made.name == "$value" { "id" } else { made.name }).are_within(field))
    }

    fn is_allowed(&self, name: &str, allowance: Allowance) -> bool {
        self.load.allowed.contains(&(allowance, name.to_owned()))
    }

    fn unless_allowed(&self, name: &str, allowance: Allowance, text: &str) -> Option<String> {
        let is_allowed = self.is_allowed(name, allowance);
        (!is_allowed).then(|| format!("{text}. `.{}({name:?})` accepts that", allowance.method()))
    }
}

fn never_succeeded(kind: &str, calls: &Calls) -> Option<String> {
    let Occurrences { count, least } = calls.commonest_error()?;
    let all: usize = calls.errors.values().map(|alike| alike.count).sum();

    Some(format!("`{kind}` never succeeded; {count} of its {all} calls ended with {least}"))
}
