//! Collects the reports of shards, and later cuts its log behind one of them. The event of the cut has that shard as a field.

use std::{collections::BTreeSet, time::Duration};

use maelstrom::{Context, rand::RngExt};
use maelstrom_workbench::Simulation;

use crate::verdicts::{
    coverage::using,
    draw::Draw,
    limits::Limits,
    protocol::{Clients, Facts, Planted, Protocol, Role, Tolerated},
};

pub(super) const PLANTED: &[Planted] = &[
    Planted { mistake: "an event has the last shard", draw: |draw| protocol(Mistake::TakesLast, draw) },
    Planted { mistake: "an event has a random shard", draw: |draw| protocol(Mistake::TakesAny, draw) },
];

const SHARDS: u64 = 2;

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
enum Mistake {
    TakesLast,
    TakesAny,
}

#[derive(Debug, Hash)]
struct Collector {
    mistake: Option<Mistake>,
    reported: BTreeSet<u64>,
    has_cut_wrongly: bool,
}

#[maelstrom::node]
impl Collector {
    #[init]
    fn new(mistake: Option<Mistake>) -> Self {
        Self { mistake, reported: BTreeSet::new(), has_cut_wrongly: false }
    }

    #[rpc]
    fn report(&mut self, ctx: &Context<Self>, shard: u64) {
        self.reported.insert(shard);
        if !self.reported.iter().copied().eq(0..SHARDS) {
            return;
        }

        let highest = match self.mistake {
            None => SHARDS - 1,
            Some(Mistake::TakesLast) => shard,
            Some(Mistake::TakesAny) => ctx.rng().random_range(0..SHARDS),
        };
        let delay =
            Duration::from_millis(if self.mistake.is_some() { 100 } else { ctx.rng().random_range(50..100) });

        self.reported.clear();
        ctx.after(delay, CollectorEvent::Cut { highest });
    }

    #[event]
    fn cut(&mut self, highest: u64) {
        self.has_cut_wrongly |= highest != SHARDS - 1;
    }
}

fn protocol(mistake: Mistake, draw: &mut Draw) -> Protocol {
    let facts = Facts {
        tolerates: Tolerated::all(&[&["kill", "pause", "clock"]]),
        shown_within: Some(Limits::new(2, &[]).timers(1).outcomes(2)),
        ..Facts::new(Role::new("n", draw.one_of(&[1, 2])), Clients::Load)
    };

    Protocol::new(facts, |is_wrong| {
        let mistake = is_wrong.then_some(mistake);
        using!(
            Simulation::<Collector>::without_model()
                .config(move |_| mistake)
                .load(|node, random| node.report(random.below(SHARDS)).into())
                .always("each cut is right", |nodes| nodes.iter().all(|node| !node.has_cut_wrongly))
        )
    })
}
