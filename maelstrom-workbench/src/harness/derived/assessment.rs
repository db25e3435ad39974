//! Reports what a derived test has left untested, if it has found no failure.
//!
//! The verdict is unknown if the test has exercised nothing, or if a hint would surely get it further. Whatever else a correct node could
//! also do is a warning, with the line that silences it. A short test has gaps whatever its node does, so they share one line.

use std::collections::BTreeSet;

use maelstrom::{
    ErrorCode,
    driver_api::{Fact, declared::Signature},
};
use maelstrom_check::__private::{format, shortened_with_size};

use super::{
    DerivedLoad,
    handler::{Handler, Parameter, is_read, kind_of},
    hints::Allowance,
    name::Words,
    outcomes::{Calls, Occurrences, Outcomes},
    successes::Successes,
};
use crate::base::history::{NO_REPLY, is_transient};

/// With fewer runs, a test is too short to be expected to exercise each handler.
const MIN_THOROUGH_RUNS: u64 = 100;
const MAX_REPLY_CHARS: usize = 200;

#[derive(Clone, Debug, Default)]
pub(crate) struct Assessment {
    /// The reasons why the verdict is unknown. A cause comes before its consequences.
    pub(crate) causes: Vec<String>,
    /// The warnings, each with the first seed that shows it, or with `None` if it is about all runs.
    pub(crate) warnings: Vec<(String, Option<u64>)>,
}

/// What a handler has never done.
struct Gap {
    handler: String,
    /// The description of the gap, with the remedy and the line of code by which a test accepts the gap.
    text: String,
}

struct Assessor<'a> {
    outcomes: &'a Outcomes,
    load: &'a DerivedLoad,
    is_replay: bool,
    result: Assessment,
}

impl Assessment {
    /// Assesses the outcomes of a test. With `is_replay`, untested handlers are not reported: a replayed schedule need not call
    /// all handlers, but its calls have to fit them.
    pub(crate) fn of(outcomes: &Outcomes, load: &DerivedLoad, is_replay: bool) -> Self {
        let causes = outcomes.mismatches.iter().cloned().collect();
        let mut assessor =
            Assessor { outcomes, load, is_replay, result: Self { causes, warnings: Vec::new() } };

        assessor.add_facts();
        assessor.add_unreadable_replies();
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
                Fact::Crashed if self.has_only_crashed(name) => {
                    let text = format!(
                        "`{name}` never succeeded, and has returned the error `crash`: {error}. It may need other `.values(…)`"
                    );
                    self.result.causes.extend(self.unless_allowed(name, Allowance::Crash, &text));
                    continue;
                }
                Fact::Crashed => {
                    (Allowance::Crash, format!("`{name}` has returned the error `crash`: {error}"))
                }
                Fact::FailedUnseen if self.has_always_failed(name) && !outcomes.has(name, Fact::Crashed) => {
                    (Allowance::Untested, format!("`{name}` has failed each time that it ran: {error}"))
                }
                Fact::Lost if !self.has_other_warning(name) => (
                    Allowance::Untested,
                    format!(
                        "`{name}` has returned an error that nobody receives, and is not retried: {error}"
                    ),
                ),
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

    /// Whether each call of a handler has ended with `crash`. Other errors suggest that the load lacks the values that it needs.
    fn has_only_crashed(&self, name: &str) -> bool {
        let calls = self.outcomes.calls.get(name).filter(|_| self.outcomes.has(name, Fact::Crashed));
        let Some(calls) = calls else { return false };
        let mut errors = calls.errors.values().map(|error| &*error.least.name);

        !self.is_replay
            && !self.outcomes.has_succeeded(name)
            && !self.is_allowed(name, Allowance::Untested)
            && errors.all(|error| error == ErrorCode::Crash.name() || is_transient(error))
    }

    fn has_always_failed(&self, name: &str) -> bool {
        self.outcomes.has(name, Fact::FailedUnseen) && !self.outcomes.has(name, Fact::Succeeded)
    }

    /// Whether another warning already reports the errors of the event with this name.
    fn has_other_warning(&self, name: &str) -> bool {
        self.has_always_failed(name)
            || self.outcomes.has(name, Fact::Crashed)
            || self.outcomes.timers.warns_of(name)
    }

    /// Adds a warning for each handler with a reply that the typed client can't deserialize. That is not a failure, since the
    /// service may have only other clients.
    fn add_unreadable_replies(&mut self) {
        for (kind, calls) in &self.outcomes.calls {
            // No reply tells which version has sent it, so any version's client may read it.
            let versions: Vec<&Handler> = self.load.handlers().filter(|it| it.kind == *kind).collect();
            let Some((reply, refusal)) = calls.successes.unreadable(&versions) else { continue };

            let reply = shortened_with_size(&reply.to_string(), MAX_REPLY_CHARS).into_owned();
            let text = format!(
                "the typed client can't read the reply {reply} of `{kind}`: {refusal}. Let its type's \
                 `Deserialize` accept what its `Serialize` writes"
            );
            let warning = self.unless_allowed(kind, Allowance::Untested, &text);
            self.result.warnings.extend(warning.map(|text| (text, None)));
        }
    }

    fn add_untested(&mut self) {
        let Self { outcomes, load, .. } = *self;
        let mut gaps = Vec::new();

        let mut handlers: Vec<&Handler> = load.handlers().collect();
        handlers.sort_by_key(|handler| &handler.kind);
        handlers.dedup_by_key(|handler| &handler.kind);
        handlers.sort_by_key(|handler| (handler.is_read(), self.needs_earlier_calls(handler)));

        for handler in
            handlers.iter().filter(|handler| !self.has_only_crashed(&handler.kind)).collect::<Vec<_>>()
        {
            let Some(gap) = self.lack_of(handler).and_then(|text| self.gap(&handler.kind, &text)) else {
                continue;
            };

            // The few runs of a replicated service can't show much. The test of its bare node has to.
            if load.node.wrapped.is_none() && self.needs_hint(handler) {
                self.result.causes.push(gap.text);
            } else {
                gaps.push(gap);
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

        if !self.result.causes.is_empty() && !gaps.is_empty() {
            // The gaps probably follow from the causes found so far. Listing each in full would hide those
            // causes.
            let text = format!("the test has not exercised {} either", names_of(&std::mem::take(&mut gaps)));
            self.result.causes.push(text);
        }
        if let Some(nothing) = nothing {
            self.result.causes.extend(gaps.drain(..).map(|gap| gap.text));
            self.result.causes.push(nothing.to_owned());
        }

        if self.result.causes.is_empty() {
            gaps.extend(self.unrun());
            self.warn_of(gaps);
        }
    }

    fn warn_of(&mut self, gaps: Vec<Gap>) {
        let is_short = self.outcomes.runs < MIN_THOROUGH_RUNS;

        let texts = if is_short && self.load.node.wrapped.is_some() {
            // The few runs of a replicated service are for its failovers. The test of its bare node is for the handlers.
            Vec::new()
        } else if is_short && gaps.len() > 1 {
            vec![format!(
                "this short test has not exercised {}: `find(200)` gets further, and says what each handler still lacks",
                names_of(&gaps)
            )]
        } else {
            gaps.into_iter().map(|gap| gap.text).collect()
        };
        self.result.warnings.extend(texts.into_iter().map(|text| (text, None)));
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
    fn unrun(&self) -> Vec<Gap> {
        let unrun: BTreeSet<String> = self.outcomes.coverage.unrun_methods().collect();

        // The warning of a pending timer has a better remedy.
        let internal = unrun.intersection(&self.load.internal_handlers);
        let gaps = internal.filter(|name| !self.outcomes.timers.warns_of(name)).filter_map(|name| {
            let remedy = if self.load.is_alone {
                "add runs, or `.nodes(3)` if peers send its message"
            } else {
                "add runs"
            };
            self.gap(name, &format!("`{name}` never ran: {remedy}"))
        });
        gaps.collect()
    }

    /// Describes what a handler has never done, with the remedy.
    fn lack_of(&self, handler: &Handler) -> Option<String> {
        let Handler { kind, message, .. } = handler;
        let Some(calls) = self.outcomes.calls.get(kind) else {
            return Some(format!("`{kind}` was never called: add runs"));
        };

        let lack = if !self.outcomes.has_succeeded(kind) {
            never_succeeded(kind, calls)?
        } else if let Some(refusal) = self.refusal_by_value(handler, &calls.successes) {
            format!("`{kind}` {refusal}")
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

    /// Returns a description if all replies of a handler were negative or empty, such as `false` or `None`.
    fn refusal_by_value(&self, handler: &Handler, successes: &Successes) -> Option<String> {
        let has = |fact| self.outcomes.has(&handler.kind, fact);

        // A long poll only says that its time is up.
        if has(Fact::Waited) {
            return None;
        }

        if handler.is_read() {
            // Without a parameter, `false` is a state such as `is_closed`, and not the result of a lookup.
            if successes.are_all_empty() || successes.are_all_negative() && !handler.parameters.is_empty() {
                return Some("has never found anything, so check that it looks where the data is".to_owned());
            }
        } else if successes.are_all_negative() && !(has(Fact::Wrote) && successes.are_only_remarks()) {
            return Some("has replied only with `false` or `None`".to_owned());
        }

        let is_known = |variant: &str| self.outcomes.calls.values().any(|it| it.successes.mention(variant));
        successes.constant_refusal(handler, &is_known).map(|name| format!("has replied only with `{name}`"))
    }

    fn remedy(&self, handler: &Handler, calls: &Calls) -> String {
        let error = calls.commonest_error().filter(|_| calls.successes.count == 0).map(|it| &*it.least.name);
        if error == Some(NO_REPLY) {
            return "Wait longer with `.client_timeout(…)`".to_owned();
        }

        // A parameter of which no value is known is surely to blame, unless replies have values for it.
        let is_unknown =
            |it: &&Parameter| it.shape.example().is_none() && !self.outcomes.has_values_for(it.name.words);
        let mut suspects: Vec<&Parameter> = handler.parameters.iter().filter(is_unknown).collect();
        let is_sure = suspects.iter().any(|it| !self.is_from_earlier_call(it));
        if is_sure {
            suspects.retain(|it| !self.is_from_earlier_call(it));
        } else if suspects.is_empty() {
            suspects.extend(handler.parameters.iter().filter(|it| !self.is_from_earlier_call(it)));
        }

        // The arguments of a refusal by value pass for those of a successful write, so any of them may be to blame.
        let is_guess = suspects.is_empty() && calls.successes.count > 0;
        if is_guess {
            suspects.extend(&handler.parameters);
        }

        let line = |it: &&Parameter| format!("`.values(\"{}.{}\", […])`", handler.kind, it.name.text);
        let lines = suspects.iter().map(line).collect::<Vec<_>>().join(" or ");
        let lacks_id =
            |it: &Parameter| self.is_from_earlier_call(it) && !self.outcomes.has_values_for(it.name.words);

        if lines.is_empty() {
            "It may need a series of other calls before it: add runs, or a `.load(…)` that makes them"
                .to_owned()
        } else if is_sure {
            format!("Give it values that it accepts with {lines}")
        } else if is_guess || handler.parameters.iter().any(lacks_id) {
            format!(
                "It may need values that it accepts, with {lines}, or a `.load(…)` that makes other calls first"
            )
        } else {
            format!("Give it values that it accepts with {lines}, or add runs")
        }
    }

    /// Whether a handler has never succeeded, for a reason other than the node's state, so that the test needs a hint for it.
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

    /// Whether the value for a parameter has to come from an earlier write, as an id does.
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

    fn gap(&self, handler: &str, text: &str) -> Option<Gap> {
        let text = self.unless_allowed(handler, Allowance::Untested, text)?;
        Some(Gap { handler: handler.to_owned(), text })
    }

    fn is_allowed(&self, name: &str, allowance: Allowance) -> bool {
        self.load.allowed.contains(&(allowance, name.to_owned()))
    }

    fn unless_allowed(&self, name: &str, allowance: Allowance, text: &str) -> Option<String> {
        let is_allowed = self.is_allowed(name, allowance);
        (!is_allowed).then(|| format!("{text}. `.{}({name:?})` accepts that", allowance.method()))
    }
}

fn names_of(gaps: &[Gap]) -> String {
    let names: Vec<String> = gaps.iter().map(|gap| format!("`{}`", gap.handler)).collect();
    format::list(&names, "and")
}

fn never_succeeded(kind: &str, calls: &Calls) -> Option<String> {
    let Occurrences { count, least } = calls.commonest_error()?;
    let all: usize = calls.errors.values().map(|alike| alike.count).sum();

    Some(format!("`{kind}` never succeeded; {count} of its {all} calls ended with {least}"))
}
