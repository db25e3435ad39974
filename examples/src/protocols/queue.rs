//! A queue with acknowledgements: a job is delivered until a worker says that it is done.

use maelstrom::{Context, Durable, Handle, Result};

/// A node of the queue. Jobs stay in both lists, so that a request has no effect when it is delivered a second time.
#[derive(Debug, Default, Hash)]
pub struct Queue {
    /// The oldest job comes first.
    all: Durable<Vec<u64>>,
    done: Durable<Vec<u64>>,
}

#[maelstrom::node(not_atomic, durable(all, done))]
impl Queue {
    /// Adds a job. The client chooses its number, so that it can retry: a job is added once.
    #[rpc]
    async fn push(node: &Handle<Self>, ctx: &Context<Self>, job: u64) -> Result<()> {
        let first = &ctx.node_ids()[0];
        if ctx.id() != first {
            return ctx.peer(first).push(job).await;
        }

        node.with(|queue| add(&mut queue.all, job));
        Ok(())
    }

    /// Returns the oldest job that is not done.
    #[rpc(reply(job))]
    async fn next(node: &Handle<Self>, ctx: &Context<Self>) -> Result<Option<u64>> {
        let first = &ctx.node_ids()[0];
        if ctx.id() != first {
            return ctx.peer(first).next().await;
        }

        Ok(node.with(|queue| queue.all.iter().copied().find(|job| !queue.done.contains(job))))
    }

    /// Acknowledges a job: it is done.
    #[rpc]
    async fn ack(node: &Handle<Self>, ctx: &Context<Self>, job: u64) -> Result<()> {
        let first = &ctx.node_ids()[0];
        if ctx.id() != first {
            return ctx.peer(first).ack(job).await;
        }

        node.with(|queue| add(&mut queue.done, job));
        Ok(())
    }
}

/// Adds a job to a list, unless it is there.
fn add(jobs: &mut Vec<u64>, job: u64) {
    if !jobs.contains(&job) {
        jobs.push(job);
    }
}
