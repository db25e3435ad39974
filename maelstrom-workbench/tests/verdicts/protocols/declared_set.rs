//! A set that gossips by annotation, with options that are drawn.

use std::collections::BTreeSet;

use maelstrom::{Gossip, gossip::Peers};
use maelstrom_workbench::{Simulation, workload::GSet};

use crate::{
    coverage::using,
    draw::Draw,
    evidence,
    limits::Limits,
    protocol::{Clients, DELAYS, Facts, LOSSES, Planted, Protocol, Role, Tolerated},
};

pub(super) const PLANTED: &[Planted] =
    &[Planted { mistake: "a set that gossips is not durable", draw: protocol }];

#[derive(Clone, Copy, Debug, Hash)]
struct Options {
    durable: bool,
    peers: Peers,
    /// Whether states travel in pieces of a few elements.
    is_tiny: bool,
}

/// It has no `Hash`, so the model checker compares its `Debug`.
#[derive(Debug)]
struct Set {
    options: Options,
    elements: Gossip<BTreeSet<u64>>,
}

// The recovery is short.
#[maelstrom::node(gossip(elements(
    interval = 20ms,
    timeout = 200ms,
    durable = self.options.durable,
    peers = self.options.peers,
    message_bytes = if self.options.is_tiny { 8 } else { 1 << 16 },
    buffer_bytes = if self.options.is_tiny { 200 } else { 1 << 20 },
)))]
impl Set {
    #[init]
    fn new(options: Options) -> Self {
        Self { options, elements: Gossip::default() }
    }

    #[rpc]
    fn add(&mut self, element: u64) {
        self.elements.insert(element);
    }

    #[rpc(reply(value))]
    fn read(&self) -> &BTreeSet<u64> {
        &self.elements
    }
}

fn protocol(draw: &mut Draw) -> Protocol {
    let nodes = Role { versions: 2, ..Role::new("n", draw.one_of(&[2, 2, 3])) };
    let peers = draw.one_of(&[Peers::All, Peers::Hub, Peers::tree(1)]);
    let is_tiny = draw.one_in(3);

    let facts = Facts {
        tolerates: Tolerated::all(&[DELAYS, LOSSES, &["duplicate", "kill", "pause", "upgrade", "downgrade"]]),
        shown_by: &["kill"],
        // The first change leaves at once, and the second waits for the interval.
        shown_within: Some(Limits::new(2, &["kill"])),
        // A peer that has not answered for a while is away, and gets no new deltas.
        detects_failures: true,
        is_evident: evidence::has_lost_element,
        ..Facts::new(nodes, Clients::Workload)
    };

    Protocol::new(facts, |is_wrong| {
        let options = Options { durable: !is_wrong, peers, is_tiny };
        let simulation = using!(Simulation::<Set>::new(GSet));

        using!(simulation.config(move |_| options).upgrade_with::<Set, Set>(move |_| options))
    })
}
