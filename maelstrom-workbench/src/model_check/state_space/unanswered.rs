//! The calls that a recovery has left without a result. They are only a warning if their request may block on purpose.

use std::collections::BTreeMap;

use crate::{
    harness::record::{Diagnostic, DiagnosticKind},
    model_check::{messages::Message, trace::Trace},
};

/// The first unanswered call of each request type, so that a type which blocks on purpose hides no other.
#[derive(Default)]
pub(in crate::model_check) struct UnansweredCalls(BTreeMap<String, UnansweredCall>);

struct UnansweredCall {
    description: String,
    /// The trace after which the call is unanswered. A replay has none, since its user knows the trace.
    trace: Option<Trace>,
    status: BlockingStatus,
}

/// Whether a type of request is stuck or may block on purpose, as far as is known. Later variants override earlier ones.
#[derive(Clone, Copy, PartialEq, Eq)]
enum BlockingStatus {
    Open,
    /// A call has waited without a fault, and no timer could have served it.
    Stuck,
    /// The request may block on purpose, for example because the model has refused it in some trace.
    MayBlock,
}

impl UnansweredCalls {
    /// Notes a request that got no reply, or only this indefinite error.
    pub(super) fn add(&mut self, request: &Message, error: Option<&Message>) {
        let label = request.label();
        if self.0.contains_key(&label.kind) {
            return;
        }

        let fate = match error.and_then(|error| error.label().fields.as_ref()) {
            Some(error) => format!("waits without any fault until it gets the error {error}"),
            None => "gets no reply, even in the recovery".to_owned(),
        };
        let description = format!("`{}` from {} to {} {fate}", label.kind, label.src, label.dest);
        self.0.insert(
            label.kind.clone(),
            UnansweredCall { description, trace: None, status: BlockingStatus::Open },
        );
    }

    /// Records that a request, which was passed to `add` before, waits forever although there was no fault.
    pub(super) fn add_endless(&mut self, request: &Message, may_block: impl FnOnce() -> bool) {
        let label = request.label();
        let call = self.0.get_mut(&label.kind).expect("it was added");

        if call.status == BlockingStatus::MayBlock {
            return;
        }
        if may_block() {
            call.status = BlockingStatus::MayBlock;
        } else if call.status == BlockingStatus::Open {
            let description = format!(
                "`{}` from {} to {} gets no reply, without any fault",
                label.kind, label.src, label.dest
            );
            *call = UnansweredCall { description, trace: None, status: BlockingStatus::Stuck };
        }
    }

    pub(crate) fn lacks_trace(&self) -> bool {
        self.0.values().any(|call| call.trace.is_none())
    }

    /// Gives a trace to the calls that have none yet.
    pub(crate) fn set_trace(&mut self, trace: &Trace) {
        for call in self.0.values_mut() {
            call.trace.get_or_insert_with(|| trace.clone());
        }
    }

    /// Describes a request at which the nodes are stuck.
    pub(crate) fn doubt(&self) -> Option<Diagnostic> {
        let (kind, call) = self.0.iter().find(|(_, call)| call.status == BlockingStatus::Stuck)?;
        let remedy = format!(
            "If this request may wait, add `.allow_unanswered({kind:?})`. \
             If the nodes may stay silent, say so with `.availability(RequiredAvailability::AtLeast(0.0))`"
        );

        Some(Diagnostic::new(
            DiagnosticKind::Deadlock,
            call.describe(&format!("{remedy}. Otherwise they are stuck")),
        ))
    }

    /// Returns a warning for each unanswered type of request that is not known to be stuck.
    pub(crate) fn warnings(&self) -> impl Iterator<Item = String> {
        let calls = self.0.values().filter(|call| call.status != BlockingStatus::Stuck);
        calls.map(|call| call.describe("Unless it may block, the nodes are stuck"))
    }
}

impl UnansweredCall {
    fn describe(&self, conclusion: &str) -> String {
        let text = format!("{}. {conclusion}", self.description);
        let Some(trace) = &self.trace else { return text };

        let steps = trace.to_string().trim_end().replace('\n', "\n    ");
        format!("{text} after this trace:\n    {steps}")
    }
}
