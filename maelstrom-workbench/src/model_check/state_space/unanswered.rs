//! The calls that a recovery has left without a result. They are only a warning, since a request may block on purpose.

use std::collections::BTreeMap;

use crate::model_check::{messages::Message, trace::Trace};

/// The first such call of each type, so that a type which blocks on purpose hides no other.
#[derive(Default)]
pub(in crate::model_check) struct UnansweredCalls(BTreeMap<String, UnansweredCall>);

struct UnansweredCall {
    description: String,
    /// A replay has none, since its user knows the trace.
    trace: Option<Trace>,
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
        self.0.insert(label.kind.clone(), UnansweredCall { description, trace: None });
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

    /// Returns a warning for each type of request.
    pub(crate) fn warnings(&self) -> impl Iterator<Item = String> {
        self.0.values().map(|UnansweredCall { description, trace }| {
            let warning = format!("{description}. Unless it may block, the nodes are stuck");
            let Some(trace) = trace else { return warning };

            let steps = trace.to_string().trim_end().replace('\n', "\n    ");
            format!("{warning} after this trace:\n    {steps}")
        })
    }
}
