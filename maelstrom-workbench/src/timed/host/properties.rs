//! The properties of a test during a timed run.

use std::{any::Any, time::Duration};

use crate::harness::{
    properties::{Moment, Monitor, Property, PropertyViolation},
    record::{Problem, RunRecord},
};

pub(crate) struct PropertyChecks(Monitor);

impl PropertyChecks {
    pub(crate) fn new(properties: &[Property]) -> Self {
        Self(Monitor::new(properties))
    }

    /// Checks the states of the nodes after a step, which `step` describes.
    pub(crate) fn check(
        &mut self,
        nodes: &[&dyn Any],
        time: Duration,
        step: &dyn Fn() -> String,
    ) -> Result<(), PropertyViolation> {
        self.0.observe(nodes, &|| Moment::Timed { time, step: step() })
    }

    /// Adds to a run what its end shows.
    pub(crate) fn conclude(&self, run: &mut RunRecord) {
        run.reached.extend(self.0.reached().map(str::to_owned));

        // A run with a problem may have ended before it could recover.
        if run.problems.is_empty() {
            for violation in self.0.unmet_liveness() {
                run.problems.push(Problem {
                    time: run.duration,
                    kind: violation.kind(),
                    text: violation.to_string(),
                });
            }
        }
    }
}
