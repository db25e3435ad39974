//! In a simulation, a service that converts its data starts twice, as a bare node does. Only that shows a conversion that runs again.

use std::{sync::Arc, time::Duration};

use maelstrom::{
    driver_api::{
        AnyEngine,
        notice::unversioned_conversion,
        stored_versions,
        wrapper::{self, Outer},
    },
    engine::Output,
    logging::silenced,
    storage::{Batch, Snapshot},
};

use super::{Service, has_next_slice, output_of_start, pass_on_notices};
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

        let (mut first, converted) = self.start_at_once(node, data, limits)?;
        if self.start_at_once(node, &converted, limits).is_some_and(|(_, data)| data == converted) {
            return None;
        }

        pass_on_notices(node, &mut first);
        Some(first.writes)
    }

    /// Fails the test of an upgrade if the service would convert this data without raising its version.
    pub(super) fn check_conversion(&self, node: &Outer, data: &Snapshot, limits: Limits) {
        if !wrapper::is_upgraded(node) || data.is_empty() {
            return;
        }

        let mut trial =
            |data| finish_start(self.start_with_seed(node, 0, data, limits, Arc::default()), limits);
        if let Some(failure) = silenced(|| unversioned_conversion(data, &mut trial)) {
            wrapper::pass_on(node, failure);
        }
    }

    /// Returns the output of a start and the data after it, unless that start fails or waits.
    fn start_at_once(&self, node: &Outer, data: &Snapshot, limits: Limits) -> Option<(Output, Snapshot)> {
        let output = finish_start(self.start(node, data.clone(), limits, Arc::default()), limits)?;

        let mut data = data.clone();
        data.apply(&output.writes);
        Some((output, data))
    }
}

fn finish_start(mut engine: AnyEngine, limits: Limits) -> Option<Output> {
    while has_next_slice(&engine) {
        engine.advance(Duration::ZERO);
    }

    let output = output_of_start(&mut engine, limits).ok()?;
    (engine.node().is_some() && engine.outcome().is_none()).then_some(output)
}
