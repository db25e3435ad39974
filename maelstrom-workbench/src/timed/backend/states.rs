//! The states of nodes after their steps, in a run that records them.

use std::{collections::BTreeMap, time::Duration};

use super::{HandlerNames, recent::Recent};
use crate::{
    base::journal::Cause,
    harness::{
        handler_name::without_tasks_of_events,
        record::{NodeState, Run},
    },
    timed::config::Experiment,
};

/// The maximum number of states that a run keeps, unless it names their steps. Older ones are dropped.
const MAX_STATES: usize = 5_000;

pub(super) struct States {
    recent: Recent<NodeState>,
    max_count: usize,
    timer_handlers: BTreeMap<(Duration, usize), Vec<String>>,
}

impl States {
    pub(super) fn new(experiment: &Experiment) -> Self {
        let max_count = if experiment.steps_with_states.is_some() { usize::MAX } else { MAX_STATES };

        Self {
            recent: Recent::new(max_count, |state| &mut state.text),
            max_count,
            timer_handlers: BTreeMap::new(),
        }
    }

    /// Adds the state after a step in which these handlers ran.
    pub(super) fn push(&mut self, state: NodeState, handlers: &HandlerNames) {
        let handlers = if state.cause == Cause::Timer { handlers.to_vec() } else { Vec::new() };

        for handler in without_tasks_of_events(&handlers) {
            let known = self.timer_handlers.entry((state.time, state.node)).or_default();
            if !known.contains(&handler) {
                known.push(handler);
            }
        }
        if self.timer_handlers.len() > self.max_count {
            self.timer_handlers.pop_first();
        }

        self.recent.push(state);
    }

    pub(super) fn add_to(self, run: &mut Run) {
        run.states = self.recent.into_vec();
        run.timer_handlers = self.timer_handlers;
    }
}
