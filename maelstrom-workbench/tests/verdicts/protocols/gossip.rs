//! A durable set, whose nodes resend their elements until each peer has confirmed them.

use std::{
    collections::{BTreeMap, BTreeSet},
    time::Duration,
};

use maelstrom::{Context, NodeId, Result};
use maelstrom_workbench::{
    Simulation,
    workload::{Broadcast, GSet},
};

use crate::verdicts::{
    coverage::using,
    draw::Draw,
    evidence,
    limits::Limits,
    protocol::{Clients, DELAYS, Facts, LOSSES, Planted, Protocol, Role, Tolerated},
};

pub(super) const PLANTED: &[Planted] = &[
    Planted {
        mistake: "a set sends once, despite kills",
        draw: |draw| protocol(Mistake::SendsOnce, &["kill"], draw),
    },
    Planted {
        mistake: "a set sends once, despite upgrades",
        draw: |draw| protocol(Mistake::SendsOnce, &["upgrade"], draw),
    },
    Planted {
        mistake: "a set sends once, despite losses",
        draw: |draw| protocol(Mistake::SendsOnce, &["loss", "partition", "one-way"], draw),
    },
    Planted {
        mistake: "a set ignores nodes that join",
        draw: |draw| protocol(Mistake::IgnoresJoins, &["join"], draw),
    },
    Planted {
        mistake: "a set diverges in what no read shows",
        draw: |draw| protocol(Mistake::CountsCopies, &["duplicate"], draw),
    },
    Planted {
        mistake: "a set never falls silent",
        draw: |draw| protocol(Mistake::IgnoresConfirmations, &[], draw),
    },
    Planted {
        mistake: "a set never falls silent after a restart",
        draw: |draw| protocol(Mistake::RestlessAfterRestart, &["kill"], draw),
    },
];

/// A node sends with its next timer, and with one more if it has learnt something meanwhile. That has to be confirmed.
const SILENT_WITHIN: Duration = Duration::from_millis(750);
/// One that joins may need a timer before these, to introduce itself.
const SILENT_WITHIN_AFTER_JOIN: Duration = Duration::from_secs(1);

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
enum Mistake {
    SendsOnce,
    IgnoresJoins,
    /// The node's count of its elements includes duplicates.
    CountsCopies,
    IgnoresConfirmations,
    /// The node ignores confirmations if it has found elements in its storage.
    RestlessAfterRestart,
}

#[derive(Debug, Hash)]
struct Gossip {
    mistake: Option<Mistake>,
    /// Where the workload expects the result of a read.
    field: &'static str,
    elements: BTreeSet<u64>,
    /// The number of elements, which only a property reads.
    count: usize,
    ignores_confirmations: bool,
    /// For each peer, how many elements this node had in the largest message that it has confirmed.
    confirmed: BTreeMap<NodeId, Option<usize>>,
}

#[maelstrom::node]
impl Gossip {
    #[init]
    fn new(ctx: &Context<Self>, config: (&'static str, Option<Mistake>)) -> Result<Self> {
        let (field, mistake) = config;
        let elements: BTreeSet<u64> = ctx.storage().get("elements")?.unwrap_or_default();
        let joined: Vec<NodeId> = ctx.storage().entries(..)?;

        // A founder is known to its peers, and need not introduce itself.
        let known = ctx.is_founder().then_some(0);
        let confirmed = ctx.others().cloned().chain(joined).map(|peer| (peer, known)).collect();

        let ignores_confirmations = mistake == Some(Mistake::IgnoresConfirmations)
            || mistake == Some(Mistake::RestlessAfterRestart) && !elements.is_empty();

        Ok(Self { mistake, field, count: elements.len(), elements, ignores_confirmations, confirmed })
    }

    #[rpc]
    fn topology(&self) {}

    #[rpc]
    fn broadcast(&mut self, ctx: &Context<Self>, message: u64) -> Result<()> {
        self.add(ctx, message)
    }

    #[rpc]
    fn add(&mut self, ctx: &Context<Self>, element: u64) -> Result<()> {
        self.count += usize::from(self.elements.insert(element));

        if self.mistake == Some(Mistake::SendsOnce) {
            ctx.peers(ctx.others()).merge(&BTreeSet::from([element]));
        }
        ctx.storage().put("elements", &self.elements)
    }

    #[message]
    fn merge(&mut self, ctx: &Context<Self>, elements: &BTreeSet<u64>) -> Result<()> {
        let sender = ctx.sender();
        if !self.confirmed.contains_key(sender) && self.mistake != Some(Mistake::IgnoresJoins) {
            self.confirmed.insert(sender.clone(), Some(0));
            ctx.storage().append(sender)?;
        }

        if self.mistake != Some(Mistake::SendsOnce) {
            ctx.peer(sender).merged(elements.len());
        }

        let counts_copies = self.mistake == Some(Mistake::CountsCopies);
        self.count +=
            if counts_copies { elements.len() } else { elements.difference(&self.elements).count() };

        self.elements.extend(elements);
        ctx.storage().put("elements", &self.elements)
    }

    #[message]
    fn merged(&mut self, ctx: &Context<Self>, count: usize) {
        if let Some(confirmed) = self.confirmed.get_mut(ctx.sender())
            && !self.ignores_confirmations
        {
            *confirmed = Some(count).max(*confirmed);
        }
    }

    #[every(250ms)]
    fn resend(&self, ctx: &Context<Self>) {
        if self.mistake == Some(Mistake::SendsOnce) {
            return;
        }

        let behind = self.confirmed.iter().filter(|(_, count)| **count != Some(self.elements.len()));
        ctx.peers(behind.map(|(peer, _)| peer)).merge(&self.elements);
    }

    #[rpc]
    fn read(&self) -> BTreeMap<String, BTreeSet<u64>> {
        BTreeMap::from([(self.field.to_owned(), self.elements.clone())])
    }
}

fn protocol(mistake: Mistake, shown_by: &'static [&'static str], draw: &mut Draw) -> Protocol {
    let spares = usize::from(mistake == Mistake::IgnoresJoins);
    let nodes = Role { spares, versions: 2, ..Role::new("n", draw.one_of(&[2, 2, 3]) - spares) };
    let is_broadcast = draw.one_in(2);
    let has_properties = draw.one_in(3);

    // No checker sees the other mistakes.
    let loses_elements = matches!(mistake, Mistake::SendsOnce | Mistake::IgnoresJoins);
    let has_ready_properties = !loses_elements || draw.one_in(2);
    let is_across = draw.one_in(2);
    let silent_within = if spares > 0 { SILENT_WITHIN_AFTER_JOIN } else { SILENT_WITHIN };

    let mut facts = Facts {
        tolerates: Tolerated::all(&[DELAYS, LOSSES, &["duplicate", "kill", "pause", "upgrade", "downgrade"]]),
        shown_by,
        shown_within: Some(Limits::new(1, &shown_by[..shown_by.len().min(1)])),
        is_evident: evidence::has_lost_element,
        ..Facts::new(nodes, Clients::Workload)
    };
    if spares > 0 {
        facts.tolerates.push(Tolerated::any("join"));
    }

    Protocol::new(facts, |is_wrong| {
        let config = (if is_broadcast { "messages" } else { "value" }, is_wrong.then_some(mistake));

        let mut simulation = if is_broadcast {
            using!(Simulation::<Gossip>::new(Broadcast))
        } else {
            using!(Simulation::<Gossip>::new(GSet))
        };
        simulation =
            using!(simulation.config(move |_| config).upgrade_with::<Gossip, Gossip>(move |_| config));

        if has_ready_properties {
            simulation = with_ready_properties(simulation, silent_within, is_across);
        }
        if !has_properties {
            return simulation;
        }
        using!(
            simulation
                .eventually("all agree", |nodes| nodes.iter().all(|node| node.elements == nodes[0].elements))
                .sometimes("a node has an element", |nodes| nodes
                    .iter()
                    .any(|node| !node.elements.is_empty()))
        )
    })
}

fn with_ready_properties(
    mut simulation: Simulation<Gossip>,
    silent_within: Duration,
    is_across: bool,
) -> Simulation<Gossip> {
    let replica = |node: &Gossip| (node.elements.clone(), node.count);
    simulation = using!(simulation.falls_silent(silent_within));

    if is_across {
        using!(simulation.converges_across(move |node| node.state().map(replica)))
    } else {
        using!(simulation.converges(replica))
    }
}
