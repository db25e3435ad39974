//! In Maelstrom's workloads, a node that stays silent when all faults have ended does not pass. A request that a model refuses may block.
//!
//! `serving_again.rs` has the rules for a user's own protocol.

use std::{cell::Cell, collections::BTreeSet, time::Duration};

use maelstrom::{Context, Durable, Error, Later, Reply, Result, lock::Mutex};
use maelstrom_workbench::{
    Bounds, Simulation,
    checker::{RequiredAvailability, Verdict},
    nemesis::{Nemesis, Targets},
    workload::{Broadcast, UniqueIds},
};

use crate::support::panics::panic_of;

const REMEDY: &str = "`.availability(RequiredAvailability::AtLeast(0.0))`";

/// Asks `n0` only when its queue was empty, so one lost message stops it for good, unless it `asks_each_time`.
#[derive(Debug, Hash)]
struct Proxy {
    asks_each_time: bool,
    last: u64,
    queue: Vec<Reply<u64>>,
}

#[maelstrom::node]
impl Proxy {
    #[init]
    fn new(asks_each_time: bool) -> Self {
        Self { asks_each_time, last: 0, queue: Vec::new() }
    }

    #[rpc(reply(id))]
    fn generate(&mut self, ctx: &Context<Self>) -> Later<u64> {
        let (reply, later) = ctx.later();
        if self.queue.is_empty() || self.asks_each_time {
            ctx.peer("n0").ask();
        }
        self.queue.push(reply);
        later
    }

    #[message]
    fn ask(&mut self, ctx: &Context<Self>) {
        self.last += 1;
        ctx.peer(ctx.sender().clone()).answer(self.last);
    }

    #[message]
    fn answer(&mut self, ticket: u64) {
        self.queue.pop().expect("it has asked").send(ticket);
    }
}

fn proxies(asks_each_time: bool) -> Simulation<Proxy> {
    let test = Simulation::<Proxy>::new(UniqueIds).nodes(3).config(move |_| asks_each_time);
    test.time_limit(Duration::from_secs(10))
}

fn partitions() -> Nemesis {
    Nemesis::partitions().interval(Duration::from_secs(2))
}

#[test]
fn a_run_is_unknown_and_no_number_of_unknown_runs_accepts_it() {
    let report = proxies(false).nemesis(partitions()).seeds(0..5).run();
    assert_eq!(report.verdict(), Verdict::Unknown);

    let failure = panic_of(|| report.assert_valid_or_unknown(5));
    assert!(failure.contains("a node seems to hang") && failure.contains(REMEDY), "{failure}");
}

#[test]
fn a_search_stops_there_and_shrinks_the_run() {
    let test = proxies(false).survives([partitions()]);
    let report = test.find(30);
    assert_eq!(report.verdict(), Verdict::Unknown);

    let shrunk = report.shrink().unwrap().run;
    assert!(shrunk.history.invocations().count() <= 2, "{}", shrunk.schedule);

    let replayed = test.schedule(shrunk.schedule).run();
    assert!(replayed.runs()[0].explanations().concat().contains(REMEDY));
}

#[test]
fn one_line_accepts_silence() {
    let test = proxies(false).availability(RequiredAvailability::AtLeast(0.0));
    test.nemesis(partitions()).seeds(0..5).run().assert_valid();
}

#[test]
fn repetitions_leave_no_trace_in_a_run() {
    let test = proxies(true).nemesis(partitions()).seeds(0..10);
    let (repeated, plain) = (test.run(), test.availability(RequiredAvailability::AtLeast(0.0)).run());
    repeated.assert_valid();

    for (repeated, plain) in repeated.runs().iter().zip(plain.runs()) {
        assert_eq!(repeated.history, plain.history);
        assert_eq!((repeated.duration, repeated.servers.sent), (plain.duration, plain.servers.sent));
        assert_eq!(repeated.warnings, plain.warnings);
    }
}

/// Takes two locks in either order.
#[derive(Default)]
struct Generator {
    locks: [Mutex<()>; 2],
    count: Cell<usize>,
}

#[maelstrom::node]
impl Generator {
    #[rpc(reply(id))]
    async fn generate(&self, ctx: &Context<Self>) -> Result<usize> {
        let number = self.count.replace(self.count.get() + 1);

        let _first = self.locks[number % 2].lock().await;
        ctx.lin_tso().ts().await?;
        let _second = self.locks[1 - number % 2].lock().await;
        Ok(number)
    }
}

#[test]
fn a_deadlock_is_unknown_in_each_mode() {
    let test = Simulation::<Generator>::new(UniqueIds).nodes(1).time_limit(Duration::from_secs(5));

    assert_eq!(test.clone().clients_per_node(3).rate(100.0).run().verdict(), Verdict::Unknown);
    assert_eq!(test.explore(20).verdict(), Verdict::Unknown);

    let failure = panic_of(|| test.every_order(Bounds::default().operations(2)).assert_valid());
    assert!(failure.contains("they are stuck after this trace") && failure.contains(REMEDY), "{failure}");
}

/// `n0` has a queue whose `take` waits. The others refuse each request.
#[derive(Debug, Default, Hash)]
struct Queue {
    items: u64,
    waiting: Vec<Reply<Result<()>>>,
}

#[maelstrom::node]
impl Queue {
    #[rpc]
    fn put(&mut self, ctx: &Context<Self>) -> Result<()> {
        if ctx.id() != "n0" {
            return Err(Error::temporarily_unavailable("ask n0"));
        }
        match self.waiting.pop() {
            Some(reply) => reply.send(Ok(())),
            None => self.items += 1,
        }
        Ok(())
    }

    #[rpc]
    fn take(&mut self, ctx: &Context<Self>) -> Later<Result<()>> {
        let (reply, later) = ctx.later();

        if ctx.id() != "n0" {
            reply.send(Err(Error::temporarily_unavailable("ask n0")));
        } else if self.items > 0 {
            self.items -= 1;
            reply.send(Ok(()));
        } else {
            self.waiting.push(reply);
        }
        later
    }
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
struct Items(u64);

#[maelstrom::node]
impl Items {
    #[rpc]
    fn put(&mut self) {
        self.0 += 1;
    }

    #[rpc]
    fn take(&mut self) -> Result<()> {
        self.0 = self.0.checked_sub(1).ok_or_else(|| Error::precondition_failed("it is empty"))?;
        Ok(())
    }
}

#[test]
fn a_request_that_the_model_refuses_may_block_in_each_mode() {
    let test = Simulation::<Queue>::model::<Items>().nodes(2).time_limit(Duration::from_secs(20));
    let test =
        test.load(|queue, random| if random.coin() { queue.put().into() } else { queue.take().into() });

    test.clone().clients_per_node(2).seeds(0..20).run().assert_valid_or_unknown(5);
    test.explore(20).assert_valid();
    test.every_order(Bounds::default()).assert_valid();
}

/// Serves no read after a restart, since `topology` comes only once.
#[derive(Debug, Hash)]
struct Member {
    refuses: bool,
    seen: Durable<BTreeSet<u64>>,
    has_topology: bool,
    waiting: Vec<Reply<Result<Vec<u64>>>>,
}

#[maelstrom::node(not_atomic, durable(seen))]
impl Member {
    #[init]
    fn new(refuses: bool) -> Self {
        Self { refuses, seen: Durable::default(), has_topology: false, waiting: Vec::new() }
    }

    #[rpc]
    fn topology(&mut self) {
        self.has_topology = true;
    }

    #[rpc]
    fn broadcast(&mut self, message: u64) {
        self.seen.insert(message);
    }

    #[rpc(reply(messages))]
    fn read(&mut self, ctx: &Context<Self>) -> Later<Result<Vec<u64>>> {
        let (reply, later) = ctx.later();

        match (self.has_topology, self.refuses) {
            (true, _) => reply.send(Ok(self.seen.iter().copied().collect())),
            (false, true) => reply.send(Err(Error::temporarily_unavailable("no topology"))),
            (false, false) => self.waiting.push(reply),
        }
        later
    }

    #[every(1s)]
    fn spread(&self, ctx: &Context<Self>) {
        ctx.peers(ctx.others()).merge(BTreeSet::clone(&self.seen));
    }

    #[message]
    fn merge(&mut self, seen: BTreeSet<u64>) {
        self.seen.extend(seen);
    }
}

#[test]
fn a_search_objects_to_a_missing_final_read() {
    let kills = Nemesis::kills().targets(Targets::One);

    for refuses in [false, true] {
        let test =
            Simulation::<Member>::new(Broadcast).config(move |_| refuses).time_limit(Duration::from_secs(2));

        assert_eq!(
            test.clone().nemesis(kills.interval(Duration::from_secs(1))).find(20).verdict(),
            Verdict::Unknown
        );
        assert_eq!(test.survives([kills]).find(20).verdict(), Verdict::Unknown);
    }
}
