//! Two-phase commit with presumed abort: transfers between accounts on different shards, with two roles.
//!
//! A [`Coordinator`] asks the [`Shard`] of each account to prepare its part. If both have, it stores that the transfer is
//! committed, and tells them. A shard that has prepared may not decide by itself: it keeps the account locked, and asks
//! until it hears of the outcome. So any node may crash at any time, but an account is blocked while the coordinator of
//! its transfer is down.

use std::collections::BTreeSet;

use maelstrom::{Context, Durable, DurableMap, Error, ErrorCode, Handle, NodeId, Result, future::try_join};
use serde::{Deserialize, Serialize};

/// The role of the shards.
pub const SHARD: &str = "shard";

/// What each account has at the beginning.
pub const OPENING_BALANCE: i64 = 100;

/// The name of a transfer.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct TransferId {
    /// The node that coordinates the transfer.
    pub coordinator: NodeId,
    /// The sequence number of the transfer at its coordinator.
    pub number: u64,
}

/// The node that clients talk to. It has no accounts.
#[derive(Debug, Default)]
pub struct Coordinator {
    /// The number of its next transfer. No number is used twice, even after a crash.
    next_number: Durable<u64>,
    /// The numbers of its committed transfers.
    pub committed: DurableMap<u64, ()>,
    /// The numbers of those that it is preparing. A crash forgets them, and so aborts them.
    undecided: BTreeSet<u64>,
}

#[maelstrom::node(not_atomic, durable(next_number, committed))]
impl Coordinator {
    /// Moves an amount from one account to another.
    #[rpc]
    async fn transfer(
        node: &Handle<Self>,
        ctx: &Context<Self>,
        from: u64,
        to: u64,
        amount: u32,
    ) -> Result<()> {
        if from == to {
            return Err(Error::precondition_failed("the accounts are the same"));
        }

        let id = node.with(|coordinator| coordinator.begin(ctx));

        let debit = ctx.peer_as::<Shard>(owning_shard(ctx, from)).prepare(&id, from, -i64::from(amount));
        let credit = ctx.peer_as::<Shard>(owning_shard(ctx, to)).prepare(&id, to, i64::from(amount));
        let votes = try_join(debit, credit).await;

        node.with(|coordinator| coordinator.record_outcome(&id, votes.is_ok()));
        let shards = BTreeSet::from([owning_shard(ctx, from), owning_shard(ctx, to)]);
        ctx.peers_as::<Shard>(shards).decide(&id, votes.is_ok());

        match votes {
            Ok(_) => Ok(()),
            Err(error) if error.code() == ErrorCode::PreconditionFailed => Err(error),
            // Even after a time-out it is certain that nothing has moved.
            Err(error) => Err(Error::temporarily_unavailable(format_args!("aborted: {error}"))),
        }
    }

    /// Returns the balance of an account.
    #[rpc(reply(amount))]
    async fn balance(ctx: &Context<Self>, account: u64) -> Result<i64> {
        ctx.peer_as::<Shard>(owning_shard(ctx, account)).balance(account).read_only().await
    }

    /// Tells a shard the outcome of a transfer, if there is one yet.
    #[message(peers_only)]
    fn inquire(&self, ctx: &Context<Self>, id: &TransferId) {
        if !self.undecided.contains(&id.number) {
            let is_committed = self.committed.contains_key(&id.number);
            ctx.peer_as::<Shard>(ctx.sender()).decide(id, is_committed);
        }
    }

    #[status]
    fn status(&self) -> String {
        format!("coordinator, {} undecided, {} committed", self.undecided.len(), self.committed.len())
    }

    fn begin(&mut self, ctx: &Context<Self>) -> TransferId {
        let number = *self.next_number;
        *self.next_number += 1;

        self.undecided.insert(number);
        TransferId { coordinator: ctx.id().clone(), number }
    }

    fn record_outcome(&mut self, id: &TransferId, is_committed: bool) {
        self.undecided.remove(&id.number);

        // An abort needs no record, because it is presumed.
        if is_committed {
            self.committed.insert(id.number, ());
        }
    }
}

/// A participant, which has some of the accounts.
#[derive(Debug, Default, Hash)]
pub struct Shard {
    /// The accounts that transfers have changed.
    balances: DurableMap<u64, i64>,
    /// The locked accounts.
    pub prepared: DurableMap<u64, Prepared>,
    /// The transfers that it has carried out.
    pub applied: DurableMap<TransferId, ()>,
}

/// A shard's promise to change an account if the transfer commits.
#[derive(Debug, PartialEq, Hash, Serialize, Deserialize)]
pub struct Prepared {
    id: TransferId,
    change: i64,
}

#[maelstrom::node(not_atomic, durable(balances, prepared, applied))]
impl Shard {
    /// Locks an account for a transfer. An error is a vote against it.
    #[rpc(peers_only)]
    fn prepare(&mut self, id: &TransferId, account: u64, change: i64) -> Result<()> {
        // A late copy of the request must not move the money again.
        if self.applied.contains_key(id) {
            return Ok(());
        }
        if self.balance(account)? + change < 0 {
            return Err(Error::precondition_failed("not enough money"));
        }

        self.prepared.insert(account, Prepared { id: id.clone(), change });
        Ok(())
    }

    /// Carries out a transfer or forgets it, and unlocks its accounts.
    #[message(peers_only)]
    fn decide(&mut self, id: &TransferId, is_committed: bool) {
        if is_committed {
            for (account, prepared) in self.prepared.iter().filter(|(_, prepared)| prepared.id == *id) {
                *self.balances.entry(*account).or_insert(OPENING_BALANCE) += prepared.change;
                self.applied.insert(id.clone(), ());
            }
        }

        self.prepared.remove_where(|_, prepared| prepared.id == *id);
    }

    /// Returns the balance of an account. That of a locked one is not known: its transfer may have committed.
    #[rpc(reply(amount))]
    fn balance(&self, account: u64) -> Result<i64> {
        if self.prepared.contains_key(&account) {
            return Err(Error::temporarily_unavailable("the account is locked"));
        }
        Ok(self.balances.get(&account).copied().unwrap_or(OPENING_BALANCE))
    }

    #[status]
    fn status(&self) -> String {
        format!("shard, {} locked, {} applied", self.prepared.len(), self.applied.len())
    }

    /// Asks for the outcomes that it is waiting for.
    #[every(200ms)]
    fn ask(&self, ctx: &Context<Self>) {
        for Prepared { id, .. } in self.prepared.values() {
            ctx.peer_as::<Coordinator>(&id.coordinator).inquire(id);
        }
    }
}

/// Accounts are dealt to the shards in turn.
fn owning_shard(ctx: &Context<Coordinator>, account: u64) -> &NodeId {
    let shards = ctx.nodes_of(SHARD);
    let place = account % shards.clone().count() as u64;
    (0..)
        .zip(shards)
        .find_map(|(number, shard)| (number == place).then_some(shard))
        .expect("it is below their number")
}
