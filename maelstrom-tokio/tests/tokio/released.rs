//! The API of release 895d0435, to which no later one has added. If this fails, a release is broken: fix the library,
//! and leave this file as it is.

use std::{
    fmt::Debug,
    panic::{RefUnwindSafe, UnwindSafe},
};

use maelstrom::{Context, Error, Node, Result};
use maelstrom_deterministic::ClocksAndEntropy;
use maelstrom_tokio::{Remote, RemoteCall};
use maelstrom_workbench::Simulation;

pub(crate) fn trials() -> Vec<test_support::Trial> {
    test_support::trials![a_node_of_895d0435_reaches_its_context_from_a_task]
}

/// What both types implement, whatever their parameters are.
trait Common: Send + Sync + Unpin + UnwindSafe + RefUnwindSafe + Debug {}

impl<T: Send + Sync + Unpin + UnwindSafe + RefUnwindSafe + Debug> Common for T {}

// Each forwards with the released signature, so a more general one passes and a narrower fails.

fn new<N: Node>(ctx: &Context<N>) -> Remote<N> {
    Remote::new(ctx)
}

fn with<N: Node, R>(remote: &Remote<N>, work: impl FnOnce(&Context<N>) -> R) -> R {
    remote.with::<R>(work)
}

fn call<N: Node, F: Future + 'static>(
    remote: &Remote<N>,
    start: impl FnOnce(&Context<N>) -> F,
) -> RemoteCall<F::Output> {
    remote.call::<F>(start)
}

fn remote_traits<N: Node>(remote: &Remote<N>) -> &(impl Common + Clone) {
    remote
}

fn call_traits<T>(call: &RemoteCall<T>) -> &impl Common {
    call
}

fn future<T: 'static>(call: RemoteCall<T>) -> impl Future<Output = T> {
    call
}

#[derive(Debug, Default)]
struct Named;

#[maelstrom::node(tokio)]
impl Named {
    #[rpc(reply(name, sum))]
    async fn ask(ctx: &Context<Self>) -> Result<(String, u8)> {
        let remote = new(ctx);
        remote_traits(&remote);

        let task = tokio::spawn(async move {
            let name = with(&remote, |ctx| ctx.id().to_string());
            let sum = call(&remote, |_| async { 1 + 2 });
            call_traits(&sum);
            (name, future(sum).await)
        });
        task.await.map_err(Error::crash)
    }
}

fn a_node_of_895d0435_reaches_its_context_from_a_task() {
    let simulation = Simulation::<Named>::without_model().intercept(ClocksAndEntropy);

    let simulation = simulation.scenario(async |cluster| {
        assert_eq!(cluster.client("n0").ask().await?, ("n0".to_owned(), 3));
        Ok(())
    });

    simulation.run().assert_valid();
}
