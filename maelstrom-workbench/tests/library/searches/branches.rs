//! A search branches from the moments at which `sometimes` properties become true.

use maelstrom::Context;
use maelstrom_workbench::{Report, Simulation, checker::Verdict, nemesis::Nemesis};
use test_support::time::ms;

use crate::support::panics::{panic_of, reproducing_call};

const DOORS: u8 = 4;

/// Opens a door for 2 ms now and then. A knock passes an open door, and leads to the next one. Nobody must pass all doors.
#[derive(Debug, Default, Hash)]
struct Corridor {
    passed: u8,
    is_open: bool,
}

#[maelstrom::node]
impl Corridor {
    #[init]
    fn new(ctx: &Context<Self>) -> Self {
        ctx.after(ms(500), CorridorEvent::Open);
        Self::default()
    }

    #[event]
    fn open(&mut self, ctx: &Context<Self>) {
        self.is_open = true;
        ctx.after(ms(2), CorridorEvent::Close);
    }

    #[event]
    fn close(&mut self) {
        self.is_open = false;
    }

    #[rpc]
    fn knock(&mut self, ctx: &Context<Self>) {
        if std::mem::take(&mut self.is_open) {
            self.passed += 1;
            ctx.after(ms(500), CorridorEvent::Open);
        }
    }
}

fn corridors() -> Simulation<Corridor> {
    Simulation::<Corridor>::without_model()
        .nodes(2)
        .time_limit(ms(10_000))
        .load(|corridor, _| corridor.knock().into())
        .survives([Nemesis::partitions()])
}

fn unguided() -> Simulation<Corridor> {
    corridors().always("nobody passes all doors", |nodes| nodes.iter().all(|node| node.passed < DOORS))
}

fn with_doors<const N: u8>(test: Simulation<Corridor>) -> Simulation<Corridor> {
    (0..N).fold(test, |test, door| {
        test.sometimes(&format!("door {door} is open"), move |nodes| {
            nodes.iter().any(|node| node.is_open && node.passed == door)
        })
    })
}

fn guided() -> Simulation<Corridor> {
    with_doors::<DOORS>(unguided())
}

fn coverage(report: &Report) -> String {
    report.coverage().unwrap().to_string()
}

#[test]
fn branches_find_a_bug_behind_several_rare_states() {
    for seed in [0, 1_000, 2_000] {
        let found = guided().seeds(seed..seed + 1).explore(100);

        assert_eq!(found.violated_property(), Some("nobody passes all doors"), "{seed}");
        assert_eq!(unguided().seeds(seed..seed + 1).explore(100).verdict(), Verdict::Valid, "{seed}");
    }
}

#[test]
fn a_branch_that_fails_only_in_its_recovery_is_found() {
    let test = corridors()
        .eventually("nobody has passed all doors", |nodes| nodes.iter().all(|node| node.passed < DOORS));

    for test in [test.clone(), test.always("an invariant holds", |_| true)] {
        assert_eq!(
            with_doors::<DOORS>(test).explore(200).violated_property(),
            Some("nobody has passed all doors")
        );
    }
}

#[test]
fn the_failure_of_a_branch_repeats_shrinks_and_replays() {
    let report = guided().explore(100);
    let (run, failure) = (&report.runs()[0], panic_of(|| report.assert_valid()));
    assert!(failure.contains("(a branch after run "), "{failure}");

    let (seed, strategy) = reproducing_call(&failure);
    let again = guided().seeds(seed..seed + 1).strategy(&strategy).find(1);
    assert_eq!((&again.runs()[0].history, again.verdict()), (&run.history, Verdict::Invalid));

    let replay = unguided().schedule(run.schedule.clone()).run_seed(seed);
    assert_eq!((&replay.history, replay.verdict()), (&run.history, Verdict::Invalid));

    let shrunk = report.shrink().unwrap();
    assert_eq!(
        (shrunk.reduction.left.operations, shrunk.reduction.left.faults),
        (DOORS.into(), 0),
        "{shrunk}"
    );
}

#[test]
fn the_order_in_which_threads_finish_changes_nothing() {
    let search = || with_doors::<2>(corridors().always("an invariant holds", |_| true)).explore(40);
    let expected = coverage(&search());

    // Searches side by side disturb each other's threads.
    std::thread::scope(|scope| {
        for _ in 0..3 {
            scope.spawn(|| assert_eq!(coverage(&search()), expected));
        }
    });
    assert!(expected.contains(" branches"), "{expected}");
}

#[test]
fn a_search_without_a_reached_property_makes_no_branch() {
    let never = unguided().sometimes("pigs fly", |_| false);

    assert_eq!(
        coverage(&never.explore(20)),
        coverage(&unguided().explore(20)) + "\nproperties that never held: \"pigs fly\""
    );
}

#[test]
fn a_property_that_panics_after_it_has_held_fails_no_search() {
    let test = unguided().sometimes("no door has opened", |nodes| {
        assert!(!nodes.iter().any(|node| node.is_open));
        true
    });
    assert_eq!(test.explore(10).verdict(), Verdict::Valid);
}

#[test]
#[should_panic = "the strategy `plain/5-0-1` needs a test without a schedule"]
fn a_schedule_has_no_branches() {
    let schedule = unguided().run_seed(0).schedule;
    unguided().schedule(schedule).strategy("plain/5-0-1").find(1).assert_valid();
}
