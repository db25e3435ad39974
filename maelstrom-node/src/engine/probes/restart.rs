//! Hooks for comparing a node with a copy that is restarted from its storage.
//!
//! Any restart changes the random numbers, loses some running time, and shifts the recurring timers. These hooks remove those differences.

use std::{collections::BTreeMap, time::Duration};

use rand::rngs::ChaCha8Rng;

use crate::{
    engine::any_engine::AnyEngine,
    node::durable::inspection::Address,
    storage::{Json, Snapshot},
};

/// The state that a restarted copy takes over from a node between two steps.
#[derive(Debug)]
pub struct RestartPoint {
    data: Snapshot,
    rng: ChaCha8Rng,
}

impl AnyEngine {
    /// Captures the node's stored data and random generator, from which a copy can be restarted. Returns `None` if the node is
    /// not running, or awaits a reply.
    pub fn restart_point(&self) -> Option<RestartPoint> {
        let runtime = self.runtime();
        let is_idle = self.state.is_some() && !self.is_stopped() && self.awaited_replies().is_empty();

        is_idle.then(|| RestartPoint {
            data: runtime.store.snapshot().clone(),
            rng: ChaCha8Rng::deserialize_state(&runtime.rng().borrow().serialize_state()),
        })
    }

    /// Starts this new engine as a restarted copy of `original`: restores the restart point, and handles `init` with the clocks
    /// that `original` has now.
    pub fn start_as_copy(
        &mut self,
        original: &Self,
        RestartPoint { mut data, rng }: RestartPoint,
        init: &str,
    ) {
        original.shared.whole.durable.schedule.write_running_time(original.runtime(), &mut data);
        self.runtime().store.restore(data);
        self.set_unix_epoch(original.runtime().unix_time());

        self.receive_str(Duration::ZERO, init);
        self.runtime().rng().replace(rng);
    }

    /// Lets the intervals of the recurring timers begin now.
    pub fn restart_recurring_timers(&mut self) {
        let Some(node) = &self.state else { return };

        self.timers().stop_recurring();
        // Starting the timers fails only if an interval has become zero, and then the copy would not have
        // started either.
        self.timers().start(node.timers()).ok();
    }

    /// Returns the time of the last step.
    pub fn time_of_last_step(&self) -> Duration {
        self.runtime().now()
    }

    /// Returns what the durable fields have stored.
    pub fn field_records(&self) -> BTreeMap<Address, Json> {
        let data = self.runtime().store.snapshot();
        let all = data.to_batch();
        let addresses =
            all.records().iter().filter_map(|record| self.shared.whole.durable.address_of(record));

        addresses
            .filter_map(|address| address.value_in(&data).cloned().map(|value| (address, value)))
            .collect()
    }
}
