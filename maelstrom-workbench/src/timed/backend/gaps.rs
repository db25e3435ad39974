//! Reports the differences from tokio that the nodes of a run have encountered.

use maelstrom::driver_api::TokioLimitation;

use super::SimulatedBackend;
use crate::harness::record::{DiagnosticKind, Limit};

impl SimulatedBackend<'_> {
    /// Reports the gaps in a node's output. A run has one warning of each, however many nodes meet it.
    #[cold]
    pub(super) fn report_gaps(&mut self, node: usize) {
        for gap in TokioLimitation::in_output(&mut self.output).drain(..) {
            if gap == TokioLimitation::Livelock {
                let text = format!("livelock: {} {gap}", self.names[node]);
                self.cluster.give_up(DiagnosticKind::Limit(Limit::Livelock), text);
            } else {
                self.cluster.recording.warn(DiagnosticKind::Gap, format!("a node {gap}"));
            }
        }
    }
}
