//! The protocol whose failures short runs stored in the sample `short-runs`. Its peers take whichever announcement arrives last.

use std::time::Duration;

use maelstrom::Context;
use maelstrom_workbench::{Simulation, checker::Verdict, nemesis::Nemesis};

use crate::samples;

#[derive(Debug, Default)]
struct Follower {
    version: u64,
    highest: u64,
}

#[maelstrom::node]
impl Follower {
    #[rpc(reply(version))]
    fn read(&self) -> u64 {
        self.version
    }

    #[every(300ms)]
    fn advance(&mut self, ctx: &Context<Self>) {
        if ctx.id() == "n0" {
            self.version += 1;
            ctx.peers(ctx.others()).announce(self.version);
        }
    }

    #[message]
    fn announce(&mut self, version: u64) {
        self.version = version;
        self.highest = self.highest.max(version);
    }
}

fn test(may_overtake: bool) -> Simulation<Follower> {
    let test = Simulation::<Follower>::without_model()
        .nodes(2)
        .load(|node, _| node.read().into())
        .time_limit(Duration::from_secs(5))
        .survives([Nemesis::holds()]);

    if may_overtake {
        test.survives([Nemesis::reordering()])
            .always("the bug", |nodes| nodes.iter().all(|node| node.version >= node.highest))
    } else {
        test.always("the bug", |nodes| nodes.len() < 2 || nodes[0].version <= nodes[1].version + 2)
    }
}

#[test]
fn a_held_and_an_overtaken_message_are_replayed() {
    for (folder, may_overtake) in
        [("held", false), ("held/shrunk", false), ("overtaken", true), ("overtaken/shrunk", true)]
    {
        let schedule = samples::read("e0a0b1f3", &format!("short-runs/{folder}/schedule.json"));
        let report = test(may_overtake).schedule(schedule.parse().unwrap()).run();

        assert_eq!(report.verdict(), Verdict::Invalid, "{folder}");
        assert_eq!(report.violated_property(), Some("the bug"), "{folder}");
    }
}
