//! A queue with acknowledgements: a job is delivered until a worker says that it is done.

use maelstrom::{Context, Result};

/// A node of the queue. The first node's storage has a list of all jobs, the oldest first, and one of those that are done. Jobs stay
/// in both, so that a request has no effect when it is delivered a second time.
#[derive(Debug, Default)]
pub struct Queue;

#[maelstrom::node]
impl Queue {
    /// Adds a job. The client chooses its number, so that it can retry: a job is added once.
    #[rpc]
    async fn push(ctx: &Context<Self>, job: u64) -> Result<()> {
        let first = &ctx.node_ids()[0];
        if ctx.id() != first {
            return ctx.peer(first).push(job).await;
        }
        add(ctx, "all", job)
    }

    /// Returns the oldest job that is not done.
    #[rpc(reply(job))]
    async fn next(ctx: &Context<Self>) -> Result<Option<u64>> {
        let first = &ctx.node_ids()[0];
        if ctx.id() != first {
            return ctx.peer(first).next().await;
        }
        let done = jobs(ctx, "done")?;
        Ok(jobs(ctx, "all")?.into_iter().find(|job| !done.contains(job)))
    }

    /// Acknowledges a job: it is done.
    #[rpc]
    async fn ack(ctx: &Context<Self>, job: u64) -> Result<()> {
        let first = &ctx.node_ids()[0];
        if ctx.id() != first {
            return ctx.peer(first).ack(job).await;
        }
        add(ctx, "done", job)
    }
}

fn jobs(ctx: &Context<Queue>, list: &str) -> Result<Vec<u64>> {
    Ok(ctx.storage().get(list)?.unwrap_or_default())
}

/// Adds a job to a list, unless it is there.
fn add(ctx: &Context<Queue>, list: &str, job: u64) -> Result<()> {
    let mut jobs = jobs(ctx, list)?;
    if !jobs.contains(&job) {
        jobs.push(job);
    }
    ctx.storage().put(list, &jobs)
}
