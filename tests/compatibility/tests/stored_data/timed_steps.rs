//! The node whose steps are in the sample `timed-steps`. Each file continues a timed run, without a client for each caller and without
//! faults that are fitted to a short run. Three name a strategy that searches no longer use.

use std::time::Duration;

use maelstrom::Context;
use maelstrom_workbench::{Simulation, checker::Verdict, nemesis::Nemesis};

use crate::samples;

/// A node whose digest depends on the whole run: on the order of messages, on their times, and on the names of clients.
#[derive(Debug, Default, Hash)]
struct Witness {
    digest: u64,
    has_reported: bool,
}

#[maelstrom::node]
impl Witness {
    #[rpc]
    fn write(&mut self, ctx: &Context<Self>) {
        self.note(ctx);
        ctx.peers(ctx.others()).copy();
    }

    #[message]
    fn copy(&mut self, ctx: &Context<Self>) {
        self.note(ctx);
    }

    #[rpc]
    fn report(&self, ctx: &Context<Self>) {
        ctx.peer("n0").tell(self.digest);
    }

    #[message]
    fn tell(&mut self, digest: u64) {
        self.has_reported = digest != 0;
    }

    fn note(&mut self, ctx: &Context<Self>) {
        for byte in format!("{} {:?}", ctx.sender(), ctx.now()).bytes() {
            self.digest = (self.digest * 31 + u64::from(byte)) % 1_000_000_007;
        }
    }
}

fn test() -> Simulation<Witness> {
    Simulation::<Witness>::without_model()
        .nodes(3)
        .load(|node, _| node.write().into())
        .rate(20.0)
        .time_limit(Duration::from_secs(5))
        .nemesis(Nemesis::partitions())
        .always("nobody has reported", |nodes| nodes.iter().all(|node| !node.has_reported))
}

/// The last step has the digest of `n1`, so it is possible only after the same run.
#[test]
fn steps_continue_the_run_that_they_were_saved_from() {
    for strategy in ["plain", "swarm", "lost-message", "rivals", "mixed"] {
        let trace = samples::read("895d0435", &format!("timed-steps/{strategy}.txt"));
        let result = test().in_order(&trace);
        assert_eq!(result.verdict(), Verdict::Invalid, "{strategy}: {result}");

        assert_eq!(result.failure.unwrap().steps, trace.lines().skip(1).collect::<Vec<_>>());
    }
}
