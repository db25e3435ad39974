//! Tests that operations which do not work as in tokio are reported by name, with a reference to the guide. The panics are
//! those of the real tokio.

use std::{
    thread,
    time::{Duration, Instant},
};

use maelstrom_deterministic::ClocksAndEntropy;
use maelstrom_workbench::{Simulation, checker::Verdict, workload::Echo};
use tokio::{
    runtime::Handle,
    sync::oneshot,
    task::{self, spawn_blocking},
    time::sleep,
};

use crate::refusals::panic_of;

pub(crate) fn trials() -> Vec<test_support::Trial> {
    test_support::trials![
        a_panic_of_tokio_names_its_cause_in_handlers_and_tasks,
        the_missing_option_is_named,
        a_valid_run_warns_of_its_gap_and_of_no_other,
        a_search_warns_of_the_gap_of_any_run,
        a_failure_names_the_gap,
    ]
}

const GUIDE: &str = "(docs/guide/tokio.md)";
const MOMENT: Duration = Duration::from_millis(5);

#[derive(Clone, Copy, Debug)]
pub(crate) enum Action {
    Listen,
    AwaitSignal,
    RunChild,
    SpawnLocal,
    BlockOn,
    BlockingRecv,
    BlockInPlace,
    Sleep,
    Spawn,
    SleepInClosures(u8),
    SpinInClosure,
    ReadFile,
    JoinThread,
    JoinThreadInClosure,
    AwaitSilentThread,
    PollForSleep,
}

impl Action {
    async fn perform(self) {
        match self {
            Self::Listen => drop(tokio::net::UdpSocket::bind("127.0.0.1:0").await),
            Self::AwaitSignal => drop(tokio::signal::ctrl_c().await),
            Self::RunChild => drop(tokio::process::Command::new("true").status().await),
            Self::SpawnLocal => drop(task::spawn_local(async {})),
            Self::BlockOn => Handle::current().block_on(async {}),
            Self::BlockingRecv => drop(oneshot::channel::<()>().1.blocking_recv()),
            Self::BlockInPlace => task::block_in_place(|| ()),
            Self::Sleep => sleep(MOMENT).await,
            Self::Spawn => drop(tokio::spawn(async {})),
            Self::SleepInClosures(count) => {
                let mut closures = task::JoinSet::new();
                for _ in 0..count {
                    closures.spawn_blocking(|| thread::sleep(MOMENT));
                }
                closures.join_all().await;
            }
            Self::SpinInClosure => {
                let start = Instant::now();
                spawn_blocking(move || while start.elapsed() < MOMENT {}).await.unwrap();
            }
            Self::ReadFile => drop(tokio::fs::read("Cargo.toml").await),
            Self::JoinThread => thread::spawn(|| ()).join().unwrap(),
            Self::JoinThreadInClosure => {
                spawn_blocking(|| thread::spawn(|| ()).join().unwrap()).await.unwrap();
            }
            Self::AwaitSilentThread => {
                let (sender, receiver) = oneshot::channel::<()>();
                let _unsent = thread::spawn(|| sender);
                receiver.await.unwrap();
            }
            Self::PollForSleep => {
                let sleeper = tokio::spawn(sleep(MOMENT));
                while !sleeper.is_finished() {
                    task::yield_now().await;
                }
            }
        }
    }
}

#[derive(Debug)]
pub(crate) struct ActionNode {
    action: Action,
    is_in_task: bool,
}

#[maelstrom::node(tokio)]
impl ActionNode {
    #[init]
    fn new(config: (Action, bool)) -> Self {
        Self { action: config.0, is_in_task: config.1 }
    }

    #[rpc(reply(echo))]
    async fn echo(&self, echo: String) -> String {
        if self.is_in_task {
            tokio::spawn(self.action.perform()).await.unwrap();
        } else {
            self.action.perform().await;
        }
        echo
    }
}

#[derive(Debug)]
struct Forgetful(Action);

#[maelstrom::node]
impl Forgetful {
    #[init]
    fn new(action: Action) -> Self {
        Self(action)
    }

    #[rpc(reply(echo))]
    async fn echo(&self, echo: String) -> String {
        self.0.perform().await;
        echo
    }
}

fn action_simulation(action: Action, is_in_task: bool) -> Simulation<ActionNode> {
    let simulation = Simulation::<ActionNode>::new(Echo).config(move |_| (action, is_in_task));
    simulation.intercept(ClocksAndEntropy).nodes(1).time_limit(Duration::from_secs(1))
}

pub(crate) fn gaps_in(warnings: &[String]) -> Vec<&String> {
    warnings.iter().filter(|warning| warning.ends_with(GUIDE)).collect()
}

fn a_panic_of_tokio_names_its_cause_in_handlers_and_tasks() {
    for (deed, cause) in [
        (Action::Listen, "no sockets"),
        (Action::AwaitSignal, "signals"),
        (Action::RunChild, "child processes"),
        (Action::SpawnLocal, "`ctx.spawn`"),
        (Action::BlockOn, "must not block"),
        (Action::BlockingRecv, "must not block"),
        (Action::BlockInPlace, "must not block"),
    ] {
        for is_in_task in [false, true] {
            let text = action_simulation(deed, is_in_task).run_seed(0).problems.remove(0).text;
            assert!(text.contains(cause) && text.ends_with(GUIDE), "{deed:?}: {text}");
        }
    }
}

fn the_missing_option_is_named() {
    for deed in [Action::Sleep, Action::Spawn, Action::SleepInClosures(1), Action::ReadFile, Action::Listen] {
        let simulation = Simulation::<Forgetful>::new(Echo).config(move |_| deed);

        let text = simulation.time_limit(Duration::from_secs(1)).run_seed(0).problems.remove(0).text;
        assert!(text.ends_with(&format!("`#[maelstrom::node(tokio)]` {GUIDE}")), "{deed:?}: {text}");
    }
}

fn a_valid_run_warns_of_its_gap_and_of_no_other() {
    for (deed, gap) in [
        (Action::Sleep, None),
        (Action::SleepInClosures(64), None),
        (Action::SleepInClosures(65), Some("a node has more waiting closures")),
        (Action::SpinInClosure, Some("a node keeps reading the clock")),
        (Action::ReadFile, Some("a node uses `tokio::fs`")),
        (Action::JoinThread, Some("a node starts a thread")),
        (Action::JoinThreadInClosure, Some("a node starts a thread")),
        (Action::PollForSleep, Some("a node runs tasks or handlers for long without waiting")),
    ] {
        for is_in_task in [false, true] {
            let run = action_simulation(deed, is_in_task).run_seed(0);
            let gaps = gaps_in(&run.warnings);

            assert_eq!(run.verdict(), Verdict::Valid, "{deed:?}: {:?}", run.problems);
            assert_eq!(gaps.len(), usize::from(gap.is_some()), "{deed:?}: {gaps:?}");
            assert!(gap.is_none_or(|gap| gaps[0].starts_with(gap)), "{deed:?}: {gaps:?}");
        }
    }
}

/// Only some of its seeds read a file, and the first does not.
pub(crate) fn seldom_reading() -> Simulation<ActionNode> {
    let action = || if fastrand::u8(..4) == 1 { Action::ReadFile } else { Action::Sleep };
    let simulation = action_simulation(Action::Sleep, false).config(move |_| (action(), false));

    assert!(gaps_in(&simulation.run_seed(0).warnings).is_empty());
    simulation
}

fn a_search_warns_of_the_gap_of_any_run() {
    assert_eq!(gaps_in(&seldom_reading().find(20).runs()[0].warnings).len(), 1);
}

fn a_failure_names_the_gap() {
    let report = action_simulation(Action::AwaitSilentThread, false).diagnosis_time(Duration::ZERO).run();

    let failure = panic_of(|| report.assert_valid());
    assert!(failure.contains("a node starts a thread") && failure.contains(GUIDE), "{failure}");
}
