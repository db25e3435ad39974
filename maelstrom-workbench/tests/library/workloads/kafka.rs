//! The `kafka` workload against simulated nodes, correct and wrong.

use std::{collections::BTreeMap, time::Duration};

use maelstrom_workbench::{
    Quirk, Run, Schedule, Simulation, Value,
    checker::Verdict,
    cluster::FINAL_PHASE_LIMIT,
    history::Kind,
    journal::{Cause, EventKind},
    workload::Kafka,
};
use test_support::histories::maelstrom_would;

use super::kafka_nodes::{Logs, Mistake};

fn json(text: &str) -> Value {
    text.parse().unwrap()
}

fn simulation(mistake: Mistake) -> Simulation<Logs> {
    Simulation::<Logs>::new(Kafka::default())
        .config(move |_| mistake)
        .nodes(2)
        .clients_per_node(2)
        .latency(Duration::from_millis(5))
        .rate(100.0)
        .time_limit(Duration::from_secs(20))
}

/// Returns the first invalid run with its explanation.
fn caught(simulation: &Simulation<Logs>) -> (Run, String) {
    let report = simulation.run();
    let run = report.first_failure().expect("the mistake shows").clone();
    assert_eq!(run.verdict(), Verdict::Invalid);
    let text = run.explanations().first().unwrap().clone();
    // The seed reproduces the run.
    let again = simulation.run_seed(run.seed);
    assert_eq!(again.explanations()[0], text);
    (run, text)
}

#[test]
fn correct_logs_are_valid() {
    simulation(Mistake::None).seeds(0..4).run().assert_valid();
}

#[test]
fn a_refused_commit_skips_messages_only_in_maelstrom() {
    let test = simulation(Mistake::RefusesCommits).seeds(0..4);
    test.clone().run().assert_valid();
    assert!(test.run_seed(0).differences().iter().any(|it| it.quirk == Quirk::RefusedCommits));

    let compat = test.maelstrom_compat().run();
    let explanations = compat.first_failure().unwrap().explanations();
    assert!(explanations[0].contains("skip"), "{explanations:?}");
}

#[test]
fn a_run_is_replayed_byte_for_byte() {
    let run = simulation(Mistake::None).run_seed(3);
    let saved: Schedule = run.schedule.to_string().parse().unwrap();
    let again = simulation(Mistake::None).seeds(3..4).schedule(saved).run().runs()[0].clone();
    assert_eq!(again.history, run.history);
}

/// A poll takes two requests: for messages, and to commit their offsets.
#[test]
fn every_request_of_a_client_names_its_operation() {
    let run = simulation(Mistake::None).journal().run_seed(0);
    let mut requests = BTreeMap::new();
    for event in run.journal.iter().filter(|event| event.kind == EventKind::Send) {
        let message = json(&event.line);
        let (src, body) = (message.get("src").unwrap(), message.get("body").unwrap());
        let kind = body.get("type").and_then(Value::as_str).unwrap();
        let is_request = src.as_str().unwrap().starts_with('c') && kind != "init";
        assert_eq!(is_request, matches!(event.cause, Some(Cause::Operation(_))), "{event}");
        if let Some(Cause::Operation(index)) = event.cause {
            let invocation = &run.history.operations()[index];
            assert_eq!(invocation.kind, Kind::Invoke);
            let f = match kind {
                "commit_offsets" => "poll",
                "list_committed_offsets" => "assign",
                _ => kind,
            };
            assert_eq!(invocation.f, f, "{event}");
            requests.entry(index).or_insert_with(Vec::new).push(kind.to_owned());
        }
    }
    assert!(requests.values().any(|kinds| *kinds == ["poll", "commit_offsets"]));
}

#[test]
fn messages_that_are_never_polled_are_found() {
    let (run, text) = caught(&simulation(Mistake::PollsNothing));
    assert!(text.starts_with("the last poll of process ") && text.contains(" (at n1) at "), "{text}");
    assert_eq!(run.check_results[0].1.result()["error-types"], vec!["incomplete-poll"].into());

    let (run, text) = caught(&simulation(Mistake::HidesTheLast));
    assert!(text.starts_with("message ") && text.contains(", was not polled until the end, at "), "{text}");
    let last = run.history.operations().iter().filter(|operation| operation.is_final);
    let times: Vec<u64> = last.filter(|operation| operation.kind == Kind::Invoke).map(|it| it.time).collect();
    let took = Duration::from_nanos(times.last().unwrap() - times[0]);
    assert!(took < FINAL_PHASE_LIMIT && took + Duration::from_secs(1) > FINAL_PHASE_LIMIT, "{took:?}");
    // Each of the four clients polls about every 200 ms.
    assert!((150..250).contains(&times.len()), "{}", times.len());
}

#[test]
#[ignore = "run by `cargo deep-tests`"]
fn deep_a_leader_change_that_loses_acknowledged_messages_is_caught() {
    let (run, text) = caught(&simulation(Mistake::ForgetsWhatIsNotCopied).seeds(0..5));
    let has_type = |word: &str| run.check_results[0].1.result().contains_key(word);
    assert!(has_type("lost-write") && has_type("inconsistent-offsets"), "{text}");
    // The explanation names an offset that was assigned twice: before and after a change.
    assert!(
        text.starts_with("offset ") && text.contains(" (at n0) ") && text.contains(" (at n1) "),
        "{text}"
    );
}

#[test]
fn committed_offsets_that_go_back_are_caught() {
    let (run, text) = caught(&simulation(Mistake::TellsOldCommits).seeds(0..5));
    assert!(text.contains(" had committed offset ") && text.contains("the committed offset was "), "{text}");
    let would = maelstrom_would(&run.check_results[0].1);
    assert_eq!(
        would,
        ["Maelstrom would say valid: it does not look at committed offsets (quirk kafka-commits)"],
        "seed {}",
        run.seed
    );
}
