//! [`Case`]: a cluster, and the kinds of things that happen to it.

use std::time::Duration;

use maelstrom::gossip::Peers;
use test_support::{random::Stream, time::ms};

/// A way around a cut link needs three nodes. A single founder is joined by the others at once.
pub(super) const MIN_MEMBERS: usize = 3;
const SPARE_NODES: usize = 2;

const DEFAULT_MESSAGE_BYTES: usize = 64 << 10;
const DEFAULT_BUFFER_BYTES: usize = 4 << 20;
/// Message size limits that fit one delta, a few, and many.
const MESSAGE_BYTES: [usize; 4] = [1, 300, 1_500, DEFAULT_MESSAGE_BYTES];
const BUFFER_BYTES: [usize; 4] = [100, 800, 4_000, DEFAULT_BUFFER_BYTES];

#[derive(Debug)]
pub(super) struct Case {
    pub(super) seed: u64,
    pub(super) founders: usize,
    pub(super) latency: Duration,
    /// Whether messages are at times lost, duplicated and reordered.
    pub(super) is_stormy: bool,
    /// Whether all changes go to one place within maps with removal, in quick succession.
    pub(super) is_contended: bool,
    pub(super) tuning: Tuning,
    pub(super) troubles: Vec<Trouble>,
    /// What is used of the new version. Without any, all nodes have that version from the start.
    pub(super) additions: Vec<Addition>,
}

#[derive(Clone, Copy, Debug)]
pub(super) struct Tuning {
    pub(super) peers: Peers,
    pub(super) durable: bool,
    pub(super) message_bytes: usize,
    pub(super) buffer_bytes: usize,
}

#[derive(Clone, Copy, Debug, PartialEq)]
pub(super) enum Trouble {
    Removals,
    Stops,
    LostDisks,
    RestoredDisks,
    Cuts,
    Forgetting,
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
        let additions = some_of(random, &[OptionField, Variant, MergeField, GossipedField]);

        Self {
            seed,
            founders: one_of(random, &[1, 3, 4, 5, 6, 7]),
            latency: ms(one_of(random, &[0, 5, 50])),
            is_stormy: random.coin(),
            tuning: Tuning::draw(random),
            troubles: some_of(
                random,
                &[Removals, Stops, LostDisks, RestoredDisks, Cuts, Forgetting, Joins, Leaves],
            ),
            additions: if random.coin() { additions } else { Vec::new() },
            is_contended: random.below(4) == 0,
        }
    }

    /// Returns the number of nodes, with those that may join.
    pub(super) fn nodes(&self) -> usize {
        self.founders.max(MIN_MEMBERS) + SPARE_NODES
    }
}

impl Tuning {
    pub(super) fn is_tiny(self) -> bool {
        self.message_bytes < DEFAULT_MESSAGE_BYTES || self.buffer_bytes < DEFAULT_BUFFER_BYTES
    }

    fn draw(random: &mut Stream) -> Self {
        let graphs =
            [Peers::All, Peers::Hub, Peers::tree(32), Peers::tree(2), Peers::random(2), Peers::Topology];
        let has_defaults = random.coin();

        Self {
            peers: one_of(random, &graphs),
            durable: random.coin(),
            message_bytes: if has_defaults { DEFAULT_MESSAGE_BYTES } else { one_of(random, &MESSAGE_BYTES) },
            buffer_bytes: if has_defaults { DEFAULT_BUFFER_BYTES } else { one_of(random, &BUFFER_BYTES) },
        }
    }
}

pub(crate) fn one_of<T: Clone>(random: &mut Stream, all: &[T]) -> T {
    all[random.index(all.len())].clone()
}

pub(super) fn some_of<T: Copy>(random: &mut Stream, all: &[T]) -> Vec<T> {
    all.iter().copied().filter(|_| random.coin()).collect()
}
