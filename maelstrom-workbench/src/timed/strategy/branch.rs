//! Branches: random continuations of an earlier run, from a moment at which a `sometimes` property became true.
//!
//! Nodes can't be copied, so a branch repeats the earlier run, its *trunk*, up to the branch point. From there it lasts a few seconds,
//! with late messages, new faults and a burst of operations. Latencies still follow from the trunk's seed, so the schedule of a branch
//! replays like any other.
//!
//! This file draws what has to be known before the run. A [continuation](super::continuation) causes the faults while it goes on.

use std::time::Duration;

use super::{
    BranchPoint, Conditions, Test,
    conditions::MAX_RATE,
    continuation::{AT_ONCE, LateMessages, MAX_LATENESS},
};
use crate::{
    base::random::{Stream, Streams},
    harness::nemesis::{FaultKind, Nemesis},
};

/// The factor by which the rate within a burst exceeds the test's rate.
const BURST_FACTOR: f64 = 20.0;

/// The maximum number of operations in a burst.
const MAX_BURST: usize = 4;

/// The branches of one run, and the options of the original run (the trunk) that they replace.
#[derive(Debug)]
pub struct Branches {
    pub(crate) trunk_rate: f64,
    pub(crate) trunk_time_limit: Duration,
    /// The faults that a branch may cause.
    pub(crate) faults: Vec<Nemesis>,
    /// The branches in the order of their times. Each replaces the rest of the one before it.
    pub(crate) list: Vec<Branch>,
}

/// The conditions of one branch. Times count from the beginning of the main phase.
#[derive(Clone, Debug)]
pub(crate) struct Branch {
    pub(crate) point: BranchPoint,
    pub(crate) end: Duration,
    pub(crate) rate: f64,
    pub(crate) burst: Option<Burst>,
    pub(super) late: LateMessages,
    /// The faults that recur at random times. Only the kinds that [`Controls`](super::Controls) can't cause are among them.
    pub(crate) nemeses: Vec<Nemesis>,
}

/// A few operations at one node, in addition to the load.
#[derive(Clone, Debug)]
pub(crate) struct Burst {
    pub(crate) node: usize,
    pub(crate) times: Vec<Duration>,
}

impl Branches {
    /// Draws the branches that follow a trunk with these conditions. Points that the run does not reach are left out.
    pub(crate) fn draw(test: &Test, trunk: &Conditions, points: &[BranchPoint]) -> Option<Self> {
        let beside: Vec<_> =
            test.tolerance.faults_beside_late_messages(MAX_LATENESS * test.time_scale).collect();
        let mut list: Vec<Branch> = Vec::new();

        for point in points {
            let open = list.last().map_or(Duration::ZERO..trunk.time_limit, |last| last.point.time..last.end);
            if !open.contains(&point.time) {
                break;
            }
            let has_late_messages =
                trunk.steering.as_ref().is_some_and(|it| it.strategy.makes_messages_late());
            let follows_late_messages =
                list.last().map_or(has_late_messages, |last| last.late == LateMessages::OfAll);
            list.push(Branch::draw(test, *point, &beside, follows_late_messages));
        }

        let faults = [test.tolerance.faults(), &beside].concat();
        (!list.is_empty()).then_some(Self {
            trunk_rate: trunk.rate,
            trunk_time_limit: trunk.time_limit,
            faults,
            list,
        })
    }

    /// Returns the highest rate of operations in the run.
    pub(crate) fn max_rate(&self) -> f64 {
        let rate_of =
            |branch: &Branch| branch.burst.as_ref().map_or(branch.rate, |_| burst_rate(branch.rate));
        self.list.iter().map(rate_of).fold(self.trunk_rate, f64::max)
    }

    /// Returns the length of the main phase.
    pub(crate) fn end(&self) -> Duration {
        self.list.last().map_or(self.trunk_time_limit, |last| last.end)
    }
}

impl Branch {
    fn draw(test: &Test, point: BranchPoint, faults: &[Nemesis], follows_late_messages: bool) -> Self {
        let random = &mut Streams::new(point.seed).stream("branch");
        let point = BranchPoint { node: point.node % test.nodes, ..point };

        let length = test.scaled_ms(random.one_of(&[2_000, 4_000]));
        let end = (point.time + length).min(test.given.time_limit);

        let is_recurring = |fault: &&Nemesis| {
            matches!(fault.kind, FaultKind::Node(_) | FaultKind::Messages(_) | FaultKind::Clock)
        };
        let mut nemeses = Vec::new();
        for fault in faults.iter().filter(is_recurring) {
            if random.below(4) == 0 {
                nemeses.push(fault.interval_at_most(test.scaled_ms(random.one_of(&[30, 150, 600]))));
            }
        }

        let burst = (test.has_free_load() && random.coin()).then(|| Burst::draw(test, point, random));

        // The conditions that have led to a rare state are likely to lead further.
        let late = if follows_late_messages && random.coin() {
            LateMessages::OfAll
        } else {
            use LateMessages::{None, OfAll, OfFocus};
            random.one_of(&[None, None, None, OfAll, OfFocus])
        };
        Self { point, end, rate: test.given.rate, burst, late, nemeses }
    }
}

impl Burst {
    fn draw(test: &Test, point: BranchPoint, random: &mut Stream) -> Self {
        let node = if random.below(4) == 0 { random.index(test.nodes) } else { point.node };
        let longest_wait = test.scaled_ms(random.one_of(&[0, 0, 1_000]));
        let max_gap = Duration::try_from_secs_f64(2.0 / burst_rate(test.given.rate)).unwrap_or(Duration::MAX);

        let mut times = vec![point.time + AT_ONCE + random.uniform(longest_wait)];
        for index in 0..random.index(MAX_BURST) {
            times.push(times[index].saturating_add(random.uniform(max_gap)));
        }
        Self { node, times }
    }
}

fn burst_rate(rate: f64) -> f64 {
    (BURST_FACTOR * rate).min(MAX_RATE)
}
