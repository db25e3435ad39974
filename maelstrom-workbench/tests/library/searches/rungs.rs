//! Each kind of rung of `explore` finds a bug that no run and no other rung finds.

use std::time::Duration;

use expect_test::{Expect, expect};
use maelstrom::{Context, Durable};
use maelstrom_workbench::{ClusterView, NodeView, Simulation, checker::Verdict, nemesis::Nemesis};

use crate::support::panics::panic_of;

/// No run lets so many messages in a row overtake another.
const HOPS: u8 = 24;
const RUNS: u64 = 14;

macro_rules! racer {
    ($name:ident) => {
        /// At its first call, n0 lets a chain of messages race with a single one. The chain wins only in a model check.
        #[derive(Debug, Default, Hash)]
        struct $name {
            has_begun: Durable<bool>,
            is_overtaken: Durable<bool>,
            has_slow_one: bool,
            starts: Durable<u8>,
            calls: u8,
            notes: u8,
            has_rung: bool,
        }

        #[maelstrom::node(not_atomic, durable(has_begun, is_overtaken, starts))]
        impl $name {
            #[loaded]
            fn count_start(&mut self) {
                *self.starts = self.starts.saturating_add(1);

                // A kill may have lost it.
                self.has_slow_one = *self.has_begun;
            }

            #[rpc]
            fn begin(&mut self, ctx: &Context<Self>) {
                self.calls = self.calls.saturating_add(1);

                if ctx.id() == "n0" && !std::mem::replace(&mut *self.has_begun, true) {
                    ctx.peer("n0").slow_one();
                    ctx.peer("n0").hop(HOPS);
                }
            }

            #[message]
            fn slow_one(&mut self) {
                self.has_slow_one = true;
            }

            #[message]
            fn hop(&mut self, ctx: &Context<Self>, left: u8) {
                if left > 0 {
                    ctx.peer("n0").hop(left - 1);
                } else if !self.has_slow_one && !std::mem::replace(&mut *self.is_overtaken, true) {
                    ctx.peers(["n0", "n1"]).note();
                    ctx.spawn(async |node, ctx| {
                        ctx.sleep(Duration::from_secs(1)).await;
                        node.with(|it| it.has_rung = !it.has_slow_one);
                        Ok(())
                    });
                }
            }

            #[message]
            fn note(&mut self) {
                self.notes += 1;
            }
        }
    };
}
racer!(Racer);
racer!(NextRacer);

fn racers() -> Simulation<Racer> {
    Simulation::<Racer>::without_model()
        .nodes(2)
        .load(|racer, _| racer.begin().into())
        .time_limit(Duration::from_secs(2))
}

fn has_raced(cluster: ClusterView<'_>) -> bool {
    cluster.states::<Racer>().any(|(_, racer)| *racer.is_overtaken)
}

/// Plants a bug that takes the race and this condition.
fn failing_if(
    test: Simulation<Racer>,
    condition: impl Fn(ClusterView<'_>) -> bool + Send + Sync + 'static,
) -> Simulation<Racer> {
    test.always_in_cluster("it is safe", move |cluster| !(condition(cluster) && has_raced(cluster)))
}

/// Plants a bug that takes the race and a lost note for this node.
fn failing_without_note(node: usize) -> Simulation<Racer> {
    racers().eventually("the note arrives", move |nodes| !*nodes[0].is_overtaken || nodes[node].notes > 0)
}

fn any_racer(condition: impl Fn(&str, &Racer) -> bool) -> impl Fn(ClusterView<'_>) -> bool {
    move |cluster| cluster.states::<Racer>().any(|(name, racer)| condition(name, racer))
}

/// Checks that the runs pass, and that a check with these bounds fails.
#[track_caller]
fn assert_found_by(test: &Simulation<Racer>, bounds: Expect) {
    assert_ne!(test.find(RUNS).verdict(), Verdict::Invalid);

    let report = test.explore(100 * RUNS);
    let failure = panic_of(|| report.assert_valid());
    let call = failure.split_once("repeat the search: `.every_order(Bounds::default()").expect(&failure).1;

    let common = ".after(Duration::from_millis(700)).synchronized_clocks()";
    bounds.assert_eq(&call.split_once(")`").unwrap().0.replace(common, ""));
}

/// Checks that the bug takes the last of these faults.
#[track_caller]
fn assert_takes(test: &Simulation<Racer>, faults: &[Nemesis], bounds: Expect) {
    let (_, others) = faults.split_last().unwrap();

    assert_ne!(test.clone().survives(others.iter().copied()).explore(10 * RUNS).verdict(), Verdict::Invalid);
    assert_found_by(&test.clone().survives(faults.iter().copied()), bounds);
}

#[test]
fn operations() {
    assert_found_by(&failing_if(racers(), |_| true), expect![".timers(0).operations(2)"]);
    assert_found_by(
        &failing_if(racers(), any_racer(|_, racer| racer.calls == 3)),
        expect![".timers(0).operations(3)"],
    );
}

#[test]
fn timers() {
    let test = failing_if(racers(), any_racer(|_, racer| racer.has_rung));

    assert_found_by(&test, expect![".timers(2).operations(1)"]);
    assert_eq!(test.max_delay(Duration::from_millis(10)).explore(10 * RUNS).verdict(), Verdict::Valid);
}

#[test]
fn kills() {
    let test = failing_if(racers(), any_racer(|_, racer| *racer.starts > 1));

    assert_takes(&test, &[Nemesis::kills()], expect![".timers(2).operations(1).kills(1)"]);
}

#[test]
fn kills_at_a_role() {
    let with_bystander = || racers().role::<Racer>("other", 1);
    let restarts = |node: &'static str| any_racer(move |name, racer| name == node && *racer.starts > 1);
    let kills = Nemesis::kills().role("other");

    assert_takes(
        &failing_if(with_bystander(), restarts("other0")),
        &[kills],
        expect![[r#".timers(2).operations(1).kills(1).faults_at("other")"#]],
    );

    let of_other_role = failing_if(with_bystander(), restarts("n1")).survives([kills]);
    assert_eq!(of_other_role.explore(10 * RUNS).verdict(), Verdict::Valid);
}

#[test]
fn partitions() {
    assert_takes(
        &failing_without_note(1),
        &[Nemesis::partitions()],
        expect![".timers(2).operations(1).losses(1).without_local_losses()"],
    );
}

#[test]
fn losses() {
    // A run could win the race by losing the single message too.
    assert_takes(
        &failing_without_note(0),
        &[Nemesis::partitions(), Nemesis::loss().probability(0.001)],
        expect![".timers(2).operations(1).losses(1)"],
    );
}

#[test]
fn duplicates() {
    let test = failing_if(racers(), any_racer(|_, racer| racer.notes > 1));

    assert_takes(&test, &[Nemesis::duplication()], expect![".timers(2).operations(1).duplicates(1)"]);
}

#[test]
fn disk_losses() {
    let has_lost_disk = |cluster: ClusterView<'_>| {
        let other = cluster.nodes().nth(1).unwrap();
        other.is_starting() && other.storage().is_empty()
    };

    assert_takes(
        &failing_if(racers(), has_lost_disk),
        &[Nemesis::kills(), Nemesis::disk_losses()],
        expect![".timers(2).operations(1).disk_losses(1)"],
    );
}

#[test]
fn joins() {
    let test = failing_if(racers().spare_nodes("n", 1), |cluster| cluster.nodes().len() == 3);

    assert_takes(&test, &[Nemesis::joins()], expect![".timers(2).operations(1).joins(1).upgrades(0)"]);
}

#[test]
fn leaves() {
    let test = failing_if(racers().nodes(3), |cluster| cluster.nodes().len() == 2);

    assert_takes(&test, &[Nemesis::leaves()], expect![".timers(2).operations(1).leaves(1)"]);
}

#[test]
fn a_join_and_a_leave() {
    let is_replaced = |cluster: ClusterView<'_>| cluster.nodes().map(NodeView::name).eq(["n0", "n2"]);
    let faults = [Nemesis::joins(), Nemesis::leaves()].map(|fault| fault.recovery(Duration::ZERO));

    assert_takes(
        &failing_if(racers().spare_nodes("n", 1), is_replaced),
        &faults,
        expect![".timers(2).operations(1).joins(1).leaves(1).upgrades(0)"],
    );
}

#[test]
fn upgrades() {
    let has_upgrade = |cluster: ClusterView<'_>| cluster.nodes().any(|node| node.version() == 1);

    assert_takes(
        &failing_if(racers().upgrade::<Racer, NextRacer>(), has_upgrade),
        &[Nemesis::upgrades()],
        expect![".timers(2).operations(1).upgrades(1).joins(0)"],
    );
}

#[test]
fn downgrades() {
    let test = failing_if(racers().upgrade::<Racer, NextRacer>(), any_racer(|_, racer| *racer.starts > 2));
    let faults = [Nemesis::upgrades(), Nemesis::downgrades()].map(|fault| fault.recovery(Duration::ZERO));

    assert_takes(&test, &faults, expect![".timers(2).operations(1).upgrades(1).downgrades(1).joins(0)"]);
}
