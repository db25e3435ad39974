//! The traffic of a library, which is one message type with an enum inside, is shown by its variants.

use std::time::Duration;

use maelstrom::Context;
use maelstrom_workbench::{
    Simulation,
    run_report::{ReportData, RunInfo},
    workload::Echo,
};
use serde::{Deserialize, Serialize};

#[derive(Serialize, Deserialize)]
enum Traffic {
    Election { from: u64, msg: Election },
    Heartbeat,
}

#[derive(Serialize, Deserialize)]
enum Election {
    Ask { round: u64 },
    Grant,
}

#[derive(Default)]
struct Wrapper {
    has_won: bool,
}

#[maelstrom::node]
impl Wrapper {
    #[rpc(reply(echo))]
    fn echo(&self, echo: String) -> String {
        echo
    }

    #[every(400ms)]
    fn tick(&self, ctx: &Context<Self>) {
        let others = ctx.peers(ctx.others());
        others.library(Traffic::Election { from: 1, msg: Election::Ask { round: 1 } });
        others.library(Traffic::Heartbeat);
        others.opaque("Snapshot", "CAMQAg");
    }

    #[message]
    fn library(&mut self, ctx: &Context<Self>, m: Traffic) {
        let Traffic::Election { from, msg } = m else { return };
        match msg {
            Election::Ask { .. } => {
                ctx.peer(ctx.sender()).library(Traffic::Election { from, msg: Election::Grant });
            }
            Election::Grant => self.has_won = true,
        }
    }

    #[message]
    fn opaque(&self, kind: &str, bytes: &str) {
        assert_eq!((kind, bytes), ("Snapshot", "CAMQAg"));
    }
}

fn cluster() -> Simulation<Wrapper> {
    Simulation::<Wrapper>::new(Echo).nodes(2).time_limit(Duration::from_secs(2))
}

#[test]
fn a_report_counts_and_labels_messages_by_their_kinds() {
    let data = ReportData::new(&cluster().journal().run_seed(0), RunInfo::new("echo"));

    let mut kinds: Vec<&str> = data.messages.types.iter().map(|counts| &*counts.kind).collect();
    kinds.sort_unstable();
    let inner = ["library/Election/Ask", "library/Election/Grant", "library/Heartbeat", "opaque/Snapshot"];
    assert_eq!(kinds, [["echo", "echo_ok", "init", "init_ok"], inner].concat());

    for counts in &data.messages.types {
        let rows = data.messages.rows().filter(|row| row.kind() == counts.kind);
        assert_eq!(rows.count() as u64, counts.sent, "{}", counts.kind);
    }
}

#[test]
fn the_step_that_violates_an_invariant_is_named_by_its_kind() {
    let run = cluster().always("nobody wins", |nodes| nodes.iter().all(|node| !node.has_won)).run_seed(0);

    let text = &run.problems[0].text;
    assert!(text.contains("handled `library/Election/Grant` from n"), "{text}");
}
