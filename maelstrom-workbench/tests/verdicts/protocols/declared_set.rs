//! A set that gossips by annotation, with options that are drawn.

use std::{collections::BTreeSet, time::Duration};

use maelstrom::{Context, Gossip, NodeId, gossip::Peers};
use maelstrom_workbench::{Simulation, workload::GSet};

use crate::verdicts::{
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
    /// Whether reads are served from a copy, which `on_change` keeps.
    reads_copy: bool,
}

/// A gossiping set without `Hash`, so that the model checker compares its `Debug` output.
#[derive(Debug)]
struct Set {
    options: Options,
    elements: Gossip<BTreeSet<u64>>,
    copy: BTreeSet<u64>,
}

/// A node of another role, which has no set.
#[derive(Debug, Default)]
struct Bystander;

#[maelstrom::node]
impl Bystander {
    #[rpc]
    fn ping(&self) {}
}

// The recovery is short.
#[maelstrom::node(gossip(elements(
    interval = 20ms,
    timeout = 200ms,
    durable = self.options.durable,
    peers = self.options.peers,
    same_role,
    on_change = changed,
    message_bytes = if self.options.is_tiny { 8 } else { 1 << 16 },
    buffer_bytes = if self.options.is_tiny { 200 } else { 1 << 20 },
)))]
impl Set {
    #[init]
    fn new(ctx: &Context<Self>, options: Options) -> Self {
        if options.peers == Peers::Topology {
            ctx.after(Duration::ZERO, SetEvent::ChoosePeers);
        }
        Self { options, elements: Gossip::default(), copy: BTreeSet::new() }
    }

    /// Makes a line of the nodes of its role.
    #[event]
    fn choose_peers(&mut self, ctx: &Context<Self>) {
        let is_before = |node: &&NodeId| node.role() == ctx.id().role() && *node < ctx.id();
        let is_after = |node: &&NodeId| node.role() == ctx.id().role() && *node > ctx.id();

        let neighbours = [ctx.others().filter(is_before).max(), ctx.others().filter(is_after).min()];
        self.elements.set_peers(neighbours.into_iter().flatten());
    }

    #[event]
    fn changed(&mut self, elements: Vec<u64>) {
        self.copy.extend(elements);
    }

    #[rpc]
    fn add(&mut self, element: u64) {
        self.elements.insert(element);
    }

    #[rpc(reply(value))]
    fn read(&self) -> &BTreeSet<u64> {
        if self.options.reads_copy { &self.copy } else { &self.elements }
    }
}

fn protocol(draw: &mut Draw) -> Protocol {
    let nodes = Role { versions: 2, ..Role::new("n", draw.one_of(&[2, 2, 3])) };
    let peers = draw.one_of(&[Peers::All, Peers::Hub, Peers::tree(1), Peers::random(1), Peers::Topology]);
    let is_tiny = draw.one_in(3);
    let reads_copy = draw.one_in(2);
    let has_bystander = draw.one_in(4);

    let mut facts = Facts {
        tolerates: Tolerated::all(&[DELAYS, LOSSES, &["duplicate", "kill", "pause", "upgrade", "downgrade"]]),
        shown_by: &["kill"],
        // The first change leaves at once, and the second waits for the interval.
        shown_within: Some(Limits::new(2, &["kill"])),
        // A peer that has not answered for a while is away, and gets no new deltas.
        detects_failures: true,
        is_evident: evidence::has_lost_element,
        ..Facts::new(nodes, Clients::Workload)
    };

    if has_bystander {
        facts.roles.push(Role::new("bystander", 1));
        facts.tolerates.retain(|tolerated| !matches!(tolerated.kind, "upgrade" | "downgrade"));
    }

    Protocol::new(facts, |is_wrong| {
        let options = Options { durable: !is_wrong, peers, is_tiny, reads_copy };
        let simulation = using!(Simulation::<Set>::new(GSet));
        let simulation =
            using!(simulation.config(move |_| options).upgrade_with::<Set, Set>(move |_| options));

        if !has_bystander {
            return simulation;
        }
        using!(simulation.role::<Bystander>("bystander", 1).clients_at("n"))
    })
}
