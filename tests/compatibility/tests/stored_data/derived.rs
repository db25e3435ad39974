//! The node whose derived test saved the sample `derived`. Its `collect` forgets to cancel a timer.
//!
//! Tickets are random, so with another seed only a link finds one. The bug also needs a jump of a week.

use std::time::Duration;

use maelstrom::{Context, DurableMap, DurableTimers, Error, Result};
use maelstrom_workbench::{Schedule, Simulation};

use crate::samples;

const RELEASE: &str = "cd1ec5b1";

#[derive(Clone, Debug, Default)]
struct Cloakroom {
    coats: DurableMap<String, String>,
    deadlines: DurableTimers<String>,
}

#[maelstrom::node(atomic, durable(coats, deadlines(on_due = give_away)))]
impl Cloakroom {
    #[rpc(reply(ticket))]
    fn hand_in(&mut self, ctx: &Context<Self>, coat: String) -> String {
        let ticket = ctx.ulid().to_string();

        self.coats.insert(ticket.clone(), coat);
        self.deadlines.after(ctx, ticket.clone(), Duration::from_secs(7 * 86_400));
        ticket
    }

    #[rpc(reply(coat))]
    fn collect(&mut self, ticket: String) -> Result<String> {
        self.coats.remove(&ticket).ok_or_else(|| Error::key_does_not_exist("no such ticket"))
    }

    #[event]
    fn give_away(&mut self, ticket: String) {
        self.coats.remove(&ticket).expect("the coat is gone");
    }
}

fn test() -> Simulation<Cloakroom> {
    Simulation::<Cloakroom>::derived().values("coat", ["red", "@1/ticket|7"])
}

#[test]
fn a_schedule_keeps_its_links_jumps_and_escapes() {
    let mut lines = Vec::new();

    for file in ["schedule.json", "shrunk.json"] {
        let mut schedule: Schedule = samples::read(RELEASE, &format!("derived/{file}")).parse().unwrap();
        schedule.seed += 1;

        let report = test().schedule(schedule).run();
        let run = &report.runs()[0];
        let has_bug = format!("{:?}", run.problems).contains("the coat is gone");
        let has_text = format!("{:?}", run.history).contains("\"@1/ticket|7\"");

        lines.push(format!(
            "{file}: {:?}, shows the bug: {has_bug}, has the escaped text: {has_text}\n",
            run.verdict()
        ));
    }
    assert_eq!(lines.concat(), samples::read(RELEASE, "derived/expected.txt"));
}
