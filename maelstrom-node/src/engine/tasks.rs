//! Running the tasks of `async` handlers.

use super::{Engine, Phase};
use crate::node::Node;

/// After this number of polls in one step, no further round of the executor begins. If tasks are still ready then, the next
/// [`deadline`](Engine::deadline) is now, so that tasks that always wake themselves or each other do not block input.
const MAX_POLLS_PER_STEP: usize = 1_000;

impl<N: Node> Engine<N> {
    #[inline]
    pub(super) fn run_tasks(&mut self) {
        if self.executor.is_woken() || !self.runtime().spawned.borrow().is_empty() {
            self.poll_tasks();
        }
        self.runtime().send_batches();
        if let Phase::ShuttingDown { .. } = self.phase {
            self.stop_if_done();
        }
    }

    fn poll_tasks(&mut self) {
        self.runtime().polls.set(0);
        loop {
            self.start_spawned();
            if self.runtime().polls.get() >= MAX_POLLS_PER_STEP || !self.executor.run() {
                break;
            }
            self.runtime().count_poll();
            self.finish_init();
        }
        self.shared.set_state(None);
    }

    /// Passes new tasks to the executor. Those of `#[init]` wait until there is a state.
    fn start_spawned(&mut self) {
        if self.state().is_none() {
            return;
        }
        self.shared.set_state(self.state());
        self.executor.take_spawned(&self.shared.runtime);
    }
}
