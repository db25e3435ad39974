//! The [second start](crate::harness::second_start) of an upgraded node in a timed run.

use std::{io, mem, time::Duration};

use maelstrom::engine::Output;

use super::SimulatedBackend;
use crate::harness::{
    node::{NodeInput, NodePast, NodeStart},
    second_start::{check_conversion, converted_data, replace_output, replaces_first},
};

impl SimulatedBackend<'_> {
    /// Follows the step of an `init`, whose output is taken, and not yet handled. `now` is the node's own time.
    pub(super) fn start_again_if_converted(
        &mut self,
        node: usize,
        now: Duration,
        input: &NodeInput,
    ) -> io::Result<()> {
        let slot = &mut self.nodes[node];
        if mem::take(&mut slot.is_newly_upgraded) {
            check_conversion(&slot.start(node), input, &mut self.start, &mut self.output)?;
        }

        let Some(stored) = converted_data(slot.disk.stored(), &self.output) else { return Ok(()) };

        let start = NodeStart { restarts: slot.restarts + 1, stored, ..slot.start(node) };
        let mut second = (self.start)(start.clone())?;
        let mut output = Output::default();
        second.give(now, input)?;
        second.take_output(&mut output);

        if !replaces_first(&start.stored, &output) {
            return Ok(());
        }

        replace_output(&mut self.output, output);
        slot.node = Some(second);
        slot.restarts = start.restarts;
        slot.received.drain(..slot.received.len() - 1);
        if let Some(past) = &mut slot.past {
            *past = NodePast::new(start);
        }
        Ok(())
    }
}
