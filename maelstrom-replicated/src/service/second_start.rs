//! In a simulation, a service that converts its data starts twice, as a bare node does. Only that shows a conversion that runs again.

use std::{sync::Arc, time::Duration};

use maelstrom::{
    __private::{
        stored_versions,
        wrapper::{self, Outer},
    },
    storage::{Batch, Snapshot},
};

use super::{Service, has_next_slice, writes_of_start};
use crate::limits::Limits;

impl Service {
    /// Returns the writes of a start that converts this data, if the next start would fail or change the data again. The instance then
    /// begins behind those writes, and the test judges the result.
    pub(super) fn first_of_two_starts(&self, node: &Outer, data: &Snapshot, limits: Limits) -> Option<Batch> {
        // A conversion that runs again damages the data, so real data must not be tried.
        let is_real = wrapper::deployment(node).is_some() || wrapper::has_storage_file(node);
        if is_real || data.is_empty() {
            return None;
        }

        let stored = stored_versions(data);
        if !self.is_newer_than(|part| stored.get(part).copied().unwrap_or(0)) {
            return None;
        }

        let (writes, converted) = self.start_at_once(node, data, limits)?;
        let is_settled =
            self.start_at_once(node, &converted, limits).is_some_and(|(_, data)| data == converted);

        (!is_settled).then_some(writes)
    }

    /// Returns the writes of a start and the data after it, unless that start fails or waits.
    fn start_at_once(&self, node: &Outer, data: &Snapshot, limits: Limits) -> Option<(Batch, Snapshot)> {
        let mut engine = self.start(node, data.clone(), limits, Arc::default());
        while has_next_slice(&engine) {
            engine.advance(Duration::ZERO);
        }

        let writes = writes_of_start(&mut engine, limits).ok()?;
        let mut data = data.clone();
        data.apply(&writes);

        (engine.node().is_some() && engine.outcome().is_none()).then_some((writes, data))
    }
}
