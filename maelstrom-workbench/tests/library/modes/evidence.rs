//! A test does not pass if it has left out its faults, its one-way messages, a handler, or a part of the state.

use std::{collections::BTreeSet, fmt, time::Duration};

use maelstrom::{Context, Durable, Error, Result};
use maelstrom_workbench::{Bounds, Simulation, checker::Verdict, nemesis::Nemesis};

use crate::support::panics::panic_of;

#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
struct Counter(u64);

#[maelstrom::node]
impl Counter {
    #[rpc(reply(value))]
    fn next(&mut self) -> u64 {
        self.0 += 1;
        self.0
    }
}

fn forgetful() -> Simulation<Counter> {
    Simulation::<Counter>::model::<Counter>().nodes(1).load(|counter, _| counter.next().into())
}

#[test]
fn the_default_bounds_have_the_faults_of_the_test() {
    for test in [forgetful().nemesis(Nemesis::kills()), forgetful().survives([Nemesis::disk_losses()])] {
        assert_eq!(test.every_order(Bounds::default().upgrades(0)).verdict(), Verdict::Invalid);
        test.every_order(Bounds::default().kills(0)).assert_valid();
    }

    let result =
        forgetful().survives([Nemesis::partitions(), Nemesis::duplication()]).every_order(Bounds::default());
    assert!(result.to_string().contains("kills=0, losses=1, duplicates=1"), "{result}");
}

#[test]
fn they_hit_only_the_role_that_the_test_aims_at() {
    let test = forgetful().role::<Counter>("spare", 1);

    test.clone().survives([Nemesis::kills().role("spare")]).every_order(Bounds::default()).assert_valid();
    let both = [Nemesis::kills().role("spare"), Nemesis::kills().role("n")];
    assert_eq!(test.survives(both).every_order(Bounds::default()).verdict(), Verdict::Invalid);
}

#[test]
fn a_trace_has_one_outage_if_the_faults_wait_for_a_recovery() {
    let test = Simulation::<Counter>::without_model().nodes(2).scenario(async |cluster| {
        cluster.client("n0").next().await?;
        cluster.client("n1").next().await?;
        Ok(())
    });
    let test = test.always_in_cluster("one node keeps its count", |cluster| {
        let counting = cluster.states::<Counter>().filter(|(_, node)| node.0 > 0).count();
        let mut have_both_counted = cluster.memory::<bool>();

        *have_both_counted |= counting == 2;
        !*have_both_counted || counting > 0
    });
    let verdict = |recovery| {
        let faults = [Nemesis::kills(), Nemesis::disk_losses()].map(|fault| fault.recovery(recovery));
        test.clone().survives(faults).every_order(Bounds::default()).verdict()
    };

    assert_eq!(verdict(Duration::from_secs(1)), Verdict::Valid);
    assert_eq!(verdict(Duration::ZERO), Verdict::Invalid);
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
struct Cell<const OBEYS: bool>(u64);

#[maelstrom::node]
impl<const OBEYS: bool> Cell<OBEYS> {
    #[message]
    fn set(&mut self, value: u64) {
        self.0 = if OBEYS { value } else { 0 };
    }

    #[rpc(reply(value))]
    fn get(&self) -> u64 {
        self.0
    }
}

#[test]
fn a_node_must_obey_some_one_way_message_that_changes_the_model() {
    let deaf = Simulation::<Cell<false>>::model::<Cell<true>>().nodes(1).derived_load();

    for report in [deaf.run(), deaf.find(5)] {
        let failure = panic_of(|| report.assert_valid());
        assert!(failure.contains("as if each `set` was lost"), "{failure}");
    }
    Simulation::<Cell<true>>::model::<Cell<true>>().nodes(1).derived_load().run().assert_valid();
    Simulation::<Cell<false>>::model::<Cell<false>>().nodes(1).derived_load().run().assert_valid();
}

#[derive(Debug, Default)]
struct Shop {
    stock: Durable<u64>,
}

#[maelstrom::node(atomic, durable(stock))]
impl Shop {
    #[rpc]
    fn restock(&mut self, count: u8) {
        *self.stock = self.stock.saturating_add(count.into());
    }

    #[rpc]
    fn report() -> Result<()> {
        Err(Error::crash("no printer"))
    }
}

#[test]
fn a_derived_test_does_not_pass_a_handler_that_always_crashes() {
    let failure = panic_of(|| Simulation::<Shop>::derived().find(10).assert_valid());
    assert!(failure.contains("`report` never succeeded, and has returned the error `crash`"), "{failure}");

    Simulation::<Shop>::derived().allow_crash("report").find(10).assert_valid();
}

/// A node whose `Debug` omits the order in which its parts arrived.
#[derive(Default)]
struct Collector {
    has_begun: bool,
    parts: BTreeSet<u8>,
    order: Vec<u8>,
}

impl fmt::Debug for Collector {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        // Naming a field in the source is no evidence that the output has it.
        let Self { has_begun, parts, order: _ } = self;
        write!(f, "{has_begun} {parts:?}")
    }
}

#[maelstrom::node]
impl Collector {
    #[rpc]
    fn begin(&mut self, ctx: &Context<Self>, parts: u8) {
        if !std::mem::replace(&mut self.has_begun, true) {
            (0..parts).for_each(|number| ctx.peer("n0").part(number));
        }
    }

    #[message]
    fn part(&mut self, number: u8) {
        self.parts.insert(number);
        self.order.push(number);
    }
}

#[test]
fn states_that_are_merged_by_debug_are_valid_only_if_the_audit_ends() {
    let bounds = Bounds::default().operations(1);
    let test = |parts| {
        Simulation::<Collector>::without_model()
            .nodes(1)
            .always("it is short", |nodes| nodes[0].order.len() < 9)
            .load(move |collector, _| collector.begin(parts).into())
    };
    test(3).every_order(bounds).assert_valid();

    let unverified = test(8).every_order(bounds);
    unverified.assert_not_found();

    let failure = panic_of(|| unverified.assert_valid());
    assert!(failure.starts_with("unknown: "), "{failure}");
    assert!(failure.contains("derive `Hash` for `library::modes::evidence::Collector`"), "{failure}");

    test(8).fingerprint(|node| (node.has_begun, node.parts.clone())).every_order(bounds).assert_valid();
}

/// An overtaken message leaves the backup wrong until the next repair.
#[derive(Debug, Default, Hash)]
struct Replica {
    version: u64,
}

#[maelstrom::node]
impl Replica {
    #[rpc]
    fn update(&mut self, ctx: &Context<Self>) {
        if ctx.id() == "n0" {
            self.version += 1;
            ctx.peer("n1").copy(self.version);
        }
    }

    #[message]
    fn copy(&mut self, version: u64) {
        self.version = version;
    }

    #[every(30s)]
    fn repair(&self, ctx: &Context<Self>) {
        if ctx.id() == "n0" {
            ctx.peer("n1").copy(self.version);
        }
    }
}

#[test]
fn a_short_run_gets_no_more_time_to_recover_than_the_test_gives() {
    let test = Simulation::<Replica>::without_model().nodes(2).load(|replica, _| replica.update().into());
    let test = test.survives([Nemesis::reordering()]).converges(|node| node.version).strategy("stragglers");

    assert_eq!(test.find(100).verdict(), Verdict::Invalid);
    test.recovery_time(Duration::from_secs(40)).find(100).assert_valid();
}
