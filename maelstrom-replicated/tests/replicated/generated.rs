//! Generated clusters, loads and faults, with tiny limits. The node is its own model. `CASES` sets the number of cases.

use std::{collections::BTreeSet, marker::PhantomData, time::Duration};

use maelstrom::{
    Context, Durable, DurableMap, Result,
    rand::{RngExt, SeedableRng, rngs::ChaCha8Rng, seq::IndexedRandom},
};
use maelstrom_replicated::{__private::Limits, Replicated};
use maelstrom_workbench::{
    Run, Scheduled, Simulation, Step,
    checker::Verdict,
    nemesis::{Nemesis, NodeChange},
};
use serde::{Deserialize, Serialize};

use crate::nodes::{Config, TINY};

/// Each place in the storage has a number for each key.
#[derive(Clone, Copy, Serialize, Deserialize)]
enum Place {
    Map,
    Value,
    ByHand,
    Log,
}

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
struct Counters<C, const VERSION: u8> {
    map: DurableMap<usize, u64>,
    value: Durable<[u64; KEYS]>,
    config: PhantomData<C>,
}

const KEYS: usize = 6;
const SPARES: usize = 1;
/// The time of a log line at the start of a simulation.
const EPOCH: Duration = Duration::from_secs(1_704_067_200);

#[maelstrom::node(not_atomic, durable(map, value), volatile(config))]
impl<C: Config, const VERSION: u8> Counters<C, VERSION> {
    #[init]
    fn new(_config: C) -> Self {
        Self { map: DurableMap::new(), value: Durable::default(), config: PhantomData }
    }

    /// Counts up in some places, and returns the sum of all. So without places it is a read.
    #[rpc(reply(sum))]
    fn count(&mut self, ctx: &Context<Self>, key: usize, places: Vec<Place>) -> Result<u64> {
        let part = format!("outer/{key}");
        let storage = ctx.storage().part(&part);

        for place in places {
            match place {
                Place::Map if self.map.get(&key) == Some(&2) => {
                    self.value[key] += self.map.remove(&key).unwrap() + 1;
                }
                Place::Map => *self.map.entry(key).or_default() += 1,
                Place::Value => self.value[key] += 1,
                Place::ByHand => storage.put("count", &(storage.get("count")?.unwrap_or(0) + 1))?,
                Place::Log => storage.drop_prefix(storage.append(&())?),
            }
        }

        let by_hand: u64 = storage.get("count")?.unwrap_or(0);
        Ok(self.map.get(&key).unwrap_or(&0) + self.value[key] + by_hand + storage.log_len())
    }
}

type Old = Replicated<Counters<Limits, 0>>;
type New = Replicated<Counters<Limits, 1>>;

/// Returns the transient faults, after which a majority always becomes available again.
fn passing_faults() -> [Nemesis; 9] {
    [
        Nemesis::partitions(),
        Nemesis::one_way_partitions(),
        Nemesis::holds(),
        Nemesis::kills(),
        Nemesis::pauses(),
        Nemesis::loss(),
        Nemesis::duplication(),
        Nemesis::reordering(),
        Nemesis::wrong_clocks(),
    ]
}

fn cluster(rng: &mut ChaCha8Rng) -> Simulation<Old> {
    let all = [Place::Map, Place::Value, Place::ByHand, Place::Log];
    let programs: Vec<Vec<Place>> =
        (0..KEYS).map(|key| all.sample(rng, 1 + key % 3).copied().collect()).collect();
    let has_keys = rng.random_bool(0.3);

    Simulation::<Old>::model::<Counters<(), 0>>()
        .config(|_| TINY)
        .load(move |counters, random| {
            let key = random.index(KEYS);
            let call = counters.count(key, if random.coin() { programs[key].clone() } else { Vec::new() });

            if has_keys && key == 0 { call.at_most_once().retries(3).into() } else { call.into() }
        })
        .independent_by("key")
        .nodes(*[3, 3, 3, 5].choose(rng).unwrap())
        .latency(Duration::from_millis(*[0, 2, 10].choose(rng).unwrap()))
        .clients_per_node(2)
        .client_timeout(Duration::from_secs(1))
        .rate(20.0)
}

fn with_faults(case: u64, seconds: u64) -> Simulation<Old> {
    let mut rng = ChaCha8Rng::seed_from_u64(case);
    let every = |seconds, fault: Nemesis| fault.interval(Duration::from_secs(seconds));

    let mut test = cluster(&mut rng).seeds(case..case + 1).time_limit(Duration::from_secs(seconds));
    test = test.nemeses(passing_faults().sample(&mut rng, 3).map(|fault| every(2, *fault)));
    test = test
        .upgrade_with::<Old, New>(|_| TINY)
        .nemeses([every(4, Nemesis::upgrades()), every(8, Nemesis::downgrades())]);
    test = test.spare_nodes("n", SPARES).nemesis(every(6, Nemesis::joins()));

    if rng.random_bool(0.3) {
        test = test.nemeses([every(8, Nemesis::disk_losses()), every(8, Nemesis::leaves())]);
    }
    test
}

/// Once the faults have ended, a member has to run the service, and all members have to get its data.
fn with_progress(test: Simulation<Old>) -> Simulation<Old> {
    test.eventually_across("a member runs the service", |nodes| {
        nodes.of::<Old>().iter().any(|member| member.node().is_some())
            || nodes.of::<New>().iter().any(|member| member.node().is_some())
    })
    .converges_across(|node| {
        node.state::<Old>().map(Old::stored).or_else(|| node.state::<New>().map(New::stored))
    })
}

/// Whether a majority was lost at one moment, or a founder has left before the start. Then the service has to stop, and not to start
/// anew. The run needs a journal, for the statuses in its log.
fn may_stop(run: &Run) -> bool {
    let loss = |step: &Step| match &step.action {
        Scheduled::Fault(fault) => {
            let (change, node) = fault.node_change()?;
            let is_loss = matches!(change, NodeChange::DiskLoss | NodeChange::Leave);
            is_loss
                .then(|| (change, run.schedule.nodes[node].as_str(), EPOCH + run.history_start + step.time))
        }
        Scheduled::Op { .. } => None,
    };
    let losses: Vec<_> = run.schedule.steps.iter().filter_map(loss).collect();

    let votes: Vec<_> = run.logs.iter().filter(|line| line.text.starts_with("#[status] follower")).collect();
    let is_repaired = |node: &str, lost: Duration, now: Duration| {
        votes.iter().any(|line| line.node.as_deref() == Some(node) && lost < line.time && line.time < now)
    };
    let count_at = |now: Duration| {
        let open = losses.iter().filter(|(_, node, lost)| *lost <= now && !is_repaired(node, *lost, now));
        open.map(|(_, node, _)| node).collect::<BTreeSet<_>>().len()
    };

    let founders = run.schedule.nodes.len() - SPARES;
    let has_started = run.logs.iter().any(|line| line.text.starts_with("the members are now"));
    losses.iter().any(|(change, _, time)| {
        2 * count_at(*time) > founders || *change == NodeChange::Leave && !has_started
    })
}

/// Returns whether the service has gone on. If it had to stop, only its safety is checked.
fn check(case: u64) -> bool {
    // Faults can follow each other so closely that no request of a short run succeeds.
    for seconds in [12, 60] {
        let test = || with_progress(with_faults(case, seconds));

        match test().run_seed(case).verdict() {
            Verdict::Valid => break,
            _ if may_stop(&test().journal().run_seed(case)) => {
                assert_ne!(
                    with_faults(case, seconds).run_seed(case).verdict(),
                    Verdict::Invalid,
                    "CASE={case}"
                );
                return false;
            }
            Verdict::Unknown if seconds < 60 => {}
            _ => test().run().assert_valid(),
        }
    }
    true
}

/// Returns the cases from `CASE` up to `CASES`. `CASE` alone selects one.
pub(crate) fn cases(usual_count: u64) -> std::ops::Range<u64> {
    let number = |name| std::env::var(name).ok().map(|text| text.parse::<u64>().unwrap());
    let first = number("CASE");

    first.unwrap_or(0)..number("CASES").or(first.map(|first| first + 1)).unwrap_or(usual_count)
}

#[test]
#[ignore = "run by `cargo deep-tests`"]
fn deep_a_cluster_behaves_like_one_node() {
    let count = cases(40).count();
    let stopped = cases(40).filter(|case| !check(*case)).count();

    assert!(stopped <= 1 + count / 6, "{stopped} of {count} cases were excused from making progress");
    println!("{count} cases have passed, {stopped} of them without a majority");
}

#[test]
#[ignore = "run by `cargo deep-tests`"]
fn deep_a_search_finds_nothing() {
    let runs = std::env::var("CASES").map_or(60, |cases| cases.parse().unwrap());
    let test = cluster(&mut ChaCha8Rng::seed_from_u64(0)).nodes(3).time_limit(Duration::from_secs(8));

    test.survives(passing_faults()).find(runs).assert_valid();
}

#[test]
fn runs_repeat() {
    let test = cluster(&mut ChaCha8Rng::seed_from_u64(1)).time_limit(Duration::from_secs(10));

    test.nemesis(Nemesis::kills().interval(Duration::from_secs(2)))
        .check_determinism()
        .seeds(0..2)
        .run()
        .assert_valid();
}
