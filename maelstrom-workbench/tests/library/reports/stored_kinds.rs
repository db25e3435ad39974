//! `results.json` stores the kind of each diagnostic, so that no reader has to infer it from a sentence.

use std::time::Duration;

use maelstrom_workbench::{
    __private::{DiagnosticKind, Limit, TimerState, results::stored_run},
    Diagnostic, Run, Schedule, Severity, Simulation, Value,
    checker::Verdict,
    history::History,
    results::results,
    run_report::RunInfo,
    workload::Echo,
};

#[derive(Default)]
struct Echoing;

#[maelstrom::node]
impl Echoing {
    #[rpc(reply(echo))]
    fn echo(&self, echo: String) -> String {
        echo + "!"
    }
}

fn read(results: &Value) -> Run {
    stored_run(results, History::new(), Schedule::default())
}

fn kinds(run: &Run) -> Vec<(&'static str, Severity)> {
    run.diagnostics().map(|diagnostic| (diagnostic.kind_name(), diagnostic.severity)).collect()
}

#[test]
fn kinds_are_read_back_whatever_their_texts() {
    let handshake = DiagnosticKind::Handshake { reply_type: "init_ok".into(), is_timeout: true };
    let timer = DiagnosticKind::Timer { event: "expire".into(), state: TimerState::NeverRan, seed: u64::MAX };
    let problems = [
        DiagnosticKind::Crash,
        DiagnosticKind::Limit(Limit::ScenarioTime),
        DiagnosticKind::Property("one leader".into()),
        handshake,
    ];
    let warnings = [DiagnosticKind::Gap, DiagnosticKind::Remark, DiagnosticKind::OneWayChange, timer];

    // In a folder without kinds, these texts would stand for other kinds.
    let mut run = Run::default();
    run.problems.extend(problems.map(|kind| Diagnostic::new(kind, "memory limit exceeded")));
    run.warn(warnings.map(|kind| Diagnostic::new(kind, "the run fell behind")));

    let results = results(&run, None, &RunInfo::default());
    assert_eq!(
        results.get("reason-kinds").unwrap().to_string(),
        r#"["crash","handshake","limit","property"]"#
    );

    let stored = read(&results.to_string().parse().unwrap());
    assert_eq!(Vec::from_iter(stored.diagnostics()), Vec::from_iter(run.diagnostics()));
    assert_eq!(stored.warnings, ["the run fell behind"; 3]);
}

#[test]
fn the_kinds_in_a_folder_of_another_release_are_inferred() {
    let results = r#"{
        "problems": [
            {"time": 5, "text": "memory limit exceeded"},
            {"time": 6, "text": "n0 has a new kind of problem", "kind": "of-a-later-release", "detail": 3}
        ],
        "during-run": {"warnings": ["the run fell behind", "something else"]}
    }"#;
    let stored = read(&results.parse().unwrap());

    let (invalid, warning) = (Severity::Invalid, Severity::Warning);
    assert_eq!(
        kinds(&stored),
        [("limit", invalid), ("untyped", invalid), ("fell-behind", warning), ("remark", warning)]
    );
    assert_eq!(stored.verdict(), Verdict::Invalid);
}

#[test]
fn the_most_severe_diagnostic_is_the_verdict() {
    let run_for = |time| Simulation::<Echoing>::new(Echo).time_limit(time).run_seed(0);
    let most_severe = |run: &Run| kinds(run).into_iter().max_by_key(|(_, severity)| *severity);

    let wrong = run_for(Duration::from_secs(2));
    assert_eq!(
        (wrong.verdict(), most_severe(&wrong)),
        (Verdict::Invalid, Some(("anomaly", Severity::Invalid)))
    );

    let empty = run_for(Duration::ZERO);
    assert_eq!(
        (empty.verdict(), most_severe(&empty)),
        (Verdict::Unknown, Some(("no-operations", Severity::Unknown)))
    );
}
