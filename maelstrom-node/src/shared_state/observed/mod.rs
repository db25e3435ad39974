//! Instrumentation that only tests use. A node needs none of it to handle its messages.
//!
//! - [`observation`] chooses what a step draws, and reports what it has used.
//! - [`fingerprint`] names pending tasks and requests, so that equal states can be recognised.
//! - [`event_fields`] hashes the fields of pending events.
//! - [`debug_text`] hashes a `Debug` text, and notices when that omits something.
//! - [`evidence`] tells a derived test what each handler has done.
//! - [`rules`] names what a test checks after each handler.
//! - [`notice`] tells a test of failing timers and abandoned data.
//! - [`stable_hasher`] computes these hashes, and derived seeds, in the same way in every release.

pub(crate) mod debug_text;
pub(crate) mod event_fields;
pub(crate) mod evidence;
pub(crate) mod fingerprint;
pub(crate) mod notice;
pub(crate) mod observation;
pub(crate) mod rules;
pub(crate) mod stable_hasher;

use std::{
    borrow::Cow,
    cell::{Cell, OnceCell, RefCell},
    hash::Hash,
    rc::Rc,
    time::Duration,
};

use self::{
    evidence::Collector,
    fingerprint::Fingerprints,
    rules::{CheckedRules, PollObserver},
};
use super::Runtime;

#[derive(Default)]
pub(crate) struct Observed {
    /// The kind of nondeterministic input that handlers have read, which decides whether the node can serve
    /// as a model.
    pub(crate) read_circumstance: Cell<Option<Circumstance>>,
    pub(crate) has_read_sender: Cell<bool>,
    /// Whether a handler may have seen the name of a client, or the id of its request.
    pub(crate) may_know_clients: Cell<bool>,
    /// Whether any step has drawn the jitter of a timer or of a backoff. The model checker does not try different outcomes for
    /// jitter.
    pub(crate) has_drawn_jitter: Cell<bool>,
    pub(crate) skips_backoffs: Cell<bool>,
    pub(crate) is_time_frozen: Cell<bool>,
    pub(crate) is_state_shown: Cell<bool>,
    /// Whether the output has [notices](notice).
    pub(crate) has_notices: bool,
    /// The fingerprints, in an engine that looks for equal states.
    pub(crate) fingerprints: Option<Rc<Fingerprints>>,
    /// The handlers that have not run yet, in an engine of a randomized search.
    pub(crate) unrun_handlers: Option<UnrunHandlers>,
    /// The collector of evidence, in an engine of a derived test.
    pub(crate) collector: Option<Box<Collector>>,
    /// The rules to check after each handler, in an engine of a test.
    pub(crate) rules: Option<CheckedRules>,
    /// The function that checks the rules after each poll of a task, in an engine with a rule to check.
    pub(crate) after_poll: OnceCell<PollObserver>,
}

/// A nondeterministic input that a node can read through its context, and that no request determines.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Circumstance {
    /// The node's monotonic clock or its wall clock.
    Clock,
    /// The node's random generator.
    Chance,
    /// The node's own name, or the names of all nodes.
    Names,
}

/// A handler of messages, events or a timer, as the user has named it.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct DeclaredHandler {
    /// The field of its part: `outer/inner` for a part of a part, and empty for the node itself.
    pub part: String,
    /// The name of the handler's method. `None` stands for all handlers of a node or a part that is written by hand, and so does
    /// not declare them.
    pub method: Option<Cow<'static, str>>,
}

/// The handlers of one type of node that have not run yet. Clones share the list, and each engine that has one
/// [crosses off](crate::driver_api::TestOptions::unrun_handlers) what it runs.
#[derive(Clone, Debug)]
pub struct UnrunHandlers(pub(crate) Rc<RefCell<Vec<DeclaredHandler>>>);

impl UnrunHandlers {
    /// Removes a handler from the list. The list soon holds only the few rare handlers, so the linear search
    /// is short.
    #[inline(never)]
    pub(crate) fn cross_off(&self, part: &str, method: &str) {
        let mut handlers = self.0.borrow_mut();
        let is_it = |handler: &DeclaredHandler| {
            matches!(&handler.method, Some(name) if name == method) && handler.part == part
        };

        if let Some(index) = handlers.iter().position(is_it) {
            handlers.swap_remove(index);
        }
    }
}

impl Runtime {
    #[inline]
    pub(crate) fn collector(&self) -> Option<&Collector> {
        self.observed.collector.as_deref()
    }

    pub(crate) fn fingerprints(&self) -> Option<&Rc<Fingerprints>> {
        self.observed.fingerprints.as_ref()
    }

    /// See [`Fingerprints::mix`].
    #[inline]
    pub(crate) fn mix(&self, learnt: impl Hash) {
        if let Some(fingerprints) = self.fingerprints() {
            fingerprints.mix(learnt);
        }
    }

    /// Returns the name of the current step, or zero without fingerprints.
    pub(crate) fn step_name(&self) -> u64 {
        self.fingerprints().map_or(0, |fingerprints| fingerprints.step.get())
    }

    /// Returns a hash that identifies a new event, and differs from the hashes of the step's other events.
    pub(crate) fn name_event(&self) -> u64 {
        self.mix("event");
        self.step_name()
    }

    /// Returns the deadline of a timer that is set now.
    pub(crate) fn deadline_after(&self, delay: Duration) -> Duration {
        let deadline = self.now().saturating_add(delay);

        match self.fingerprints() {
            Some(fingerprints) if !delay.is_zero() => fingerprints.observation.separate(deadline),
            _ => deadline,
        }
    }

    /// Notes that a timer with this deadline is no longer pending.
    #[inline]
    pub(crate) fn deadline_cancelled(&self, deadline: Duration) {
        if let Some(fingerprints) = self.fingerprints() {
            fingerprints.observation.cancel(deadline);
        }
    }
}
