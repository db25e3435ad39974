//! Shortens a cycle by skipping the transactions that an edge of time can bypass.
//!
//! The graph has no edge of time that follows from others. So a cycle from it passes through whatever ran in between.

use crate::{
    checker::txn::{
        Transactions,
        rel::{PROCESS, REALTIME, RW, WR},
    },
    history::Kind,
};

/// A transaction of a cycle, and the relation by which it comes before the next.
#[derive(Clone, Copy)]
pub(super) struct Link {
    pub(super) entry: u32,
    pub(super) label: u8,
}

/// Shortens a cycle by skipping transactions that a process or real-time edge can bypass. The cycle still shows the same anomaly.
pub(super) fn shorten(transactions: &Transactions<'_>, mut cycle: Vec<Link>) -> Vec<Link> {
    let place_of = |label| cycle.iter().position(|link| link.label == label);
    let Some(time) = [REALTIME, PROCESS].into_iter().find(|time| place_of(*time).is_some()) else {
        return cycle;
    };

    // The anomaly is named by its RW edges, or else by having one of WR. The last edge is never bridged.
    let is_data = |link: &Link| link.label & (PROCESS | REALTIME) == 0;
    let Some(last) = place_of(RW).or(place_of(WR)).or(cycle.iter().position(is_data)) else { return cycle };
    let original = cycle.clone();
    cycle.rotate_left(last + 1);

    let mut shorter: Vec<Link> = Vec::new();
    for link in cycle {
        while let [.., before, between] = &mut shorter[..]
            && before.label != RW
            && between.label != RW
            && precedes(transactions, [before.entry, link.entry], time)
        {
            before.label = time;
            shorter.pop();
        }
        shorter.push(link);
    }
    if shorter.len() < original.len() { shorter } else { original }
}

/// Whether one transaction comes before another by a relation of time.
pub(in super::super) fn precedes(
    transactions: &Transactions<'_>,
    [first, second]: [u32; 2],
    time: u8,
) -> bool {
    let (one, other) = (transactions.entry(first), transactions.entry(second));

    one.kind == Kind::Ok
        && first < transactions.began(second)
        && (time == REALTIME || one.process == other.process)
}
