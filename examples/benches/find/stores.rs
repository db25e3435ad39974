//! Stores, logs and transactions with a bug each, which `wrong` switches on.

use std::{cell::RefCell, collections::BTreeMap, time::Duration};

use maelstrom::{Context, ErrorCode, NodeId, Result};
use serde::{Deserialize, Serialize};

/// A proxy for a service. Wrong: it answers reads from its last read for 50 ms.
#[derive(Default)]
pub(crate) struct Caches {
    wrong: bool,
    cache: RefCell<BTreeMap<u64, (Duration, u64)>>,
}

#[maelstrom::node]
impl Caches {
    #[init]
    fn new(wrong: bool) -> Self {
        Self { wrong, ..Self::default() }
    }

    #[rpc(reply(value))]
    async fn read(&self, ctx: &Context<Self>, key: u64) -> Result<u64> {
        let cached = self.cache.borrow().get(&key).copied();
        if let Some((_, value)) = cached.filter(|(until, _)| self.wrong && ctx.now() < *until) {
            return Ok(value);
        }
        let value = ctx.lin_kv().read(key).await?;
        self.cache.borrow_mut().insert(key, (ctx.now() + Duration::from_millis(50), value));
        Ok(value)
    }

    #[rpc]
    async fn write(&self, ctx: &Context<Self>, key: u64, value: u64) -> Result<()> {
        ctx.lin_kv().write(key, value).await
    }

    #[rpc]
    async fn cas(&self, ctx: &Context<Self>, key: u64, from: u64, to: u64) -> Result<()> {
        ctx.lin_kv().cas(key, from, to).await
    }
}

/// Logs in a service. Wrong: after a conflict the log is written without comparing it.
pub(crate) struct Insists(bool);

type Log = Vec<(usize, u64)>;
type Offsets = BTreeMap<String, usize>;

#[maelstrom::node]
impl Insists {
    #[init]
    fn new(wrong: bool) -> Self {
        Self(wrong)
    }

    #[rpc(reply(offset))]
    async fn send(&self, ctx: &Context<Self>, key: String, msg: u64) -> Result<usize> {
        let mut conflicts = 0;
        loop {
            let old: Log = ctx.lin_kv().read_or(&key, Log::new()).await?;
            let mut new = old.clone();
            new.push((old.len(), msg));
            let result = if self.0 && conflicts == 1 {
                ctx.lin_kv().write(&key, &new).await
            } else {
                ctx.lin_kv().cas_or_create(&key, &old, &new).await
            };
            match result {
                Err(error) if error.code() == ErrorCode::PreconditionFailed => conflicts += 1,
                result => return result.map(|()| old.len()),
            }
        }
    }

    #[rpc(reply(msgs))]
    async fn poll(&self, ctx: &Context<Self>, offsets: Offsets) -> Result<BTreeMap<String, Log>> {
        let mut msgs = BTreeMap::new();
        for (key, offset) in offsets {
            let log = ctx.lin_kv().read_or(&key, Log::new()).await?;
            msgs.insert(key, log.into_iter().skip(offset).collect());
        }
        Ok(msgs)
    }

    #[rpc]
    async fn commit_offsets(&self, ctx: &Context<Self>, offsets: Offsets) -> Result<()> {
        commit(ctx, offsets).await
    }

    #[rpc(reply(offsets))]
    async fn list_committed_offsets(&self, ctx: &Context<Self>, keys: Vec<String>) -> Result<Offsets> {
        committed(ctx, keys).await
    }
}

async fn commit<N: maelstrom::Node>(ctx: &Context<N>, offsets: Offsets) -> Result<()> {
    for (key, offset) in offsets {
        ctx.lin_kv().write(("committed", key), offset).await?;
    }
    Ok(())
}

async fn committed<N: maelstrom::Node>(ctx: &Context<N>, keys: Vec<String>) -> Result<Offsets> {
    let mut offsets = Offsets::new();
    for key in keys {
        let offset = ctx.lin_kv().read_or(("committed", &key), 0).await?;
        offsets.insert(key, offset);
    }
    Ok(offsets)
}

/// The first node orders messages, and all nodes have copies of the logs. Wrong: a poll skips a message that is still missing.
#[derive(Default)]
pub(crate) struct SkipsGaps {
    wrong: bool,
    logs: RefCell<BTreeMap<String, BTreeMap<usize, u64>>>,
}

#[maelstrom::node]
impl SkipsGaps {
    #[init]
    fn new(wrong: bool) -> Self {
        Self { wrong, ..Self::default() }
    }

    #[rpc(reply(offset))]
    async fn send(&self, ctx: &Context<Self>, key: String, msg: u64) -> Result<usize> {
        let first = &ctx.node_ids()[0];
        if ctx.id() != first {
            return ctx.peer(first).send(key, msg).await;
        }
        let offset = self.logs.borrow().get(&key).map_or(0, BTreeMap::len);
        self.copy(&key, &BTreeMap::from([(offset, msg)]));
        ctx.peers(ctx.others()).copy(&key, &BTreeMap::from([(offset, msg)]));
        Ok(offset)
    }

    #[message]
    fn copy(&self, key: &str, messages: &BTreeMap<usize, u64>) {
        self.logs.borrow_mut().entry(key.to_owned()).or_default().extend(messages);
    }

    #[every(500ms)]
    fn copy_all(&self, ctx: &Context<Self>) {
        if *ctx.id() == ctx.node_ids()[0] {
            for (key, log) in &*self.logs.borrow() {
                ctx.peers(ctx.others()).copy(key, log);
            }
        }
    }

    #[rpc(reply(msgs))]
    fn poll(&self, offsets: Offsets) -> BTreeMap<String, Log> {
        let logs = self.logs.borrow();
        let from = |(key, from): (String, usize)| {
            let log = logs.get(&key)?.range(from..).map(|(offset, msg)| (*offset, *msg));
            let next = log.enumerate().take_while(|(k, (offset, _))| self.wrong || from + k == *offset);
            let messages = next.map(|(_, message)| message).collect();
            Some((key, messages))
        };
        offsets.into_iter().filter_map(from).collect()
    }

    #[rpc]
    async fn commit_offsets(&self, ctx: &Context<Self>, offsets: Offsets) -> Result<()> {
        commit(ctx, offsets).await
    }

    #[rpc(reply(offsets))]
    async fn list_committed_offsets(&self, ctx: &Context<Self>, keys: Vec<String>) -> Result<Offsets> {
        committed(ctx, keys).await
    }
}

/// `append` or `r`, a key, and the element or the list.
type ListOperation = (String, u64, Argument);
type Lists = BTreeMap<u64, Vec<u64>>;

#[derive(Clone, Debug, Serialize, Deserialize)]
#[serde(untagged)]
pub(crate) enum Argument {
    Element(u64),
    List(Option<Vec<u64>>),
}

/// All lists under one key of a service. Wrong: after a conflict, the transaction replaces the lists of the winner.
pub(crate) struct Overwrites(bool);

#[maelstrom::node]
impl Overwrites {
    #[init]
    fn new(wrong: bool) -> Self {
        Self(wrong)
    }

    #[rpc(reply(txn))]
    async fn txn(&self, ctx: &Context<Self>, txn: Vec<ListOperation>) -> Result<Vec<ListOperation>> {
        let mut lists = ctx.lin_kv().read_or("lists", Lists::new()).await?;
        let mut current = lists.clone();
        loop {
            let (mut next, mut done) = (lists.clone(), txn.clone());
            for (_, key, argument) in &mut done {
                match argument {
                    Argument::Element(element) => next.entry(*key).or_default().push(*element),
                    Argument::List(list) => *list = next.get(key).cloned(),
                }
            }
            match ctx.lin_kv().cas_or_create("lists", &current, &next).await {
                Err(error) if error.code() == ErrorCode::PreconditionFailed => {}
                result => return result.map(|()| done),
            }
            current = ctx.lin_kv().read_or("lists", Lists::new()).await?;
            if !self.0 {
                lists.clone_from(&current);
            }
        }
    }
}

/// `w` or `r`, a register, and its value.
type Operation = (char, u64, Option<u64>);

/// Transactions at read committed, ordered by Lamport clocks. Wrong: all writes of a transaction are sent, one by one, and not
/// only the last to each register.
#[derive(Default)]
pub(crate) struct SendsEachWrite {
    wrong: bool,
    clock: u64,
    values: BTreeMap<u64, ((u64, NodeId, usize), u64)>,
}

#[maelstrom::node]
impl SendsEachWrite {
    #[init]
    fn new(wrong: bool) -> Self {
        Self { wrong, ..Self::default() }
    }

    #[rpc(reply(txn))]
    fn txn(&mut self, ctx: &Context<Self>, mut txn: Vec<Operation>) -> Vec<Operation> {
        let time = self.clock + 1;
        let mut last = BTreeMap::new();
        for (number, (_, register, value)) in txn.iter_mut().enumerate() {
            match *value {
                None => *value = self.values.get(register).map(|(_, value)| *value),
                Some(value) => {
                    let version = (time, ctx.id().clone(), number);
                    self.write(*register, &version, value);
                    if self.wrong {
                        ctx.peers(ctx.others()).write(*register, &version, value);
                    }
                    last.insert(*register, (version, value));
                }
            }
        }
        for (register, (version, value)) in last.into_iter().filter(|_| !self.wrong) {
            ctx.peers(ctx.others()).write(register, &version, value);
        }
        txn
    }

    #[message]
    fn write(&mut self, register: u64, version: &(u64, NodeId, usize), value: u64) {
        self.clock = self.clock.max(version.0);
        if self.values.get(&register).is_none_or(|(old, _)| old < version) {
            self.values.insert(register, (version.clone(), value));
        }
    }
}

/// Echoes after a short time. Wrong: all requests share the place where the text waits.
pub(crate) struct SharesBuffer {
    wrong: bool,
    buffer: RefCell<String>,
}

#[maelstrom::node]
impl SharesBuffer {
    #[init]
    fn new(wrong: bool) -> Self {
        Self { wrong, buffer: RefCell::default() }
    }

    #[rpc(reply(echo))]
    async fn echo(&self, ctx: &Context<Self>, echo: String) -> String {
        self.buffer.replace(echo.clone());
        ctx.sleep(Duration::from_millis(2)).await;
        if self.wrong { self.buffer.borrow().clone() } else { echo }
    }
}
