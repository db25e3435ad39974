//! A *turn*, the time between two leader changes: what happens in it, and when it ends.

use std::time::Duration;

use super::{
    super::{Controls, Offer},
    gap::Gap,
    style::Style,
};

/// The fraction of reads that are admitted while no node is known to serve them.
const PROBES: f64 = 0.15;
/// The number of client results after which the leader change counts as over, so that the turn can't be interrupted any more.
const SETTLED: u32 = 2;
/// The maximum number of consecutive times that the leader's clients postpone an operation of the wrong kind. They may have no
/// others.
const MAX_PUT_OFF: u32 = 4;

/// The time between two leader changes. A complete turn has some reads, which show what earlier faults have broken before
/// anything covers it up, and may end with a write. An interrupted turn ends at a non-routine message, in the middle of the
/// change.
#[derive(Default)]
pub(super) struct Turn {
    pub(super) start: Duration,
    /// The time at which the turn ends even if nothing happens.
    pub(super) deadline: Duration,
    /// The number of non-routine messages that have arrived, and the number of results that clients have received.
    pub(super) news: u32,
    pub(super) results: u32,
    /// The number of non-routine messages that pass before the turn is interrupted, and the number before the link fault.
    interruption: Option<u32>,
    disruption: Option<u32>,
    reads: u32,
    awaits_write: bool,
    lone_writes: u32,
    put_off: u32,
    /// Whether the turn is complete, and only waits for the isolated node to send its messages again.
    pub(super) awaits_retry: bool,
    /// The gap that is being created in the leader's log, if the turn is complete and only waits for that.
    pub(super) gap: Option<Gap>,
}

impl Turn {
    /// Draws the turn after this one. `span` is the estimated number of non-routine messages in a leader change.
    pub(super) fn next(&self, style: &Style, span: u32, controls: &mut Controls<'_>) -> Self {
        // Complete turns make the progress that an interruption can then spoil.
        let odds = if self.is_interrupted() { style.interruptions / 3.0 } else { style.interruptions };
        let is_interrupted = controls.chance(odds);
        let awaits_write = controls.chance(style.writes);

        let random = controls.random();
        let mut below = |bound: u32| u32::try_from(random.below(bound.into())).expect("it is below a `u32`");
        let step = below(span);
        let disruption = style.disruption.map(|_| step);
        let interruption = is_interrupted.then(|| step + disruption.map_or(0, |_| below(3)));

        // A returning leader may have only a moment before it learns of its successor. And a read in a gap would do no harm.
        let reads: &[u32] = match (awaits_write, self.is_interrupted() || self.gap.is_some()) {
            (true, true) => &[0, 3],
            (true, false) => &[1, 3],
            (false, _) => &[1, 2],
        };
        let reads = random.one_of(reads);
        Self {
            interruption,
            disruption,
            reads,
            awaits_write,
            lone_writes: style.lone_writes,
            ..Self::default()
        }
    }

    /// Returns the first turn, which is not interrupted and has no reads, since nothing has been written yet.
    pub(super) fn first() -> Self {
        Self { awaits_write: true, ..Self::default() }
    }

    pub(super) fn is_interrupted(&self) -> bool {
        self.interruption.is_some()
    }

    /// Returns whether the link fault hits the non-routine message that is being sent. That happens at most once in a turn.
    pub(super) fn take_disruption(&mut self) -> bool {
        self.disruption.take_if(|step| *step <= self.news).is_some()
    }

    /// Counts a non-routine message that has arrived. Returns whether that interrupts the turn.
    pub(super) fn add_news(&mut self) -> bool {
        self.news += 1;
        self.interruption.is_some_and(|step| self.news > step)
    }

    /// Counts a result that a client has got. Returns whether that completes the turn.
    pub(super) fn add_result(&mut self, is_write: bool) -> bool {
        self.results += 1;
        if self.results >= SETTLED {
            self.interruption = None;
        }
        if self.is_interrupted() || self.awaits_retry || self.gap.is_some() {
            return false;
        }

        self.awaits_write &= !(is_write && self.results > self.reads);
        self.results >= self.reads && !self.awaits_write
    }

    pub(super) fn admits_at_victim(&mut self, offer: Offer) -> bool {
        let is_admitted = offer.is_write && self.lone_writes > 0;
        self.lone_writes -= u32::from(is_admitted);
        is_admitted
    }

    /// Returns whether a node of the majority gets an operation.
    pub(super) fn admits(
        &mut self,
        offer: Offer,
        style: &Style,
        leader: Option<usize>,
        controls: &mut Controls<'_>,
    ) -> bool {
        if self.awaits_retry {
            return false;
        }

        let wants_write = self.results >= self.reads && !self.is_interrupted();
        let fits = style.is_eager || !offer.has_reads || offer.is_write == wants_write;

        let is_leader = leader == Some(offer.node);
        if self.is_interrupted() || self.results == 0 && !is_leader {
            return fits && controls.chance(PROBES) || self.is_starved(offer, controls);
        }

        if !offer.is_optional && (is_leader || leader.is_none()) {
            self.put_off = if fits || self.put_off > MAX_PUT_OFF { 0 } else { self.put_off + 1 };
            return self.put_off == 0;
        }
        fits
    }

    /// Whether to admit an operation of the wrong kind, since half of the turn is over and the clients seem to have no other.
    fn is_starved(&self, offer: Offer, controls: &mut Controls<'_>) -> bool {
        let half_time = self.start + self.deadline.saturating_sub(self.start) / 2;
        !offer.is_optional && controls.now() > half_time && controls.chance(PROBES)
    }
}
