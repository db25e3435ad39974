//! How much faster `find` finds planted bugs than plain seeds, and that it finds none in the same nodes without them.
//!
//! `cargo bench --bench find`, with `-- --tries 50` for more exact figures, `-- --only NAME` for some of the bugs

#![allow(clippy::unwrap_used)]

mod gossip;
#[allow(
    dead_code,
    reason = "it shares the command line with the other benchmarks, and measures in its own way"
)]
#[path = "../measure/mod.rs"]
mod measure;
mod protocols;
#[allow(dead_code, reason = "other bugs are for `every_order`")]
#[path = "../../tests/nodes/raft_bugs.rs"]
mod raft_bugs;
mod stores;

use std::time::Duration;

use examples::{
    lin_kv::KvNode,
    raft::{Paper, Rules},
};
use maelstrom::Node;
use maelstrom_workbench::{
    Report, Run, Simulation,
    checker::Verdict,
    nemesis::{Nemesis, Targets},
    turning_point::TurningPoint,
    workload::{
        Broadcast, Echo, GCounter, GSet, Kafka, LinKv, PnCounter, TxnListAppend, TxnRwRegister, UniqueIds,
    },
};
use nix::sys::{
    resource::{UsageWho, getrusage},
    time::TimeValLike,
};
use raft_bugs::{ForgetsVote, ReadsUnasked};

/// A planted bug: the test of a node with it, and of the same node without.
struct Bug {
    name: &'static str,
    run_seed: Box<dyn Fn(u64) -> Run>,
    /// Searches from a seed on, with at most this number of runs.
    find: Box<dyn Fn(u64, u64) -> Report>,
    find_in_right_node: Box<dyn Fn(u64, u64) -> Report>,
    turning_point: Box<dyn Fn(u64) -> Option<TurningPoint>>,
    /// What the event at which a run is lost can be: one of these is in its description.
    causes: &'static [&'static str],
}

impl Bug {
    fn caused_by(self, causes: &'static [&'static str]) -> Self {
        Self { causes, ..self }
    }
}

/// The test has `faults`, every two seconds, and the right node also tolerates `survives`.
fn bug<N: Node>(
    name: &'static str,
    faults: &[Nemesis],
    survives: &[Nemesis],
    test: impl Fn(bool) -> Simulation<N>,
) -> Bug {
    bug_of_types(name, faults, survives, test(true), test(false))
}

fn bug_of_types<W: Node, R: Node>(
    name: &'static str,
    faults: &[Nemesis],
    survives: &[Nemesis],
    wrong: Simulation<W>,
    right: Simulation<R>,
) -> Bug {
    let faults = || faults.iter().map(|fault| fault.interval(Duration::from_secs(2)));
    let wrong = wrong.nemeses(faults()).survives(survives.iter().copied());
    let right = right.nemeses(faults()).survives(survives.iter().copied());
    let (plain, failing) = (wrong.clone(), wrong.clone());
    Bug {
        name,
        run_seed: Box::new(move |seed| plain.run_seed(seed)),
        find: Box::new(move |seed, runs| wrong.clone().seeds(seed..seed + 1).find(runs)),
        find_in_right_node: Box::new(move |seed, runs| right.clone().seeds(seed..seed + 1).find(runs)),
        turning_point: Box::new(move |seed| failing.turning_point(seed)),
        causes: &[],
    }
}

/// Five nodes, ten operations per second for ten seconds, and faults every two seconds.
fn test<N: Node<Config = bool>>(simulation: Simulation<N>, wrong: bool) -> Simulation<N> {
    simulation.config(move |_| wrong).rate(10.0).time_limit(Duration::from_secs(10))
}

fn raft<R: Rules>() -> Simulation<KvNode<R>> {
    Simulation::new(LinKv)
        .clients_per_node(4)
        .latency(Duration::from_millis(10))
        .rate(40.0)
        .time_limit(Duration::from_secs(10))
}

fn bugs() -> Vec<Bug> {
    let (partitions, loss, kills, pauses) =
        (Nemesis::partitions(), Nemesis::loss(), Nemesis::kills(), Nemesis::pauses());
    let lossy = [partitions, loss, Nemesis::duplication(), Nemesis::reordering(), pauses];
    let ms = Duration::from_millis;
    vec![
        bug("echo: shares a buffer", &[], &[pauses], |wrong| {
            test(Simulation::<stores::SharesBuffer>::new(Echo), wrong).nodes(2).clients_per_node(2)
        })
        .caused_by(&["began: echo"]),
        bug("broadcast: acknowledged unsent", &[partitions], &lossy, |wrong| {
            test(Simulation::<gossip::Acknowledged>::new(Broadcast), wrong).rate(2.0)
        })
        .caused_by(&["`got`", "broadcast"]),
        bug("g-set: compares sizes", &[partitions], &lossy, |wrong| {
            test(Simulation::<gossip::ComparesSizes>::new(GSet), wrong).rate(1.0)
        })
        .caused_by(&["add", "`have`", "`merge`"]),
        bug("g-set: gives up", &[partitions], &lossy, |wrong| {
            test(Simulation::<gossip::GivesUp>::new(GSet), wrong)
        })
        .caused_by(&["separated", "a partition", "`merge`", "`merged`"]),
        bug("pn-counter: skips late additions", &[partitions], &lossy, |wrong| {
            test(Simulation::<gossip::SkipsLate>::new(PnCounter), wrong)
        })
        .caused_by(&["`more`"]),
        bug("g-counter: stores late", &[kills], &[partitions, loss], |wrong| {
            test(Simulation::<gossip::StoresLate>::new(GCounter), wrong)
        })
        .caused_by(&["was killed"]),
        bug(
            "g-counter: repeats additions",
            &[loss.with_services().probability(0.01)],
            &[partitions, kills],
            |wrong| test(Simulation::<gossip::Repeats>::new(GCounter), wrong),
        )
        .caused_by(&["`cas_ok`", "`cas`"]),
        bug("unique-ids: same second", &[kills], &[partitions], |wrong| {
            test(Simulation::<gossip::Seconds>::new(UniqueIds), wrong)
        })
        .caused_by(&["was killed"]),
        bug("unique-ids: short ids", &[partitions], &[kills], |wrong| {
            test(Simulation::<gossip::ShortIds>::new(UniqueIds), wrong).rate(100.0)
        })
        .caused_by(&["generate"]),
        bug("lin-kv: caches reads", &[partitions], &[kills, loss], |wrong| {
            test(Simulation::<stores::Caches>::new(LinKv), wrong)
        })
        .caused_by(&["read"]),
        bug_of_types(
            "lin-kv: Raft with unconfirmed reads",
            &[partitions, kills],
            &[loss, pauses],
            raft::<ReadsUnasked>(),
            raft::<Paper>(),
        )
        .caused_by(&["separated", "a partition", "read"]),
        bug_of_types(
            "lin-kv: Raft forgets votes",
            &[partitions, kills.targets(Targets::All)],
            &[loss, pauses],
            raft::<ForgetsVote>(),
            raft::<Paper>(),
        )
        .caused_by(&["was killed"]),
        bug("kafka: insists", &[partitions], &[kills], |wrong| {
            test(Simulation::<stores::Insists>::new(Kafka::default()), wrong)
        })
        .caused_by(&["`write`", "`cas`", "`cas_ok`", "`error`"]),
        bug("kafka: skips gaps", &[partitions], &[loss, Nemesis::reordering(), pauses], |wrong| {
            test(Simulation::<stores::SkipsGaps>::new(Kafka::default()), wrong)
        })
        .caused_by(&["`copy`", "poll"]),
        bug("txn-list-append: overwrites", &[partitions], &[kills], |wrong| {
            let simulation = Simulation::<stores::Overwrites>::new(TxnListAppend::default());
            test(simulation, wrong).rate(2.0)
        })
        .caused_by(&["`cas`", "`error`", "`cas_ok`"]),
        bug("txn-rw-register: sends each write", &[partitions], &lossy, |wrong| {
            let simulation = Simulation::<stores::SendsEachWrite>::new(TxnRwRegister::default());
            test(simulation, wrong).consistency_models("read-committed")
        })
        .caused_by(&["`write`", "txn"]),
        bug("register: no write-back", &[partitions], &[loss, pauses], |wrong| {
            let simulation = Simulation::<protocols::NoWriteBack>::model::<protocols::Register>();
            let simulation = simulation.load(|register, random| match random.below(3) {
                0 => register.write(random.below(100)).into(),
                _ => register.read().into(),
            });
            test(simulation, wrong).latency(ms(5)).rate(30.0)
        })
        .caused_by(&["read", "`get`", "`put`"]),
        bug("locks: stores tokens late", &[kills], &[pauses], |wrong| {
            let simulation = Simulation::<protocols::StoresTokensLate>::model::<protocols::Tokens>();
            let simulation = simulation.load(|locks, _| locks.acquire().into());
            test(simulation, wrong).nodes(1).clients_per_node(50)
        })
        .caused_by(&["was killed"]),
        bug("bank: reads before", &[partitions], &[loss, pauses], |wrong| {
            let simulation = Simulation::<protocols::ReadsBefore>::model::<protocols::Bank>();
            let simulation = simulation.load(|bank, random| match random.below(2) {
                0 => bank.transfer(random.below(4), random.below(4), random.below(50)).into(),
                _ => bank.balance(random.below(4)).into(),
            });
            // Indeterminate transfers make a wrong history expensive to check.
            test(simulation, wrong).rate(5.0)
        })
        .caused_by(&["`approve`", "`approve_ok`", "transfer"]),
        bug("queue: repeats pushes", &[partitions], &[loss, pauses], |wrong| {
            let simulation = Simulation::<protocols::RepeatsPush>::model::<protocols::Queue>();
            let simulation = simulation.load(|queue, random| match random.below(2) {
                0 => queue.push(random.below(1_000)).into(),
                _ => queue.next().into(),
            });
            test(simulation, wrong)
        })
        .caused_by(&["`push`", "`push_ok`"]),
    ]
}

/// Returns the CPU time of this process during `run`, and its result.
fn cpu<T>(run: impl FnOnce() -> T) -> (Duration, T) {
    let used = || {
        let usage = getrusage(UsageWho::RUSAGE_SELF).unwrap();
        let time = usage.user_time() + usage.system_time();
        Duration::from_micros(time.num_microseconds().try_into().unwrap())
    };
    let before = used();
    let result = run();
    (used().saturating_sub(before), result)
}

/// How long plain seeds are tried each time, or five times as long as the search took. If they find nothing, the search is
/// even better than the ratio says.
const MAX_PLAIN: Duration = Duration::from_secs(5);

/// The cost of finding a bug, in all tries together.
#[derive(Default)]
struct Cost {
    plain_runs: usize,
    plain: Duration,
    search: Duration,
    failing_seeds: Vec<u64>,
}

impl Bug {
    /// Searches from a seed on, with plain seeds and with `find`.
    fn measure(&self, start: u64, cost: &mut Cost) {
        let (time, report) = cpu(|| (self.find)(start, u64::MAX));
        let run = &report.runs()[0];
        assert!(shows_bug(run), "{}: {:#?}", self.name, run.explanations());
        cost.search += time;
        let limit = cost.plain + MAX_PLAIN.max(5 * time);
        for seed in start.. {
            let (time, run) = cpu(|| (self.run_seed)(seed));
            cost.plain_runs += 1;
            cost.plain += time;
            if shows_bug(&run) {
                cost.failing_seeds.push(seed);
            }
            if shows_bug(&run) || cost.plain > limit {
                break;
            }
        }
    }
}

/// Whether a run is wrong, and not only undecided, or without a success of some kind of operation.
fn shows_bug(run: &Run) -> bool {
    !run.problems.is_empty() || run.check_results[0].1.verdict() == Verdict::Invalid
}

fn main() {
    // A test only checks that the benchmark works.
    let (tries, right_runs) = if measure::is_smoke_run() {
        (0, 3)
    } else {
        (measure::option("--tries", 20), measure::option("--right-runs", 2_000))
    };
    let only = std::env::args().skip_while(|arg| arg != "--only").nth(1).unwrap_or_default();
    println!(
        "| bug | runs of plain seeds | CPU time | of `find` | ratio | lost suddenly | at the cause | for example, when |"
    );
    println!("| --- | ---: | ---: | ---: | ---: | ---: | ---: | --- |");
    let (mut ratios, mut sudden, mut on_cause, mut max_runs, mut false_alarms) = (Vec::new(), 0, 0, 0, 0);
    for bug in bugs().iter().filter(|bug| bug.name.contains(&only)) {
        if let Some(run) = (bug.find_in_right_node)(0, right_runs as u64).first_failure() {
            println!("{}: the right node fails with seed {}: {:#?}", bug.name, run.seed, run.explanations());
            false_alarms += 1;
        }
        let mut cost = Cost::default();
        (0..tries as u64).for_each(|number| bug.measure(number * 1_000_000, &mut cost));
        let Some(runs) = cost.plain_runs.checked_div(tries) else { continue };
        let seeds = &cost.failing_seeds;
        let points: Vec<_> = seeds.iter().filter_map(|seed| (bug.turning_point)(*seed)).collect();
        let events: Vec<&str> =
            points.iter().filter_map(|point| Some(&*point.event.as_ref()?.text)).collect();
        // Only the event counts, and not a message that was in flight then.
        let named = events.iter().filter_map(|text| text.split(", while ").next());
        let at_cause = named.filter(|text| bug.causes.iter().any(|cause| text.contains(cause))).count();
        let ratio = cost.search.div_duration_f64(cost.plain);
        let [plain, search] = [cost.plain, cost.search].map(|time| time / u32::try_from(tries).unwrap());
        let more = if cost.failing_seeds.len() < tries { "> " } else { "" };
        println!(
            "| {} | {more}{runs} | {more}{plain:.1?} | {search:.1?} | {ratio:.3} | {} of {} | {at_cause} | {} |",
            bug.name,
            events.len(),
            seeds.len(),
            events.first().unwrap_or(&""),
        );
        ratios.push(ratio);
        (sudden, on_cause) = (sudden + events.len(), on_cause + at_cause);
        max_runs = points.iter().map(|point| point.runs).fold(max_runs, usize::max);
    }
    let count = f64::from(u32::try_from(ratios.len()).unwrap());
    let mean = ratios.iter().map(|ratio| ratio.ln()).sum::<f64>() / count;
    let greatest = ratios.iter().copied().fold(0.0, f64::max);
    println!("\ngeometric mean of the ratios: {:.2}; the greatest: {greatest:.2}", mean.exp());
    println!(
        "{sudden} runs were lost suddenly, {on_cause} of them at the bug's cause; found within {max_runs} runs"
    );
    println!("{false_alarms} right nodes failed in {right_runs} runs each");
    assert_eq!(false_alarms, 0);
}
