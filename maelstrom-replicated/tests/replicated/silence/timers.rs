//! Durable timers that fail, or never fire.

use maelstrom::{Context, Durable, DurableTimers, Error, Node, Part, Result, testing::TestNode};
use maelstrom_replicated::Replicated;
use maelstrom_workbench::{Bounds, Simulation, checker::Verdict, nemesis::Nemesis};

use super::{SECOND, shown_by_cargo};

const BROKEN: u8 = 7;
/// The timer of this seat repairs the broken one.
const REPAIRING: u8 = 8;
const MONTH: u32 = 30 * 86_400;
const FAILING: &str = "the durable timer 7 of `Hall::seats.expire` still fails";
const PENDING: &str = "a durable timer of `Hall::seats.expire` is pending, but none ever fired";

#[derive(Clone, Debug, Default, PartialEq)]
struct Seats {
    ends: DurableTimers<u8>,
    is_repaired: Durable<bool>,
}

#[maelstrom::node(atomic, durable(ends(on_due = expire), is_repaired))]
impl Seats {
    #[rpc]
    fn hold(&mut self, ctx: &Context<Self>, seat: u8, seconds: u32) {
        self.ends.after(ctx, seat, seconds * SECOND);
    }

    #[rpc]
    fn release(&mut self, seat: u8) {
        self.ends.cancel(&seat);
    }

    #[rpc]
    fn repair(&mut self) {
        *self.is_repaired = true;
    }

    #[event]
    fn expire(&mut self, seat: u8) -> Result<()> {
        *self.is_repaired |= seat == REPAIRING;
        if seat == BROKEN && !*self.is_repaired { Err(Error::abort("the seat is stuck")) } else { Ok(()) }
    }
}

#[derive(Debug, Default)]
struct Hall {
    seats: Part<Seats>,
}

#[maelstrom::node(atomic, parts(seats: Seats))]
impl Hall {}

#[derive(Clone, Copy, Debug)]
enum Step {
    Hold(u8, u32),
    Release(u8),
    Repair,
    Restart,
    /// Pauses one node after the other, so that a leader loses its place without a kill.
    Depose,
}

fn scripted<N: Node>(nodes: usize, steps: &'static [Step]) -> Simulation<N> {
    Simulation::<N>::without_model().nodes(nodes).time_limit(200 * SECOND).scenario(async move |cluster| {
        let seats = cluster.client_as::<Hall>("n0").seats();

        for step in steps {
            match *step {
                Step::Hold(seat, seconds) => seats.hold(seat, seconds).retries(20).await?,
                Step::Release(seat) => seats.release(seat).retries(20).await?,
                Step::Repair => seats.repair().retries(20).await?,
                Step::Restart => {
                    for node in cluster.nodes() {
                        cluster.kill(node).await;
                    }
                    cluster.restart().await;
                }
                Step::Depose => {
                    for node in cluster.nodes() {
                        cluster.pause(node).await;
                        cluster.sleep(3 * SECOND).await;
                        cluster.resume().await;
                    }
                }
            }
            cluster.sleep(2 * SECOND).await;
        }
        Ok(())
    })
}

fn loaded(seat: u8, seconds: u32) -> Simulation<Hall> {
    Simulation::<Hall>::without_model()
        .nodes(1)
        .time_limit(2 * SECOND)
        .load(move |hall, _| hall.seats().hold(seat, seconds).into())
        .always("nobody repairs", |halls| halls.iter().all(|hall| !*hall.seats.borrow().is_repaired))
}

#[test]
fn a_run_warns_of_exactly_the_timers_that_fail_or_never_fired() {
    use Step::{Depose, Hold, Release, Repair, Restart};

    for (steps, expected) in [
        (&[Hold(1, 1), Hold(BROKEN, 1)][..], Some(FAILING)),
        (&[Hold(BROKEN, 1), Restart], Some(FAILING)),
        (&[Hold(BROKEN, 1), Release(BROKEN)], Some("has failed for every durable timer")),
        (&[Hold(BROKEN, 1), Depose, Repair], None),
        (&[Hold(1, 1), Hold(BROKEN, 1), Release(BROKEN)], None),
        (&[Hold(1, 1), Hold(BROKEN, 1), Hold(BROKEN, MONTH)], None),
        (&[Hold(1, MONTH), Restart], Some(PENDING)),
        (&[Hold(1, MONTH), Release(1)], None),
    ] {
        for run in
            [scripted::<Hall>(1, steps).run_seed(0), scripted::<Replicated<Hall>>(3, steps).run_seed(0)]
        {
            let mut warnings = run.all_warnings();
            warnings.retain(|text| text.contains("durable timer"));

            assert_eq!(run.verdict(), Verdict::Valid, "{steps:?}: {:?}", run.explanations());
            assert_eq!(warnings.len(), expected.iter().len(), "{steps:?}: {warnings:?}");
            assert!(expected.is_none_or(|text| warnings[0].contains(text)), "{steps:?}: {warnings:?}");
        }
    }
}

#[test]
fn only_a_timer_that_fails_to_the_end_of_the_final_year_is_invalid() {
    use Step::Hold;

    for (steps, verdict) in [
        (&[Hold(1, 1), Hold(BROKEN, MONTH)][..], Verdict::Invalid),
        (&[Hold(BROKEN, 1), Hold(REPAIRING, 10 * MONTH)], Verdict::Valid),
        (&[Hold(BROKEN, 10 * MONTH)], Verdict::Valid),
    ] {
        let final_year = || Nemesis::time_jumps().interval(86_400 * SECOND);

        for run in [
            scripted::<Hall>(1, steps).nemesis(final_year()).run_seed(0),
            scripted::<Replicated<Hall>>(3, steps).nemesis(final_year()).run_seed(0),
        ] {
            assert_eq!(run.verdict(), verdict, "{steps:?}: {:?}", run.explanations());
            assert_eq!(run.explanations().concat().contains(FAILING), verdict == Verdict::Invalid);
        }
    }
}

#[test]
fn a_failing_timer_is_found_shrunk_and_replayed() {
    let faults = || [Nemesis::time_jumps(), Nemesis::kills()];
    loaded(1, MONTH).nemeses(faults()).find(10).assert_valid();

    let shrunk = loaded(BROKEN, MONTH).nemeses(faults()).find(10).shrink().unwrap();
    assert_eq!(shrunk.reduction.left.operations, 1, "{shrunk}");

    let reason = loaded(BROKEN, MONTH).schedule(shrunk.run.schedule).run_seed(0).explanations().concat();
    assert!(reason.contains(FAILING) && reason.contains("the seat is stuck"), "{reason}");
}

#[test]
fn cargo_shows_each_warning_once_in_each_mode() {
    let Some(text) = shown_by_cargo(|| {
        for test in [loaded(BROKEN, 1), loaded(1, MONTH)] {
            test.clone().seeds(0..3).run().assert_valid();
            test.find(5).assert_valid();
        }
        loaded(1, MONTH).every_order(Bounds::default().operations(1)).assert_valid();
        for seat in [1, BROKEN] {
            loaded(seat, MONTH).every_order(Bounds::default().operations(1).timers(1)).assert_valid();
        }
    }) else {
        return;
    };

    let counts = ["1 passed", FAILING, "the seat is stuck", PENDING, "time_jumps()"]
        .map(|part| text.matches(part).count());
    assert_eq!(counts, [1, 2, 3, 3, 2], "{text}");
}

#[test]
fn an_event_that_ran_in_any_run_is_tested() {
    let Some(text) = shown_by_cargo(|| {
        // The last call decides whether the timer fires.
        let test = loaded(1, MONTH).load(|hall, _| hall.seats().hold(1, 5).into()).seeds(0..8);
        let report = test.run();

        assert!(report.runs().iter().any(|run| run.all_warnings().concat().contains(PENDING)));
        report.assert_valid();
        test.find(20).assert_valid();
    }) else {
        return;
    };

    assert!(text.contains("1 passed") && !text.contains(PENDING), "{text}");
}

#[test]
fn unequal_timers_print_differently() {
    let [short, long] = [1, MONTH].map(|seconds| {
        let mut node = TestNode::<Seats>::new("n1", ["n1"]);
        node.run(async |seats| seats.hold(1, seconds).await).unwrap();
        node.state().ends.clone()
    });

    assert_eq!(format!("{short:?}"), "{1: After(1s of running time)}");
    assert_ne!(format!("{short:#?}"), format!("{long:#?}"));
}
