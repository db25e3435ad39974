//! A lock service with leases: a client that crashes does not keep its lock for ever.
//!
//! A client can also be slow, and use its lock after the lease has ended. So each lease has a fencing token, which is greater
//! than those before it: what the lock protects accepts only the newest one.

use std::{collections::BTreeMap, time::Duration};

use maelstrom::{Context, DurableMap, Error, Handle, Result};

/// How long a client has a lock.
pub const LEASE: Duration = Duration::from_secs(2);

/// A node of the lock service.
#[derive(Debug, Default)]
pub struct Locks {
    /// The newest token of each lock. A restart keeps them, so that none is given out twice.
    tokens: DurableMap<u64, u64>,
    /// When leases end.
    leases: BTreeMap<u64, Duration>,
}

#[maelstrom::node(not_atomic, durable(tokens))]
impl Locks {
    /// Returns the token of a new lease, or error 11 while another client has the lock.
    #[rpc(reply(token))]
    async fn acquire(node: &Handle<Self>, ctx: &Context<Self>, lock: u64) -> Result<u64> {
        let first = &ctx.node_ids()[0];
        if ctx.id() != first {
            return ctx.peer(first).acquire(lock).await;
        }
        node.with(|locks| locks.grant_lease(ctx, lock))
    }

    /// Ends a lease. Returns error 22 if there is a newer one.
    #[rpc]
    async fn release(node: &Handle<Self>, ctx: &Context<Self>, lock: u64, token: u64) -> Result<()> {
        let first = &ctx.node_ids()[0];
        if ctx.id() != first {
            return ctx.peer(first).release(lock, token).await;
        }
        node.with(|locks| locks.end_lease(ctx, lock, token))
    }

    fn grant_lease(&mut self, ctx: &Context<Self>, lock: u64) -> Result<u64> {
        // After a restart, the node does not know the leases of its previous process.
        let end = self.leases.get(&lock).copied().unwrap_or(LEASE);
        let newest = self.newest(lock);
        if newest > 0 && ctx.now() < end {
            return Err(Error::temporarily_unavailable("another client has the lock"));
        }

        self.leases.insert(lock, ctx.now() + LEASE);
        self.tokens.insert(lock, newest + 1);
        Ok(newest + 1)
    }

    fn end_lease(&mut self, ctx: &Context<Self>, lock: u64, token: u64) -> Result<()> {
        if self.newest(lock) != token {
            return Err(Error::precondition_failed("the token is not the newest one"));
        }

        self.leases.insert(lock, ctx.now());
        Ok(())
    }

    /// Returns the newest token of a lock. The first one is 1.
    fn newest(&self, lock: u64) -> u64 {
        self.tokens.get(&lock).copied().unwrap_or_default()
    }
}
