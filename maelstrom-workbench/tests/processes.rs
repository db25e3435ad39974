//! Nodes as processes: correct ones pass, incorrect ones are reported, and no process outlives its run.
//!
//! This program runs itself as the nodes, and as a program that hosts nodes.

#![allow(clippy::unwrap_used, clippy::unchecked_time_subtraction)]

mod process_nodes;
mod process_tests;

use std::{
    env, fs,
    io::{BufRead, BufReader, Read},
    panic::{AssertUnwindSafe, catch_unwind},
    path::Path,
    process::{Command, Stdio},
    time::{Duration, Instant},
};

use maelstrom_workbench::{
    __private::DiagnosticKind,
    Quirk, Value,
    checker::{CheckResult, Options, Verdict},
    cluster::{ClusterOptions, RunLimits},
    history::{History, Kind, Process},
    journal::{Cause, Event, EventKind},
    nemesis::{Nemesis, Targets},
    network::{Distribution, Latency},
    process::{Exit, Outcome, Processes},
    random::Stream,
    workload::{Echo, Generator, GeneratorContext, Op, RequestBody, Workload},
};
use rustix::process::{Pid, Signal, kill_process};
use tempfile::TempDir;
use test_support::{processes::assert_gone, time::ms};

use crate::process_tests::{changes, limits, mistakes, startup};

fn main() {
    let arguments: Vec<String> = env::args().collect();
    match arguments.get(1).map(String::as_str) {
        Some("--node") => return process_nodes::run(&arguments[2]),
        Some("--careless") => return process_nodes::careless::run(&arguments[2], &arguments[3]),
        Some("--starting") => return process_nodes::starting::run(&arguments[2]),
        Some("--limited-host") => return limits::host(&arguments[2]),
        Some("--host") => return host(),
        _ => {}
    }
    test_support::processes::heed_keyboard();
    test_support::run(test_support::trials![
        a_correct_node_is_valid_and_ends_with_the_run,
        json_as_other_languages_format_it_is_accepted,
        a_reply_with_an_unknown_field_is_malformed,
        a_wrapper_can_exec_the_node,
        a_wrapper_can_stay_and_leaves_no_process,
        invalid_lines_are_reported_and_the_node_is_still_read,
        an_unknown_dest_makes_the_run_invalid,
        a_spoofed_src_is_a_warning,
        an_unknown_src_makes_the_run_invalid,
        a_late_reply_is_dropped_and_reported_as_a_difference_from_maelstrom,
        a_crash_is_reported_with_status_and_last_lines,
        an_exit_with_status_0_is_a_crash_too,
        a_crash_by_signal_names_the_signal,
        a_run_continues_after_a_crash,
        a_node_that_dies_before_its_handshake_ends_the_run_at_once,
        a_wrong_answer_to_init_ends_the_run,
        a_node_that_does_not_read_delays_only_itself,
        a_node_that_floods_delays_only_itself,
        a_program_that_cannot_be_started_is_an_error,
        latency_and_partitions_apply_between_processes,
        services_answer_processes,
        killed_processes_restart_with_their_stored_data,
        paused_processes_send_nothing_until_resumed,
        without_operations_the_time_limit_still_passes,
        a_run_without_load_is_valid_only_if_the_nodes_did_something,
        a_signal_ends_the_run_and_leaves_no_process,
        a_panic_leaves_no_process,
        a_stalled_host_warns_that_it_fell_behind,
        the_time_of_a_suspension_is_left_out,
        changes::an_upgraded_node_behind_a_wrapper_gets_the_lock_of_its_data,
        changes::a_disk_loss_deletes_nothing_from_before_the_run,
        changes::programs_that_do_not_fit_the_run_are_an_error,
        startup::services_exist_before_the_first_node,
        startup::a_message_waits_until_its_receiver_has_answered_init,
        startup::a_node_can_need_other_nodes_to_answer_init,
        startup::a_node_can_wait_for_another_that_gets_no_processor,
        startup::requests_wait_for_a_restarted_node,
        mistakes::mistakes_in_the_handshake_are_named,
        mistakes::a_wait_for_a_processor_is_no_mistake_in_the_handshake_and_hides_none,
        mistakes::a_crash_at_the_start_is_not_blamed_on_a_busy_machine,
        mistakes::nodes_that_compute_at_their_start_do_not_use_up_its_time,
        mistakes::a_wait_for_a_processor_is_no_mistake_at_a_restart,
        mistakes::a_node_that_the_terminal_has_stopped_is_named_and_not_waited_for,
        mistakes::mistakes_in_writing_lines_are_named,
        mistakes::mistakes_in_addresses_and_ids_are_named,
        mistakes::mistakes_in_handlers_are_named,
        mistakes::a_handler_that_blocks_the_reading_loop_is_named,
        mistakes::an_indented_message_is_one_problem,
        mistakes::a_forwarded_request_is_not_taken_for_a_reply,
        mistakes::a_flood_of_messages_is_warned_of,
        mistakes::mistakes_between_nodes_are_named,
        mistakes::a_wrong_id_is_not_also_taken_for_a_wrong_client,
        mistakes::with_compat_a_mistake_is_only_a_warning,
        mistakes::a_crash_shows_the_beginning_of_a_long_trace,
        limits::endless_output_fits_in_400_mb,
    ]);
}

/// Echo with a different timeout, and optionally a generator that panics.
struct ShortEcho {
    timeout: Duration,
    panics: bool,
}

impl Workload for ShortEcho {
    fn name(&self) -> &'static str {
        "echo"
    }

    fn generator(&self) -> Box<dyn Generator> {
        let panics = self.panics;
        let mut echo = Echo.generator();
        Box::new(move |random: &mut Stream, context: &GeneratorContext| {
            assert!(!panics, "as asked");
            echo.next(random, context, Duration::ZERO)
        })
    }

    fn request(&self, op: &Op) -> RequestBody {
        Echo.request(op)
    }

    fn response(&self, op: &Op, reply: &Value) -> Result<Value, String> {
        Echo.response(op, reply)
    }

    fn check(&self, history: &History, options: &Options) -> CheckResult {
        Echo.check(history, options)
    }

    fn timeout(&self, _latency: &Latency) -> Duration {
        self.timeout
    }
}

/// Options for 0.3 s of echoes, as fast as possible with one client per node.
fn options(nodes: usize) -> ClusterOptions {
    ClusterOptions {
        rate: 500.0,
        time_limit: ms(300),
        journal: true,
        limits: RunLimits::NONE,
        ..ClusterOptions::new((0..nodes).map(|node| format!("n{node}")))
    }
}

/// A temporary directory with the logs of nodes.
struct Logs(TempDir);

impl Logs {
    fn new() -> Self {
        Self(tempfile::tempdir().unwrap())
    }

    fn of(&self, node: &str) -> String {
        fs::read_to_string(self.0.path().join(format!("{node}.log"))).unwrap()
    }

    /// Returns the process ids that nodes and wrappers have logged.
    fn processes(&self) -> Vec<Pid> {
        let files = fs::read_dir(&self.0).unwrap();
        let logs = files.map(|file| fs::read_to_string(file.unwrap().path()).unwrap());
        logs.flat_map(|log| log.lines().filter_map(process_in).collect::<Vec<_>>()).collect()
    }
}

fn process_in(line: &str) -> Option<Pid> {
    Pid::from_raw(line.split_once("process ")?.1.trim().parse().ok()?)
}

fn script(name: &str) -> String {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("process_nodes").join(name).to_str().unwrap().to_owned()
}

fn node<'w>(behaviour: &str, options: ClusterOptions, workload: &'w dyn Workload) -> Processes<'w> {
    Processes::new(env::current_exe().unwrap(), options, workload).arguments(["--node", behaviour])
}

/// Runs nodes of this program with short timeouts, and checks that none of their processes is left.
fn run(behaviour: &str, options: ClusterOptions) -> Outcome {
    run_with_timeout(behaviour, options, ms(100))
}

/// Runs them for as long as this machine takes for several operations.
fn run_several(behaviour: &str, options: ClusterOptions) -> Outcome {
    let attempt = |stretch| run_with_timeout(behaviour, stretched(&options, stretch), ms(500) * stretch);
    long_enough(attempt, has_several)
}

/// Runs one node until it has crashed.
fn run_until_crash(behaviour: &str) -> Outcome {
    run(behaviour, ClusterOptions { time_limit: ms(120_000), ..options(1) })
}

fn run_with_timeout(behaviour: &str, options: ClusterOptions, timeout: Duration) -> Outcome {
    let logs = Logs::new();
    let nodes = options.nodes.len();
    let workload = ShortEcho { timeout, panics: false };
    let outcome = node(behaviour, options, &workload).node_logs(logs.0.path()).run().unwrap();
    let processes = logs.processes();
    assert_eq!(processes.len(), nodes);
    assert_gone(&processes);
    outcome
}

/// Returns the first attempt in which enough has happened, or else the last. A busy machine does less in the same real time, so each
/// is to stretch its times by twice the factor of the one before.
fn long_enough<T>(attempt: impl Fn(u32) -> T, is_enough: impl Fn(&T) -> bool) -> T {
    [1, 2, 4, 8, 16].into_iter().map(&attempt).find(is_enough).unwrap_or_else(|| attempt(32))
}

fn stretched(options: &ClusterOptions, stretch: u32) -> ClusterOptions {
    ClusterOptions { time_limit: options.time_limit * stretch, ..options.clone() }
}

fn has_several(outcome: &Outcome) -> bool {
    count(outcome, Kind::Ok) > 5
}

/// Runs a script with these arguments as each node, for several operations.
fn run_script(nodes: usize, arguments: &[String]) -> Outcome {
    let processes = |stretch| Processes::new("/bin/sh", stretched(&options(nodes), stretch), &Echo);
    long_enough(|stretch| processes(stretch).arguments(arguments).run().unwrap(), has_several)
}

/// Returns the numbers of texts that a node has found in its storage, at each start.
fn found_at_starts(log: &str) -> Vec<usize> {
    log.lines().filter_map(|line| line.split_once("found ")?.1.parse().ok()).collect()
}

/// Whether `n0` has been restarted after several operations.
fn has_recovered((outcome, logs, _): &(Outcome, Logs, TempDir)) -> bool {
    let found = found_at_starts(&logs.of("n0"));
    has_several(outcome) && found.len() > 2 && found.last() > Some(&0)
}

fn problems(outcome: &Outcome) -> Vec<&str> {
    outcome.run.problems.iter().map(|problem| problem.text.as_str()).collect()
}

/// Returns the warnings, without those of a busy machine.
fn warnings(outcome: &Outcome) -> Vec<&str> {
    let kinds = [DiagnosticKind::FellBehind, DiagnosticKind::LateInit, DiagnosticKind::LateSetUp];
    let of_machine =
        kinds.map(|kind| outcome.run.warning(kind).map_or_default(|warning| warning.text.clone()));

    outcome.run.warnings.iter().filter(|text| !of_machine.contains(text)).map(String::as_str).collect()
}

fn count(outcome: &Outcome, kind: Kind) -> usize {
    outcome.run.history.operations().iter().filter(|operation| operation.kind == kind).count()
}

#[track_caller]
fn assert_valid(outcome: &Outcome) {
    assert_eq!(outcome.run.verdict(), Verdict::Valid, "{:?}", outcome.run.explanations());
    assert!(count(outcome, Kind::Ok) > 5, "{}", count(outcome, Kind::Ok));
}

fn a_correct_node_is_valid_and_ends_with_the_run() {
    let attempt = |stretch| {
        let (logs, start) = (Logs::new(), Instant::now());
        let outcome =
            node("", stretched(&options(3), stretch), &Echo).node_logs(logs.0.path()).run().unwrap();
        (outcome, logs, start.elapsed() - ms(300) * stretch)
    };
    let (outcome, logs, overhead) =
        long_enough(attempt, |(outcome, _, overhead)| has_several(outcome) && *overhead < ms(2_000));

    // Starting, stopping and checking take almost no time. A wait would show in each attempt.
    assert!(overhead < ms(2_000), "{overhead:?}");
    assert_valid(&outcome);
    assert!(outcome.crashes.is_empty() && outcome.interrupted.is_none());
    assert!(warnings(&outcome).is_empty() && outcome.run.maelstrom_would.is_empty());
    let is_echo = |event: &&Event| event.kind == EventKind::Send && event.line.contains(r#""type":"echo""#);
    for request in outcome.run.journal.iter().filter(is_echo) {
        let Some(Cause::Operation(index)) = request.cause else { panic!("{request}") };
        let invocation = &outcome.run.history.operations()[index];
        assert!(
            request.line.contains(&format!(r#""echo":{}"#, invocation.value)),
            "{invocation:?}: {request}"
        );
    }
    assert!(logs.of("n2").starts_with("process "));
    assert_gone(&logs.processes());
}

fn json_as_other_languages_format_it_is_accepted() {
    let outcome = run_script(2, &[script("echo.sh")]);
    assert_valid(&outcome);
    let line = &outcome.run.journal.iter().find(|event| event.line.contains("echo_ok")).unwrap().line;
    assert!(line.starts_with(r#"{"id":"#) && line.contains(r#","src":"n"#), "{line}");
    assert!(
        line.contains(r#","body":{"echo":"Please echo "#) && line.ends_with(r#""type":"echo_ok"}}"#),
        "{line}"
    );
}

fn a_reply_with_an_unknown_field_is_malformed() {
    let arguments = [script("echo.sh"), r#","mood":"fine""#.to_owned()];
    let outcome = Processes::new("/bin/sh", options(1), &Echo).arguments(arguments).run().unwrap();
    assert_eq!(count(&outcome, Kind::Ok), 0);
    let operations = outcome.run.history.operations();
    let error = operations.iter().find_map(|operation| operation.error.clone()).unwrap().to_string();
    assert!(error.contains("\"malformed-reply\",\"it has the field `mood`"), "{error}");
}

fn a_wrapper_can_exec_the_node() {
    let own = env::current_exe().unwrap().to_str().unwrap().to_owned();
    let arguments = [script("wrapper_exec.sh"), own, "--node".to_owned(), String::new()];
    let outcome = run_script(1, &arguments);
    assert_valid(&outcome);
}

fn a_wrapper_can_stay_and_leaves_no_process() {
    let own = env::current_exe().unwrap().to_str().unwrap().to_owned();
    let arguments = [script("wrapper.sh"), own, "--node".to_owned(), String::new()];
    let attempt = |stretch| {
        let logs = Logs::new();
        let processes = Processes::new("/bin/sh", stretched(&options(2), stretch), &Echo);
        (processes.arguments(&arguments).node_logs(logs.0.path()).run().unwrap(), logs)
    };
    let (outcome, logs) = long_enough(attempt, |(outcome, _)| has_several(outcome));

    assert_valid(&outcome);
    let processes = logs.processes();
    assert_eq!(processes.len(), 6, "two wrappers, two nodes, and a background process of each wrapper");
    assert_gone(&processes);
}

fn invalid_lines_are_reported_and_the_node_is_still_read() {
    let outcome = run_several("prints to stdout", options(1));
    assert_eq!(outcome.run.verdict(), Verdict::Invalid);
    assert!(count(&outcome, Kind::Ok) > 5);
    let problems = problems(&outcome);
    assert_eq!(
        problems[..3],
        [
            "n0 wrote `got an echo` to stdout, which carries messages only: print to stderr instead",
            "n0 wrote a blank line to stdout, which carries messages only: print to stderr instead, and end each message \
             with exactly one newline",
            "n0 sent a malformed message, `src` is missing; `from` is none of `src`, `dest`, `body` and `id`: name it `src`: \
             {\"from\":\"n0\",\"dest\":\"c0\"} ",
        ]
    );
    assert_eq!(problems.len(), 10);
    assert!(warnings(&outcome)[0].ends_with(" further invalid lines"), "{:?}", outcome.run.warnings);
}

fn an_unknown_dest_makes_the_run_invalid() {
    let outcome = run_several("sends to an unknown node", options(1));
    assert_eq!(outcome.run.verdict(), Verdict::Invalid);
    let expected = r#"n0 sent a message to n99, which does not exist; send to the `src` of a request, one of the `node_ids` of `init`, or a service: {"src":"n0","dest":"n99","body":{}}"#;
    // The keys of the test node's JSON are sorted.
    assert_eq!(problems(&outcome)[0], expected);
    assert!(count(&outcome, Kind::Ok) > 5);
}

fn a_spoofed_src_is_a_warning() {
    let outcome = run_several("spoofs another node", options(2));
    assert_valid(&outcome);
    assert_eq!(
        warnings(&outcome),
        [
            "n0 sent a message with n1 as its `src`, and not with the `node_id` of its `init`",
            "n1 sent a message with n0 as its `src`, and not with the `node_id` of its `init`"
        ]
    );
}

fn an_unknown_src_makes_the_run_invalid() {
    let outcome = run_several("spoofs an unknown node", options(1));
    assert_eq!(outcome.run.verdict(), Verdict::Invalid);
    assert!(
        problems(&outcome)[0]
            .starts_with("n0 sent a message from n99, which does not exist; use the `node_id`")
    );
}

fn a_late_reply_is_dropped_and_reported_as_a_difference_from_maelstrom() {
    let options = ClusterOptions { rate: 5.0, ..options(1) };
    let attempt = |stretch| run("replies late", stretched(&options, stretch));
    let outcome = long_enough(attempt, |outcome| !outcome.run.maelstrom_would.is_empty());

    assert!(outcome.run.problems.is_empty(), "{:?}", outcome.run.problems);
    let would: Vec<_> = outcome.run.maelstrom_would.iter().map(ToString::to_string).collect();
    assert_eq!(would, ["stop listening to n0 when it replies to a client that has timed out (quirk Q-05)"]);
}

fn a_crash_is_reported_with_status_and_last_lines() {
    let outcome = run_until_crash("exits with status 3");
    assert_eq!(outcome.run.verdict(), Verdict::Invalid);
    let [crash] = &outcome.crashes[..] else { panic!("{:?}", outcome.crashes) };
    assert_eq!((crash.node.as_str(), crash.exit), ("n0", Exit::Status(3)));
    assert_eq!(crash.stdout.len(), 32);
    assert!(crash.stdout[31].contains(r#"{"last":39}"#), "{}", crash.stdout[31]);
    assert_eq!(crash.stderr[1..], ["alas"]);
    let text = crash.to_string();
    assert!(
        text.starts_with("Node n0 crashed with exit status 3. Before crashing, it wrote to STDOUT:\n\n{")
    );
    assert!(text.contains("\n\nAnd to STDERR:\n\nprocess "), "{text}");
    assert!(text.contains("\nalas\n\nFull STDERR logs are available in "), "{text}");
    let [problem, end] = problems(&outcome)[..] else { panic!("{:?}", problems(&outcome)) };
    assert!(
        problem.starts_with("Node n0 crashed with exit status 3: alas\nlast on stderr:\n  process "),
        "{problem}"
    );
    assert!(
        problem.contains("{\"last\":39},\"dest\":\"n0\",\"src\":\"n0\"}\nall of its stderr is in "),
        "{problem}"
    );
    assert_eq!(end, "all nodes have crashed, so the run ends");
    // Messages sent before the crash are counted.
    assert!(outcome.run.servers.received >= 40, "{:?}", outcome.run.servers);
}

fn an_exit_with_status_0_is_a_crash_too() {
    let outcome = run_until_crash("exits with status 0");
    assert_eq!(outcome.run.verdict(), Verdict::Invalid);
    assert_eq!(outcome.crashes[0].exit, Exit::Status(0));
}

fn a_crash_by_signal_names_the_signal() {
    let outcome = run_until_crash("aborts");
    assert!(
        problems(&outcome)[0].starts_with("Node n0 crashed with signal 6 (SIGABRT)"),
        "{:?}",
        problems(&outcome)
    );
}

fn a_run_continues_after_a_crash() {
    let outcome = run_several("crashes on n0", options(2));
    assert_eq!(outcome.run.verdict(), Verdict::Invalid);
    assert_eq!(outcome.crashes.len(), 1);
    assert!(count(&outcome, Kind::Ok) > 5);
    assert!(outcome.run.duration >= ms(300));
    // The result of the checker is kept.
    assert_eq!(outcome.run.check_results[0].1.verdict(), Verdict::Valid);
}

fn a_node_that_dies_before_its_handshake_ends_the_run_at_once() {
    let is_prompt = |outcome: &Outcome| outcome.run.duration < Duration::from_secs(5);
    let outcome = long_enough(|_| run("exits on init", options(1)), is_prompt);

    assert!(problems(&outcome)[0].contains("Node n0 crashed with exit status 2"));
    assert!(is_prompt(&outcome));
    assert!(outcome.run.history.is_empty());
}

fn a_wrong_answer_to_init_ends_the_run() {
    for behaviour in ["refuses init", "answers init with another type"] {
        let outcome = run(behaviour, options(1));
        let problems = problems(&outcome);
        assert!(problems[0].starts_with("n0 replied to its `init` with {"), "{problems:?}");
        assert_eq!(problems.len(), 1);
    }
}

fn a_node_that_does_not_read_delays_only_itself() {
    let options = ClusterOptions { time_limit: ms(600), ..options(2) };
    let attempt = |stretch| {
        let workload = ShortEcho { timeout: ms(500) * stretch, panics: false };
        let processes = node("does not read its input", stretched(&options, stretch), &workload);
        processes.input_limit(1 << 17).run().unwrap()
    };
    let outcome = long_enough(attempt, has_several);

    assert_eq!(
        problems(&outcome),
        ["n0 does not read its input: its queue is full, and further messages are dropped"]
    );
    assert!(count(&outcome, Kind::Ok) > 5, "{}", count(&outcome, Kind::Ok));
    assert!(outcome.run.warnings.iter().any(|warning| warning.ends_with("messages for n0 were dropped")));
}

fn a_node_that_floods_delays_only_itself() {
    let options = ClusterOptions { journal: false, time_limit: ms(500), ..options(3) };
    let attempt = |stretch| {
        let workload = ShortEcho { timeout: ms(500) * stretch, panics: false };
        node("floods n1", stretched(&options, stretch), &workload).run().unwrap()
    };
    let served_by_n2 = |outcome: &Outcome| {
        let operations = outcome.run.history.operations().iter();
        operations.filter(|op| op.process == Process::Client(2) && op.kind == Kind::Ok).count()
    };
    let outcome =
        long_enough(attempt, |outcome| served_by_n2(outcome) >= 3 && outcome.run.servers.received > 100);

    assert!(outcome.run.problems.is_empty(), "{:?}", outcome.run.problems);
    // The first echo to n0 starts a flood for n1, and gets no reply. n2 must still be served.
    assert!(served_by_n2(&outcome) >= 3, "{:?}", outcome.run.history);
    assert!(outcome.run.servers.received > 100, "{:?}", outcome.run.servers);
}

fn a_program_that_cannot_be_started_is_an_error() {
    let error = |program: &str| Processes::new(program, options(2), &Echo).run().unwrap_err().to_string();
    let text = error("/no/such/program");
    assert!(text.starts_with("looking for the program /no/such/program: No such file"), "{text}");
    let text = error(&format!("{}/Cargo.toml", env!("CARGO_MANIFEST_DIR")));
    assert!(
        text.contains("starting node n0, ") && text.contains("(is it a file, and executable?)"),
        "{text}"
    );
    let text = error("/tmp");
    assert!(text.contains("(is it a file, and executable?)"), "{text}");
}

fn latency_and_partitions_apply_between_processes() {
    let latency = Latency { mean: ms(20), distribution: Distribution::Constant, hop: Duration::ZERO };
    let options = ClusterOptions {
        latency,
        nemeses: vec![Nemesis::partitions().interval(ms(50))],
        time_limit: ms(600),
        ..options(3)
    };
    let has_gossip = |outcome: &Outcome, kind| {
        outcome.run.journal.iter().any(|event| event.kind == kind && event.line.contains("gossip"))
    };
    let has_both = |outcome: &Outcome| {
        has_gossip(outcome, EventKind::Receive) && has_gossip(outcome, EventKind::Partitioned)
    };
    let attempt = |stretch| run_with_timeout("sends gossip", stretched(&options, stretch), ms(100) * stretch);
    let outcome = long_enough(attempt, |outcome| has_several(outcome) && has_both(outcome));

    assert_valid(&outcome);
    let gossip = || outcome.run.journal.iter().filter(|event| event.line.contains("gossip"));
    let arrived: Vec<_> = gossip().filter(|event| event.kind != EventKind::Send).collect();
    assert!(has_both(&outcome));
    for event in arrived {
        let sent = gossip().find(|sent| sent.kind == EventKind::Send && sent.id == event.id).unwrap();
        assert!(event.time >= sent.time + ms(20), "{sent} {event}");
    }
}

fn services_answer_processes() {
    let outcome = run_several("uses services", options(1));
    assert_valid(&outcome);
    let answers: Vec<&str> = outcome
        .run
        .journal
        .iter()
        .filter(|event| event.kind == EventKind::Receive && event.line.contains(r#""src":"lin-"#))
        .map(|event| event.line.split_once(r#""body":"#).unwrap().1)
        .collect();
    assert_eq!(
        answers[..2],
        [r#"{"type":"write_ok","in_reply_to":1}}"#, r#"{"type":"read_ok","value":[1],"in_reply_to":2}}"#]
    );
    assert!(answers[2].contains(r#""code":10"#) && answers[2].ends_with(r#""in_reply_to":3}}"#));
    assert_eq!(answers[3], r#"{"type":"ts_ok","ts":0,"in_reply_to":null}}"#);
    // `Quirk::SilentServices`: Maelstrom's services do not reply to unknown requests.
    assert!(outcome.run.maelstrom_would.iter().any(|would| would.quirk == Quirk::SilentServices));
}

fn killed_processes_restart_with_their_stored_data() {
    let attempt = |stretch: u32| {
        let (logs, data) = (Logs::new(), tempfile::tempdir().unwrap());
        let kills = Nemesis::kills().interval(ms(60) * stretch).recovery(ms(10) * stretch);
        let nemeses = vec![kills.targets(Targets::All)];
        let options = ClusterOptions { nemeses, time_limit: ms(1_000) * stretch, ..options(2) };

        let workload = ShortEcho { timeout: ms(100) * stretch, panics: false };
        let processes =
            node("persists its log", options, &workload).node_logs(logs.0.path()).data(data.path());
        (processes.run().unwrap(), logs, data)
    };
    let (outcome, logs, data) = long_enough(attempt, has_recovered);

    assert_valid(&outcome);
    assert!(outcome.crashes.is_empty() && warnings(&outcome).is_empty(), "{:?}", outcome.run.warnings);
    let log = fs::read_to_string(logs.0.path().join("n0.log")).unwrap();
    let lives = log.matches("process ").count();
    assert!(lives > 2, "{log}");
    // Each start finds what was stored before it, and all acknowledged texts are stored.
    let found = found_at_starts(&log);
    assert!(found.is_sorted() && found[0] == 0 && found[found.len() - 1] > 0, "{log}");
    let acknowledged = |node: usize| {
        let ok = outcome.run.history.operations().iter().filter(|operation| operation.kind == Kind::Ok);
        ok.filter(|ok| matches!(ok.process, Process::Client(process) if process % 2 == node as u64)).count()
    };
    let stored = fs::read_to_string(data.path().join("n0/storage.wal")).unwrap().matches("append").count();
    assert!(stored >= acknowledged(0), "{stored} {}", acknowledged(0));
    assert_gone(&logs.processes());
}

fn paused_processes_send_nothing_until_resumed() {
    let attempt = |stretch: u32| {
        let nemeses = vec![Nemesis::pauses().interval(ms(100) * stretch).targets(Targets::All)];
        let options = ClusterOptions { nemeses, time_limit: ms(1_000) * stretch, ..options(2) };
        let outcome = run_with_timeout("", options, ms(100) * stretch);

        // A reply that was written before a pause may be read a little after its beginning.
        let (silence, pause) = longest_silence_and_pause(&outcome);
        (outcome, silence + ms(20) * stretch, pause)
    };
    let (outcome, silence, pause) =
        long_enough(attempt, |(outcome, silence, pause)| has_several(outcome) && silence >= pause);

    assert_valid(&outcome);
    assert!(silence >= pause && !pause.is_zero(), "{silence:?} {pause:?}");
}

fn longest_silence_and_pause(outcome: &Outcome) -> (Duration, Duration) {
    let replies: Vec<Duration> = outcome
        .run
        .journal
        .iter()
        .filter(|event| event.kind == EventKind::Send && event.line.contains("echo_ok"))
        .map(|event| event.time)
        .collect();
    let longest = replies.windows(2).map(|pair| pair[1] - pair[0]).max().unwrap_or_default();
    let steps: Vec<Duration> =
        outcome.run.schedule.steps.iter().filter(|step| step.is_fault()).map(|step| step.time).collect();
    let pause = steps.as_chunks::<2>().0.iter().map(|pair| pair[1] - pair[0]).max().unwrap_or_default();
    (longest, pause)
}

fn without_operations_the_time_limit_still_passes() {
    let attempt = |_| run("", ClusterOptions { rate: 0.0, ..options(1) });
    let outcome = long_enough(attempt, |outcome| outcome.run.duration < ms(2_300));

    assert!(outcome.run.problems.is_empty() && outcome.run.history.is_empty());
    assert!((ms(300)..ms(2_300)).contains(&outcome.run.duration), "{:?}", outcome.run.duration);
}

fn a_run_without_load_is_valid_only_if_the_nodes_did_something() {
    let options = ClusterOptions { rate: 0.0, ..options(1) };
    let has_answer = |outcome: &Outcome| outcome.run.journal.iter().any(|event| event.line.contains("ts_ok"));
    let busy = long_enough(|stretch| run("uses services", stretched(&options, stretch)), has_answer);
    let idle = run("", options);

    assert_eq!(idle.run.verdict(), Verdict::Unknown);
    assert_eq!(busy.run.verdict(), Verdict::Valid);
    assert!(busy.run.warning(DiagnosticKind::WithoutLoad).is_some(), "{:?}", warnings(&busy));
}

/// Runs this program as a host, with a time limit of an hour.
fn host() {
    let options = ClusterOptions { time_limit: Duration::from_secs(3600), ..options(2) };
    let outcome = node("", options, &Echo).echo_stderr().run().unwrap();
    println!("{:?}, {:?}, {:?}", outcome.interrupted, outcome.run.verdict(), outcome.run.warnings);
}

#[derive(Debug)]
struct StallsOnce(std::sync::Once);

impl maelstrom_workbench::RunObserver for StallsOnce {
    fn operation(&self, _: &maelstrom_workbench::history::Operation) {
        self.0.call_once(|| std::thread::sleep(ms(1_000)));
    }
}

fn a_stalled_host_warns_that_it_fell_behind() {
    let observer = Some(std::sync::Arc::new(StallsOnce(std::sync::Once::new())) as _);
    let outcome = run("", ClusterOptions { observer, time_limit: ms(2_000), ..options(2) });

    let warning = "the run fell behind, as on an overloaded machine: the workbench was up to ";
    assert!(outcome.run.warnings.iter().any(|text| text.starts_with(warning)), "{:?}", outcome.run.warnings);
}

fn the_time_of_a_suspension_is_left_out() {
    let mut command = Command::new(env::current_exe().unwrap());
    let mut host = command.arg("--host").stdout(Stdio::piped()).stderr(Stdio::piped()).spawn().unwrap();
    let pid = Pid::from_child(&host);

    // The host copies the logs of its nodes, so its run has begun.
    let mut stderr = BufReader::new(host.stderr.take().unwrap());
    stderr.read_line(&mut String::new()).unwrap();

    kill_process(pid, Signal::STOP).unwrap();
    std::thread::sleep(ms(11_000));
    kill_process(pid, Signal::CONT).unwrap();
    kill_process(pid, Signal::INT).unwrap();

    let said = String::from_utf8(host.wait_with_output().unwrap().stdout).unwrap();
    assert!(said.contains("the run was suspended for 1"), "{said}");
    assert!(!said.contains("Invalid") && !said.contains("(SIGINT) after 1"), "{said}");
}

fn a_signal_ends_the_run_and_leaves_no_process() {
    for signal in [Signal::INT, Signal::TERM] {
        let mut host = Command::new(env::current_exe().unwrap())
            .arg("--host")
            .stdout(Stdio::piped())
            .stderr(Stdio::piped())
            .spawn()
            .unwrap();
        let stderr = BufReader::new(host.stderr.take().unwrap());
        let processes: Vec<Pid> =
            stderr.lines().take(2).map(|line| process_in(&line.unwrap()).unwrap()).collect();
        kill_process(Pid::from_child(&host), signal).unwrap();
        let mut said = String::new();
        host.stdout.take().unwrap().read_to_string(&mut said).unwrap();
        assert!(host.wait().unwrap().success());
        assert!(said.starts_with(&format!("Some({}), ", signal.as_raw())), "{said}");
        assert_gone(&processes);
    }
}

fn a_panic_leaves_no_process() {
    let logs = Logs::new();
    let workload = ShortEcho { timeout: ms(100), panics: true };
    let processes = node("", options(2), &workload).node_logs(logs.0.path());
    assert!(catch_unwind(AssertUnwindSafe(|| processes.run())).is_err());
    let processes = logs.processes();
    assert_eq!(processes.len(), 2);
    assert_gone(&processes);
}
