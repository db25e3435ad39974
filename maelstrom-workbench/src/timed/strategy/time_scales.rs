//! Short runs in which each fault has a time scale of its own, so that nodes restart often while one link stalls for seconds.
//!
//! `swarm` and `stragglers` give all faults of a run one interval. So either their stalls are short, or their restarts are rare.

use super::{Conditions, Named, Strategy, Test};
use crate::{base::random::Stream, harness::nemesis::FaultKind};

pub(crate) const TIME_SCALES: &Named = &Named { name: "time-scales", lack, draw: |_| Box::new(TimeScales) };

/// The maximum length of a run at time scale 1, in milliseconds. A few of the longest stalls fit into it.
const MAX_LENGTH_MS: u64 = 20_000;

struct TimeScales;

fn lack(test: &Test) -> Option<&'static str> {
    test.lack_for_cuts().or((test.tolerance.faults().len() < 2).then_some("a fault besides delays"))
}

impl Strategy for TimeScales {
    fn conditions(&self, test: &Test, random: &mut Stream) -> Conditions {
        let time_limit = test.given.time_limit.min(test.scaled_ms(MAX_LENGTH_MS));
        let mut conditions = Conditions { nemeses: Vec::new(), steering: None, time_limit, ..test.given };

        for fault in test.tolerance.faults() {
            if let Some(millis) = random.one_of(intervals_ms(fault.kind)) {
                conditions.set(fault.interval_at_most(test.scaled_ms(millis)));
            }
        }
        conditions
    }
}

/// Returns the intervals that a fault draws from. `None` leaves it out, since one fault can hide what another causes.
fn intervals_ms(kind: FaultKind) -> &'static [Option<u64>] {
    match kind {
        FaultKind::Hold => &[None, Some(2_500), Some(2_500), Some(2_500)],
        FaultKind::Partition | FaultKind::OneWay => &[None, Some(150), Some(2_500), Some(2_500)],
        FaultKind::Kill => &[Some(30), Some(150)],
        FaultKind::Node(_) => &[None, Some(150), Some(600), Some(2_500)],
        _ => &[None, None, None, Some(150), Some(600), Some(2_500)],
    }
}
