//! Nodes that pay each other with reliable messages. Once all have arrived, no money is missing.

use maelstrom::{Context, Result};
use maelstrom_workbench::{ClusterView, Simulation};

use crate::verdicts::{
    coverage::using,
    draw::Draw,
    limits::Limits,
    protocol::{Clients, DELAYS, Facts, LOSSES, Planted, Protocol, Role, Tolerated},
};

pub(super) const PLANTED: &[Planted] = &[
    Planted { mistake: "a payment is a plain message", draw: |draw| protocol(Mistake::SendsPlainly, draw) },
    Planted { mistake: "a payment is sent twice", draw: |draw| protocol(Mistake::RepeatsAtRestart, draw) },
];

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
enum Mistake {
    SendsPlainly,
    /// The node sends its payment again at a restart, as if its queue did not survive a kill.
    RepeatsAtRestart,
}

#[derive(Debug, Hash)]
struct Account {
    mistake: Option<Mistake>,
}

#[maelstrom::node]
impl Account {
    #[init]
    fn new(ctx: &Context<Self>, mistake: Option<Mistake>) -> Result<Self> {
        if mistake == Some(Mistake::RepeatsAtRestart) && ctx.storage().contains("paid") {
            ctx.peers(ctx.others().take(1)).credit()?;
        }
        Ok(Self { mistake })
    }

    #[rpc]
    fn pay(&self, ctx: &Context<Self>) -> Result<()> {
        let payee = ctx.others().next().expect("there are several nodes");

        if self.mistake == Some(Mistake::SendsPlainly) {
            ctx.send(payee, &AccountPayload::Credit);
        } else {
            ctx.peer(payee).credit()?;
        }
        count(ctx, "paid")
    }

    #[message(reliable)]
    fn credit(&self, ctx: &Context<Self>) -> Result<()> {
        count(ctx, "received")
    }
}

fn count(ctx: &Context<Account>, key: &str) -> Result<()> {
    let count: u64 = ctx.storage().get(key)?.unwrap_or_default();
    ctx.storage().put(key, &(count + 1))
}

fn total(cluster: ClusterView<'_>, key: &str) -> u64 {
    cluster.nodes().filter_map(|node| node.stored::<u64>(key)).sum()
}

fn protocol(mistake: Mistake, draw: &mut Draw) -> Protocol {
    let (shown_by, shown_within): (&[&str], _) = match mistake {
        Mistake::SendsPlainly => (&["loss", "duplicate", "partition"], Limits::new(1, &["duplicate"])),
        Mistake::RepeatsAtRestart => (&["kill"], Limits::new(1, &["kill"])),
    };

    let facts = Facts {
        tolerates: Tolerated::all(&[DELAYS, LOSSES, &["duplicate", "kill", "pause", "clock", "time-jump"]]),
        shown_by,
        shown_within: Some(shown_within),
        ..Facts::new(Role::new("n", draw.one_of(&[2, 2, 3])), Clients::Load)
    };

    Protocol::new(facts, |is_wrong| {
        let mistake = is_wrong.then_some(mistake);
        using!(
            Simulation::<Account>::without_model()
                .config(move |_| mistake)
                .load(|node, _| node.pay().into())
                .always_in_cluster("no money is made", |cluster| total(cluster, "received")
                    <= total(cluster, "paid"))
                .eventually_in_cluster("none is lost", |cluster| total(cluster, "received")
                    >= total(cluster, "paid"))
        )
    })
}
