//! Detects durable timers that keep failing, or whose event never ran. No client learns of either.

use std::{
    collections::{BTreeMap, BTreeSet},
    time::Duration,
};

use maelstrom::driver_api::notice::TimerChange;
use maelstrom_check::__private::shortened_with_size;

use crate::harness::record::{Diagnostic, DiagnosticKind, Run, TimerState};

const MAX_KEY_CHARS: usize = 100;
/// The number of days of the final time jumps (three of the eight jumps) through which a timer has to keep failing to make a run
/// invalid. No client or fault can be the cause by then. A shorter failure is tolerated, since a correct event may fail until
/// another timer has fired.
const MAX_FAILING_DAYS: u64 = 100;
const SECONDS_PER_DAY: u64 = 86_400;

/// What one or more runs have shown of the events of durable timers. The order of the runs makes no difference.
#[derive(Clone, Debug, Default)]
pub(crate) struct TimerFindings {
    succeeded: BTreeSet<String>,
    /// The most serious state of each event, with the first seed that shows it, and its text there.
    by_event: BTreeMap<String, (TimerState, u64, String)>,
}

/// The timers of the nodes in a timed run.
#[derive(Default)]
pub(crate) struct TimerWatch {
    seed: u64,
    findings: TimerFindings,
    /// The sum of the final jumps of time so far.
    jumped: Duration,
    /// The nodes and events that have a pending timer.
    pending: BTreeSet<(usize, String)>,
    /// The timers that wait for a retry, by their nodes, events and keys.
    failing: BTreeMap<(usize, String, String), Failures>,
}

/// The failures in a row of one timer.
struct Failures {
    last_error: String,
    /// The total length of the final jumps before the first failure, and before the last.
    first: Duration,
    last: Duration,
}

impl TimerFindings {
    pub(crate) fn add(&mut self, other: &Self) {
        self.succeeded.extend(other.succeeded.iter().cloned());

        for (event, finding) in &other.by_event {
            self.note(event, finding.clone());
        }
    }

    pub(crate) fn add_run(&mut self, run: &Run) {
        self.succeeded.extend(run.succeeded_timers.iter().cloned());
        for warning in run.typed_warnings() {
            if let DiagnosticKind::Timer { event, state, seed } = &warning.kind {
                self.note(event, (*state, *seed, warning.text.clone()));
            }
        }
    }

    /// Replaces a run's warnings about durable timers, and its record of the timers that succeeded, by these findings.
    pub(crate) fn write_to(&self, run: &mut Run) {
        run.succeeded_timers.clone_from(&self.succeeded);
        run.retain_warnings(|warning| !matches!(warning.kind, DiagnosticKind::Timer { .. }));
        run.warn(self.standing().map(|(event, (state, seed, text))| {
            Diagnostic::new(DiagnosticKind::Timer { event: event.clone(), state: *state, seed: *seed }, text)
        }));
    }

    /// Records a change of a timer in any step of the model checker, whose table of steps does not know where a trace ends.
    pub(crate) fn note_step(&mut self, event: &str, change: &TimerChange) {
        match change {
            TimerChange::Succeeded => _ = self.succeeded.insert(event.to_owned()),
            TimerChange::SomePending => {
                let text = never_ran(event, "raise the bound `timers`");
                self.note(event, (TimerState::NeverRan, 0, text));
            }
            TimerChange::Failed { key, error } => {
                let text = format!(
                    "{} fails in some order, and whether it succeeds later is not checked: {error}",
                    timer_name(event, key)
                );
                self.note(event, (TimerState::Failing, 0, text));
            }
            TimerChange::NonePending | TimerChange::RetriesEnded(_) => {}
        }
    }

    /// Forgets the events that never ran, for steps that were not meant to cover all.
    pub(crate) fn keep_only_failures(&mut self) {
        self.by_event.retain(|_, (state, ..)| *state != TimerState::NeverRan);
    }

    /// Returns at most one warning for each event, with the first seed that shows it.
    pub(crate) fn texts(&self) -> impl Iterator<Item = (String, u64)> {
        self.standing().map(|(_, (_, seed, text))| (text.clone(), *seed))
    }

    /// Whether it has a warning of the event with this name, as in `carts.expire`.
    pub(crate) fn warns_of(&self, method: &str) -> bool {
        self.standing().any(|(event, _)| event.split_once("::").is_some_and(|(_, name)| name == method))
    }

    /// Returns the findings that still apply: those of failing timers, and those of events that have never succeeded.
    fn standing(&self) -> impl Iterator<Item = (&String, &(TimerState, u64, String))> {
        let findings = self.by_event.iter();
        findings
            .filter(|(event, (state, ..))| *state == TimerState::Failing || !self.succeeded.contains(*event))
    }

    fn note(&mut self, event: &str, finding: (TimerState, u64, String)) {
        if self.by_event.get(event).is_none_or(|known| finding < *known) {
            self.by_event.insert(event.to_owned(), finding);
        }
    }
}

impl TimerWatch {
    pub(crate) fn new(seed: u64) -> Self {
        Self { seed, ..Self::default() }
    }

    pub(crate) fn observe(&mut self, node: usize, event: String, change: TimerChange) {
        match change {
            TimerChange::SomePending => _ = self.pending.insert((node, event)),
            TimerChange::NonePending => _ = self.pending.remove(&(node, event)),
            TimerChange::Succeeded => _ = self.findings.succeeded.insert(event),
            TimerChange::RetriesEnded(key) => _ = self.failing.remove(&(node, event, key)),
            TimerChange::Failed { key, error } => {
                // Only an atomic node tries again, so in any other no timer is left to show this.
                let text = format!("`{event}` has failed for every durable timer that fired: {error}");
                self.findings.note(&event, (TimerState::NeverSucceeded, self.seed, text));

                let timer = (node, event, key);
                let first = self.failing.get(&timer).map_or(self.jumped, |earlier| earlier.first);
                self.failing.insert(timer, Failures { last_error: error, first, last: self.jumped });
            }
        }
    }

    /// Forgets the timers of a node that has stopped. It reports them again after its restart.
    pub(crate) fn forget(&mut self, node: usize) {
        self.pending.retain(|(owner, _)| *owner != node);
        self.failing.retain(|(owner, ..), _| *owner != node);
    }

    pub(crate) fn observe_final_jump(&mut self, length: Duration) {
        self.jumped += length;
    }

    /// Returns the problem of a run at whose end a timer has been failing for too long.
    pub(crate) fn problem(&self, nodes: &[String]) -> Option<Diagnostic> {
        self.failing.iter().find_map(|((node, event, key), Failures { last_error, first, last })| {
            let days = last.saturating_sub(*first).as_secs() / SECONDS_PER_DAY;
            if days < MAX_FAILING_DAYS || self.has_sound_timer(*node) {
                return None;
            }

            let text = format!(
                "{} still fails at {} after {days} days: {last_error}",
                timer_name(event, key),
                nodes[*node]
            );
            Some(Diagnostic::new(DiagnosticKind::FailingTimer(event.clone()), text))
        })
    }

    /// Whether a node has a pending timer of an event that is not failing. A failing timer may be waiting for it, since a chain
    /// of timers advances only one step in each jump.
    fn has_sound_timer(&self, node: usize) -> bool {
        let fails =
            |event: &String| self.failing.keys().any(|(owner, other, _)| *owner == node && other == event);
        self.pending.iter().any(|(owner, event)| *owner == node && !fails(event))
    }

    /// Returns what a whole run has shown.
    pub(crate) fn into_findings(self) -> TimerFindings {
        let Self { seed, mut findings, jumped, pending, failing } = self;
        let remedy = if jumped.is_zero() {
            "let more time pass, in a `Simulation` with `Nemesis::time_jumps()`"
        } else {
            "it is due only after the last jump of time, so test it with `TestNode::advance`"
        };

        for (_, event) in pending {
            let text = never_ran(&event, remedy);
            findings.note(&event, (TimerState::NeverRan, seed, text));
        }
        for ((_, event, key), Failures { last_error, .. }) in failing {
            let text =
                format!("{} still fails at the end of the run: {last_error}", timer_name(&event, &key));
            findings.note(&event, (TimerState::Failing, seed, text));
        }
        findings
    }
}

fn never_ran(event: &str, remedy: &str) -> String {
    format!(
        "a durable timer of `{event}` is pending, but none ever fired, so that event is untested: {remedy}"
    )
}

fn timer_name(event: &str, key: &str) -> String {
    format!("the durable timer {} of `{event}`", shortened_with_size(key, MAX_KEY_CHARS))
}
