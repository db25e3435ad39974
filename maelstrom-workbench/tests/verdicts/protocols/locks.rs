//! Updates that take a lock at each of two nodes. A request for a taken lock blocks, and no property shows that.

use std::collections::VecDeque;

use maelstrom::{Context, Handle, Later, Reply, Result};
use maelstrom_workbench::Simulation;

use crate::verdicts::{
    coverage::using,
    draw::Draw,
    limits::Limits,
    protocol::{Clients, Facts, Planted, Protocol, Role, Tolerated},
};

pub(super) const PLANTED: &[Planted] = &[
    Planted {
        mistake: "locks are taken in opposite orders",
        draw: |draw| protocol(Mistake::OwnLockFirst, draw),
    },
    Planted { mistake: "an unlock wakes nobody", draw: |draw| protocol(Mistake::WakesNobody, draw) },
];

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Mistake {
    OwnLockFirst,
    WakesNobody,
}

#[derive(Debug)]
struct Shard {
    mistake: Option<Mistake>,
    is_locked: bool,
    queue: VecDeque<Reply<()>>,
}

#[maelstrom::node]
impl Shard {
    #[init]
    fn new(mistake: Option<Mistake>) -> Self {
        Self { mistake, is_locked: false, queue: VecDeque::new() }
    }

    #[rpc]
    async fn update(node: &Handle<Self>, ctx: &Context<Self>) -> Result<()> {
        let is_reversed = ctx.id() == "n1" && node.with(|shard| shard.mistake == Some(Mistake::OwnLockFirst));
        let shards = if is_reversed { ["n1", "n0"] } else { ["n0", "n1"] };

        for shard in shards {
            ctx.peer(shard).lock().await?;
        }
        for shard in shards {
            ctx.peer(shard).unlock();
        }
        Ok(())
    }

    #[rpc]
    fn lock(&mut self, ctx: &Context<Self>) -> Later<()> {
        let (reply, later) = ctx.later();

        if std::mem::replace(&mut self.is_locked, true) {
            self.queue.push_back(reply);
        } else {
            reply.send(());
        }
        later
    }

    #[message]
    fn unlock(&mut self) {
        self.is_locked = !self.queue.is_empty() && self.mistake != Some(Mistake::WakesNobody);

        if self.is_locked {
            self.queue.pop_front().expect("it is not empty").send(());
        }
    }
}

fn protocol(mistake: Mistake, draw: &mut Draw) -> Protocol {
    let facts = Facts {
        tolerates: Tolerated::all(&[&["clock"]]),
        needs_bounded_delays: true,
        shown_within: Some(Limits::new(2, &[])),
        ..Facts::new(Role::new("n", 2), Clients::Scenario)
    };
    // A client gives up before the calls between nodes do, or after them.
    let patience = draw.millis(&[700, 6_000]);

    Protocol::new(facts, |is_wrong| {
        let mut test =
            using!(Simulation::<Shard>::without_model().config(move |_| is_wrong.then_some(mistake)));

        for node in ["n0", "n1"] {
            test = test.scenario(async move |cluster| {
                assert!(cluster.client(node).update().timeout(patience).await.is_ok(), "it is stuck");
                Ok(())
            });
        }
        test
    })
}
