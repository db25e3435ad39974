//! Bugs in small nodes for each workload, and in the Raft of the examples.

use std::time::Duration;

use examples::{
    lin_kv::KvNode,
    raft::{Paper, Rules},
};
use maelstrom::Node;
use maelstrom_workbench::{
    Simulation,
    nemesis::{Nemesis, Targets},
    workload::{
        Broadcast, Echo, GCounter, GSet, Kafka, LinKv, PnCounter, TxnListAppend, TxnRwRegister, UniqueIds,
    },
};
use test_support::raft_bugs::{AlwaysTruncates, CountsReplicas, ForgetsVote, ReadsUnasked};

use crate::{
    bug::{Bug, bug, bug_of_types},
    gossip, protocols, stores,
};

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

pub(crate) fn bugs() -> Vec<Bug> {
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
        bug_of_types(
            "lin-kv: Raft truncates on a late append",
            &[partitions, kills],
            &lossy[1..],
            raft::<AlwaysTruncates>(),
            raft::<Paper>(),
        ),
        bug_of_types(
            "lin-kv: Raft's figure 8, five nodes",
            &[partitions, kills],
            &lossy[1..],
            raft::<CountsReplicas>(),
            raft::<Paper>(),
        ),
        bug_of_types(
            "lin-kv: Raft's figure 8, three nodes",
            &[partitions, kills],
            &lossy[1..],
            raft::<CountsReplicas>().nodes(3),
            raft::<Paper>().nodes(3),
        ),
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
        bug("unique-ids: follows the clock back", &[Nemesis::wrong_clocks()], &lossy, |wrong| {
            test(Simulation::<gossip::Snowflake>::new(UniqueIds), wrong).rate(50.0)
        }),
    ]
}
