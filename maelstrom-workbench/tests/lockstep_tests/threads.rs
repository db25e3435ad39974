//! Programs that wait outside virtual time, as ports of handwritten nodes do.

use std::{env, future, path::Path, process::Stdio, thread, time::Duration};

use maelstrom::{Context, Handle};
use maelstrom_workbench::{
    Run,
    checker::{Options, Verdict},
    cluster::ClusterOptions,
    lockstep,
    workload::Echo,
};

/// A real-time wait that outlasts every test, however busy the machine is.
const REAL_WAIT: Duration = Duration::from_secs(3600);

/// What is left of the handwritten node.
#[derive(Clone, Copy, PartialEq)]
pub(crate) enum Port {
    TimerThread,
    /// A runtime around `run`, whose timer a handler awaits.
    OuterRuntime,
    /// Both kinds of threads, on which no reply depends.
    IdleThreads,
    WrongReply,
}

struct Ported {
    port: Port,
    is_ready: bool,
}

#[maelstrom::node]
impl Ported {
    #[init]
    fn new(ctx: &Context<Self>, port: Port) -> Self {
        if matches!(port, Port::TimerThread | Port::IdleThreads) {
            let injector = ctx.injector();
            thread::spawn(move || {
                thread::sleep(REAL_WAIT);
                let _ = injector.inject(PortedEvent::Tick);
            });
        }

        Self { port, is_ready: port == Port::IdleThreads }
    }

    #[event]
    fn tick(&mut self) {
        self.is_ready = true;
    }

    #[rpc(reply(echo))]
    async fn echo(node: &Handle<Self>, echo: String) -> String {
        if node.with(|node| node.port == Port::OuterRuntime) {
            future::pending::<()>().await;
        }

        if node.with(|node| node.is_ready) { echo } else { String::new() }
    }
}

pub(crate) fn play(port: Port) {
    // This thread stands in for a worker of `#[tokio::main]`, since these tests are built without tokio.
    if matches!(port, Port::OuterRuntime | Port::IdleThreads) {
        thread::spawn(|| thread::sleep(REAL_WAIT));
    }

    maelstrom::run_with::<Ported>(port).unwrap();
}

fn simulate(node: &str) -> Run {
    let arguments = [format!("NODE_UNDER_TEST={node}"), env::current_exe().unwrap().display().to_string()];
    let program = Path::new("/usr/bin/env");
    let options = ClusterOptions::new(["n0"]);

    lockstep::simulate(program, &arguments, Stdio::inherit, options, &Echo, &Options::default()).unwrap()
}

fn warns_of(run: &Run, text: &str) -> bool {
    run.all_warnings().iter().any(|warning| warning.contains(text))
}

pub(crate) fn a_failure_names_a_timer_thread() {
    let run = simulate("timer_thread");

    assert_eq!(run.verdict(), Verdict::Invalid);
    assert!(warns_of(&run, "a timer thread with `#[every]`"), "{:?}", run.warnings);
    assert!(!warns_of(&run, "`#[tokio::main]`"), "{:?}", run.warnings);
}

pub(crate) fn a_failure_names_a_runtime_around_the_node() {
    let run = simulate("outer_runtime");

    assert_ne!(run.verdict(), Verdict::Valid);
    assert_eq!(warns_of(&run, "remove `#[tokio::main]`"), cfg!(target_os = "linux"), "{:?}", run.warnings);
}

pub(crate) fn threads_are_named_only_if_a_program_has_them_and_fails() {
    for (node, verdict) in [("idle_threads", Verdict::Valid), ("wrong_reply", Verdict::Invalid)] {
        let run = simulate(node);

        assert_eq!(run.verdict(), verdict);
        assert!(!warns_of(&run, "`#[every]`"), "{:?}", run.warnings);
    }
}
