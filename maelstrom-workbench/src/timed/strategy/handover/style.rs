//! The strategies that force leader changes, and the settings that distinguish them.
//!
//! A deep bug needs three or four faults that fit together, and most other faults spoil it. Settings that are drawn independently
//! seldom all fit. So each strategy keeps to one theme. Some settings serve only the [retired](super::retired) ones.

use super::{
    super::{Named, Strategy, Test},
    Handover,
};
use crate::{
    base::random::Stream,
    harness::nemesis::FaultKind::{self, Hold, Kill, Partition, Pause},
};

pub(crate) const LATE_MESSAGE: &Named =
    &Named { name: "late-message", lack: lack_for_holds, draw: late_message };
pub(crate) const LONE_WRITES: &Named =
    &Named { name: "lone-writes", lack: Test::lack_for_cuts, draw: lone_writes };
pub(crate) const GAPS: &Named = &Named { name: "gaps", lack: lack_for_gaps, draw: gaps };
pub(crate) const AMNESIA: &Named = &Named { name: "amnesia", lack: lack_for_kills, draw: amnesia };

/// The settings of a strategy that forces leader changes (handovers), for one run.
#[expect(clippy::struct_excessive_bools, reason = "`mixed` draws each of them by itself")]
pub(super) struct Style {
    pub(super) strategy: &'static Named,
    /// The kinds of faults that may isolate a node. Each leader change draws one.
    pub(super) cuts: &'static [FaultKind],
    pub(super) victims: Victims,
    /// The probability that a handover only lets the isolated node return, and isolates no other.
    pub(super) reunions: f64,
    /// The probability that a turn is interrupted during its leader change, if the previous turn was not.
    pub(super) interruptions: f64,
    /// The probability that a turn which is not interrupted ends with a write.
    pub(super) writes: f64,
    /// The number of writes that are sent to the isolated node.
    pub(super) lone_writes: u32,
    /// Whether the connected nodes get reads and writes in any order, rather than reads first.
    pub(super) is_eager: bool,
    pub(super) restart: Option<Restart>,
    /// The link fault that hits one non-routine message in each turn, if any.
    pub(super) disruption: Option<LinkDisruption>,
    /// Whether non-routine messages are duplicated: at once, when their receiver repeats what it had sent before, and at the end
    /// of the turn.
    pub(super) copies: bool,
    /// Whether half of the complete turns end with a [gap](super::gap).
    pub(super) leaves_gaps: bool,
    /// Whether the isolated nodes can reach each other.
    pub(super) has_minority: bool,
    /// The probability that a handover draws new bystanders, which are isolated together with its victim.
    pub(super) shifts: f64,
}

/// How a handover chooses the node to isolate from the connected majority.
#[derive(Clone, Copy)]
pub(super) enum Victims {
    /// The leader with this probability, and otherwise another node.
    Leaders(f64),
    /// The node that has been connected for the longest time.
    InRotation,
}

/// The restart that comes with a handover.
#[derive(Clone, Copy)]
pub(super) struct Restart {
    pub(super) of: Party,
    /// Whether the restart follows the interrupted turns, or the completed ones. Nodes need time to recover, so it can't follow
    /// every turn.
    pub(super) interrupts: bool,
}

/// The role of a node in a leader change.
#[derive(Clone, Copy)]
pub(super) enum Party {
    Victim,
    /// A node that stays connected. It is the only node that the majorities before and after the change have in common.
    Witness,
    /// The previously isolated node, which is connected again.
    Returner,
}

/// A fault of one link.
#[derive(Clone, Copy)]
pub(super) enum LinkDisruption {
    Drop,
    /// The link's messages are held for this many round trips.
    Hold(u32),
}

impl Style {
    /// Returns the base settings, which isolate one leader after the other, and do nothing else.
    pub(super) fn basic(strategy: &'static Named, random: &mut Stream) -> Self {
        Self {
            strategy,
            cuts: &[Partition],
            victims: Victims::Leaders(1.0),
            reunions: 0.0,
            interruptions: random.one_of(&[0.5, 0.8]),
            writes: 0.9,
            lone_writes: 0,
            is_eager: false,
            restart: None,
            disruption: None,
            copies: false,
            leaves_gaps: false,
            has_minority: random.coin(),
            shifts: random.one_of(&[0.0, 0.7]),
        }
    }

    pub(super) fn into_strategy(self, random: &mut Stream) -> Box<dyn Strategy> {
        Box::new(Handover::new(self, random))
    }
}

fn lack_for_holds(test: &Test) -> Option<&'static str> {
    test.lack_for_cuts().or((!test.tolerance.has(Hold)).then_some("nodes that survive delays"))
}

fn lack_for_gaps(test: &Test) -> Option<&'static str> {
    test.lack_for_cuts().or((!test.tolerance.has(Partition)).then_some("nodes that survive partitions"))
}

fn lack_for_kills(test: &Test) -> Option<&'static str> {
    test.lack_for_cuts().or((!test.tolerance.has(Kill)).then_some("nodes that survive kills"))
}

/// Draws the strategy `late-message`, in which messages for one attempt of a protocol arrive during a later attempt.
fn late_message(random: &mut Stream) -> Box<dyn Strategy> {
    let style = Style {
        cuts: random.one_of(&[&[Hold][..], &[Hold], &[Hold, Partition]]),
        disruption: random.one_of(&[
            None,
            None,
            Some(LinkDisruption::Hold(2)),
            Some(LinkDisruption::Hold(8)),
        ]),
        copies: true,
        lone_writes: random.one_of(&[0, 0, 1]),
        ..Style::basic(LATE_MESSAGE, random)
    };
    style.into_strategy(random)
}

/// Draws the strategy `lone-writes`, in which isolated leaders get writes that no other node has, and few later writes cover
/// these up. A returning leader is restarted, which ends its retries.
fn lone_writes(random: &mut Stream) -> Box<dyn Strategy> {
    let style = Style {
        cuts: random.one_of(&[&[Partition][..], &[Hold]]),
        interruptions: 0.45,
        writes: random.one_of(&[0.0, 0.0, 0.3]),
        lone_writes: random.one_of(&[1, 1, 2]),
        restart: Some(Restart { of: Party::Returner, interrupts: random.coin() }),
        ..Style::basic(LONE_WRITES, random)
    };
    style.into_strategy(random)
}

/// Draws the strategy `gaps`, in which a leader finishes a later operation before an earlier one, and leads again after other
/// nodes have filled the gap.
fn gaps(random: &mut Stream) -> Box<dyn Strategy> {
    let style = Style { interruptions: 0.0, leaves_gaps: true, ..Style::basic(GAPS, random) };
    style.into_strategy(random)
}

/// Draws the strategy `amnesia`, which restarts a node at a moment when it is the only one that knows something.
fn amnesia(random: &mut Stream) -> Box<dyn Strategy> {
    let (of, interrupts, cuts): (_, _, &[_]) = match random.below(8) {
        0..=3 => (Party::Witness, true, &[Partition]),
        4 => (Party::Witness, true, &[Hold]),
        5 => (Party::Witness, false, &[Pause, Pause, Partition]),
        _ => (Party::Victim, random.below(4) == 0, &[Partition]),
    };

    let style = Style { cuts, restart: Some(Restart { of, interrupts }), ..Style::basic(AMNESIA, random) };
    style.into_strategy(random)
}
