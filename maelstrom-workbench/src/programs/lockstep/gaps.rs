//! Warnings about behaviour of a run's programs that a simulation does not cover, apart from the differences
//! from tokio.

use std::cell::Cell;

use crate::harness::{
    checker::Verdict,
    record::{Diagnostic, DiagnosticKind},
};

const INVARIANTS: &str =
    "the node's invariants were not checked, since a program never runs them: test it with a `Simulation`";
const INJECTOR: &str = "a node uses `ctx.injector()`, which may be why this run failed. Virtual time does not wait for a \
    thread, so its events come late or never: replace a timer thread with `#[every]` (docs/guide/determinism.md)";
const EARLIER_THREADS: &str = "the program starts threads before its node, as `#[tokio::main]` does, which may be why this run \
    failed. Virtual time waits neither for them nor for their timers: remove `#[tokio::main]`, and wait with `#[every]` or \
    `ctx.sleep`, or declare the node with `#[maelstrom::node(tokio)]` (docs/guide/tokio.md)";

/// The gaps that any process of a run has reported.
#[derive(Default)]
pub(super) struct ProgramGaps {
    invariants: Cell<bool>,
    injector: Cell<bool>,
    earlier_threads: Cell<bool>,
}

impl ProgramGaps {
    /// Notes a gap by its name in the protocol. A later release may have others.
    pub(super) fn add(&self, name: &str) {
        match name {
            "invariants" => self.invariants.set(true),
            "injector" => self.injector.set(true),
            "earlier-threads" => self.earlier_threads.set(true),
            _ => {}
        }
    }

    pub(super) fn warnings(&self, verdict: Verdict) -> Vec<Diagnostic> {
        // A correct node may have threads that its test does not need, so they are named only as the cause of a failure.
        let has_failed = verdict != Verdict::Valid;
        let texts = [
            self.invariants.get().then_some(INVARIANTS),
            (has_failed && self.injector.get()).then_some(INJECTOR),
            (has_failed && self.earlier_threads.get()).then_some(EARLIER_THREADS),
        ];

        let warning = |text: &str| Diagnostic::new(DiagnosticKind::Gap, text.to_owned());
        texts.into_iter().flatten().map(warning).collect()
    }
}
