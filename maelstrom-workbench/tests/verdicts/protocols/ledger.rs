//! Nodes that store entries and vote in terms, each with a majority. Only properties of the whole cluster check them.

use std::{cell::Cell, collections::BTreeMap};

use maelstrom::{Context, Error, Result};
use maelstrom_workbench::{ClusterView, NodeView, Simulation};

use crate::verdicts::{
    coverage::using,
    draw::Draw,
    limits::Limits,
    protocol::{Clients, DELAYS, Facts, LOSSES, Planted, Protocol, Role, Tolerated},
};

pub(super) const PLANTED: &[Planted] = &[
    Planted {
        mistake: "an entry is acknowledged before it is copied",
        draw: |draw| protocol(Mistake::AnswersEarly, draw),
    },
    Planted { mistake: "a vote is forgotten", draw: |draw| protocol(Mistake::ForgetsVotes, draw) },
];

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Mistake {
    AnswersEarly,
    ForgetsVotes,
}

#[derive(Debug)]
struct Ledger {
    mistake: Option<Mistake>,
    voted_in: Cell<Option<u64>>,
    leads_in: Cell<Option<u64>>,
}

#[maelstrom::node]
impl Ledger {
    #[init]
    fn new(ctx: &Context<Self>, mistake: Option<Mistake>) -> Result<Self> {
        let voted_in = ctx.storage().get("term")?.filter(|_| mistake != Some(Mistake::ForgetsVotes));
        Ok(Self { mistake, voted_in: Cell::new(voted_in), leads_in: Cell::new(None) })
    }

    #[rpc]
    async fn write(&self, ctx: &Context<Self>, entry: u64) -> Result<()> {
        self.copy(ctx, entry)?;

        let others = if self.mistake == Some(Mistake::AnswersEarly) { 0 } else { ctx.node_ids().len() / 2 };
        ctx.peers(ctx.others()).copy(entry).quorum(others).await.map(drop)
    }

    #[rpc]
    fn copy(&self, ctx: &Context<Self>, entry: u64) -> Result<()> {
        ctx.storage().put(&format!("entry {entry}"), &true)
    }

    #[rpc]
    async fn stand(&self, ctx: &Context<Self>, term: u64) -> Result<()> {
        self.vote(ctx, term)?;
        ctx.peers(ctx.others()).vote(term).quorum(ctx.node_ids().len() / 2).await?;

        self.leads_in.set(Some(term));
        Ok(())
    }

    #[rpc]
    fn vote(&self, ctx: &Context<Self>, term: u64) -> Result<()> {
        if self.voted_in.get() >= Some(term) {
            return Err(Error::precondition_failed("it has voted"));
        }

        self.voted_in.set(Some(term));
        ctx.storage().put("term", &term)
    }
}

fn are_entries_on_a_majority(cluster: ClusterView<'_>) -> bool {
    // Each one was the last at some time, and no entry is removed.
    cluster.acknowledged("write").next_back().is_none_or(|write| {
        let key = format!("entry {}", write.request_field::<u64>("entry"));
        let copies = cluster.nodes().filter(|node| node.stored::<bool>(&key).is_some());

        2 * copies.count() > cluster.nodes().len()
    })
}

fn has_one_leader_in_each_term(cluster: ClusterView<'_>) -> bool {
    let mut leaders = cluster.memory::<BTreeMap<u64, String>>();

    cluster.states::<Ledger>().all(|(name, node)| {
        node.leads_in.get().is_none_or(|term| leaders.entry(term).or_insert_with(|| name.to_owned()) == name)
    })
}

fn protocol(mistake: Mistake, draw: &mut Draw) -> Protocol {
    let is_about_votes = mistake == Mistake::ForgetsVotes;
    let nodes = if is_about_votes { 2 } else { draw.one_of(&[2, 3]) };

    let facts = Facts {
        tolerates: Tolerated::all(&[DELAYS, LOSSES, &["duplicate", "kill", "pause"]]),
        shown_by: &["kill"],
        shown_within: Some(if is_about_votes {
            Limits::new(2, &["kill", "kill"])
        } else {
            Limits::new(1, &[])
        }),
        ..Facts::new(Role::new("n", nodes), Clients::Load)
    };

    Protocol::new(facts, |is_wrong| {
        let mistake = is_wrong.then_some(mistake);
        using!(
            Simulation::<Ledger>::without_model()
                .config(move |_| mistake)
                .fingerprint(|node| (node.voted_in.get(), node.leads_in.get()))
                .load(move |node, random| {
                    if is_about_votes {
                        node.stand(random.below(2)).into()
                    } else {
                        node.write(random.below(2)).into()
                    }
                })
                .always_in_cluster(
                    "an acknowledged entry is on a majority of disks",
                    are_entries_on_a_majority
                )
                .always_in_cluster("no term ever has two leaders", has_one_leader_in_each_term)
                .eventually_in_cluster("all are up", |cluster| cluster.nodes().all(NodeView::is_up))
                .sometimes_in_cluster("none is down", |cluster| !cluster.nodes().any(NodeView::is_down))
        )
    })
}
