//! Collects the notices that nodes have reported in any step, which a verdict without a counterexample has to
//! mention.

use std::collections::BTreeSet;

use maelstrom::{driver_api::notice::Notice, engine::Output};

use crate::harness::{detectors::durable_timers::TimerFindings, record::Diagnostic};

const UNDELAYED_TEST: &str = "more than 16 tasks wait in `until`. After a handler that stores nothing, a real node may test their \
    conditions up to a second later, and that delay is not checked: add a timed run, or wait with `until_entry`";

#[derive(Default)]
pub(in crate::model_check) struct Noticed {
    timers: TimerFindings,
    warnings: BTreeSet<String>,
}

impl Noticed {
    pub(super) fn add_step(&mut self, output: &mut Output, warnings: &[String]) {
        self.warnings.extend(warnings.iter().cloned());

        for notice in Notice::in_output(output).iter() {
            match notice {
                Notice::Timer(event, change) => self.timers.note_step(event, change),
                Notice::UndelayedTest => _ = self.warnings.insert(UNDELAYED_TEST.to_owned()),
                Notice::BrokenByLoaded(invariant) => {
                    self.warnings.insert(Diagnostic::broken_by_loaded(invariant));
                }
                Notice::TimersEnded
                | Notice::Data(..)
                | Notice::NewerData
                | Notice::PacedTimers
                | Notice::TimedOut(_) => {}
            }
        }
    }

    /// Returns the warnings of all nodes. Only a search that `is_complete` knows that an event never runs.
    pub(in crate::model_check) fn warnings<'n>(
        nodes: impl Iterator<Item = &'n Self>,
        is_complete: bool,
    ) -> Vec<String> {
        let mut all = Self::default();
        for node in nodes {
            all.timers.add(&node.timers);
            all.warnings.extend(node.warnings.iter().cloned());
        }

        if !is_complete {
            all.timers.keep_only_failures();
        }

        all.timers.texts().map(|(text, _)| text).chain(all.warnings).collect()
    }
}
