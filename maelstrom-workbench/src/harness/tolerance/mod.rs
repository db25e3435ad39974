//! The fault model that a test allows: the kinds of faults, their targets and recovery times, the bound on
//! delay, the load, and changes of nodes.
//!
//! A node is only wrong if it fails within that. So every run that the test has not asked for takes its limits from here: the
//! runs of strategies, the runs that look for a turning point, and the smaller runs of shrinking, which [`FaultIntensity`] compares.

mod intensity;
mod load;
mod transit;

use std::time::Duration;

pub(crate) use self::{intensity::FaultIntensity, load::LoadLimit, transit::max_transit};
use crate::{
    base::layout::Roster,
    harness::nemesis::{FaultKind, INTERVAL, LinkFaultKind, Nemesis},
};

/// The least time between a calm recovery and the next kill, in which messages can be late.
const LATE_PERIOD: Duration = Duration::from_secs(1);

/// The smallest `max_delay` at which holds are still injected. Shorter holds would begin and end more often than any option
/// allows.
const SHORTEST_HOLD: Duration = Duration::from_millis(2);

/// The maximum extra delay of a node's message to itself. No hold affects such messages, so designs rely on their being prompt.
/// This delay is enough to change their order.
const MAX_LOCAL_LATENESS: Duration = Duration::from_millis(2);

/// What a test allows.
#[derive(Clone, Debug)]
pub(crate) struct Tolerance {
    faults: Vec<Nemesis>,
    pub(crate) load: LoadLimit,
    /// Whether late messages may overtake each other, although no fault of the test says so.
    pub(crate) adds_overtaking: bool,
}

impl Tolerance {
    pub(crate) fn new(faults: Vec<Nemesis>, rate: f64, time_limit: Duration) -> Self {
        Self { faults, load: LoadLimit::new(rate, time_limit), adds_overtaking: false }
    }

    /// Adds holds, unless the test has its own. A network can always delay a message.
    pub(crate) fn with_holds(mut self) -> Self {
        if self.has(FaultKind::Hold) {
            return self;
        }

        // A test that cuts links for that long does not rely on a calm recovery.
        let recovery = self.longest_recovery();
        let cuts = self.of_kind(FaultKind::Partition).chain(self.of_kind(FaultKind::OneWay));
        let longest_cut = cuts.filter(|cut| cut.aimed_at().is_none()).map(Nemesis::max_length).max();

        let mut holds = Nemesis::holds();
        holds.suspends_recovery = longest_cut.unwrap_or_default() < recovery;
        self.faults.insert(0, holds);
        self
    }

    /// Lets no hold last longer than this.
    pub(crate) fn with_max_delay(mut self, max_delay: Duration) -> Self {
        self.faults.retain(|fault| fault.kind != FaultKind::Hold || max_delay >= SHORTEST_HOLD);

        for holds in self.faults.iter_mut().filter(|fault| fault.kind == FaultKind::Hold) {
            *holds = holds.or_interval(max_delay / 2).interval_at_most(max_delay / 2);
        }
        self
    }

    /// Multiplies the default interval of these kinds of faults by `time_scale`. An interval that the test has set stays as it is.
    pub(crate) fn with_time_scale(mut self, time_scale: u32, kinds: &[FaultKind]) -> Self {
        for fault in self.faults.iter_mut().filter(|fault| time_scale > 1 && kinds.contains(&fault.kind)) {
            *fault = fault.or_interval(INTERVAL * time_scale);
        }
        self
    }

    pub(crate) fn faults(&self) -> &[Nemesis] {
        &self.faults
    }

    pub(crate) fn has(&self, kind: FaultKind) -> bool {
        self.of_kind(kind).next().is_some()
    }

    pub(crate) fn has_duplicates(&self) -> bool {
        self.has(FaultKind::Messages(LinkFaultKind::Duplicate))
    }

    pub(crate) fn has_reordering(&self) -> bool {
        self.has(FaultKind::Messages(LinkFaultKind::Reorder))
    }

    /// Returns the fault of a kind that may hit a node. Of several, the last counts.
    pub(crate) fn at(&self, kind: FaultKind, node: usize, roster: &Roster) -> Option<&Nemesis> {
        let may_hit = |fault: &&Nemesis| roster.has_role(node, fault.aimed_at());
        self.of_kind(kind).rfind(may_hit)
    }

    /// Returns how long a fault of a kind may last, if the test has it.
    pub(crate) fn max_length(&self, kind: FaultKind) -> Option<Duration> {
        self.of_kind(kind).map(Nemesis::max_length).max()
    }

    /// Returns how long a fault of a kind may last at every role that has it. The result is zero if the test lacks that kind.
    pub(crate) fn least_max_length(&self, kind: FaultKind) -> Duration {
        self.of_kind(kind).map(Nemesis::max_length).min().unwrap_or_default()
    }

    /// Returns how long a kill or a change of a node waits for the cluster to recover, if the test has it.
    pub(crate) fn time_to_recover(&self, kind: FaultKind) -> Option<Duration> {
        self.of_kind(kind).map(Nemesis::time_to_recover).min()
    }

    /// Returns how much later than a message its copy may arrive, if there may be copies. A late copy is a duplicate that
    /// was held.
    pub(crate) fn max_age_of_copies(&self, receiver: usize, roster: &Roster) -> Option<Duration> {
        let holds = self.at(FaultKind::Hold, receiver, roster).filter(|_| self.has_duplicates())?;
        Some(holds.max_length())
    }

    /// Returns how late a single message may be, if at all: no later than a hold could make it.
    pub(crate) fn max_lateness(&self, [sender, receiver]: [usize; 2], roster: &Roster) -> Option<Duration> {
        let holds_at = |node| self.at(FaultKind::Hold, node, roster);

        let longest = holds_at(receiver).or(holds_at(sender))?.max_length();

        if sender != receiver {
            Some(longest)
        } else if self.adds_overtaking {
            Some(longest.min(MAX_LOCAL_LATENESS))
        } else {
            // No hold affects the messages of a node to itself, but reordering does.
            self.has_reordering().then_some(longest)
        }
    }

    /// Returns the faults that a run may have while its messages are delayed by up to `lateness`. Holds are left out, since they
    /// would add to that delay.
    pub(crate) fn faults_beside_late_messages(&self, lateness: Duration) -> impl Iterator<Item = Nemesis> {
        // A calm recovery begins only when the messages from before it have arrived.
        let wait = if self.calm_recovery().is_some() { lateness + LATE_PERIOD } else { Duration::ZERO };

        self.faults.iter().filter_map(move |fault| match fault.kind {
            FaultKind::Hold => None,
            FaultKind::Kill | FaultKind::Node(_) => Some(fault.recovery(fault.time_to_recover() + wait)),
            _ => Some(*fault),
        })
    }

    /// Returns for how long no message may be late after a restart, in a run with the [faults beside](Self::faults_beside_late_messages) them.
    pub(crate) fn pause_of_late_messages(&self) -> Option<Duration> {
        self.calm_recovery().map(|calm| calm.saturating_sub(LATE_PERIOD))
    }

    /// Whether a search may raise the latency of every link above the test's. That adds to each hold, and other faults multiply
    /// it, so it is allowed only if the test bounds no delay more tightly than the default does.
    pub(crate) fn allows_more_latency(&self) -> bool {
        let unbounded = Nemesis::holds().max_length();
        let is_general = |holds: &Nemesis| holds.aimed_at().is_none();

        self.of_kind(FaultKind::Hold).any(is_general)
            && self.of_kind(FaultKind::Hold).all(|holds| holds.max_length() >= unbounded)
    }

    /// Returns how long the cluster needs without holds after a node was down, if holds do not count as time to recover.
    pub(crate) fn calm_recovery(&self) -> Option<Duration> {
        self.faults.iter().any(|fault| fault.suspends_recovery).then(|| self.longest_recovery())
    }

    /// Returns the longest time that a kill or a change of a node waits for the cluster to recover.
    fn longest_recovery(&self) -> Duration {
        let taking_down = self.faults.iter().filter(|fault| fault.takes_nodes_down());
        taking_down.map(Nemesis::time_to_recover).max().unwrap_or_default()
    }

    fn of_kind(&self, kind: FaultKind) -> impl DoubleEndedIterator<Item = &Nemesis> {
        self.faults.iter().filter(move |fault| fault.kind == kind)
    }
}
