//! Runs zero-delay events within the step that scheduled them.
//!
//! A driver may store and send the output, take more input, or crash between any two steps. So only the engine can make sure that
//! the writes of a callback are stored with the reply of its handler, and that all drivers agree on what one step is.
//!
//! The events run in *rounds*, each of which has the events that the round before has set. A chain that does not end must not
//! block the input, so after a number of rounds its events wait for the next step, like other timers.

use super::any_engine::{AnyEngine, Phase};
use crate::node::{atomic::MAX_ROUNDS_OF_CALLBACKS, context::Immediate};

/// The maximum number of rounds of zero-delay timers in one step. It is small, because a node may split long
/// work into events in order to read input in between.
const MAX_ROUNDS_OF_TIMERS: usize = 16;

impl AnyEngine {
    /// Handles the events without a delay, and runs the tasks that they wake.
    #[inline]
    pub(super) fn handle_immediate_events(&mut self) {
        if self.has_immediate_events() {
            self.handle_rounds();
        }
    }

    // Out of line, so that the check before it is inlined into each step.
    #[inline(never)]
    fn handle_rounds(&mut self) {
        for round in 0.. {
            self.begin_handlers();
            self.poll_ready_tasks();

            if !self.has_immediate_events() {
                return;
            }

            // An event holds no message, so a full backlog must not refuse it.
            let line = self.runtime().input.line.take();
            for immediate in self.timers().take_immediate() {
                if self.admit_to_round(&immediate, round)
                    && let Some(event) = self.timers().pop(immediate.key)
                {
                    self.run_event_handler(event, None);
                }
            }
            self.runtime().input.line.set(line);
        }
    }

    /// Whether zero-delay events are ready to run. The events of `#[init]` wait until the state exists.
    /// Handlers still reply while the node shuts down, so their events run too.
    #[inline]
    pub(super) fn has_immediate_events(&self) -> bool {
        self.timers().has_immediate() && matches!(self.phase, Phase::Running | Phase::ShuttingDown { .. })
    }

    /// Returns whether a zero-delay event may run in this round of the current step. Otherwise it waits for a later step.
    fn admit_to_round(&mut self, immediate: &Immediate, round: usize) -> bool {
        if round == MAX_ROUNDS_OF_CALLBACKS && !self.has_endless_callbacks {
            self.has_endless_callbacks = true;
            self.runtime().log(format_args!(
                "callbacks have called each other {MAX_ROUNDS_OF_CALLBACKS} times in a row. From now on, only the first \
                 {MAX_ROUNDS_OF_TIMERS} of a chain are stored with their handler's reply: end that loop, or let it use a timer"
            ));
        }

        let has_capacity = round < MAX_ROUNDS_OF_TIMERS && !self.runtime().is_step_full();
        has_capacity || immediate.is_callback && !self.has_endless_callbacks
    }
}
