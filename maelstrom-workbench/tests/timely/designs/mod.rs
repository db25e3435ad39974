//! Small designs that are correct only because of what their tests declare.

mod backup;
mod batches;
mod detector;
mod detour;
mod head_start;
mod in_order;
mod lease;
mod lock;
mod one_slot;
mod single_writer;
mod slow_start;
mod stamps;
mod waiting;

use maelstrom_workbench::nemesis::FaultKind;

use super::{
    protocol::Test,
    setting::{
        DUPLICATES, LOSS, Needs, REORDERING, Setting,
        Timing::{self, Any, Bounded, NeverEarly, Steady},
    },
};

const ALL_LINK_FAULTS: &[FaultKind] = &[LOSS, DUPLICATES, REORDERING, FaultKind::Partition];

pub(super) static DESIGNS: [Design; 21] = [
    design("design: a primary drops a late backup", Bounded, &[DUPLICATES, REORDERING], backup::test),
    design("design: batched acknowledgements", Bounded, &[DUPLICATES, REORDERING], batches::test),
    design("design: a failure detector", Bounded, &[DUPLICATES, REORDERING], detector::test),
    design("design: a detour takes longer", Steady, &[], detour::test),
    design("design: a timer beats a round trip", NeverEarly, ALL_LINK_FAULTS, head_start::test_of_call),
    design(
        "design: a later timer beats a round trip",
        NeverEarly,
        ALL_LINK_FAULTS,
        head_start::test_of_timer,
    ),
    design(
        "design: a first timer beats a round trip",
        NeverEarly,
        ALL_LINK_FAULTS,
        head_start::test_of_start,
    ),
    design("design: copies on ordered links", Any, &[LOSS, FaultKind::Partition], in_order::test),
    design("design: one slot for a client", Any, ALL_LINK_FAULTS, one_slot::test),
    design("design: a lease from its grant", Bounded, &[LOSS, REORDERING], lease::test_from_grant),
    design("design: a lease from its request", Any, ALL_LINK_FAULTS, lease::test_from_request),
    design("design: a lock that a scenario times", Bounded, &[], lock::test),
    design("design: a single writer", Bounded, &[REORDERING], single_writer::test),
    design("design: gossip that begins late", Any, ALL_LINK_FAULTS, slow_start::test_of_liveness),
    design("design: gossip that ends late", Any, ALL_LINK_FAULTS, slow_start::test_of_silence),
    design("design: timestamps from the clock", NeverEarly, ALL_LINK_FAULTS, stamps::test),
    design("design: a semaphore blocks", Any, ALL_LINK_FAULTS, waiting::test_of_blocking),
    design("design: followers give up late", Any, &[LOSS, FaultKind::Partition], waiting::test_of_forwarding),
    design("design: followers refuse", Any, ALL_LINK_FAULTS, waiting::test_of_refusal),
    design("design: followers stay silent, as declared", Any, ALL_LINK_FAULTS, waiting::test_of_silence),
    design("design: the leader leaves", Any, &[REORDERING], waiting::test_of_leaving),
];

pub(super) struct Design {
    pub(super) name: &'static str,
    pub(super) needs: Needs,
    pub(super) test: fn(&Setting) -> Box<dyn Test>,
}

const fn design(
    name: &'static str,
    timing: Timing,
    link_faults: &'static [FaultKind],
    test: fn(&Setting) -> Box<dyn Test>,
) -> Design {
    Design { name, needs: Needs { timing, link_faults }, test }
}
