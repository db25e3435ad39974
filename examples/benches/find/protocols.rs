//! Protocols outside Maelstrom's workloads, and their models. Each has a bug, which `wrong` switches on.

use std::{
    cell::{Cell, RefCell},
    collections::BTreeMap,
    time::Duration,
};

use maelstrom::{Context, Error, ErrorCode, NodeId, Result, future::select_all};

/// The number of a write, its node, and the node's count of writes.
type Version = (u64, NodeId, u64);

/// A register on a majority of nodes, as by Attiya, Bar-Noy and Dolev. Wrong: a read does not write back what it returns.
pub(crate) struct NoWriteBack {
    wrong: bool,
    writes: Cell<u64>,
    stored: RefCell<(Version, u64)>,
}

#[maelstrom::node]
impl NoWriteBack {
    #[init]
    fn new(ctx: &Context<Self>, wrong: bool) -> Self {
        Self { wrong, writes: Cell::new(0), stored: RefCell::new(((0, ctx.id().clone(), 0), 0)) }
    }

    #[rpc(reply(value))]
    async fn read(&self, ctx: &Context<Self>) -> Result<u64> {
        let (version, value) = self.newest(ctx).await?;
        if !self.wrong {
            self.spread(ctx, version, value).await?;
        }
        Ok(value)
    }

    #[rpc]
    async fn write(&self, ctx: &Context<Self>, value: u64) -> Result<()> {
        self.writes.set(self.writes.get() + 1);
        let count = self.writes.get();
        let ((number, ..), _) = self.newest(ctx).await?;
        self.spread(ctx, (number + 1, ctx.id().clone(), count), value).await
    }

    #[rpc(reply(version, value))]
    fn get(&self) -> (Version, u64) {
        self.stored.borrow().clone()
    }

    #[rpc]
    fn put(&self, version: Version, value: u64) {
        let mut stored = self.stored.borrow_mut();
        if stored.0 < version {
            *stored = (version, value);
        }
    }

    async fn newest(&self, ctx: &Context<Self>) -> Result<(Version, u64)> {
        let own = self.get();
        let replies = of_majority(ctx, ctx.others().map(|node| ctx.peer(node).get())).await?;
        Ok(replies.into_iter().fold(own, Ord::max))
    }

    async fn spread(&self, ctx: &Context<Self>, version: Version, value: u64) -> Result<()> {
        self.put(version.clone(), value);
        of_majority(ctx, ctx.others().map(|node| ctx.peer(node).put(version.clone(), value))).await.map(drop)
    }
}

/// Returns the first replies that are a majority together with this node.
async fn of_majority<N: maelstrom::Node, T>(
    ctx: &Context<N>,
    calls: impl Iterator<Item = impl Future<Output = Result<T>>>,
) -> Result<Vec<T>> {
    let (mut calls, mut replies) = (calls.map(Box::pin).collect::<Vec<_>>(), Vec::new());
    while replies.len() < ctx.node_ids().len() / 2 {
        if calls.is_empty() {
            return Err(Error::timeout("no majority"));
        }
        let (reply, _, others) = select_all(calls).await;
        replies.extend(reply);
        calls = others;
    }
    Ok(replies)
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub(crate) struct Register(u64);

#[maelstrom::node]
impl Register {
    #[rpc(reply(value))]
    fn read(&self) -> u64 {
        self.0
    }

    #[rpc]
    fn write(&mut self, value: u64) {
        self.0 = value;
    }
}

/// Fencing tokens of a lock service, each greater than those before. Wrong: a token is stored shortly after the reply.
pub(crate) struct StoresTokensLate {
    wrong: bool,
    newest: Cell<u64>,
}

#[maelstrom::node]
impl StoresTokensLate {
    #[init]
    fn new(ctx: &Context<Self>, wrong: bool) -> Result<Self> {
        Ok(Self { wrong, newest: Cell::new(ctx.storage().get("newest")?.unwrap_or_default()) })
    }

    #[rpc(reply(token))]
    async fn acquire(&self, ctx: &Context<Self>) -> Result<u64> {
        let newest = self.newest.get() + 1;
        self.newest.set(newest);
        let wait = Duration::from_millis(if self.wrong { 5 } else { 0 });
        let store = async move |ctx: &Context<Self>| {
            ctx.sleep(wait).await;
            ctx.storage().put("newest", &newest)
        };
        if self.wrong {
            ctx.spawn(async move |_, ctx| store(&ctx).await);
        } else {
            store(ctx).await?;
        }
        Ok(newest)
    }
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub(crate) struct Tokens(u64);

#[maelstrom::node]
impl Tokens {
    #[rpc(reply(token))]
    fn acquire(&mut self) -> u64 {
        self.0 += 1;
        self.0
    }
}

/// Accounts at the first node, which asks another one to approve each transfer. Wrong: with the balances of before.
#[derive(Default)]
pub(crate) struct ReadsBefore {
    wrong: bool,
    balances: RefCell<BTreeMap<u64, u64>>,
}

#[maelstrom::node]
impl ReadsBefore {
    #[init]
    fn new(wrong: bool) -> Self {
        Self { wrong, ..Self::default() }
    }

    #[rpc]
    async fn transfer(&self, ctx: &Context<Self>, from: u64, to: u64, amount: u64) -> Result<()> {
        let first = &ctx.node_ids()[0];
        if ctx.id() != first {
            return ctx.peer(first).transfer(from, to, amount).await;
        }
        let before = self.balances.borrow().clone();
        ctx.peer(&ctx.node_ids()[1]).approve(amount).await?;
        let balances = if self.wrong { before } else { self.balances.borrow().clone() };
        *self.balances.borrow_mut() = transferred(balances, from, to, amount)?;
        Ok(())
    }

    #[rpc]
    fn approve(&self, amount: u64) {
        let _ = amount;
    }

    #[rpc(reply(amount))]
    async fn balance(&self, ctx: &Context<Self>, account: u64) -> Result<u64> {
        let first = &ctx.node_ids()[0];
        if ctx.id() != first {
            return ctx.peer(first).balance(account).await;
        }
        Ok(balance(&self.balances.borrow(), account))
    }
}

/// All accounts begin with 100.
fn balance(balances: &BTreeMap<u64, u64>, account: u64) -> u64 {
    balances.get(&account).copied().unwrap_or(100)
}

fn transferred(
    mut balances: BTreeMap<u64, u64>,
    from: u64,
    to: u64,
    amount: u64,
) -> Result<BTreeMap<u64, u64>> {
    let left = balance(&balances, from).checked_sub(amount);
    balances.insert(from, left.ok_or_else(|| Error::precondition_failed("not enough money"))?);
    balances.insert(to, balance(&balances, to) + amount);
    Ok(balances)
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub(crate) struct Bank(BTreeMap<u64, u64>);

#[maelstrom::node]
impl Bank {
    #[rpc]
    fn transfer(&mut self, from: u64, to: u64, amount: u64) -> Result<()> {
        self.0 = transferred(self.0.clone(), from, to, amount)?;
        Ok(())
    }

    #[rpc(reply(amount))]
    fn balance(&self, account: u64) -> u64 {
        balance(&self.0, account)
    }
}

/// A queue at the first node, to which others forward. Wrong: they repeat a push without a reply, and report that the job is
/// known though they have added it.
#[derive(Default)]
pub(crate) struct RepeatsPush {
    wrong: bool,
    jobs: RefCell<Vec<u64>>,
}

#[maelstrom::node]
impl RepeatsPush {
    #[init]
    fn new(wrong: bool) -> Self {
        Self { wrong, ..Self::default() }
    }

    #[rpc]
    async fn push(&self, ctx: &Context<Self>, job: u64) -> Result<()> {
        let first = &ctx.node_ids()[0];
        if ctx.id() != first {
            return match ctx.peer(first).push(job).await {
                Err(error) if self.wrong && error.code() == ErrorCode::Timeout => {
                    ctx.peer(first).push(job).await
                }
                result => result,
            };
        }
        if self.jobs.borrow().contains(&job) {
            return Err(Error::key_already_exists("the job is in the queue"));
        }
        self.jobs.borrow_mut().push(job);
        Ok(())
    }

    #[rpc(reply(job))]
    async fn next(&self, ctx: &Context<Self>) -> Result<Option<u64>> {
        let first = &ctx.node_ids()[0];
        if ctx.id() != first {
            return ctx.peer(first).next().await;
        }
        Ok({
            let mut jobs = self.jobs.borrow_mut();
            (!jobs.is_empty()).then(|| jobs.remove(0))
        })
    }
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub(crate) struct Queue(Vec<u64>);

#[maelstrom::node]
impl Queue {
    #[rpc]
    fn push(&mut self, job: u64) -> Result<()> {
        if self.0.contains(&job) {
            return Err(Error::key_already_exists(""));
        }
        self.0.push(job);
        Ok(())
    }

    #[rpc(reply(job))]
    fn next(&mut self) -> Option<u64> {
        (!self.0.is_empty()).then(|| self.0.remove(0))
    }
}
