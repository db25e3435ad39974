//! `Remote`, and the places in which tokio's context is entered.

use std::{
    fmt::Debug,
    panic::{RefUnwindSafe, UnwindSafe},
    rc::Rc,
    sync::{Arc, Mutex},
    time::Duration,
};

use maelstrom::{Context, Error, Handle, Part, Result};
use maelstrom_deterministic::ClocksAndEntropy;
use maelstrom_tokio::{Remote, RemoteCall};
use maelstrom_workbench::Simulation;
use tokio::time::sleep;

pub(crate) fn trials() -> Vec<test_support::Trial> {
    test_support::trials![
        each_part_has_its_own_remote_and_brings_tokio_to_its_owner,
        a_task_reaches_the_fields_and_both_are_dropped_within_tokio,
        a_remote_on_a_blocking_thread_says_where_it_works,
    ]
}

/// Any task can hold both types, whatever their parameters are.
const _: () = {
    const fn is_shareable<T: Send + Sync + Unpin + UnwindSafe + RefUnwindSafe + Debug>() {}

    is_shareable::<Remote<maelstrom::testing::Participant>>();
    is_shareable::<RemoteCall<Rc<()>>>();
};

const MOMENT: Duration = Duration::from_millis(10);

/// Counts in its storage.
#[derive(Debug)]
struct Counter(Remote<Self>);

#[maelstrom::node(tokio)]
impl Counter {
    /// Starts the node, after waiting for a timer, a task and a service.
    #[init]
    async fn new(ctx: &Context<Self>) -> Result<Self> {
        sleep(MOMENT).await;

        let node = Remote::new(ctx);
        let write = node.call(|ctx| ctx.lin_kv().write("started", true));
        tokio::spawn(write).await.map_err(Error::crash)??;
        Ok(Self(node))
    }

    #[rpc(reply(count))]
    async fn count(&self) -> Result<u64> {
        let node = self.0.clone();
        tokio::spawn(async move { node.with(|ctx| ctx.storage().append(&())) }).await.map_err(Error::crash)?
    }

    #[rpc]
    async fn count_blocking(&self) {
        let node = self.0.clone();
        let _ = tokio::task::spawn_blocking(move || node.with(|ctx| ctx.storage().append(&()))).await;
    }
}

#[derive(Debug, Default)]
struct Pair {
    left: Part<Counter>,
    right: Part<Counter>,
}

#[maelstrom::node(parts(left: Counter as "left.", right: Counter as "right."))]
impl Pair {}

fn each_part_has_its_own_remote_and_brings_tokio_to_its_owner() {
    let simulation =
        Simulation::<Pair>::without_model().intercept(ClocksAndEntropy).scenario(async |cluster| {
            let node = cluster.client("n0");
            let counts =
                [node.left().count().await?, node.left().count().await?, node.right().count().await?];

            assert_eq!(counts, [0, 1, 0]);
            Ok(())
        });

    simulation.run().assert_valid();
}

fn a_remote_on_a_blocking_thread_says_where_it_works() {
    let simulation = Simulation::<Counter>::without_model().intercept(ClocksAndEntropy);
    let run =
        simulation.scenario(async |cluster| Ok(cluster.client("n0").count_blocking().await?)).run_seed(0);

    let expected =
        "n0 panicked while running a closure of `spawn_blocking`: a `Remote` works only in the tasks";
    assert!(run.problems[0].text.starts_with(expected), "{:?}", run.problems);
    assert!(run.problems[0].text.contains("(tests/tokio/remotes.rs:"), "{:?}", run.problems);
}

type Notes = Arc<Mutex<Vec<&'static str>>>;

/// Uses tokio and its remote when it is dropped.
#[derive(Debug)]
struct Guard(&'static str, Remote<Noting>, Notes);

impl Drop for Guard {
    fn drop(&mut self) {
        tokio::spawn(async {});
        self.1.with(|ctx| ctx.log("dropped"));
        self.2.lock().unwrap().push(self.0);
    }
}

#[derive(Debug)]
struct Noting {
    notes: Vec<String>,
    _guard: Guard,
}

#[maelstrom::node(tokio)]
impl Noting {
    #[init]
    fn new(ctx: &Context<Self>, dropped: Notes) -> Self {
        let guard = Guard("task", Remote::new(ctx), Arc::clone(&dropped));

        tokio::spawn(async move {
            sleep(MOMENT).await;
            guard.1.with(|ctx| ctx.after(Duration::ZERO, NotingEvent::Note { text: "event".into() }));

            sleep(MOMENT).await;
            guard.1.with(|ctx| {
                ctx.spawn(async |node: Handle<Self>, _| {
                    sleep(MOMENT).await;
                    node.with(|node| node.note("task of the node".into()));
                    Ok(())
                })
            });

            std::future::pending::<()>().await;
            drop(guard);
        });

        Self { notes: Vec::new(), _guard: Guard("field", Remote::new(ctx), dropped) }
    }

    #[event]
    fn note(&mut self, text: String) {
        self.notes.push(text);
    }

    #[rpc(reply(notes))]
    fn notes(&self) -> Vec<String> {
        self.notes.clone()
    }
}

fn a_task_reaches_the_fields_and_both_are_dropped_within_tokio() {
    let dropped = Notes::default();
    let config = Arc::clone(&dropped);
    let simulation = Simulation::<Noting>::without_model().config(move |_| Arc::clone(&config)).nodes(1);

    let simulation = simulation.intercept(ClocksAndEntropy).scenario(async |cluster| {
        cluster.sleep(4 * MOMENT).await;
        assert_eq!(cluster.client("n0").notes().await?, ["event", "task of the node"]);
        Ok(())
    });

    let problems = simulation.run_seed(0).problems;
    assert!(problems.is_empty(), "{problems:?}");
    assert_eq!(*dropped.lock().unwrap(), ["field", "task"]);
}
