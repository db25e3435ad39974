//! The [second start](crate::harness::second_start) of an upgraded node in a timed run.

use std::{io, mem, time::Duration};

use maelstrom::engine::Output;

use super::SimulatedHost;
use crate::harness::{
    node::{NodeInput, NodePast, NodeStart},
    second_start::{check_conversion, converted_data, replace_output, replaces_first},
};

impl SimulatedHost<'_> {
    /// Follows the step of an `init`, whose output is taken, and not yet handled. `now` is the node's own time.
    pub(super) fn start_again_if_converted(
        &mut self,
        node: usize,
        now: Duration,
        input: &NodeInput,
    ) -> io::Result<()> {
        let hosted = &mut self.nodes[node];
        if mem::take(&mut hosted.is_newly_upgraded) {
            check_conversion(&hosted.start(node), input, &mut self.start, &mut self.output)?;
        }

        let Some(stored) = converted_data(hosted.disk.stored(), &self.output) else { return Ok(()) };

        let start = NodeStart { restarts: hosted.restarts + 1, stored, ..hosted.start(node) };
        let mut second = (self.start)(start.clone())?;
        let mut output = Output::default();
        second.give(now, input)?;
        second.take_output(&mut output);

        if !replaces_first(&start.stored, &output) {
            return Ok(());
        }

        replace_output(&mut self.output, output);
        hosted.node = Some(second);
        hosted.restarts = start.restarts;
        hosted.received.drain(..hosted.received.len() - 1);
        if let Some(past) = &mut hosted.past {
            *past = NodePast::new(start);
        }
        Ok(())
    }
}
