//! For each kind of fault, a simple node that is correct without it, and that it should break.

use std::{
    collections::{BTreeMap, BTreeSet},
    ops::Range,
    time::Duration,
};

use maelstrom::{Context, Node, Result};
use maelstrom_workbench::{
    Report, Simulation,
    checker::Verdict,
    nemesis::Nemesis,
    workload::{Echo, GCounter, GSet, UniqueIds},
};

use crate::time::{ms, secs};

/// The time limits for which the manual has figures.
pub const LENGTHS: [Duration; 2] = [Duration::from_secs(5), Duration::from_secs(20)];

type Test = dyn Fn(Option<Nemesis>, Duration, Range<u64>) -> Report;

/// A test with default options, and the fault that should make it fail.
pub struct Fragile {
    pub fault: Nemesis,
    pub mistake: &'static str,
    test: Box<Test>,
}

impl Fragile {
    fn new<N: Node>(fault: Nemesis, mistake: &'static str, test: Simulation<N>) -> Self {
        let test =
            move |fault, length, seeds| test.clone().nemeses(fault).time_limit(length).seeds(seeds).run();
        Self { fault, mistake, test: Box::new(test) }
    }

    /// Returns how many of these seeds are invalid.
    pub fn invalid_runs(&self, length: Duration, seeds: Range<u64>) -> usize {
        let report = (self.test)(Some(self.fault), length, seeds);
        report.runs().iter().filter(|run| run.verdict() == Verdict::Invalid).count()
    }

    pub fn without_fault(&self, length: Duration, seeds: Range<u64>) -> Report {
        (self.test)(None, length, seeds)
    }
}

pub fn all() -> Vec<Fragile> {
    let set = || Simulation::<StoredSet>::new(GSet).config(|_| &["old"][..]);
    let upgraded = |keys: &'static [&str]| set().upgrade_with::<StoredSet, StoredSet>(move |_| keys);
    let counter = || Simulation::<Counter>::new(GCounter);
    let relying_on = |assumption: fn(&Pinger) -> bool| {
        Simulation::<Pinger>::new(Echo)
            .eventually("its assumption holds", move |nodes| nodes.iter().copied().all(assumption))
    };
    let impatient = || relying_on(|node| node.longest_wait < ms(100));
    let patient = || relying_on(|node| node.longest_wait < secs(1));

    vec![
        Fragile::new(Nemesis::partitions(), "sends each value once", set()),
        Fragile::new(Nemesis::one_way_partitions(), "sends each value once", set()),
        Fragile::new(Nemesis::holds(), "expects answers within 100 ms", impatient()),
        Fragile::new(Nemesis::kills(), "counts in memory, alone", counter().nodes(1)),
        Fragile::new(Nemesis::kills(), "numbers its ids in memory", Simulation::<Counter>::new(UniqueIds)),
        Fragile::new(Nemesis::kills(), "stores each value, but sends it once", set()),
        Fragile::new(Nemesis::pauses(), "expects answers within 1 s", patient()),
        Fragile::new(Nemesis::loss(), "sends each value once", set()),
        Fragile::new(Nemesis::duplication(), "adds each delta that arrives", counter()),
        Fragile::new(
            Nemesis::reordering(),
            "expects two messages in order",
            relying_on(|node| !node.saw_disorder),
        ),
        Fragile::new(Nemesis::slow_links(), "expects answers within 100 ms", impatient()),
        Fragile::new(
            Nemesis::wrong_clocks(),
            "expects rising timestamps",
            relying_on(|node| !node.saw_time_go_back),
        ),
        Fragile::new(Nemesis::upgrades(), "does not read the old format", upgraded(&["new"])),
        Fragile::new(
            Nemesis::downgrades(),
            "does not write the old format",
            upgraded(&["new", "old"]).nodes(1).nemesis(Nemesis::upgrades()),
        ),
        Fragile::new(Nemesis::disk_losses(), "relies on its own disk", set()),
        Fragile::new(Nemesis::joins(), "tells a new node nothing of the past", set().spare_nodes("n", 1)),
        Fragile::new(Nemesis::leaves(), "waits for all nodes", relying_on(|node| node.missing_answers == 0)),
        Fragile::new(
            Nemesis::time_jumps(),
            "counts milliseconds in 32 bits",
            Simulation::<Uptime>::new(Echo),
        ),
    ]
}

/// A set on disk, which sends each value once.
struct StoredSet {
    /// Where it looks for the values. It writes to the first.
    keys: &'static [&'static str],
}

#[maelstrom::node]
impl StoredSet {
    #[init]
    fn new(keys: &'static [&'static str]) -> Self {
        Self { keys }
    }

    #[rpc]
    fn add(&self, ctx: &Context<Self>, element: u64) -> Result<()> {
        ctx.peers(ctx.others()).insert(element);
        self.insert(ctx, element)
    }

    #[message]
    fn insert(&self, ctx: &Context<Self>, element: u64) -> Result<()> {
        let mut values = self.read(ctx)?;
        values.insert(element);
        ctx.storage().put(self.keys[0], &values)?;
        Ok(())
    }

    #[rpc(reply(value))]
    fn read(&self, ctx: &Context<Self>) -> Result<BTreeSet<u64>> {
        for key in self.keys {
            if let Some(values) = ctx.storage().get(key)? {
                return Ok(values);
            }
        }
        Ok(BTreeSet::new())
    }
}

/// A counter in memory, which sends each delta once.
#[derive(Default)]
struct Counter {
    total: u64,
}

#[maelstrom::node]
impl Counter {
    #[rpc]
    fn add(&mut self, ctx: &Context<Self>, delta: u64) {
        ctx.peers(ctx.others()).increase(delta);
        self.increase(delta);
    }

    #[message]
    fn increase(&mut self, delta: u64) {
        self.total += delta;
    }

    #[rpc(reply(value))]
    fn read(&self) -> u64 {
        self.total
    }

    #[rpc(reply(id))]
    fn generate(&mut self, ctx: &Context<Self>) -> String {
        self.total += 1;
        format!("{}-{}", ctx.id(), self.total)
    }
}

/// Pings all other nodes twice for each request, and notes what a careless protocol would not expect.
#[derive(Default)]
struct Pinger {
    sent: u64,
    last_numbers: BTreeMap<String, u64>,
    last_time: Duration,
    missing_answers: usize,
    longest_wait: Duration,
    saw_disorder: bool,
    saw_time_go_back: bool,
}

#[maelstrom::node]
impl Pinger {
    #[rpc(reply(echo))]
    fn echo(&mut self, ctx: &Context<Self>, echo: String) -> String {
        for _ in 0..2 {
            self.sent += 1;
            self.missing_answers += ctx.node_ids().len() - 1;
            ctx.peers(ctx.others()).ping(ctx.id().as_str(), self.sent, ctx.now());
        }
        echo
    }

    #[message]
    fn ping(&mut self, ctx: &Context<Self>, origin: &str, number: u64, sent_at: Duration) {
        self.saw_disorder |= self.last_numbers.insert(origin.to_owned(), number) > Some(number);
        self.saw_time_go_back |= ctx.unix_time() < self.last_time;
        self.last_time = ctx.unix_time();

        ctx.peer(origin).pong(sent_at);
    }

    #[message]
    fn pong(&mut self, ctx: &Context<Self>, sent_at: Duration) {
        self.missing_answers -= 1;
        self.longest_wait = self.longest_wait.max(ctx.now().saturating_sub(sent_at));
    }
}

/// An echo server whose uptime overflows after 50 days.
#[derive(Default)]
struct Uptime {
    millis: u32,
}

#[maelstrom::node]
impl Uptime {
    #[rpc(reply(echo))]
    fn echo(&self, echo: String) -> String {
        echo
    }

    #[every(1s)]
    fn measure(&mut self, ctx: &Context<Self>) {
        self.millis = ctx.now().as_millis().try_into().expect("the uptime fits");
    }
}
