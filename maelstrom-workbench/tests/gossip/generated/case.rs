//! [`Case`]: a cluster, and the kinds of things that happen to it.

use std::time::Duration;

use maelstrom::gossip::Peers;
use test_support::{random::Stream, time::ms};

pub(super) const SPARE_NODES: usize = 2;

#[derive(Debug)]
pub(super) struct Case {
    pub(super) seed: u64,
    pub(super) founders: usize,
    pub(super) latency: Duration,
    pub(super) tuning: Tuning,
    pub(super) troubles: Vec<Trouble>,
    /// What is used of the new version. Without any, all nodes have that version from the start.
    pub(super) additions: Vec<Addition>,
}

#[derive(Clone, Copy, Debug)]
pub(super) struct Tuning {
    pub(super) peers: Peers,
    pub(super) durable: bool,
    /// Whether a message and the log have room for only one delta.
    pub(super) is_tiny: bool,
}

#[derive(Clone, Copy, Debug, PartialEq)]
pub(super) enum Trouble {
    Removals,
    Kills,
    Cuts,
    Joins,
    Leaves,
}

#[derive(Clone, Copy, Debug, PartialEq)]
pub(super) enum Addition {
    OptionField,
    Variant,
    MergeField,
    GossipedField,
}

impl Case {
    pub(super) fn draw(seed: u64) -> Self {
        use self::{Addition::*, Trouble::*};

        let random = &mut Stream::new(seed, "case");
        let graphs =
            [Peers::All, Peers::Hub, Peers::tree(32), Peers::tree(2), Peers::random(2), Peers::Topology];
        let additions = some_of(random, &[OptionField, Variant, MergeField, GossipedField]);

        Self {
            seed,
            founders: 3 + random.index(5),
            latency: ms(one_of(random, &[0, 5, 50])),
            tuning: Tuning {
                peers: one_of(random, &graphs),
                durable: random.coin(),
                is_tiny: random.below(3) == 0,
            },
            troubles: some_of(random, &[Removals, Kills, Cuts, Joins, Leaves]),
            additions: if random.coin() { additions } else { Vec::new() },
        }
    }
}

impl Tuning {
    pub(super) fn message_bytes(self) -> usize {
        if self.is_tiny { 1 } else { 64 << 10 }
    }

    pub(super) fn buffer_bytes(self) -> usize {
        if self.is_tiny { 100 } else { 4 << 20 }
    }
}

pub(super) fn one_of<T: Clone>(random: &mut Stream, all: &[T]) -> T {
    all[random.index(all.len())].clone()
}

pub(super) fn some_of<T: Copy>(random: &mut Stream, all: &[T]) -> Vec<T> {
    all.iter().copied().filter(|_| random.coin()).collect()
}
