//! Collects facts about the handlers of a derived test that the history of requests and replies does not
//! show.

use std::{
    cell::{Cell, RefCell},
    collections::{BTreeMap, BTreeSet},
    rc::Rc,
};

use crate::base::{
    error::{Error, ErrorCode},
    wire::{RawJson, RawPayload},
};

/// The evidence that all engines of one run share with their test.
#[derive(Debug, Default)]
pub struct RunEvidence {
    /// The durable fields that a handler may change before a definite error.
    pub kept_on_error: BTreeSet<String>,
    /// How the run has ended. The driver sets it before it drops the engines, which then report the requests
    /// that still wait.
    pub ending: Cell<Option<Ending>>,
    /// What the engines have seen so far.
    pub evidence: RefCell<Evidence>,
}

/// How much time the pending requests of a run were given to finish, after the run's last call.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Ending {
    /// A few seconds.
    AfterRecovery,
    /// The final jumps of time.
    AfterYear,
}

/// The facts of one run.
#[derive(Clone, Debug, Default)]
pub struct Evidence {
    /// Whether any durable field has had another value than its first one.
    pub has_changed_fields: bool,
    /// The facts that were observed, by the type of a message or the method of an event. Each fact maps to the text of its first
    /// error, if any.
    pub facts: BTreeMap<(String, Fact), String>,
}

/// Something that a handler has done at least once.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Fact {
    /// The handler has ended without an error.
    Succeeded,
    /// The handler has returned an error that nobody receives.
    FailedUnseen,
    /// The handler of an event that is not retried has returned an error that neither a timeout nor an outage
    /// explains.
    Lost,
    /// The handler has returned the error `crash`.
    Crashed,
    /// The handler has stored something. This is tracked only for the synchronous handlers of an atomic node.
    Wrote,
    /// A handler has reordered a list in a durable field before returning a definite error. This fact is
    /// recorded under the field's name.
    Reordered,
    /// The handler has waited for a condition, as a long poll does.
    Waited,
    /// The handler has not replied by the end of the run.
    Open,
    /// The handler is `Open`, and no timeout will end its wait.
    Unanswered,
    /// The handler is `Unanswered`, and holds something, such as a lock, that another task waits for.
    Blocking,
    /// A new message has ended the handler's wait, so the handler also waits for things other than locks.
    Signalled,
}

/// Collects the evidence of one engine.
pub(crate) struct Collector {
    pub(crate) run: Rc<RunEvidence>,
    /// The types of the messages that have an `async` handler, by their input lines.
    pub(crate) kinds_by_line: RefCell<BTreeMap<u64, String>>,
    /// The types of the requests without a reply, by their idempotency keys.
    pub(crate) open: RefCell<BTreeMap<Rc<str>, String>>,
    /// Whether the handler that was just called is `async`, and so reports its own result.
    pub(crate) is_async: Cell<bool>,
}

impl Collector {
    pub(crate) fn new(run: Rc<RunEvidence>) -> Self {
        Self { run, kinds_by_line: RefCell::default(), open: RefCell::default(), is_async: Cell::new(false) }
    }

    pub(crate) fn note(&self, handler: &str, fact: Fact) {
        self.note_with_text(handler, fact, "");
    }

    /// Notes a fact of the `async` handler of an input line.
    pub(crate) fn note_of_line(&self, line: Option<u64>, fact: Fact) {
        let kinds = self.kinds_by_line.borrow();

        if let Some(handler) = line.and_then(|line| kinds.get(&line)) {
            self.note(handler, fact);
        }
    }

    /// Records the result of a handler. `is_seen` says whether an error is sent as a reply.
    pub(crate) fn note_result(&self, handler: &str, result: &Result<(), Error>, is_seen: bool) {
        let Err(error) = result else { return self.note(handler, Fact::Succeeded) };

        if error.code() == ErrorCode::Crash {
            self.note_with_text(handler, Fact::Crashed, error.text());
        }
        if !is_seen {
            self.note_with_text(handler, Fact::FailedUnseen, &error.to_string());
        }
    }

    /// Records the result of an event that is not retried. An error counts as `Lost`, unless it is a timeout or
    /// `temporarily-unavailable`.
    pub(crate) fn note_last_attempt(&self, event: &str, result: &Result<(), Error>) {
        if let Err(error) = result
            && !matches!(error.code(), ErrorCode::Timeout | ErrorCode::TemporarilyUnavailable)
        {
            self.note_with_text(event, Fact::Lost, &error.to_string());
        }
    }

    /// Notes the reply to a request with a key, which may come long after its handler has returned.
    pub(crate) fn note_reply(&self, key: &str, reply: RawJson<'_>) {
        let Some(handler) = self.open.borrow_mut().remove(key) else { return };
        let Ok(reply) = serde_json::from_str::<RawPayload<'_>>(reply.get()) else { return };

        if reply.kind() != "error" {
            self.note(&handler, Fact::Succeeded);
        } else if matches!(reply.field::<i64>("code").map(ErrorCode::from), Ok(ErrorCode::Crash)) {
            self.note_with_text(&handler, Fact::Crashed, &reply.str_field("text").unwrap_or_default());
        }
    }

    fn note_with_text(&self, handler: &str, fact: Fact, text: &str) {
        let mut evidence = self.run.evidence.borrow_mut();
        evidence.facts.entry((handler.to_owned(), fact)).or_insert_with(|| text.to_owned());
    }
}
