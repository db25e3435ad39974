//! Solutions that pass fly.io's test. The program's further arguments select their mistakes.

use std::{
    collections::{BTreeMap, BTreeSet},
    time::Duration,
};

use maelstrom::{Context, Error, Handle, NodeId, Result};

use crate::is;

/// Runs the node with this name, if there is one.
pub(crate) fn run(name: &str) -> Option<Result<()>> {
    match name {
        "relay" => Some(maelstrom::run::<Relay>()),
        "echoes" => Some(maelstrom::run::<Echoes>()),
        "unnamed" => Some(maelstrom::run::<Unnamed>()),
        "fussy" => Some(maelstrom::run::<Fussy>()),
        "ids" => Some(maelstrom::run::<Ids>()),
        "registers" => Some(maelstrom::run::<Registers>()),
        "logs" => Some(maelstrom::run::<Logs>()),
        _ => None,
    }
}

/// A round trip takes this long only with latency.
const SLOW_TRIP: Duration = Duration::from_millis(15);

/// Sends each value after a round trip. If that is slow, it drops the value with `impatient`, and waits for minutes with `cautious`.
#[derive(Default)]
struct Relay {
    seen: BTreeSet<u64>,
}

#[maelstrom::node]
impl Relay {
    #[rpc]
    fn topology(&self) {}

    #[rpc]
    fn broadcast(&mut self, ctx: &Context<Self>, message: u64) {
        self.seen.insert(message);

        ctx.spawn(async move |_, ctx| {
            let began = ctx.now();
            ctx.peers(ctx.others()).topology().all().await?;
            let is_slow = ctx.now() > began + SLOW_TRIP;

            if is_slow && is("cautious") {
                ctx.sleep(Duration::from_secs(300)).await;
            }
            if !(is_slow && is("impatient")) {
                ctx.peers(ctx.others()).tell(message);
            }
            Ok(())
        });
    }

    #[message]
    fn tell(&mut self, message: u64) {
        self.seen.insert(message);
    }

    #[rpc(reply(messages))]
    fn read(&self) -> &BTreeSet<u64> {
        &self.seen
    }
}

/// Now and then it asks a service, and refuses the request if the answer is slow.
#[derive(Default)]
struct Ids {
    count: u64,
}

#[maelstrom::node]
impl Ids {
    #[rpc(reply(id))]
    async fn generate(node: &Handle<Self>, ctx: &Context<Self>) -> Result<String> {
        let count = node.with(|node| {
            node.count += 1;
            node.count
        });

        let began = ctx.now();
        if count.is_multiple_of(1_000) {
            ctx.lin_kv().write(ctx.id(), count).await?;
        }
        if ctx.now() > began + SLOW_TRIP {
            return Err(Error::temporarily_unavailable("the service is slow"));
        }
        Ok(format!("{}-{count}", ctx.id()))
    }
}

type Access = (char, u64, Option<u64>);
type Timestamp = (u64, NodeId);
type Values = BTreeMap<u64, (Timestamp, u64)>;

/// Sends its writes only every 30 s, so none arrives within fly.io's test. With `alone` it never does, with `overwriting` each write that arrives wins,
/// with `blind` a transaction does not read its own writes, and with `leaky` it drops the writes to every tenth key.
#[derive(Default)]
struct Registers {
    clock: u64,
    values: Values,
    unsent: Values,
}

#[maelstrom::node]
impl Registers {
    #[rpc(reply(txn))]
    fn txn(&mut self, ctx: &Context<Self>, mut txn: Vec<Access>) -> Vec<Access> {
        self.clock += 1;
        let mut writes = Values::new();

        for (_, key, value) in &mut txn {
            if let Some(value) = value {
                writes.insert(*key, ((self.clock, ctx.id().clone()), *value));
            } else {
                let own = writes.get(key).filter(|_| !is("blind"));
                *value = own.or(self.values.get(key)).map(|(_, value)| *value);
            }
        }

        writes.retain(|key, _| !(key.is_multiple_of(10) && is("leaky")));
        self.values.extend(writes.clone());
        self.unsent.extend(writes);
        txn
    }

    #[every(30s)]
    fn send(&mut self, ctx: &Context<Self>) {
        if ctx.now() > Duration::from_secs(25) && !is("alone") {
            ctx.peers(ctx.others()).merge(std::mem::take(&mut self.unsent));
        }
    }

    #[message]
    fn merge(&mut self, values: Values) {
        for (key, write) in values {
            self.clock = self.clock.max(write.0.0);

            if is("overwriting") || self.values.get(&key).is_none_or(|own| *own < write) {
                self.values.insert(key, write);
            }
        }
    }
}

type Offsets = BTreeMap<String, usize>;

/// The first node has all logs. Commits are in `seq-kv`, whose reads may be stale, or with `private` at the node that gets them.
/// With `next` it lists the offset after each commit, and with `ahead` the one after that.
#[derive(Default)]
struct Logs {
    logs: BTreeMap<String, Vec<u64>>,
    commits: Offsets,
}

#[maelstrom::node]
impl Logs {
    #[rpc(reply(offset))]
    async fn send(node: &Handle<Self>, ctx: &Context<Self>, key: String, msg: u64) -> Result<usize> {
        let first = &ctx.node_ids()[0];
        if ctx.id() != first {
            return ctx.peer(first).send(key, msg).await;
        }

        Ok(node.with(|node| {
            let log = node.logs.entry(key).or_default();
            log.push(msg);
            log.len() - 1
        }))
    }

    #[rpc(reply(msgs))]
    async fn poll(
        node: &Handle<Self>,
        ctx: &Context<Self>,
        offsets: Offsets,
    ) -> Result<BTreeMap<String, Vec<(usize, u64)>>> {
        let first = &ctx.node_ids()[0];
        if ctx.id() != first {
            return ctx.peer(first).poll(offsets).await;
        }

        Ok(node.with(|node| {
            let read = |(key, from): (String, usize)| {
                let messages = node.logs.get(&key)?.iter().copied().enumerate().skip(from).collect();
                Some((key, messages))
            };
            offsets.into_iter().filter_map(read).collect()
        }))
    }

    #[rpc]
    async fn commit_offsets(node: &Handle<Self>, ctx: &Context<Self>, offsets: Offsets) -> Result<()> {
        for (key, offset) in offsets {
            if is("private") {
                node.with(|node| {
                    let commit = node.commits.entry(key).or_default();
                    *commit = offset.max(*commit);
                });
            } else {
                ctx.seq_kv().write(key, offset).await?;
            }
        }
        Ok(())
    }

    #[rpc(reply(offsets))]
    async fn list_committed_offsets(
        node: &Handle<Self>,
        ctx: &Context<Self>,
        keys: Vec<String>,
    ) -> Result<Offsets> {
        let mut offsets = Offsets::new();

        for key in keys {
            let offset = if is("private") {
                node.with(|node| node.commits.get(&key).copied())
            } else {
                ctx.seq_kv().read_or(&key, None).await?
            };
            let excess = if is("ahead") { 2 } else { usize::from(is("next")) };
            offsets.extend(offset.map(|offset| (key, offset + excess)));
        }
        Ok(offsets)
    }
}

/// With `slow` it answers after six seconds, and with `hanging` only three times.
#[derive(Default)]
struct Echoes {
    requests: u32,
}

#[maelstrom::node]
impl Echoes {
    #[rpc(reply(echo))]
    async fn echo(node: &Handle<Self>, ctx: &Context<Self>, echo: String) -> Result<String> {
        let requests = node.with(|node| {
            node.requests += 1;
            node.requests
        });

        if is("slow") {
            ctx.sleep(Duration::from_secs(6)).await;
        }
        if is("hanging") && requests > 3 {
            std::future::pending::<()>().await;
        }
        Ok(echo)
    }
}

/// A broadcast whose `read` has the wrong field in its reply.
#[derive(Default)]
struct Unnamed;

#[maelstrom::node]
impl Unnamed {
    #[rpc]
    fn topology(&self) {}

    #[rpc]
    fn broadcast(&self) {}

    #[rpc(reply(values))]
    fn read(&self) -> Vec<u64> {
        Vec::new()
    }
}

/// A set for one node. It refuses all reads if `lin-kv` was slow to reach at its start, as it often is with latency.
#[derive(Default)]
struct Fussy {
    seen: BTreeSet<u64>,
    is_offended: bool,
}

#[maelstrom::node]
impl Fussy {
    #[rpc]
    async fn topology(node: &Handle<Self>, ctx: &Context<Self>) -> Result<()> {
        let began = ctx.now();
        ctx.lin_kv().write("key", 1).await?;

        node.with(|node| node.is_offended = ctx.now() > began + 2 * SLOW_TRIP);
        Ok(())
    }

    #[rpc]
    fn broadcast(&mut self, message: u64) {
        self.seen.insert(message);
    }

    #[rpc(reply(messages))]
    fn read(&self) -> Result<BTreeSet<u64>> {
        if self.is_offended {
            return Err(Error::new(maelstrom::ErrorCode::TemporarilyUnavailable, "not today"));
        }
        Ok(self.seen.clone())
    }
}
