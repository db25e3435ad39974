//! Locks with leases and fencing tokens.
//!
//! A client holds a lock for [`LEASE`] from the moment at which it *sent* its request. The service reads no wall clock, because that
//! is another one after a failover. Instead, a new leader gives each lock a whole lease again. This assumes only that the clocks of
//! clients and members run at the same rate.
//!
//! A client that is paused may act after its lease has ended. So it passes its token to the resource, which refuses any token less
//! than one that it has seen. Tokens need no assumption about clocks.

use std::{collections::BTreeMap, time::Duration};

use maelstrom::{Context, Durable, DurableMap, Error, Result, Timer};
use maelstrom_replicated::Replicated;

const LEASE: Duration = Duration::from_secs(3);

#[derive(Debug, Default)]
struct Locks {
    /// The token of each lock that is held.
    held: DurableMap<String, u64>,
    last_token: Durable<u64>,
    timers: BTreeMap<String, Timer>,
}

#[maelstrom::node(durable(held, last_token), volatile(timers))]
impl Locks {
    #[loaded]
    fn resume(&mut self, ctx: &Context<Self>) {
        let locks: Vec<String> = self.held.keys().cloned().collect();

        for lock in locks {
            self.begin_lease(ctx, lock);
        }
    }

    /// Call it with an idempotency key, or a retry may find the lock held by its own first attempt.
    #[rpc(reply(token))]
    fn acquire(&mut self, ctx: &Context<Self>, lock: String) -> Result<u64> {
        if self.held.contains_key(&lock) {
            return Err(Error::precondition_failed("the lock is held"));
        }

        *self.last_token += 1;
        self.held.insert(lock.clone(), *self.last_token);
        self.begin_lease(ctx, lock);
        Ok(*self.last_token)
    }

    #[rpc]
    fn renew(&mut self, ctx: &Context<Self>, lock: String, token: u64) -> Result<()> {
        self.require_holder(&lock, token)?;
        self.begin_lease(ctx, lock);
        Ok(())
    }

    #[rpc]
    fn release(&mut self, lock: String, token: u64) -> Result<()> {
        self.require_holder(&lock, token)?;
        self.expire(lock);
        Ok(())
    }

    #[event]
    fn expire(&mut self, lock: String) {
        self.held.remove(&lock);

        if let Some(timer) = self.timers.remove(&lock) {
            timer.cancel();
        }
    }

    fn begin_lease(&mut self, ctx: &Context<Self>, lock: String) {
        let timer = ctx.after(LEASE, LocksEvent::Expire { lock: lock.clone() });

        if let Some(earlier) = self.timers.insert(lock, timer) {
            earlier.cancel();
        }
    }

    fn require_holder(&self, lock: &str, token: u64) -> Result<()> {
        if self.held.get(lock) != Some(&token) {
            return Err(Error::precondition_failed("the lease has ended"));
        }
        Ok(())
    }
}

fn main() -> Result<()> {
    maelstrom::run::<Replicated<Locks>>()
}

#[cfg(test)]
mod tests {
    use maelstrom::testing::TestNode;
    use maelstrom_workbench::{Simulation, nemesis::Nemesis};

    use super::*;

    #[test]
    fn only_the_holder_renews_and_releases() -> Result<()> {
        let mut node = TestNode::<Locks>::new("n0", ["n0"]);
        let token = node.run(async |locks| locks.acquire("door".into()).await)?;

        for _ in 0..3 {
            node.advance(LEASE / 2);
            node.run(async |locks| locks.renew("door".into(), token).await)?;
        }

        node.run(async |locks| {
            assert!(locks.release("door".into(), token + 1).await.is_err());
            locks.release("door".into(), token).await?;
            assert_eq!(locks.acquire("door".into()).await?, token + 1);
            Ok(())
        })
    }

    #[test]
    fn leases_end_and_never_overlap_under_kills_and_wrong_clocks() {
        let test = Simulation::<Replicated<Locks>>::without_model().nodes(3).scenario(async |cluster| {
            let (mut last_token, mut free_from) = (0, Duration::ZERO);

            for member in cluster.nodes().iter().cycle().take_while(|_| cluster.now() < 12 * LEASE) {
                let sent_at = cluster.now();
                let acquired = cluster.client(member).acquire("door".into()).timeout(LEASE / 6).await;

                if let Ok(token) = acquired {
                    assert!(token > last_token && cluster.now() >= free_from);
                    (last_token, free_from) = (token, sent_at + LEASE);
                }
                cluster.sleep(LEASE / 20).await;
            }

            assert!(last_token >= 3, "a lease has not ended");
            Ok(())
        });

        let faults = [Nemesis::kills(), Nemesis::wrong_clocks()].map(|fault| fault.interval(LEASE));
        test.nemeses(faults).time_limit(14 * LEASE).seeds(0..3).run().assert_valid();
    }
}
