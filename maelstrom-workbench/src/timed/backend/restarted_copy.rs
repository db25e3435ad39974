//! The [restarted copies](crate::harness::restarted_copy) of the only node of a timed run.

use super::SimulatedBackend;
use crate::harness::{
    node::NodePast,
    panics::without_messages,
    restarted_copy::{CreateEngine, Mismatch, RestartedCopies},
};

impl<'h> SimulatedBackend<'h> {
    /// Starts recording the inputs of the only node, so that it can be compared with restarted copies at the end of the run.
    pub(crate) fn keep_incarnations(&mut self, create: CreateEngine<'h>) {
        let slot = &mut self.nodes[0];

        slot.past = Some(NodePast::new(slot.start(0)));
        self.copies = Some(RestartedCopies::new(create));
    }

    pub(super) fn check_restarted_copies(&mut self) {
        let recording = &mut self.cluster.recording;
        let Some(mut copies) = self.copies.take().filter(|_| !recording.has_problems()) else { return };
        copies.incarnations.extend(self.nodes[0].past.clone());

        match without_messages(|| copies.check()) {
            Ok(warnings) => {
                for warning in warnings {
                    recording.warn(warning.kind, warning.text);
                }
            }
            Err(Mismatch { kind, text }) => {
                let text = format!("a copy of {} that is restarted from its storage {text}", self.names[0]);
                recording.node_failure(0, kind, text);
            }
        }
    }
}
