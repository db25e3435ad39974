//! Simulated runs, valid and invalid, for tests of reports and for pictures of them. Each is computed once, when it is needed.

use std::{
    cell::RefCell,
    collections::{BTreeMap, BTreeSet},
    sync::LazyLock,
    time::Duration,
};

use maelstrom::{Context, NodeId, Result, lock::Mutex};
use maelstrom_workbench::{
    Run, Simulation,
    checker::Verdict,
    nemesis::Nemesis,
    run_report::{ReportData, RunInfo},
    turning_point::{CriticalEvent, TurningPoint},
    workload::{Broadcast, Echo, LinKv, TxnListAppend, TxnOptions},
};
use serde_json::Value as Json;

/// Broadcasts each value at once, and new values again periodically, so that each node receives it twice.
#[derive(Default)]
pub struct Gossip {
    seen: BTreeSet<u64>,
    fresh: Vec<u64>,
}

#[maelstrom::node]
impl Gossip {
    #[rpc]
    fn topology(&mut self) {}

    #[rpc]
    fn broadcast(&mut self, ctx: &Context<Self>, message: u64) {
        self.add(&[message]);
        ctx.peers(ctx.others()).gossip(&[message]);
    }

    #[rpc(reply(messages))]
    fn read(&self) -> &BTreeSet<u64> {
        &self.seen
    }

    #[message]
    fn gossip(&mut self, messages: &[u64]) {
        self.add(messages);
    }

    #[every(100ms)]
    fn spread(&mut self, ctx: &Context<Self>) {
        ctx.peers(ctx.others()).gossip(&std::mem::take(&mut self.fresh));
    }

    fn add(&mut self, messages: &[u64]) {
        for message in messages {
            if self.seen.insert(*message) {
                self.fresh.push(*message);
            }
        }
    }
}

/// Broadcasts each value only once, so that values are lost in partitions.
#[derive(Default)]
pub struct SendsOnce {
    seen: BTreeSet<u64>,
}

#[maelstrom::node]
impl SendsOnce {
    #[rpc]
    fn topology(&mut self) {}

    #[rpc]
    fn broadcast(&mut self, ctx: &Context<Self>, message: u64) {
        self.seen.insert(message);
        ctx.peers(ctx.others()).gossip(message);
    }

    #[rpc(reply(messages))]
    fn read(&self) -> &BTreeSet<u64> {
        &self.seen
    }

    #[message]
    fn gossip(&mut self, message: u64) {
        self.seen.insert(message);
    }
}

/// Retries each value until any node acknowledges it, instead of all.
#[derive(Debug, Default)]
struct StopsRetryingEarly {
    seen: BTreeSet<u64>,
    unacknowledged: BTreeMap<u64, BTreeSet<NodeId>>,
}

#[maelstrom::node]
impl StopsRetryingEarly {
    #[rpc]
    fn topology(&mut self) {}

    #[rpc]
    fn broadcast(&mut self, ctx: &Context<Self>, message: u64) {
        self.seen.insert(message);
        self.unacknowledged.insert(message, ctx.others().cloned().collect());
        ctx.peers(ctx.others()).gossip(message);
    }

    #[rpc(reply(messages))]
    fn read(&self) -> &BTreeSet<u64> {
        &self.seen
    }

    #[message]
    fn gossip(&mut self, ctx: &Context<Self>, message: u64) {
        self.seen.insert(message);
        ctx.peer(ctx.sender()).ack(message);
    }

    #[message]
    fn ack(&mut self, ctx: &Context<Self>, message: u64) {
        maelstrom::log!(ctx, "{} has {message}", ctx.sender());
        self.unacknowledged.remove(&message);
    }

    #[every(500ms)]
    fn spread(&self, ctx: &Context<Self>) {
        for (message, nodes) in &self.unacknowledged {
            ctx.peers(nodes).gossip(*message);
        }
    }
}

type Txn = Vec<(String, u64, Json)>;

/// Runs transactions on a snapshot, and checks only for write-write conflicts, so that write skew occurs.
#[derive(Default)]
struct AllowsWriteSkew {
    lists: RefCell<BTreeMap<u64, Vec<Json>>>,
}

#[maelstrom::node]
impl AllowsWriteSkew {
    #[rpc(reply(txn))]
    async fn txn(&self, ctx: &Context<Self>, mut txn: Txn) -> Result<Txn> {
        let before = self.lists.borrow().clone();
        let mut after = before.clone();
        for (f, key, value) in &mut txn {
            let list = after.entry(*key).or_default();
            if f == "r" { *value = list.clone().into() } else { list.push(value.clone()) }
        }
        ctx.sleep(Duration::from_millis(20)).await;
        let mut lists = self.lists.borrow_mut();
        let written = txn.iter().filter(|(f, ..)| f == "append").map(|(_, key, _)| key);
        if written.clone().any(|key| lists.get(key) != before.get(key)) {
            return Err(maelstrom::Error::txn_conflict("a concurrent transaction wrote the same list"));
        }
        for key in written {
            lists.insert(*key, after[key].clone());
        }
        Ok(txn)
    }
}

/// Caches values without invalidation, so that reads are stale.
#[derive(Default)]
pub struct StaleCache {
    seen: RefCell<BTreeMap<u64, u64>>,
}

#[maelstrom::node]
impl StaleCache {
    #[rpc(reply(value))]
    async fn read(&self, ctx: &Context<Self>, key: u64) -> Result<u64> {
        let seen = self.seen.borrow().get(&key).copied();
        match seen {
            Some(value) => Ok(value),
            None => ctx.lin_kv().read(key).await,
        }
    }

    #[rpc]
    async fn write(&self, ctx: &Context<Self>, key: u64, value: u64) -> Result<()> {
        ctx.lin_kv().write(key, value).await?;
        self.seen.borrow_mut().insert(key, value);
        Ok(())
    }

    #[rpc]
    async fn cas(&self, ctx: &Context<Self>, key: u64, from: u64, to: u64) -> Result<()> {
        ctx.lin_kv().cas(key, from, to).await
    }
}

/// Writes each text to a service before echoing it, with retries.
#[derive(Default)]
pub struct WritesToService {
    turn: Mutex<()>,
}

#[maelstrom::node]
impl WritesToService {
    #[rpc(reply(echo))]
    async fn echo(&self, ctx: &Context<Self>, echo: String) -> Result<String> {
        let _turn = self.turn.lock().await;
        ctx.lin_kv().retries(3).timeout(Duration::from_millis(300)).write("last", &echo).await?;
        Ok(echo)
    }
}

/// A valid run in which requests to the service and replies are lost and retried.
pub static RETRIES: LazyLock<ReportData> = LazyLock::new(|| {
    let run = Simulation::<WritesToService>::new(Echo)
        .nodes(2)
        .clients_per_node(3)
        .rate(5.0)
        .time_limit(Duration::from_secs(10))
        .nemesis(Nemesis::loss().probability(0.3).with_services().interval(Duration::from_secs(1)))
        .journal()
        .run_seed(0);
    data(&run, "echo", Verdict::Valid)
});

/// A valid run of five nodes.
pub static VALID: LazyLock<ReportData> = LazyLock::new(|| {
    let run = Simulation::<Gossip>::new(Broadcast)
        .latency(Duration::from_millis(20))
        .rate(20.0)
        .time_limit(Duration::from_secs(5))
        .journal()
        .run_seed(0);
    data(&run, "broadcast", Verdict::Valid)
});

/// A run in which a partition lost values that were sent once.
pub static LOST_VALUE: LazyLock<ReportData> =
    LazyLock::new(|| data(&LOST_VALUE_RUN, "broadcast", Verdict::Invalid));

/// The run of [`LOST_VALUE`].
pub static LOST_VALUE_RUN: LazyLock<Run> = LazyLock::new(|| {
    Simulation::<SendsOnce>::new(Broadcast)
        .latency(Duration::from_millis(20))
        .rate(50.0)
        .time_limit(Duration::from_secs(20))
        .nemesis(Nemesis::partitions().interval(Duration::from_secs(3)))
        .journal()
        .run_seed(1)
});

/// A run in which values were lost since retries ended too early.
pub static EARLY_ACK: LazyLock<ReportData> =
    LazyLock::new(|| data(&stops_retrying_early().run_seed(0), "broadcast", Verdict::Invalid));

/// The run of [`EARLY_ACK`] after it was shrunk, with the states of its nodes.
pub static SHRUNK: LazyLock<ReportData> = LazyLock::new(|| {
    let shrunk = stops_retrying_early().shrink(0).expect("it is invalid");
    let text = "a partition separated n0 from other nodes".to_owned();
    let event = CriticalEvent { time: 4_000_000_000, text, chances: [0.1, 1.0] };
    let curve = vec![(0, 0.1), (3_999_000_000, 0.1), (4_000_000_000, 1.0), (29_000_000_000, 1.0)];
    let info = RunInfo {
        reproduce: Some("seed 0 of a test".to_owned()),
        turning_point: Some(TurningPoint { curve, event: Some(event), runs: 120 }),
        shrunk: Some(shrunk.reduction),
        whole_run: Some("report.whole.html".to_owned()),
        ..RunInfo::new("broadcast")
    };
    ReportData::new(&shrunk.run, info)
});

fn stops_retrying_early() -> Simulation<StopsRetryingEarly> {
    Simulation::new(Broadcast)
        .latency(Duration::from_millis(50))
        .rate(10.0)
        .time_limit(Duration::from_secs(20))
        .nemesis(Nemesis::partitions().interval(Duration::from_secs(4)))
        .journal()
}

/// A run with a cycle of transactions.
pub static TXN_CYCLE: LazyLock<ReportData> = LazyLock::new(|| {
    let mut options = TxnOptions::default();
    options.key_count = 2;
    let run = Simulation::<AllowsWriteSkew>::new(TxnListAppend(options))
        .nodes(1)
        .concurrency(10)
        .rate(200.0)
        .time_limit(Duration::from_secs(5))
        .journal()
        .run_seed(0);
    data(&run, "txn-list-append", Verdict::Invalid)
});

/// A run that is not linearizable, whichever of several operations is wrong.
pub static NOT_LINEARIZABLE: LazyLock<ReportData> = LazyLock::new(|| {
    let simulation = Simulation::<StaleCache>::new(LinKv)
        .latency(Duration::from_millis(20))
        .rate(30.0)
        .time_limit(Duration::from_secs(10))
        .journal();
    let has_suspects = |data: &ReportData| {
        data.linearization_failure.as_ref().is_some_and(|failure| failure.suspects.len() > 1)
    };
    let mut reports =
        (0..100).map(|seed| ReportData::new(&simulation.run_seed(seed), RunInfo::new("lin-kv")));
    reports.find(has_suspects).unwrap()
});

/// A broadcast run at the rate of fly.io's challenge 3d.
pub fn gossip(nodes: usize, seconds: u64) -> Run {
    Simulation::<Gossip>::new(Broadcast)
        .nodes(nodes)
        .latency(Duration::from_millis(100))
        .rate(100.0)
        .time_limit(Duration::from_secs(seconds))
        .journal()
        .run_seed(0)
}

fn data(run: &Run, workload: &str, expected: Verdict) -> ReportData {
    assert_eq!(run.verdict(), expected, "{:?}", run.explanations());
    let about = RunInfo { reproduce: Some(format!("seed {} of a test", run.seed)), ..RunInfo::new(workload) };
    ReportData::new(run, about)
}
