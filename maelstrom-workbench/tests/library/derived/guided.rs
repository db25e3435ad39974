//! Tests that the feedback-guided fuzzing of `find` gets through long call sequences, and raises no false
//! alarm.

use maelstrom::{Context, Durable, Error, Result};
use maelstrom_workbench::{Report, Simulation, checker::Verdict};

use super::panic_of;
use crate::support::captured::visible_warnings;

/// No run of independent calls gets the digits right, since a wrong one begins anew.
const COMBINATION: [u8; 7] = [2, 1, 3, 3, 1, 2, 3];
const RUNS: u64 = 70;

#[derive(Clone, Default)]
struct Safe {
    is_broken: bool,
    right_digits: Durable<Vec<u8>>,
    /// A restart loses it, which is no fault.
    turns: usize,
}

#[maelstrom::node(atomic, durable(right_digits), volatile(is_broken, turns))]
impl Safe {
    #[init]
    fn new(is_broken: bool) -> Self {
        Self { is_broken, ..Self::default() }
    }

    #[rpc]
    fn turn(&mut self, digit: u8) {
        self.turns += 1;
        if COMBINATION.get(self.right_digits.len()) == Some(&digit) {
            self.right_digits.push(digit);
        } else {
            self.right_digits.clear();
        }
    }

    #[rpc(reply(turns))]
    fn open(&self) -> Result<usize> {
        if *self.right_digits != COMBINATION {
            return Err(Error::precondition_failed("it is locked"));
        }
        assert!(!self.is_broken, "the door is stuck");
        Ok(self.turns)
    }
}

fn safe(is_broken: bool) -> Simulation<Safe> {
    Simulation::<Safe>::derived().config(move |_| is_broken).values("digit", [1, 2, 3, 4])
}

fn has_guided_phase(report: &Report) -> bool {
    report.coverage().unwrap().to_string().contains("guided phase")
}

#[test]
fn a_deep_failure_becomes_a_schedule_that_replays() {
    let report = safe(true).find(RUNS);
    let schedule = &report.first_failure().expect("the guided phase opens the safe").schedule;
    assert_eq!(schedule.steps.len(), COMBINATION.len() + 1, "{schedule}");
    assert_eq!(safe(true).find(RUNS).first_failure().unwrap().schedule, *schedule);

    let replay = |is_broken| safe(is_broken).schedule(schedule.to_string().parse().unwrap()).run().verdict();
    assert_eq!([replay(true), replay(false)], [Verdict::Invalid, Verdict::Valid]);

    let message = panic_of(|| report.assert_valid());
    for part in
        ["(the guided phase of the search)", "the door is stuck", "reproduce: `.seeds(0..1).find(70)`"]
    {
        assert!(message.contains(part), "{message}");
    }
}

#[test]
fn what_it_exercises_is_not_reported_as_untested() {
    let shown = visible_warnings(|| {
        safe(false).find(RUNS).assert_valid();
        safe(false).strategy("plain").find(RUNS).assert_valid();
    });

    let Some(shown) = shown else { return };
    assert_eq!(shown.len(), 1, "{shown:?}");
    assert!(shown[0].starts_with("`open` never succeeded"), "{shown:?}");
}

#[test]
fn it_needs_a_single_node_with_kills_and_no_other_load() {
    let without_kills = Simulation::<Safe>::without_model().derived_load().nodes(1).config(|_| false);
    let tests =
        [safe(false), safe(false).nodes(2), safe(false).load(|safe, _| safe.open().into()), without_kills];

    assert_eq!(tests.map(|test| has_guided_phase(&test.find(1))), [true, false, false, false]);
}

/// A node that relies on a service, which is available only in a simulated run.
#[derive(Default)]
struct Relay {
    last: Durable<u8>,
}

#[maelstrom::node(not_atomic, durable(last))]
impl Relay {
    #[rpc]
    async fn pass_on(relay: &maelstrom::Handle<Self>, ctx: &Context<Self>, value: u8) -> Result<()> {
        relay.with(|relay| *relay.last = value);
        ctx.lin_kv().write("last", value).await
    }
}

#[test]
fn a_node_that_calls_a_service_is_left_to_the_simulated_runs() {
    let Some(shown) = visible_warnings(|| Simulation::<Relay>::derived().find(3).assert_valid()) else {
        return;
    };
    assert_eq!(shown, [""; 0]);
}

/// A node that is correct as long as calls don't overlap.
#[derive(Default)]
struct Booth {
    visits: Durable<u8>,
    is_occupied: bool,
}

#[maelstrom::node(not_atomic, durable(visits))]
impl Booth {
    #[rpc]
    async fn visit(booth: &maelstrom::Handle<Self>, ctx: &Context<Self>) {
        booth.with(|booth| assert!(!std::mem::replace(&mut booth.is_occupied, true)));
        ctx.sleep(std::time::Duration::from_millis(50)).await;

        booth.with(|booth| {
            booth.is_occupied = false;
            *booth.visits = booth.visits.wrapping_add(1);
        });
    }
}

#[test]
fn it_has_no_more_open_calls_than_the_test_has_clients() {
    let report = Simulation::<Booth>::derived().concurrency(1).find(2);

    assert!(has_guided_phase(&report));
    report.assert_valid();
}
