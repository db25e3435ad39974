//! The register of Attiya, Bar-Noy and Dolev. Coordinators call a quorum of three durable replicas, which have two versions.

use maelstrom::{Context, Error, Result};
use maelstrom_workbench::Simulation;

use crate::verdicts::{
    coverage::using,
    draw::Draw,
    limits::Limits,
    protocol::{Clients, DELAYS, Facts, LOSSES, Planted, Protocol, Role, Tolerated},
};

pub(super) const PLANTED: &[Planted] = &[
    Planted {
        mistake: "a register's quorums do not overlap",
        draw: |draw| protocol(Mistake::SmallQuorums, draw),
    },
    Planted {
        mistake: "a register answers before it stores",
        draw: |draw| protocol(Mistake::AnswersEarly, draw),
    },
];

const REPLICAS: usize = 3;
const QUORUM: usize = 2;

/// The number of a write, and its value.
type Numbered = (u64, u64);

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
enum Mistake {
    SmallQuorums,
    AnswersEarly,
}

#[derive(Debug, Hash)]
struct Coordinator {
    mistake: Option<Mistake>,
}

#[derive(Debug)]
struct Replica {
    newest: Numbered,
}

/// A replica that keeps nothing in memory.
#[derive(Debug, Default, Hash)]
struct LeanReplica;

#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
struct Model {
    value: u64,
}

#[maelstrom::node]
impl Coordinator {
    #[init]
    fn new(mistake: Option<Mistake>) -> Self {
        Self { mistake }
    }

    #[rpc]
    async fn write(&self, ctx: &Context<Self>, value: u64) -> Result<()> {
        if self.mistake == Some(Mistake::AnswersEarly) {
            ctx.spawn(async move |node, ctx| node.replace(&ctx, value).await);
            return Ok(());
        }
        self.replace(ctx, value).await
    }

    #[rpc(reply(value))]
    async fn read(&self, ctx: &Context<Self>) -> Result<u64> {
        let newest = self.find(ctx).await?;

        self.keep(ctx, newest).await?;
        Ok(newest.1)
    }

    /// Every replica refuses this, and rightly so.
    #[rpc]
    async fn unlock(&self, ctx: &Context<Self>) -> Result<()> {
        ctx.peers_as::<Replica>(ctx.nodes_of("replica")).unlock().all().await.map(drop)
    }

    async fn replace(&self, ctx: &Context<Self>, value: u64) -> Result<()> {
        let (number, _) = self.find(ctx).await?;
        self.keep(ctx, (number + 1, value)).await
    }

    async fn find(&self, ctx: &Context<Self>) -> Result<Numbered> {
        let replies = ctx.peers_as::<Replica>(ctx.nodes_of("replica")).newest().quorum(self.quorum()).await?;
        Ok(replies.into_iter().map(|(_, newest)| newest).max().unwrap_or_default())
    }

    async fn keep(&self, ctx: &Context<Self>, newest: Numbered) -> Result<()> {
        ctx.peers_as::<Replica>(ctx.nodes_of("replica")).store(newest).quorum(self.quorum()).await.map(drop)
    }

    fn quorum(&self) -> usize {
        if self.mistake == Some(Mistake::SmallQuorums) { 1 } else { QUORUM }
    }
}

#[maelstrom::node]
impl Replica {
    #[init]
    fn new(ctx: &Context<Self>) -> Result<Self> {
        Ok(Self { newest: ctx.storage().get("newest")?.unwrap_or_default() })
    }

    #[rpc(reply(newest))]
    fn newest(&self) -> Numbered {
        self.newest
    }

    #[rpc]
    fn store(&mut self, ctx: &Context<Self>, newest: Numbered) -> Result<()> {
        self.newest = self.newest.max(newest);
        ctx.storage().put("newest", &self.newest)
    }

    #[rpc]
    fn unlock(&self) -> Result<()> {
        Err(not_locked())
    }
}

#[maelstrom::node]
impl LeanReplica {
    #[rpc(reply(newest))]
    fn newest(&self, ctx: &Context<Self>) -> Result<Numbered> {
        Ok(ctx.storage().get("newest")?.unwrap_or_default())
    }

    #[rpc]
    fn store(&self, ctx: &Context<Self>, newest: Numbered) -> Result<()> {
        ctx.storage().put("newest", &self.newest(ctx)?.max(newest))
    }

    #[rpc]
    fn unlock(&self) -> Result<()> {
        Err(not_locked())
    }
}

#[maelstrom::node]
impl Model {
    #[rpc]
    fn write(&mut self, value: u64) {
        self.value = value;
    }

    #[rpc(reply(value))]
    fn read(&self) -> u64 {
        self.value
    }

    #[rpc]
    fn unlock(&self) -> Result<()> {
        Err(not_locked())
    }
}

fn not_locked() -> Error {
    Error::precondition_failed("it is not locked")
}

fn protocol(mistake: Mistake, draw: &mut Draw) -> Protocol {
    let kinds_of_calls = draw.one_of(&[2, 2, 3]);
    let has_properties = draw.one_in(2);

    let mut facts = Facts {
        tolerates: Tolerated::all(&[DELAYS, LOSSES, &["duplicate", "kill", "pause", "upgrade", "downgrade"]]),
        shown_by: &["loss", "hold", "reorder"],
        shown_within: Some(Limits::new(2, &[])),
        ..Facts::new(Role::new("n", draw.one_of(&[1, 2])), Clients::Load)
    };
    facts.roles.push(Role { versions: 2, ..Role::new("replica", REPLICAS) });
    facts.tolerates.push(Tolerated::any("disk-loss").at("n"));

    Protocol::new(facts, |is_wrong| {
        let mistake = is_wrong.then_some(mistake);
        let simulation = using!(
            Simulation::<Coordinator>::model::<Model>()
                .config(move |_| mistake)
                .role::<Replica>("replica", REPLICAS)
                .upgrade::<Replica, LeanReplica>()
                .fingerprint_of(|replica: &Replica| replica.newest)
                .load(move |node, random| match random.below(kinds_of_calls) {
                    0 => node.write(1 + random.below(2)).into(),
                    1 => node.read().into(),
                    _ => node.unlock().into(),
                })
        );

        if has_properties { with_properties(simulation) } else { simulation }
    })
}

fn with_properties(simulation: Simulation<Coordinator>) -> Simulation<Coordinator> {
    using!(
        simulation
            .always_across("no value is invented", |nodes| {
                nodes.of::<Replica>().iter().all(|replica| replica.newest.1 <= 2)
            })
            .sometimes_across("a replica is up", |nodes| !nodes.of::<Replica>().is_empty())
    )
}
