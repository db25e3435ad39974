//! Events of `log` and `tracing`. Loggers are global, so this program runs itself for each that needs its own.

#![allow(clippy::unwrap_used)]

use std::{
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
use test_support::logging;
use tracing::Instrument;

fn main() {
    logging::run(
        play,
        test_support::trials![
            events_of_hooks_and_waiting_handlers_reach_the_log_with_their_spans,
            a_span_that_is_held_while_waiting_stays_with_its_node,
            nodes_that_run_at_the_same_time_keep_their_events_apart,
            a_host_may_pass_log_lines_on_as_events,
            a_program_writes_the_events_of_all_threads_to_stderr,
            rust_log_selects_levels_and_reports_what_it_ignores,
            an_own_logger_and_subscriber_keep_their_events_and_levels,
            an_own_subscriber_can_write_to_the_log_of_the_node,
            a_call_site_that_was_first_reached_outside_of_a_node_still_logs,
        ],
    );
}

const INIT: &str =
    r#"{"src":"c0","dest":"n1","body":{"type":"init","node_id":"n1","node_ids":["n1"],"msg_id":1}}"#;
const SPEAK: &str = r#"{"src":"c1","dest":"n1","body":{"type":"speak"}}"#;

/// Logs as a dependency does, without a context.
fn library(text: &str) {
    log::info!(target: "old", "{text}");
    tracing::info!(target: "new", "{text}");
}

#[derive(Default)]
struct Talker;

#[maelstrom::node]
impl Talker {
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

/// The `main` of a child process.
fn play(role: &str) {
    let own_subscriber = || tracing_subscriber::fmt().without_time().with_writer(std::io::stderr).init();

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
        _ => panic!("there is no role `{role}`"),
    }
}

/// Returns what a child process logs for a handshake and one message.
fn stderr_of(role: &str, rust_log: &str) -> Vec<String> {
    logging::stderr_of(role, rust_log, &format!("{INIT}\n{SPEAK}\n"))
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
