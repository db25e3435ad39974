//! [`Step`]: one thing that a script does or expects.

use std::time::Duration;

use super::{
    change::{Change, Version},
    failure::Rule,
    network::Link,
    receipts::Receipt,
};

/// The time in which every change reaches every member.
pub(super) const CONVERGENCE_TIME: Duration = Duration::from_secs(30);

/// Nodes are given by their numbers.
#[derive(Clone, Debug)]
pub(super) enum Step {
    /// Makes changes in one handler. Their receipts count from `first`.
    Change {
        node: usize,
        first: Receipt,
        changes: Vec<Change>,
    },
    /// Inserts into the gossiped field that the new version has added.
    Add(usize, Receipt),
    Forget {
        node: usize,
        peer: usize,
    },
    /// Gives each of these nodes its two neighbours as peers. So all links are mutual, and there is a way around each.
    Ring(Vec<usize>),

    Sleep(Duration),
    /// Lets up to this many messages and timers be handled, and so stops in the middle of an exchange.
    Proceed(usize),

    Start(usize, Version),
    Join(usize, Version),
    Kill(usize),
    ShutDown(usize),

    BackUp(usize),
    RestoreDisk(usize),
    LoseDisk(usize),

    /// Loses some of the messages that are under way from a node.
    LoseSome(usize),
    Cut(Vec<Link>),
    /// From now on, messages are lost, duplicated and reordered.
    Storm,
    /// Ends cuts and storms.
    Heal,

    AwaitCaughtUp(usize),
    /// Requires that all running nodes have a change.
    ExpectChange(Receipt),
    /// Waits for [`CONVERGENCE_TIME`]. Then the rule is broken unless all running nodes have caught up, and
    /// have the same changes.
    Settle(Rule),
    ExpectSilence,
}
