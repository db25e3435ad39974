//! The clients' timeout and the time to recover, in every mode.

use std::{collections::BTreeSet, time::Duration};

use maelstrom::{Context, ErrorCode};
use maelstrom_workbench::{
    Bounds, Run, Simulation,
    checker::Verdict,
    nemesis::Nemesis,
    workload::{Broadcast, Echo},
};
use test_support::{
    nodes::echo::{Echoer, Replies},
    time::secs,
};

/// Longer than clients wait by default.
const SLOWLY: Replies = Replies::After(secs(7));

/// Passes a value on after a delay.
#[derive(Debug, Hash)]
struct Late {
    delay: Duration,
    seen: BTreeSet<u64>,
}

#[maelstrom::node]
impl Late {
    #[init]
    fn new(delay: Duration) -> Self {
        Self { delay, seen: BTreeSet::new() }
    }

    #[rpc]
    fn topology(&mut self) {}

    #[rpc]
    fn broadcast(&mut self, ctx: &Context<Self>, message: u64) {
        self.seen.insert(message);
        ctx.after(self.delay, LateEvent::PassOn { message });
    }

    #[event]
    fn pass_on(&self, ctx: &Context<Self>, message: u64) {
        ctx.peers(ctx.others()).news(message);
    }

    #[message]
    fn news(&mut self, message: u64) {
        self.seen.insert(message);
    }

    #[rpc(reply(messages))]
    fn read(&self) -> &BTreeSet<u64> {
        &self.seen
    }
}

fn late(delay: Duration) -> Simulation<Late> {
    Simulation::<Late>::new(Broadcast).config(move |_| delay).nodes(2).rate(10.0).time_limit(secs(2))
}

/// Returns how each operation has ended, and after how many milliseconds, rounded down to 50.
fn endings(run: &Run) -> BTreeSet<(&'static str, u64)> {
    let calls = run.history.invocations().map(|(invocation, completion)| (invocation, completion.unwrap()));
    calls
        .map(|(invocation, completion)| {
            (completion.kind.name(), (completion.time - invocation.time) / 50_000_000 * 50)
        })
        .collect()
}

/// Returns the whole seconds between the last operation of the main phase and the first final one.
fn pause_before_final_reads(run: &Run) -> u64 {
    let entries = run.history.operations();
    let first_final = entries.iter().position(|entry| entry.is_final).unwrap();

    (entries[first_final].time - entries[first_final - 1].time) / 1_000_000_000
}

#[test]
fn clients_wait_as_long_as_the_test_says() {
    let slow = || Simulation::<Echoer>::new(Echo).config(|_| SLOWLY).nodes(1).time_limit(secs(20));

    assert_eq!(endings(&slow().run_seed(0)), [("info", 5_000)].into());
    assert_eq!(
        endings(&slow().client_timeout(Duration::from_millis(250)).run_seed(0)),
        [("info", 250)].into()
    );

    let patient = slow().client_timeout(secs(8));
    assert_eq!(endings(&patient.run_seed(0)), [("ok", 7_000)].into());
    patient.find(12).assert_valid();
}

#[test]
fn the_calls_of_a_scenario_wait_as_long() {
    let calling = || {
        Simulation::<Echoer>::without_model().config(|_| SLOWLY).nodes(1).scenario(async |cluster| {
            let error = cluster.client("n0").echo("late".to_owned()).await.err();
            assert_eq!(
                (error.map(|error| error.code()), cluster.now().as_secs()),
                (Some(ErrorCode::Timeout), 2)
            );
            Ok(())
        })
    };

    assert_eq!(calling().client_timeout(secs(2)).run_seed(0).problems, []);
    assert_eq!(calling().run_seed(0).verdict(), Verdict::Invalid);
}

#[test]
fn final_reads_come_after_the_time_to_recover() {
    assert_eq!(pause_before_final_reads(&late(secs(1)).run_seed(0)), 10);

    for seconds in [0, 3, 45] {
        assert_eq!(
            pause_before_final_reads(&late(secs(1)).recovery_time(secs(seconds)).run_seed(0)),
            seconds
        );
    }
}

#[test]
fn a_node_that_needs_longer_is_valid_in_every_mode_once_the_test_says_so() {
    let bounds = Bounds::default().operations(1);
    let patient = late(secs(25)).recovery_time(secs(30));

    assert_eq!(late(secs(25)).run().verdict(), Verdict::Invalid);
    patient.clone().seeds(0..3).run().assert_valid();

    assert_eq!(late(secs(25)).find(12).verdict(), Verdict::Invalid);
    patient.find(12).assert_valid();

    let trace = late(secs(25)).every_order(bounds).failure.unwrap().steps.join("\n");
    patient.every_order(bounds).assert_valid();
    patient.in_order(&trace).assert_valid();
}

#[test]
fn a_short_time_to_recover_holds_in_shrinking_and_in_the_model_checker() {
    let impatient = late(secs(5)).recovery_time(secs(1));
    late(secs(5)).run().assert_valid();

    let shrunk = impatient.shrink(0).unwrap();
    assert_eq!(shrunk.run.schedule.steps.len(), 1);
    assert_eq!(pause_before_final_reads(&shrunk.run), 1);

    let bounds = Bounds::default().operations(1);
    late(secs(5)).every_order(bounds).assert_valid();
    assert_eq!(impatient.every_order(bounds).verdict(), Verdict::Invalid);
}

#[test]
fn liveness_is_checked_after_the_time_to_recover() {
    let agreeing = |time| {
        let test = late(secs(5)).eventually("all agree", |nodes| nodes[0].seen == nodes[1].seen);
        test.recovery_time(time).run_seed(0).problems.len()
    };

    assert_eq!([agreeing(secs(1)), agreeing(secs(6))], [1, 0]);
}

#[test]
fn a_short_time_to_recover_leaves_a_restarted_node_its_time_to_start() {
    let faults = [Nemesis::kills().interval(secs(2)), Nemesis::pauses().interval(secs(30))];
    let test =
        Simulation::<Echoer>::new(Echo).config(|_| SLOWLY).nodes(2).client_timeout(secs(8)).nemeses(faults);
    let test = test.eventually("anything", |_| true).recovery_time(Duration::ZERO);

    for run in test.seeds(0..40).run().runs() {
        assert_eq!(run.problems, [], "seed {}", run.seed);
    }
}

#[test]
fn the_model_checker_says_that_its_clients_do_not_time_out() {
    let test = Simulation::<Late>::new(Broadcast).config(|_| secs(1));
    let test = test.nodes(2).client_timeout(secs(1)).recovery_time(secs(3));
    let result = test.every_order(Bounds::default().operations(1)).to_string();

    assert!(result.contains("ignored      `client_timeout` (for timed runs"), "{result}");
}

#[test]
#[should_panic(expected = "`client_timeout` is zero, so every operation would time out")]
fn a_timeout_of_zero_is_refused() {
    let _ = late(secs(1)).client_timeout(Duration::ZERO);
}

#[test]
#[should_panic(expected = "more than the limit of a week")]
fn an_endless_recovery_is_refused() {
    let _ = late(secs(1)).recovery_time(Duration::MAX);
}
