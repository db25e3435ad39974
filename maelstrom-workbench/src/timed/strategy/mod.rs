//! The strategies of a [search](crate::Simulation::find): ways to choose the load and the faults of a run.
//!
//! Each is a [`Strategy`] in a file of its own, but for those of [`handover`] and [`stragglers`], which differ only in their settings.
//! None knows the messages of a protocol. Those that react to a run act through
//! [`Controls`], which allow only what the nodes [tolerate](crate::harness::tolerance), and turn it into ordinary faults. So their runs are
//! replayed, shrunk and drawn like any other.
//!
//! A strategy may put off any operation, but leaves out only the operations that the workload calls optional.
//!
//! The durations in a strategy are those of time scale 1. It multiplies them by the run's scale, with [`Test::scaled_ms`] or [`Controls::scaled`].
//!
//! A steps file without a schedule names its run by a strategy and a seed, so such files rely on what each strategy draws at time scale 1.

mod after_ack;
mod aims;
mod before_reply;
mod branch;
mod conditions;
mod continuation;
mod controls;
mod handover;
mod late_copies;
mod new_leader;
mod news;
mod plain;
mod priorities;
mod reactor;
mod spec;
mod stragglers;
mod swarm;
mod time_scales;

use std::time::Duration;

use self::controls::Controls;
pub(crate) use self::{
    after_ack::AFTER_ACK,
    before_reply::BEFORE_REPLY,
    branch::{Branch, Branches, Burst},
    conditions::{Conditions, Test},
    handover::{AMNESIA, GAPS, LATE_MESSAGE, LONE_WRITES, LOST_MESSAGE, MIXED, RIVALS},
    late_copies::LATE_COPIES,
    new_leader::NEW_LEADER,
    plain::PLAIN,
    priorities::PRIORITIES,
    reactor::{Admission, Reactor, Surroundings},
    spec::{BranchPoint, MAX_TIME_SCALE, StrategySpec},
    stragglers::{OVERTAKING, STRAGGLERS},
    swarm::SWARM,
    time_scales::TIME_SCALES,
};
use crate::{
    base::random::Stream,
    harness::nemesis::{Fate, FaultKind, Nemesis},
};

/// A way to choose the load and the faults of one run. All its choices follow from the run's seed.
trait Strategy {
    /// Returns the conditions of the run. If they have a [steering](Conditions::steering), the strategy is told of the run's
    /// events.
    fn conditions(&self, test: &Test, random: &mut Stream) -> Conditions;

    /// Called with each event of the main phase.
    fn react(&mut self, event: Stimulus<'_>, controls: &mut Controls<'_>) {
        let _ = (event, controls);
    }

    /// Whether the strategy is asked for the [fate](Self::fate) of each message, which slows a run down.
    fn chooses_fates(&self) -> bool {
        false
    }

    /// Returns what happens to a message that one node sends to another, or to itself, if anything.
    fn fate(&mut self, link: [usize; 2], controls: &mut Controls<'_>) -> Option<Fate> {
        let _ = (link, controls);
        None
    }

    /// Returns the share of the writes that are made at nodes which are not cut off. The others are left out.
    fn share_of_writes(&self) -> f64 {
        1.0
    }

    /// Returns whether a client makes an operation now. Otherwise it is put off, or left out if it is optional.
    fn admits(&mut self, offer: Offer, controls: &mut Controls<'_>) -> bool {
        let _ = (offer, controls);
        true
    }
}

/// A strategy that reacts to a run, with the faults that it may cause.
#[derive(Clone, Debug, PartialEq)]
pub struct Steering {
    pub(crate) strategy: &'static Named,
    pub(crate) faults: Vec<Nemesis>,
    /// Whether late messages overtake each other, although none of those faults says so.
    pub(crate) adds_overtaking: bool,
    /// The message delay that the run's kills wait for, if they wait for any. No message is delayed for longer.
    pub(crate) awaited_lateness: Option<Duration>,
}

/// Something that has happened in a run. Nodes are given by their indices.
#[derive(Clone, Copy, Debug)]
pub(crate) enum Stimulus<'m> {
    /// The main phase has begun.
    Start,
    /// The [alarm](Controls::set_alarm) is due.
    Alarm,
    /// A client has sent a request to a node.
    Request { node: usize },
    /// A node has sent a client a reply that is no error.
    Success { node: usize, is_write: bool },
    /// A node has sent a client an error that depends on the data, such as that a key does not exist.
    Denial { node: usize },
    /// A node has sent a message to another.
    Message { node: usize, peer: usize, line: &'m str },
    /// A message of another node has reached a node.
    Arrival { node: usize, peer: usize, line: &'m str },
    /// A node has begun to sync its disk. A reply to a client or a node may wait for that.
    Sync { node: usize, holds_reply: bool },
}

/// An operation that is due, and that a strategy may admit or refuse.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Offer {
    pub(crate) node: usize,
    pub(crate) is_write: bool,
    /// Whether the run has had an operation that is not a write. In a load that a test defines itself, all operations count as
    /// writes.
    pub(crate) has_reads: bool,
    /// Whether the workload allows this operation to be left out.
    pub(crate) is_optional: bool,
}

/// The name of a strategy, with the functions that check its requirements and create it.
#[derive(Debug)]
pub(crate) struct Named {
    pub(crate) name: &'static str,
    /// Returns what a test lacks to use the strategy, if anything.
    pub(crate) lack: fn(&Test) -> Option<&'static str>,
    /// Creates the strategy for one run, with random settings.
    draw: fn(&mut Stream) -> Box<dyn Strategy>,
}

impl Named {
    /// Whether the strategy makes short runs, which follow the ordinary runs of a search.
    pub(crate) fn is_short(&self) -> bool {
        self.makes_messages_late() || self == TIME_SCALES
    }

    pub(crate) fn makes_messages_late(&self) -> bool {
        self == STRAGGLERS || self == OVERTAKING
    }

    /// Draws the conditions of a run.
    pub(crate) fn conditions(&self, test: &Test, random: &mut Stream) -> Conditions {
        let mut conditions = (self.draw)(random).conditions(test, random);

        // Jumps vary by themselves from run to run, and a property may rely on the final year.
        let jumps = test.tolerance.faults().iter().find(|fault| fault.kind == FaultKind::TimeJump);
        if let Some(jumps) = jumps.filter(|_| self != PLAIN) {
            conditions.set(*jumps);
        }
        conditions
    }
}

impl PartialEq for Named {
    fn eq(&self, other: &Self) -> bool {
        self.name == other.name
    }
}

impl Eq for Named {}

/// All strategies, also the retired ones.
pub(crate) const ALL: [&Named; 17] = [
    PLAIN,
    SWARM,
    AFTER_ACK,
    LATE_COPIES,
    NEW_LEADER,
    LOST_MESSAGE,
    LATE_MESSAGE,
    LONE_WRITES,
    RIVALS,
    MIXED,
    AMNESIA,
    BEFORE_REPLY,
    GAPS,
    PRIORITIES,
    STRAGGLERS,
    OVERTAKING,
    TIME_SCALES,
];

/// Returns the strategy with this name.
fn named(name: &str) -> Option<&'static Named> {
    ALL.into_iter().find(|strategy| strategy.name == name)
}
