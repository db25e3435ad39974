//! Events of `log` and `tracing`. Loggers are global, so this program runs itself for each that needs its own.

#![allow(clippy::unwrap_used)]

use std::{
    collections::BTreeSet,
    env,
    io::Write,
    process::{Command, Stdio},
    sync::{Arc, Barrier, mpsc},
    thread,
    time::Duration,
};

use maelstrom::{
    Context,
    engine::{Engine, EngineOptions},
    logging::writer,
    testing::{TestNode, json},
};
use maelstrom_workbench::{
    Bounds, Run, Simulation,
    checker::{Options, Verdict},
    cluster::ClusterOptions,
    lockstep,
    nemesis::Nemesis,
    run_report::{ReportData, RunInfo},
    workload::Broadcast,
};
use tracing::Instrument;

fn main() {
    if let Some(role) = env::args().find_map(|argument| argument.strip_prefix("--role=").map(str::to_owned)) {
        return play(&role);
    }
    if env::var_os("RUST_LOG").is_some() {
        // The tests expect the default level.
        let mut again = Command::new(env::current_exe().unwrap());
        let status = again.args(env::args().skip(1)).env_remove("RUST_LOG").status().unwrap();
        std::process::exit(status.code().unwrap_or(1));
    }
    test_support::run(test_support::trials![
        events_of_hooks_and_waiting_handlers_reach_the_log_with_their_spans,
        a_span_that_is_held_while_waiting_stays_with_its_node,
        nodes_that_run_at_the_same_time_keep_their_events_apart,
        a_host_may_pass_log_lines_on_as_events,
        simulated_events_have_their_node_and_virtual_time_and_are_in_the_report,
        wrong_clocks_do_not_move_log_lines,
        events_of_a_program_in_lock_step_reach_the_run,
        a_program_writes_the_events_of_all_threads_to_stderr,
        rust_log_selects_levels_and_reports_what_it_ignores,
        an_own_logger_and_subscriber_keep_their_events_and_levels,
        an_own_subscriber_can_write_to_the_log_of_the_node,
        a_call_site_that_was_first_reached_outside_of_a_node_still_logs,
        reruns_print_nothing,
    ]);
}

const INIT: &str =
    r#"{"src":"c0","dest":"n1","body":{"type":"init","node_id":"n1","node_ids":["n1"],"msg_id":1}}"#;
const SPEAK: &str = r#"{"src":"c1","dest":"n1","body":{"type":"speak"}}"#;

/// Logs as a dependency does, without a context.
fn library(text: &str) {
    log::info!(target: "old", "{text}");
    tracing::info!(target: "new", "{text}");
}

/// A broadcast node that does not gossip, and so fails in a cluster.
#[derive(Debug, Default)]
struct Talker {
    seen: BTreeSet<u64>,
}

#[maelstrom::node]
impl Talker {
    #[rpc]
    fn topology(&self) {}

    #[rpc]
    fn broadcast(&mut self, ctx: &Context<Self>, message: u64) {
        library(&format!("{} at {:?}", ctx.id(), ctx.now()));
        self.seen.insert(message);
    }

    #[rpc(reply(messages))]
    fn read(&self) -> &BTreeSet<u64> {
        &self.seen
    }

    #[message]
    fn speak(&self) {
        library("handler");
        log::debug!(target: "old::inner", "detail");
        tracing::debug!(target: "new::inner", "detail");
        thread::spawn(|| library("thread")).join().unwrap();
    }

    #[event]
    fn meet(&self, ctx: &Context<Self>, barrier: Arc<Barrier>) {
        barrier.wait();
        library(ctx.id());
        barrier.wait();
    }

    #[rpc]
    fn fail(&self) {
        panic!("as asked");
    }
}

struct Waiter;

#[maelstrom::node]
impl Waiter {
    #[init]
    fn new() -> Self {
        log::warn!("init");
        Waiter
    }

    #[message]
    async fn wait(&self, ctx: &Context<Self>, millis: u64) {
        let work = async {
            ctx.sleep(Duration::from_millis(millis)).await;
            tracing::Span::current().record("done", true);
            tracing::info_span!("inner").in_scope(|| tracing::warn!(by = "clock", "woken"));
            log::info!("after {millis}");
        };
        work.instrument(tracing::info_span!("wait", millis, done = false)).await;
    }

    #[message]
    async fn hold(&self, ctx: &Context<Self>) {
        let _span = tracing::info_span!("held", node = %ctx.id()).entered();
        ctx.sleep(Duration::from_secs(1)).await;
        tracing::info!("woken");
    }

    #[shutdown]
    fn end(&self) {
        tracing::error!("shutdown");
    }
}

struct OwnLogger;

impl log::Log for OwnLogger {
    fn enabled(&self, _: &log::Metadata<'_>) -> bool {
        true
    }

    fn log(&self, record: &log::Record<'_>) {
        eprintln!("own {}", record.args());
    }

    fn flush(&self) {}
}

fn simulation() -> Simulation<Talker> {
    Simulation::new(Broadcast).nodes(3).rate(10.0).time_limit(Duration::from_secs(3))
}

/// The `main` of a child process.
fn play(role: &str) {
    let own_subscriber = || tracing_subscriber::fmt().without_time().with_writer(std::io::stderr).init();
    let panicking = Simulation::<Talker>::without_model()
        .scenario(async |cluster| Ok(cluster.client("n0").fail().await?));

    match role {
        "node" => maelstrom::run::<Talker>().unwrap(),
        "own" => {
            log::set_logger(&OwnLogger).unwrap();
            log::set_max_level(log::LevelFilter::Debug);
            own_subscriber();
            maelstrom::run::<Talker>().unwrap();
        }
        "outside" => {
            let mut node = TestNode::<Talker>::new("n1", ["n1"]);
            library("outside");
            node.receive_line(SPEAK);
            eprintln!("{}", node.logs().join("\n"));
        }
        "runs" => {
            own_subscriber();
            simulation().run_seed(0);
            simulation().run_seed(0);
            panicking.run_seed(0);
        }
        "reruns" => {
            // A subscriber can be installed after nodes have run.
            simulation().run_seed(0);
            own_subscriber();

            let shrunk = simulation().journal().shrink(0).unwrap();
            assert!(shrunk.run.logs.iter().any(|line| line.text.starts_with("INFO new: ")));
            simulation().check_determinism().turning_point(0);
            panicking.shrink(0).unwrap();
            assert_eq!(simulation().nodes(2).every_order(Bounds::default()).verdict(), Verdict::Invalid);
            assert_eq!(simulation().find(3).verdict(), Verdict::Invalid);
        }
        _ => panic!("there is no role `{role}`"),
    }
}

/// Returns the lines that a child process writes to stderr, without their times.
fn stderr_of(role: &str, rust_log: &str) -> Vec<String> {
    let (stdin, mut input) = std::io::pipe().unwrap();
    writeln!(input, "{INIT}\n{SPEAK}").unwrap();
    drop(input);

    let mut command = Command::new(env::current_exe().unwrap());
    command.arg(format!("--role={role}")).env("RUST_LOG", rust_log).env("RUST_BACKTRACE", "0");
    let output = command.stdin(stdin).output().unwrap();
    let stderr = String::from_utf8(output.stderr).unwrap();
    assert!(output.status.success(), "{stderr}");
    assert!(String::from_utf8(output.stdout).unwrap().lines().all(|line| line.contains("init_ok")));

    // On a busy machine any handler may be slow, and the first line of a panic has the id of its thread.
    let lines =
        stderr.lines().filter(|line| !line.contains(" blocked its node ") && !line.starts_with("thread '"));
    lines.map(|line| line.trim_start_matches(|c| "0123456789:. ".contains(c)).to_owned()).collect()
}

fn events_of_hooks_and_waiting_handlers_reach_the_log_with_their_spans() {
    let mut node = TestNode::<Waiter>::new("n1", ["n1"]);
    node.send("n2", json!({"type": "wait", "millis": 20}));
    node.send("n2", json!({"type": "wait", "millis": 10}));
    node.advance(Duration::from_secs(1));
    node.shutdown().unwrap();

    let expected = [
        "WARN logging: init",
        r#"WARN wait{millis=10 done=true}: inner: logging: woken by="clock""#,
        "INFO logging: after 10",
        r#"WARN wait{millis=20 done=true}: inner: logging: woken by="clock""#,
        "INFO logging: after 20",
        "ERROR logging: shutdown",
    ];
    assert_eq!(node.logs(), expected);
}

fn a_span_that_is_held_while_waiting_stays_with_its_node() {
    let ids = ["n1", "n2"];
    let mut nodes = ids.map(|id| TestNode::<Waiter>::new(id, ids));
    for node in &mut nodes {
        node.send("c1", json!({"type": "hold"}));
    }

    for (node, id) in nodes.iter_mut().zip(ids) {
        node.advance(Duration::from_secs(1));
        assert_eq!(node.logs()[1], format!("INFO held{{node={id}}}: logging: woken"));
    }
}

fn nodes_that_run_at_the_same_time_keep_their_events_apart() {
    let barrier = Arc::new(Barrier::new(2));
    thread::scope(|scope| {
        for id in ["n1", "n2"] {
            let barrier = Arc::clone(&barrier);
            scope.spawn(move || {
                let mut node = TestNode::<Talker>::new(id, [id]);
                node.inject(TalkerEvent::Meet { barrier });
                assert_eq!(node.logs(), [format!("INFO old: {id}"), format!("INFO new: {id}")]);
            });
        }
    });
}

fn a_host_may_pass_log_lines_on_as_events() {
    let (sender, lines) = mpsc::channel();
    let options = EngineOptions::new(0).log(move |line| {
        library(&line.text);
        sender.send(line.text.clone()).unwrap();
    });

    Engine::<Waiter>::new((), options).receive(Duration::ZERO, INIT.as_bytes());
    assert_eq!(lines.try_iter().collect::<Vec<_>>(), ["WARN logging: init"]);
}

/// Asserts that each log line has the node and the time that its handler saw.
fn assert_attributed(run: &Run) {
    const EPOCH: Duration = Duration::from_secs(1_704_067_200);

    assert!(run.logs.len() > 4);
    for (line, target) in run.logs.iter().zip(["old", "new"].into_iter().cycle()) {
        let node = line.node.as_ref().unwrap();
        assert_eq!(line.text, format!("INFO {target}: {node} at {:?}", line.time.saturating_sub(EPOCH)));
    }
}

fn simulated_events_have_their_node_and_virtual_time_and_are_in_the_report() {
    for run in simulation().journal().seeds(0..8).run().runs() {
        assert_attributed(run);
        assert_eq!(run.logs, simulation().run_seed(run.seed).logs);

        let report = ReportData::new(run, RunInfo::new("broadcast"));
        assert!(report.logs.iter().map(|entry| &entry.text).eq(run.logs.iter().map(|line| &line.text)));
    }
}

fn wrong_clocks_do_not_move_log_lines() {
    let faults =
        [Nemesis::kills(), Nemesis::wrong_clocks()].map(|fault| fault.interval(Duration::from_secs(1)));
    for run in simulation().time_limit(Duration::from_secs(30)).nemeses(faults).seeds(0..4).run().runs() {
        assert!(!run.logs.is_empty());
        assert!(run.logs.is_sorted_by_key(|line| line.time), "seed {}", run.seed);
    }
}

fn events_of_a_program_in_lock_step_reach_the_run() {
    let program = env::current_exe().unwrap();
    let arguments = ["--role=node".to_owned()];
    let options = ClusterOptions::new(["n0", "n1"]);

    let run =
        lockstep::simulate(&program, &arguments, Stdio::inherit, options, &Broadcast, &Options::default());
    assert_attributed(&run.unwrap());
}

fn a_program_writes_the_events_of_all_threads_to_stderr() {
    let expected =
        ["n1 INFO old: handler", "n1 INFO new: handler", "- INFO old: thread", "- INFO new: thread"];
    assert_eq!(stderr_of("node", ""), expected);
}

fn rust_log_selects_levels_and_reports_what_it_ignores() {
    let lines = stderr_of("node", "WARN, old::inner=debug,old=off,new::inner,new=loud");
    assert!(lines[0].starts_with("ignored `new=loud` in RUST_LOG: "), "{lines:?}");
    assert_eq!(lines[1..], ["n1 DEBUG old::inner: detail", "n1 DEBUG new::inner: detail"]);
}

fn an_own_logger_and_subscriber_keep_their_events_and_levels() {
    let expected = ["own handler", "INFO new: handler", "own detail", "own thread", "INFO new: thread"];
    assert_eq!(stderr_of("own", "off,their[own]=syntax"), expected);
}

fn an_own_subscriber_can_write_to_the_log_of_the_node() {
    let subscriber = tracing_subscriber::fmt().without_time().with_level(false).with_writer(writer).finish();
    let mut node = TestNode::<Talker>::new("n1", ["n1"]);

    tracing::subscriber::with_default(subscriber, || node.receive_line(SPEAK));
    assert_eq!(node.logs(), ["INFO old: handler", "new: handler"]);
}

fn a_call_site_that_was_first_reached_outside_of_a_node_still_logs() {
    assert_eq!(stderr_of("outside", ""), ["INFO old: handler", "INFO new: handler"]);
}

fn reruns_print_nothing() {
    let of_first_runs = stderr_of("runs", "");
    assert!(of_first_runs[0].starts_with("INFO new: "));
    assert!(of_first_runs.contains(&"as asked".to_owned()));

    assert_eq!(stderr_of("reruns", ""), of_first_runs);
}
