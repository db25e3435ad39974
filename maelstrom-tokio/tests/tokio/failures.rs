//! Panics and tasks that never wait.

use std::time::Duration;

use maelstrom::Context;
use maelstrom_deterministic::ClocksAndEntropy;
use maelstrom_tokio::Remote;
use maelstrom_workbench::{Simulation, checker::Verdict, nemesis::Nemesis, workload::Echo};

use crate::job::{Job, workers};

pub(crate) fn trials() -> Vec<test_support::Trial> {
    test_support::trials![
        a_panic_of_a_handler_leaves_the_tasks_running,
        a_panic_that_a_handler_catches_is_not_blamed_on_a_task,
        a_run_with_an_awaited_panic_repeats,
        a_panic_after_a_restart_is_found_shrunk_and_replayed,
        a_task_that_never_waits_is_a_livelock,
        a_socket_is_refused,
    ]
}

/// An echo node with a task whose behaviour is set by the node's configuration.
#[derive(Debug)]
pub(crate) struct Scripted;

#[derive(Clone, Copy)]
pub(crate) enum Script {
    PanicAfterRestart,
    Panic,
    Spin,
    Listen,
}

#[maelstrom::node(tokio)]
impl Scripted {
    #[init]
    fn new(ctx: &Context<Self>, script: Script) -> Self {
        tokio::spawn(play(Remote::new(ctx), script));
        Self
    }

    #[rpc(reply(echo))]
    fn echo<'m>(&self, echo: &'m str) -> &'m str {
        echo
    }
}

async fn play(node: Remote<Scripted>, script: Script) {
    let earlier_starts = node.with(|ctx| ctx.storage().append(&())).unwrap();
    tokio::time::sleep(Duration::from_millis(100)).await;

    match script {
        Script::PanicAfterRestart => assert!(earlier_starts == 0, "it was restarted"),
        Script::Panic => panic!("out of luck"),
        Script::Spin => loop {
            tokio::task::yield_now().await;
        },
        Script::Listen => drop(tokio::net::TcpListener::bind("127.0.0.1:0").await),
    }
}

pub(crate) fn scripted(script: Script) -> Simulation<Scripted> {
    let simulation = Simulation::<Scripted>::new(Echo).config(move |_| script).intercept(ClocksAndEntropy);
    simulation.nodes(1).rate(10.0).time_limit(Duration::from_secs(2))
}

fn problems_of(script: Script) -> Vec<String> {
    scripted(script).run_seed(0).problems.into_iter().map(|problem| problem.text).collect()
}

fn a_panic_of_a_handler_leaves_the_tasks_running() {
    let simulation = workers().scenario(async |cluster| {
        let node = cluster.client("n0");
        node.in_handler(Job::Panic).await.unwrap_err();
        Ok(node.in_task(Job::Sleep(1)).await.map(drop)?)
    });

    let problems = simulation.run_seed(0).problems;
    assert_eq!(problems.len(), 1, "{problems:?}");
    assert!(problems[0].text.starts_with("n0 panicked while handling `in_handler`"), "{problems:?}");
}

fn a_panic_that_a_handler_catches_is_not_blamed_on_a_task() {
    let simulation = workers().scenario(async |cluster| {
        let job = Job::Sequence(vec![Job::CaughtPanic, Job::Wake, Job::Blocking]);
        cluster.client("n0").in_handler(job).await?;
        Ok(())
    });

    simulation.run().assert_valid();
}

fn a_panic_after_a_restart_is_found_shrunk_and_replayed() {
    let simulation = scripted(Script::PanicAfterRestart).nodes(3);
    let report = simulation.clone().survives([Nemesis::kills(), Nemesis::partitions()]).find(50);
    let expected = "panicked while running a task of tokio: it was restarted (tests/tokio/failures.rs:";

    let shrunk = report.shrink().expect("the search fails, and its run repeats").run;
    assert_eq!(shrunk.problems.len(), 1, "{:?}", shrunk.problems);
    assert!(shrunk.problems[0].text.contains(expected), "{:?}", shrunk.problems);
    assert!(shrunk.schedule.steps.len() <= 3, "{}", shrunk.schedule);

    let replay = simulation.schedule(shrunk.schedule).run();
    assert_eq!(replay.verdict(), Verdict::Invalid);
    assert_eq!(replay.first_failure().unwrap().problems[0].text, shrunk.problems[0].text);
}

/// The handler would reply with the id of the task.
fn a_run_with_an_awaited_panic_repeats() {
    let simulation = workers().journal().scenario(async |cluster| {
        cluster.client("n0").in_task(Job::Panic).timeout(Duration::from_secs(1)).await.unwrap_err();
        Ok(())
    });

    let (run, again) = (simulation.run_seed(0), simulation.run_seed(0));
    assert_eq!(run.problems.len(), 1, "{:?}", run.problems);
    assert_eq!(run.journal, again.journal);
}

fn a_task_that_never_waits_is_a_livelock() {
    let problems = problems_of(Script::Spin);
    assert!(problems[0].starts_with("livelock: n0"), "{problems:?}");
    assert!(problems[0].contains("`yield_now`") && problems[0].contains("tokio.md"), "{problems:?}");
}

fn a_socket_is_refused() {
    let problems = problems_of(Script::Listen);
    assert!(problems[0].contains("IO is disabled"), "{problems:?}");
}
