//! Other processes: a second test, a program in lock step, and a program in real time.

use std::{
    env,
    fmt::Write as _,
    io::Write as _,
    process::{Command, Stdio},
    time::Duration,
};

use maelstrom_deterministic::ClocksAndEntropy;
use maelstrom_workbench::{
    checker::Options, cluster::ClusterOptions, lockstep, network::SIMULATED_HOP, workload::Echo,
};

use super::{
    nodes::{CLOCKS, Sampler, all_sources, any_two, faults, logged, samplers},
    thread_locals,
};

pub(super) fn trials() -> Vec<test_support::Trial> {
    test_support::trials![
        a_seed_gives_the_same_journal_in_another_process,
        a_program_in_lock_step_makes_the_same_run_as_its_node_in_process,
        a_program_in_real_time_gets_the_systems_answers,
        a_panic_is_printed_by_the_run_but_not_by_its_reruns,
        printing_events_and_backtraces_does_not_shift_what_nodes_get,
    ]
}

pub(crate) fn play(role: &str) {
    match role {
        "journals" => print!("{}", journals()),
        "node" => maelstrom_deterministic::run_with::<Sampler>(all_sources).unwrap(),
        "clock" => maelstrom_deterministic::run_with::<Sampler>(CLOCKS[1].1).unwrap(),
        "panics" => panic_in_a_run_and_in_a_search(),
        "noise" => make_noise_in_a_run_but_not_in_its_rerun(),
        "sharing" => thread_locals::share_a_pointer_with_main(),
        _ => panic!("there is no role {role}"),
    }
}

fn panic_in_a_run_and_in_a_search() {
    let simulation = samplers(|| panic!("out of luck")).nodes(1).intercept(ClocksAndEntropy);
    let problems = simulation.run_seed(0).problems;
    assert!(problems[0].text.contains("out of luck"), "{problems:?}");

    eprintln!("reruns");
    assert!(simulation.find(1).first_failure().is_some());
}

fn make_noise_in_a_run_but_not_in_its_rerun() {
    let source = || {
        tracing::warn_span!("span", field = 1).in_scope(|| tracing::warn!("an event of a node"));
        let _ = std::panic::catch_unwind(|| panic!("a panic of a node"));
        all_sources()
    };
    let simulation = samplers(source).intercept(ClocksAndEntropy).check_determinism();

    let subscriber = tracing_subscriber::fmt().with_writer(std::io::stderr).finish();
    let run = tracing::subscriber::with_default(subscriber, || simulation.run_seed(0));
    assert!(run.problems.is_empty(), "{:?}", run.problems);
}

/// Returns the stdout and the stderr of this program in a role.
fn output_of(role: &str, input: &str) -> (String, String) {
    let (stdin, mut writer) = std::io::pipe().unwrap();
    writer.write_all(input.as_bytes()).unwrap();
    drop(writer);

    let mut command = Command::new(env::current_exe().unwrap());
    command.arg(format!("--role={role}")).env("RUST_BACKTRACE", "1");
    let output = command.stdin(stdin).output().unwrap();
    let stderr = String::from_utf8(output.stderr).unwrap();
    assert!(output.status.success(), "{stderr}");

    (String::from_utf8(output.stdout).unwrap(), stderr)
}

fn journals() -> String {
    let runs =
        [samplers(all_sources).intercept(ClocksAndEntropy).run_seed(4), any_two().journal().run_seed(4)];

    let mut text = String::new();
    for event in runs.iter().flat_map(|run| &run.journal) {
        writeln!(text, "{event:?}").unwrap();
    }
    text
}

fn a_seed_gives_the_same_journal_in_another_process() {
    let here = journals();

    assert!(here.lines().count() > 200);
    assert_eq!(here, output_of("journals", "").0);
}

fn a_program_in_lock_step_makes_the_same_run_as_its_node_in_process() {
    let mut options = ClusterOptions {
        seed: 4,
        time_limit: Duration::from_secs(3),
        nemeses: faults().to_vec(),
        journal: true,
        ..ClusterOptions::new(["n0", "n1", "n2"].map(str::to_owned))
    };
    options.latency.hop = SIMULATED_HOP;

    let program = env::current_exe().unwrap();
    let args = ["--role=node".to_owned()];
    let run =
        lockstep::simulate(&program, &args, Stdio::inherit, options, &Echo, &Options::default()).unwrap();
    let in_process = samplers(all_sources).intercept(ClocksAndEntropy).run_seed(4);

    assert!(run.journal.iter().filter(|event| event.line.contains(r#""init""#)).count() > 6, "no restart");
    assert_eq!(logged(&run), logged(&in_process));
    assert_eq!(run.journal, in_process.journal);
}

fn a_program_in_real_time_gets_the_systems_answers() {
    let init =
        r#"{"src":"c1","dest":"n0","body":{"type":"init","msg_id":1,"node_id":"n0","node_ids":["n0"]}}"#;
    let time_in = |log: &str| log[log.find("SystemTime").unwrap()..].lines().next().unwrap().to_owned();

    // Texts of equal length up to the seconds compare like them.
    let seconds = |text: String| text[..text.find(',').unwrap()].to_owned();
    let before = seconds(CLOCKS[1].1());
    let seen = seconds(time_in(&output_of("clock", &format!("{init}\n")).1));
    let after = seconds(CLOCKS[1].1());

    assert!(before <= seen && seen <= after, "{before}, {seen}, {after}");
}

fn a_panic_is_printed_by_the_run_but_not_by_its_reruns() {
    let (_, stderr) = output_of("panics", "");
    let (run, reruns) = stderr.split_once("reruns\n").unwrap();

    assert!(run.contains("out of luck"), "{stderr}");
    assert_eq!(reruns, "");
}

fn printing_events_and_backtraces_does_not_shift_what_nodes_get() {
    let (_, stderr) = output_of("noise", "");

    for expected in ["an event of a node", "a panic of a node", "stack backtrace"] {
        assert!(stderr.contains(expected), "{stderr}");
    }
}
