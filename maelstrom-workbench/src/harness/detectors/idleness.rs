//! Detects a test whose nodes have done nothing but start. Its properties were never exercised, so its
//! verdict is unknown.

use std::{
    mem,
    sync::{
        Arc,
        atomic::{AtomicBool, Ordering::Relaxed},
    },
};

use crate::harness::record::{Diagnostic, DiagnosticKind};

/// Whether a handler, a timer or a task of any node has run. All runs and model checks of one test share it.
///
/// Engines report these themselves, so it also covers a node that is written by hand, and the timers of gossip and replication.
#[derive(Clone, Debug, Default)]
pub(crate) struct Activity(Arc<AtomicBool>);

impl Activity {
    /// Returns the function for one engine to call after each handler.
    pub(crate) fn observer(&self) -> impl FnMut() + use<> {
        let activity = self.clone();
        let mut has_started = false;

        move || {
            // The first call is for `#[init]`, which an engine reports even if the node has none.
            let is_work = mem::replace(&mut has_started, true);

            // Runs on other cores share the flag, so each write would slow them down.
            if is_work && activity.is_idle() {
                activity.0.store(true, Relaxed);
            }
        }
    }

    fn is_idle(&self) -> bool {
        !self.0.load(Relaxed)
    }

    /// Returns the diagnostic that no handler or timer has run, if none has.
    pub(crate) fn idleness(&self, has_load: bool) -> Option<Diagnostic> {
        let advice = if has_load {
            "No request of the load reached a node: raise `rate` or `time_limit`, or `operations` in a model check"
        } else {
            "The test has no load: add `.load(…)`, or call the nodes in a scenario"
        };
        let text =
            || format!("no handler or timer of any node ran, so only their start was tested. {advice}");

        self.is_idle().then(|| Diagnostic::new(DiagnosticKind::IdleNodes, text()))
    }
}
