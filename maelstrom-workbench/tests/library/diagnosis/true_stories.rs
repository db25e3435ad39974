//! Tests that each line of a failure's story has the right time, and that a message loop is shown with all
//! its messages.

use std::time::Duration;

use maelstrom::Context;
use maelstrom_workbench::{
    __private::StoryExtent,
    Run, Simulation,
    journal::{EventKind, message_kind},
    nemesis::Nemesis,
};

use crate::support::panics::panic_of;

/// `n0` numbers the orders, and `n1` shows the last one that has arrived. The flaw: it compares no numbers. An audit notices that a little later.
#[derive(Debug, Default)]
struct Board {
    orders: u64,
    shown: u64,
    highest: u64,
    is_wrong: bool,
}

#[maelstrom::node]
impl Board {
    #[rpc]
    fn order(&mut self, ctx: &Context<Self>) {
        if ctx.id() == "n0" {
            self.orders += 1;
            ctx.peer("n1").display(self.orders);
        }
    }

    #[message]
    fn display(&mut self, ctx: &Context<Self>, number: u64) {
        (self.shown, self.highest) = (number, self.highest.max(number));
        ctx.after(Duration::from_millis(30), BoardEvent::Audit);
    }

    #[event]
    fn audit(&mut self) {
        self.is_wrong |= self.shown < self.highest;
    }

    #[status]
    fn status(&self) -> String {
        format!("gave {}, shows {}", self.orders, self.shown)
    }
}

fn seconds(run: &Run, time: Duration) -> String {
    format!("{:.3} s", time.saturating_sub(run.history_start).as_secs_f64())
}

/// Returns the numbers of the arrivals and of the statuses in the story of a run, after it has compared them with its record.
fn check_story(run: &Run) -> [usize; 2] {
    let mut counts = [0, 0];

    for line in run.told_steps(StoryExtent::Shrunk) {
        let Some((time, text)) = line.trim().split_once("  ") else { continue };
        let text = text.trim();
        let arrivals =
            run.journal.iter().filter(|it| it.kind == EventKind::Receive && seconds(run, it.time) == time);

        if text.contains("arrived after") {
            assert!(arrivals.clone().any(|it| message_kind(&it.line) == "display"), "{line}");
            counts[0] += 1;
        } else if text.starts_with('[') {
            for group in text.trim_matches(['[', ']']).split("] [") {
                // Only a message changes the status of a board.
                for node in group.split_once(": ").unwrap().0.split(", ") {
                    assert!(
                        arrivals.clone().any(|it| it.line.contains(&format!(r#""dest":"{node}""#))),
                        "{line}"
                    );
                    counts[1] += 1;
                }
            }
        }
    }
    counts
}

#[test]
fn arrivals_and_statuses_have_their_own_times() {
    let test = Simulation::<Board>::without_model()
        .nodes(2)
        .load(|node, _| node.order().into())
        .always("the board is right", |nodes| nodes.iter().all(|node| !node.is_wrong))
        .survives([Nemesis::reordering(), Nemesis::partitions(), Nemesis::pauses(), Nemesis::duplication()])
        .strategy("stragglers");
    let mut counts = [0, 0];

    for seed in (0..2_000).step_by(100) {
        let schedule = test.clone().seeds(seed..seed + 1).find(50).shrink().unwrap().run.schedule;
        let [arrivals, statuses] = check_story(&test.clone().schedule(schedule).journal().run_seed(0));

        counts = [counts[0] + arrivals, counts[1] + statuses];
    }
    assert!(counts[0] >= 10 && counts[1] >= 40, "{counts:?}");
}

/// `n0` hands over a key and then a parcel. The flaw: `n1` forgets the key, so it refuses the parcel, and `n0` begins again.
#[derive(Debug, Default)]
struct Courier {
    has_given_key: bool,
    has_parcel: bool,
}

#[maelstrom::node]
impl Courier {
    #[rpc]
    fn read(&self) {}

    #[every(100ms)]
    fn tick(&self, ctx: &Context<Self>) {
        match (ctx.id().as_str(), self.has_given_key) {
            ("n0", false) => ctx.peer("n1").key(),
            ("n0", true) => ctx.peer("n1").parcel(),
            _ => {}
        }
    }

    #[message]
    fn key(&self, ctx: &Context<Self>) {
        ctx.peer("n0").answer(true);
    }

    #[message]
    fn parcel(&self, ctx: &Context<Self>) {
        ctx.peer("n0").answer(false);
    }

    #[message]
    fn answer(&mut self, accepted: bool) {
        self.has_given_key = accepted;
    }
}

#[test]
fn a_turn_has_both_answers() {
    let report = Simulation::<Courier>::without_model()
        .nodes(2)
        .load(|node, _| node.read().into())
        .time_limit(Duration::from_secs(2))
        .eventually("the parcel arrives", |nodes| nodes.iter().any(|node| node.has_parcel))
        .run();
    let text = panic_of(|| report.assert_valid());

    let has_answer = |value: &str| text.lines().any(|line| line.contains("answer") && line.contains(value));
    assert!(has_answer("true") && has_answer("false"), "{text}");
}
