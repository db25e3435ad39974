//! Strategies that searches no longer use, since others find their bugs. Steps files refer to their runs, so
//! their random draws must not change.

use super::{
    super::{Named, Strategy, Test},
    style::{LinkDisruption, Party, Restart, Style, Victims},
};
use crate::{
    base::random::Stream,
    harness::nemesis::FaultKind::{Hold, Kill, Partition, Pause},
};

pub(crate) const LOST_MESSAGE: &Named =
    &Named { name: "lost-message", lack: Test::lack_for_cuts, draw: lost_message };
pub(crate) const RIVALS: &Named = &Named { name: "rivals", lack: Test::lack_for_cuts, draw: rivals };
pub(crate) const MIXED: &Named = &Named { name: "mixed", lack: Test::lack_for_cuts, draw: mixed };

/// Draws the strategy `lost-message`, in which a node misses one message of a leader change, and takes part in the next step.
fn lost_message(random: &mut Stream) -> Box<dyn Strategy> {
    let style = Style {
        disruption: Some(LinkDisruption::Drop),
        victims: random.one_of(&[Victims::Leaders(1.0), Victims::Leaders(1.0), Victims::Leaders(0.5)]),
        ..Style::basic(LOST_MESSAGE, random)
    };
    style.into_strategy(random)
}

/// Draws the strategy `rivals`, in which a node that has campaigned while it was isolated returns to a leader that is still
/// alive.
fn rivals(random: &mut Stream) -> Box<dyn Strategy> {
    let style = Style {
        victims: Victims::InRotation,
        interruptions: 0.8,
        is_eager: random.coin(),
        ..Style::basic(RIVALS, random)
    };
    style.into_strategy(random)
}

/// Draws the strategy `mixed`, which combines the settings at random, for bugs that no specialised strategy targets.
fn mixed(random: &mut Stream) -> Box<dyn Strategy> {
    let of = random.one_of(&[Party::Victim, Party::Witness, Party::Returner]);
    let restart = Restart { of, interrupts: random.coin() };

    let style = Style {
        cuts: random.one_of(&[&[Partition][..], &[Partition, Hold], &[Partition, Hold, Pause, Kill]]),
        victims: random.one_of(&[Victims::Leaders(0.4), Victims::Leaders(0.8), Victims::InRotation]),
        reunions: random.one_of(&[0.0, 0.25]),
        writes: random.one_of(&[0.5, 1.0]),
        lone_writes: random.one_of(&[0, 1, 3]),
        is_eager: random.below(3) == 0,
        restart: random.coin().then_some(restart),
        disruption: random.one_of(&[None, None, Some(LinkDisruption::Drop), Some(LinkDisruption::Hold(4))]),
        copies: random.coin(),
        leaves_gaps: random.below(4) == 0,
        ..Style::basic(MIXED, random)
    };
    style.into_strategy(random)
}
