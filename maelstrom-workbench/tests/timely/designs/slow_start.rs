//! Nodes gossip only in some rounds. They settle within the time of a run, but not within a recovery alone.

use std::{collections::BTreeSet, ops::Range, time::Duration};

use maelstrom::Context;
use maelstrom_workbench::Simulation;

use crate::timely::{protocol::Test, setting::Setting};

const ROUND: Duration = Duration::from_secs(1);

/// A search cuts the main phase of some runs to a tenth of this, so the nodes have to settle in 4 s and the recovery.
const TIME_LIMIT: Duration = Duration::from_secs(40);
/// The first gossip round of a node that starts late: after the 10 s in which a new cluster has to recover.
const LATE_BEGINNING: u32 = 11;
/// The round at which a node stops gossiping: after the time in which a new cluster has to fall silent.
const LATE_END: u32 = 4;

#[derive(Debug, Hash)]
struct Member {
    active_rounds: Range<u32>,
    round_length: Duration,
    round: u32,
    values: BTreeSet<u64>,
}

#[maelstrom::node]
impl Member {
    #[init]
    fn new(ctx: &Context<Self>, settings: (Range<u32>, Duration)) -> Self {
        let (active_rounds, round_length) = settings;
        ctx.after(round_length, MemberEvent::Gossip);
        Self { active_rounds, round_length, round: 0, values: BTreeSet::new() }
    }

    #[rpc]
    fn add(&mut self, value: u64) {
        self.values.insert(value);
    }

    #[event]
    fn gossip(&mut self, ctx: &Context<Self>) {
        if self.active_rounds.contains(&self.round) {
            ctx.peers(ctx.nodes_of("n")).merge(self.values.clone());
        }

        // Counting on would only add states.
        self.round = LATE_BEGINNING.min(self.round + 1);
        ctx.after(self.round_length, MemberEvent::Gossip);
    }

    #[message]
    fn merge(&mut self, values: BTreeSet<u64>) {
        self.values.extend(values);
    }
}

pub(super) fn test_of_liveness(setting: &Setting) -> Box<dyn Test> {
    let round = ROUND * setting.scale;
    let test = Simulation::<Member>::without_model()
        .config(move |_| (LATE_BEGINNING..u32::MAX, round))
        .eventually("all agree", |nodes| nodes.iter().all(|node| node.values == nodes[0].values));

    complete(setting, test)
}

pub(super) fn test_of_silence(setting: &Setting) -> Box<dyn Test> {
    let round = ROUND * setting.scale;
    let test = Simulation::<Member>::without_model()
        .config(move |_| (0..LATE_END, round))
        .falls_silent(round + setting.margin);
    complete(setting, test)
}

fn complete(setting: &Setting, test: Simulation<Member>) -> Box<dyn Test> {
    let test = test.nodes(setting.nodes).rate(1.0 / f64::from(setting.scale));
    setting.complete_lasting(TIME_LIMIT * setting.scale, test, |member, random| member.add(random.below(3)))
}
