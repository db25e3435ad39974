//! Faults with default options break the nodes that they should, also in short runs.

use std::time::Duration;

use maelstrom_workbench::{
    Run, Simulation,
    checker::Verdict,
    nemesis::{FaultKind, Nemesis},
    random::Streams,
    workload::Broadcast,
};
use test_support::{
    fixtures::SendsOnce,
    fragile::{self, LENGTHS},
    time::{ms, secs},
};

fn forgetful() -> Simulation<SendsOnce> {
    Simulation::new(Broadcast).nodes(1).time_limit(secs(20))
}

fn times_of_faults(run: &Run) -> Vec<Duration> {
    run.schedule.steps.iter().filter(|step| step.is_fault()).map(|step| step.time).collect()
}

#[test]
fn each_kind_of_fault_has_a_node_that_is_correct_without_it() {
    let tests = fragile::all();

    for kind in FaultKind::all() {
        assert!(tests.iter().any(|test| test.fault.kind() == kind), "{kind:?}");
    }
    for test in tests {
        assert_eq!(test.without_fault(secs(5), 0..5).verdict(), Verdict::Valid, "{}", test.mistake);
    }
}

#[test]
#[ignore = "run by `cargo deep-tests`"]
fn deep_each_kind_of_fault_breaks_its_node_with_nine_seeds_of_ten() {
    for test in fragile::all() {
        let invalid = LENGTHS.map(|length| test.invalid_runs(length, 0..100));
        assert!(invalid.iter().all(|runs| *runs >= 90), "{}, {}: {invalid:?}", test.fault, test.mistake);
    }
}

#[test]
fn a_kill_comes_when_there_is_something_to_lose() {
    for (length, interval) in [(20, 10), (6, 4)] {
        let test = forgetful().time_limit(secs(length)).nemesis(Nemesis::kills().interval(secs(interval)));
        let report = test.seeds(0..100).run();

        let invalid = report.runs().iter().filter(|run| run.verdict() == Verdict::Invalid).count();
        assert!(invalid >= 95, "{invalid} in {length} s");
    }
}

#[test]
fn faults_of_short_runs_keep_to_their_interval_and_recovery_and_replay() {
    for seed in 0..150 {
        let mut random = Streams::new(seed).stream("test");
        let interval = ms(100 + random.below(3_000));
        let recovery = ms(random.below(3_000));
        let fault = [Nemesis::kills(), Nemesis::pauses(), Nemesis::wrong_clocks()][random.index(3)];

        let test = forgetful().time_limit(interval.mul_f64(0.5 + 6.0 * random.fraction()));
        let test = test.nemesis(fault.interval(interval).recovery(recovery));
        let run = test.run_seed(seed);

        for (index, pair) in times_of_faults(&run).windows(2).enumerate() {
            if index % 2 == 0 {
                assert!(pair[1] <= pair[0] + 2 * interval, "seed {seed}");
            } else if fault.kind() == FaultKind::Kill {
                assert!(pair[1] >= pair[0] + recovery, "seed {seed}");
            }
        }
        assert_eq!(test.schedule(run.schedule.clone()).run().runs()[0].history, run.history, "seed {seed}");
    }
}

#[test]
fn a_fault_begins_at_once_in_a_long_run_and_as_in_maelstrom() {
    for test in [forgetful().time_limit(secs(60)), forgetful().maelstrom_compat()] {
        assert_eq!(times_of_faults(&test.nemesis(Nemesis::kills()).run_seed(0))[0], Duration::ZERO);
    }
}

#[test]
fn steps_of_earlier_releases_continue_a_run_whose_first_kill_came_at_once() {
    let test = forgetful().nemesis(Nemesis::kills()).eventually("the run is shown", |_| false);
    let is_killed_early = |run: &str| {
        let failure = test.in_order(&format!("the {run} of seed 3 is left after 6000000000 ns")).failure;
        failure.unwrap().run.history.operations().iter().any(|entry| entry.f == "kill")
    };

    assert!(is_killed_early("run"));
    assert!(!is_killed_early("short run"));
}
