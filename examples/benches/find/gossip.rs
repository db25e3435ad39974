//! Sets and counters with a bug each, which `wrong` switches on.

use std::collections::{BTreeMap, BTreeSet};

use maelstrom::{Context, ErrorCode, NodeId, Result, Ulid, rand::RngExt};

/// Sends values to each node until it acknowledges them. Wrong: an acknowledgement also covers what was added meanwhile.
#[derive(Default)]
pub(crate) struct Acknowledged {
    wrong: bool,
    seen: BTreeSet<u64>,
    unsent: BTreeMap<NodeId, BTreeSet<u64>>,
}

#[maelstrom::node]
impl Acknowledged {
    #[init]
    fn new(wrong: bool) -> Self {
        Self { wrong, ..Self::default() }
    }

    #[rpc]
    fn topology(&mut self) {}

    #[rpc]
    fn broadcast(&mut self, ctx: &Context<Self>, message: u64) {
        self.seen.insert(message);
        for node in ctx.others() {
            self.unsent.entry(node.clone()).or_default().insert(message);
        }
    }

    #[rpc(reply(messages))]
    fn read(&self) -> &BTreeSet<u64> {
        &self.seen
    }

    #[message]
    fn more(&mut self, ctx: &Context<Self>, values: &BTreeSet<u64>) {
        self.seen.extend(values);
        ctx.peer(ctx.sender()).got(values);
    }

    #[message]
    fn got(&mut self, ctx: &Context<Self>, values: &BTreeSet<u64>) {
        let unsent = self.unsent.entry(ctx.sender().clone()).or_default();
        unsent.retain(|value| !self.wrong && !values.contains(value));
    }

    #[every(500ms)]
    fn spread(&self, ctx: &Context<Self>) {
        for (node, unsent) in self.unsent.iter().filter(|(_, unsent)| !unsent.is_empty()) {
            ctx.peer(node).more(unsent);
        }
    }
}

/// Asks a random node for what it has, at times. Wrong: it answers only if it has more values.
#[derive(Default)]
pub(crate) struct ComparesSizes {
    wrong: bool,
    elements: BTreeSet<u64>,
}

#[maelstrom::node]
impl ComparesSizes {
    #[init]
    fn new(wrong: bool) -> Self {
        Self { wrong, ..Self::default() }
    }

    #[rpc]
    fn add(&mut self, element: u64) {
        self.elements.insert(element);
    }

    #[rpc(reply(value))]
    fn read(&self) -> &BTreeSet<u64> {
        &self.elements
    }

    #[every(100ms)]
    fn ask(&self, ctx: &Context<Self>) {
        ctx.peers(ctx.others()).have(self.elements.len());
    }

    #[message]
    fn have(&self, ctx: &Context<Self>, count: usize) {
        if self.elements.len() > count || !self.wrong {
            ctx.peer(ctx.sender()).merge(&self.elements);
        }
    }

    #[message]
    fn merge(&mut self, elements: &BTreeSet<u64>) {
        self.elements.extend(elements);
    }
}

/// Sends elements to a node until it has them all. Wrong: no longer after some rounds without an answer.
#[derive(Default)]
pub(crate) struct GivesUp {
    wrong: bool,
    elements: BTreeSet<u64>,
    /// What each node has acknowledged, and the rounds since.
    known: BTreeMap<NodeId, (usize, u32)>,
}

#[maelstrom::node]
impl GivesUp {
    #[init]
    fn new(wrong: bool) -> Self {
        Self { wrong, ..Self::default() }
    }

    #[rpc]
    fn add(&mut self, element: u64) {
        self.elements.insert(element);
    }

    #[rpc(reply(value))]
    fn read(&self) -> &BTreeSet<u64> {
        &self.elements
    }

    #[every(500ms)]
    fn spread(&mut self, ctx: &Context<Self>) {
        for node in ctx.others() {
            let (_, rounds) = self.known.entry(node.clone()).or_default();
            *rounds += 1;
            if *rounds < 7 || !self.wrong {
                ctx.peer(node).merge(&self.elements);
            }
        }
    }

    #[message]
    fn merge(&mut self, ctx: &Context<Self>, elements: &BTreeSet<u64>) {
        self.elements.extend(elements);
        ctx.peer(ctx.sender()).merged(elements.len());
    }

    #[message]
    fn merged(&mut self, ctx: &Context<Self>, count: usize) {
        self.known.insert(ctx.sender().clone(), (count, 0));
    }
}

/// A counter that sends each addition until it is acknowledged. Wrong: an addition that arrives after a later one of the same
/// node is taken for a duplicate.
#[derive(Default)]
pub(crate) struct SkipsLate {
    wrong: bool,
    value: i64,
    additions: u64,
    unsent: BTreeMap<(NodeId, u64), i64>,
    applied: BTreeSet<(NodeId, u64)>,
}

#[maelstrom::node]
impl SkipsLate {
    #[init]
    fn new(wrong: bool) -> Self {
        Self { wrong, ..Self::default() }
    }

    #[rpc]
    fn add(&mut self, ctx: &Context<Self>, delta: i64) {
        self.value += delta;
        self.additions += 1;
        self.unsent.extend(ctx.others().map(|node| ((node.clone(), self.additions), delta)));
    }

    #[rpc(reply(value))]
    fn read(&self) -> i64 {
        self.value
    }

    #[message]
    fn more(&mut self, ctx: &Context<Self>, number: u64, delta: i64) {
        let sender = ctx.sender().clone();
        let after = (sender.clone(), if self.wrong { u64::MAX } else { number });
        let is_old = self.applied.range((sender.clone(), number)..=after).next().is_some();
        self.applied.insert((sender, number));
        self.value += if is_old { 0 } else { delta };
        ctx.peer(ctx.sender()).got(number);
    }

    #[message]
    fn got(&mut self, ctx: &Context<Self>, number: u64) {
        self.unsent.remove(&(ctx.sender().clone(), number));
    }

    #[every(250ms)]
    fn spread(&self, ctx: &Context<Self>) {
        for ((node, number), delta) in &self.unsent {
            ctx.peer(node).more(*number, *delta);
        }
    }
}

/// A counter whose nodes store their own part. Wrong: with the next round, and not before the acknowledgement.
pub(crate) struct StoresLate {
    wrong: bool,
    counts: BTreeMap<NodeId, u64>,
}

#[maelstrom::node]
impl StoresLate {
    #[init]
    fn new(ctx: &Context<Self>, wrong: bool) -> Result<Self> {
        let own = ctx.storage().get("own")?.unwrap_or_default();
        Ok(Self { wrong, counts: BTreeMap::from([(ctx.id().clone(), own)]) })
    }

    #[rpc]
    fn add(&mut self, ctx: &Context<Self>, delta: u64) -> Result<()> {
        *self.counts.entry(ctx.id().clone()).or_default() += delta;
        if self.wrong { Ok(()) } else { ctx.storage().put("own", &self.counts[ctx.id()]) }
    }

    #[rpc(reply(value))]
    fn read(&self) -> u64 {
        self.counts.values().sum()
    }

    #[message]
    fn gossip(&mut self, counts: &BTreeMap<NodeId, u64>) {
        for (node, count) in counts {
            let known = self.counts.entry(node.clone()).or_default();
            *known = (*known).max(*count);
        }
    }

    #[every(100ms)]
    fn spread(&self, ctx: &Context<Self>) -> Result<()> {
        ctx.peers(ctx.others()).gossip(&self.counts);
        ctx.storage().put("own", &self.counts[ctx.id()])
    }
}

/// A counter in a service. Wrong: an addition without an answer is repeated, though it may have succeeded.
pub(crate) struct Repeats(bool);

#[maelstrom::node]
impl Repeats {
    #[init]
    fn new(wrong: bool) -> Self {
        Self(wrong)
    }

    #[rpc]
    async fn add(&self, ctx: &Context<Self>, delta: u64) -> Result<()> {
        loop {
            let sum = ctx.lin_kv().read_or("sum", 0_u64).await?;
            match ctx.lin_kv().cas_or_create("sum", sum, sum + delta).await {
                Err(error) if error.code() == ErrorCode::PreconditionFailed || self.0 => {}
                result => return result,
            }
        }
    }

    #[rpc(reply(value))]
    async fn read(&self, ctx: &Context<Self>) -> Result<u64> {
        ctx.lin_kv().read_or("sum", 0).await
    }
}

/// Ids of a node number, the three seconds in which the node was started, and a count. Wrong: a restart within that time.
pub(crate) struct Seconds {
    wrong: bool,
    start: u64,
    count: u64,
}

#[maelstrom::node]
impl Seconds {
    #[init]
    fn new(ctx: &Context<Self>, wrong: bool) -> Self {
        let start = if wrong { ctx.unix_time().as_secs() / 3 } else { ctx.rng().random() };
        Self { wrong, start, count: 0 }
    }

    #[rpc(reply(id))]
    fn generate(&mut self, ctx: &Context<Self>) -> String {
        self.count += 1;
        format!("{}-{}-{}-{}", ctx.id(), self.wrong, self.start, self.count)
    }
}

/// Random ids. Wrong: of 27 bits.
pub(crate) struct ShortIds(bool);

#[maelstrom::node]
impl ShortIds {
    #[init]
    fn new(wrong: bool) -> Self {
        Self(wrong)
    }

    #[rpc(reply(id))]
    fn generate(&self, ctx: &Context<Self>) -> u128 {
        let Ulid(id) = ctx.ulid();
        if self.0 { id % (1 << 27) } else { id }
    }
}

/// Ids of a node, a millisecond, and a count within it. Wrong: it follows a clock that jumps back.
pub(crate) struct Snowflake {
    wrong: bool,
    millisecond: u128,
    count: u64,
}

#[maelstrom::node]
impl Snowflake {
    #[init]
    fn new(wrong: bool) -> Self {
        Self { wrong, millisecond: 0, count: 0 }
    }

    #[rpc(reply(id))]
    fn generate(&mut self, ctx: &Context<Self>) -> String {
        let now = ctx.unix_time().as_millis();
        if now > self.millisecond || self.wrong && now < self.millisecond {
            self.millisecond = now;
            self.count = 0;
        }

        self.count += 1;
        format!("{}-{}-{}", ctx.id(), self.millisecond, self.count)
    }
}
