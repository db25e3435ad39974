//! The schedule of a failure replays it, and the diagnosis says only what is true of it.

use std::{cell::Cell, panic::AssertUnwindSafe, time::Duration};

use maelstrom::{Context, Result};
use maelstrom_workbench::{
    Schedule, Scheduled, Simulation, Step, checker::Verdict, network::Distribution, workload::Echo,
};

#[derive(Debug, Default)]
struct Lease {
    has_expired: Cell<bool>,
    round_trip: Cell<Duration>,
}

#[maelstrom::node]
impl Lease {
    #[rpc(reply(echo))]
    async fn echo(&self, ctx: &Context<Self>, echo: String) -> Result<String> {
        let asked = ctx.unix_time();
        ctx.peers(ctx.others()).ping().all().await?;

        self.round_trip.set(ctx.unix_time().saturating_sub(asked));
        Ok(echo)
    }

    #[rpc]
    fn ping(&self) {}

    #[every(5s)]
    fn expire(&self) {
        self.has_expired.set(true);
    }
}

fn leases() -> Simulation<Lease> {
    Simulation::<Lease>::new(Echo).nodes(3).time_limit(Duration::from_secs(10))
}

fn expiring() -> Simulation<Lease> {
    leases().always("no lease expires", |nodes| nodes.iter().all(|node| !node.has_expired.get()))
}

fn message_of(test: &Simulation<Lease>) -> String {
    let panic = std::panic::catch_unwind(AssertUnwindSafe(|| test.run().assert_valid())).unwrap_err();
    *panic.downcast::<String>().unwrap()
}

#[test]
fn a_schedule_lasts_until_a_timer_causes_the_failure() {
    for seed in 0..10 {
        let run = expiring().run_seed(seed);
        let from_text: Schedule = run.schedule.to_string().parse().unwrap();
        assert_eq!(from_text, run.schedule);

        let replay = expiring().schedule(from_text).run();
        assert_eq!(replay.verdict(), Verdict::Invalid);
        assert_eq!(replay.runs()[0].problems, run.problems);
    }
}

#[test]
fn a_failure_that_a_timer_causes_needs_no_operation() {
    let shrunk = expiring().run().shrink().unwrap();
    assert_eq!(shrunk.reduction.left.operations, 0);

    let reasons = shrunk.run.explanations();
    assert!(
        reasons.len() == 1 && reasons[0].starts_with("the invariant \"no lease expires\""),
        "{reasons:?}"
    );
    assert_eq!(expiring().schedule(shrunk.run.schedule).run().verdict(), Verdict::Invalid);
}

#[test]
fn a_schedule_has_the_latency_that_a_search_has_chosen() {
    // Two hops of 25 ms each. A hold would hardly be that exact.
    let window = Duration::from_millis(50)..Duration::from_millis(53);
    let test = leases().always("it is prompt", move |nodes| {
        !nodes.iter().all(|node| window.contains(&node.round_trip.get()))
    });

    let report = test.find(100);
    let run = report.first_failure().unwrap();
    assert!(run.schedule.to_string().contains("\"latency\": 25000000,"), "{}", run.schedule);

    assert_eq!(test.schedule(run.schedule.clone()).run().runs()[0].problems, run.problems);
}

#[test]
fn a_schedule_brings_its_own_nodes_and_clients() {
    let text = r#"{"seed": 1, "nodes": ["n1", "n4"], "concurrency": 4, "steps": [
        {"time": 0, "worker": 3, "f": "echo", "value": "hello"}
    ]}"#;
    let report = leases().schedule(text.parse().unwrap()).run();

    report.assert_valid();
    assert_eq!(report.runs()[0].schedule, text.parse().unwrap());
}

/// Returns a schedule in which the workers always have a next operation, and the last worker has waited longest.
fn busy_workers(seed: u64) -> Schedule {
    let step = |time: usize| {
        format!(r#"{{"time": {time}, "worker": {}, "f": "echo", "value": "{time}"}}"#, 5 - time % 6)
    };
    let steps = (0..60).map(step).collect::<Vec<_>>().join(",");

    format!(r#"{{"seed": {seed}, "nodes": ["n0", "n1", "n2"], "concurrency": 6, "steps": [{steps}]}}"#)
        .parse()
        .unwrap()
}

#[test]
fn a_replay_repeats_the_order_of_operations_that_began_at_one_instant() {
    // Maelstrom's latencies are whole milliseconds, so several workers become free at once.
    let test =
        leases().maelstrom_compat().latency(Duration::from_millis(2)).distribution(Distribution::Uniform);
    let play = |schedule| test.clone().schedule(schedule).run().runs()[0].clone();
    let worker = |step: &Step| match step.action {
        Scheduled::Op { worker, .. } => worker,
        Scheduled::Fault(_) => unreachable!("there are no faults"),
    };
    let mut reversed_ties = 0;

    for seed in 0..20 {
        let run = play(busy_workers(seed));
        let replay = play(run.schedule.clone());
        assert_eq!(replay.schedule, run.schedule);
        assert_eq!(replay.history, run.history);

        let ties = run.schedule.steps.windows(2).filter(|pair| pair[0].time == pair[1].time);
        reversed_ties += ties.filter(|pair| worker(&pair[0]) > worker(&pair[1])).count();
    }
    assert!(reversed_ties > 0);
}

#[test]
#[should_panic = "the schedule is for the node store0, but this test has only the roles n"]
fn a_schedule_for_another_role_is_refused() {
    let schedule = Schedule { nodes: vec!["store0".to_owned()], concurrency: 1, ..Schedule::default() };
    leases().schedule(schedule).run();
}

#[test]
fn the_diagnosis_can_be_turned_off() {
    let is_shrunk = |message: &str| message.contains("the same failure with");
    assert!(is_shrunk(&message_of(&expiring().diagnosis_time(Duration::from_secs(600)))));

    let brief = message_of(&expiring().diagnosis_time(Duration::ZERO));
    assert!(brief.starts_with("the echo test is invalid with seed 0"), "{brief}");
    assert!(!is_shrunk(&brief) && !brief.contains("diagnosis_time") && brief.contains("report: "), "{brief}");

    let hasty = message_of(&expiring().diagnosis_time(Duration::from_nanos(1)));
    assert!(hasty.contains("the diagnosis ran out of time; `.diagnosis_time(…)` gives it more"), "{hasty}");
}
