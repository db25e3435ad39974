//! The faults of a run so far: their kinds, what they have hit, and those that wait for a message.
//!
//! `effects.rs` finds the faults that had no effect, and `messages.rs` has those of single messages.

mod messages;

use std::time::Duration;

use self::messages::WaitingFaults;
pub(super) use self::messages::{copied_at, missed_message_fault};
use super::{
    recording::Recording,
    transport::{Outgoing, Transport},
};
use crate::{
    base::layout::{NodeChange, Roster},
    harness::{
        detectors::fault_effects::FaultEffects,
        nemesis::{Fate, Fault, FaultKind, MessageFault},
        network::{InFlight, Network},
        record::{Diagnostic, Run},
    },
    timed::config::ClusterOptions,
};

/// The faults that have been injected.
#[derive(Default)]
pub(crate) struct Faults {
    /// The kinds of the faults, in the order of their first steps. Jumps of time are left out, since they
    /// justify no error or missing reply.
    kinds: Vec<FaultKind>,
    /// The sum of the jumps.
    pub(super) jumped: Duration,
    effects: FaultEffects,
    waiting: WaitingFaults,
}

impl Faults {
    /// Whether there has been no fault.
    #[inline]
    pub(crate) fn is_empty(&self) -> bool {
        self.kinds.is_empty()
    }

    /// Whether a restarted node may have been paused, or have had to wait for others.
    pub(crate) fn may_delay_init(&self) -> bool {
        self.kinds.iter().any(|kind| !matches!(kind, FaultKind::Kill | FaultKind::Clock))
    }

    /// Whether a node has left or lost its disk, which no recovery undoes.
    pub(crate) fn has_lasting_loss(&self) -> bool {
        self.kinds
            .iter()
            .any(|kind| matches!(kind, FaultKind::Node(NodeChange::Leave | NodeChange::DiskLoss)))
    }

    pub(crate) fn may_have_stopped_nodes(&self) -> bool {
        self.kinds.iter().any(|kind| matches!(kind, FaultKind::Kill | FaultKind::Pause | FaultKind::Node(_)))
    }

    /// Returns the kinds of faults that can be active, also by a schedule or a scenario.
    pub(crate) fn possibly_active(&self, config: &ClusterOptions) -> Vec<FaultKind> {
        let mut kinds: Vec<FaultKind> = config.nemeses.iter().map(|nemesis| nemesis.kind).collect();
        let others = self.kinds.iter().filter(|kind| !kinds.contains(kind));
        kinds.extend(others.copied().collect::<Vec<_>>());

        kinds.retain(|kind| kind.is_lasting());
        kinds
    }

    /// Records a fault before it takes effect. `has_idled` says that time has passed in a main phase without a load.
    pub(crate) fn note(
        &mut self,
        step: &Fault,
        roster: &Roster,
        transport: &Transport,
        run: &Run,
        has_idled: bool,
    ) {
        if let Fault::TimeJump(length) = step {
            self.jumped += *length;
        } else if !self.kinds.contains(&step.kind()) {
            self.kinds.push(step.kind());
        }
        self.effects.note(step, roster, |nodes| transport.connected_among(nodes), run, has_idled);
    }

    /// Applies a fault of a single message. A drop or a delay is stored until its message is sent. For a copy, returns the
    /// message to deliver.
    pub(crate) fn aim_at_message(
        &mut self,
        fault: MessageFault,
        transport: &Transport,
        recording: &mut Recording,
    ) -> Option<InFlight> {
        let link = messages::find_link(&fault, transport)?;

        match fault.fate {
            Fate::Copy(age) => messages::copy(link, fault, age, transport, recording),
            Fate::Drop | Fate::Delay(_) | Fate::Hold { .. } => {
                self.waiting.add(recording.now, link, fault);
                None
            }
        }
    }

    /// Returns the fate of the message that is being sent, if a fault waits for it.
    #[inline]
    pub(crate) fn take_fate(
        &mut self,
        message: &Outgoing,
        network: &Network,
        recording: &mut Recording,
    ) -> Option<Fate> {
        if self.waiting.is_empty() {
            return None;
        }

        let hit = self.waiting.take_hit(recording.now, message.link, &message.line)?;
        let fate = hit.fate;
        recording.recorder().message_hit(hit, network.next_id, &message.line);
        Some(fate)
    }

    /// Returns a warning for each fault that the test asked for, and that had no effect.
    pub(crate) fn unused(
        &self,
        config: &ClusterOptions,
        roster: &Roster,
        network: &Network,
    ) -> Vec<Diagnostic> {
        // A strategy is free to leave faults out.
        if config.is_steered() {
            return Vec::new();
        }
        self.effects.unused(&config.nemeses, config.schedule.is_some(), &config.nodes, roster, network)
    }
}
