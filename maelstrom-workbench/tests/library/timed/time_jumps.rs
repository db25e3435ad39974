//! Jumps of time: long timers fire, correct nodes stay valid, and failures shrink to a round time.

use std::time::Duration;

use maelstrom::{Context, Durable, DurableMap, DurableTimers, Handle, Node};
use maelstrom_workbench::{Run, Schedule, Simulation, checker::Verdict, nemesis::Nemesis};

const MS: Duration = Duration::from_millis(1);
const SECOND: Duration = Duration::from_secs(1);
const DAY: Duration = Duration::from_hours(24);

fn jumping<N: Node>(test: Simulation<N>) -> Simulation<N> {
    test.nodes(1)
        .clients_per_node(6)
        .rate(30.0)
        .time_limit(2 * SECOND)
        .recovery_time(2 * SECOND)
        .nemesis(Nemesis::time_jumps().interval(100 * MS))
        .seeds(0..12)
}

fn kills() -> Nemesis {
    Nemesis::kills().interval(100 * MS).recovery(50 * MS)
}

fn jumps_in(run: &Run) -> usize {
    run.history.operations().iter().filter(|entry| entry.f == "time-jump").count() / 2
}

/// Holds that expire after a week. `release` forgets to cancel the timer.
#[derive(Default)]
struct Holds {
    held: DurableMap<u64, Duration>,
    expiries: DurableTimers<u64>,
    seen: DurableMap<u64, ()>,
    latest: Durable<Duration>,
}

#[maelstrom::node(atomic, durable(held, expiries(on_due = expire), seen, latest))]
impl Holds {
    #[rpc]
    fn hold(&mut self, ctx: &Context<Self>, id: u64) {
        assert!(self.seen.insert(id, ()).is_none(), "a call ran twice");
        assert!(ctx.unix_time() >= *self.latest, "the wall clock went back");
        *self.latest = ctx.unix_time();

        self.held.insert(id, ctx.unix_time());
        self.expiries.after(ctx, id, 7 * DAY);
    }

    #[rpc]
    fn release(&mut self) {
        self.held.pop_first();
    }

    #[event]
    fn expire(&mut self, ctx: &Context<Self>, id: u64) {
        let since = self.held.remove(&id).expect("the hold exists");
        assert!(ctx.unix_time() >= since + 7 * DAY, "a timer was early");
    }
}

/// Returns a test whose calls have such a short timeout that many are retried after they have taken effect.
fn holds() -> Simulation<Holds> {
    jumping(Simulation::<Holds>::without_model())
        .load(|node, random| {
            node.hold(random.below(1 << 50)).at_most_once().retries(3).timeout(2 * MS).into()
        })
        .eventually("all holds expire", |nodes| nodes.iter().all(|node| node.held.is_empty()))
}

#[test]
fn timers_fire_and_keyed_calls_run_once_under_kills_and_upgrades() {
    let upgrades = Nemesis::upgrades().interval(SECOND / 2).recovery(Duration::ZERO);
    let report = holds().upgrade::<Holds, Holds>().nemeses([kills(), upgrades]).run();
    report.assert_valid();

    let jumps: Vec<usize> = report.runs().iter().map(jumps_in).collect();
    assert!(jumps.contains(&8) && jumps.iter().any(|count| *count > 20), "{jumps:?}");
}

#[test]
fn each_strategy_keeps_the_final_year() {
    holds()
        .nodes(3)
        .survives([kills(), Nemesis::partitions(), Nemesis::duplication()])
        .find(24)
        .assert_valid();
}

#[test]
fn a_schedule_replays_all_jumps() {
    let test = holds().nemesis(kills());

    for seed in 0..6 {
        let run = test.run_seed(seed);
        let schedule = run.schedule.to_string().parse().expect("it was written");
        assert_eq!(test.clone().schedule(schedule).run().runs()[0].history, run.history, "seed {seed}");
    }
}

#[test]
fn a_stale_timer_shrinks_to_its_delay() {
    let test = holds().load(|node, _| node.release().into()).nemesis(kills());

    for seed in 0..6 {
        let shrunk = test.shrink(seed).expect("the run fails");
        let left = shrunk.reduction.left;

        assert_eq!((left.operations, left.faults), (2, 1), "{shrunk}");
        assert!(shrunk.to_string().contains("  7 days passed\n"), "{shrunk}");
        assert_eq!(test.clone().schedule(shrunk.run.schedule).run().verdict(), Verdict::Invalid);
    }
}

#[test]
fn a_failure_of_liveness_keeps_the_final_year_as_one_step() {
    let test = holds().eventually("ids are forgotten", |nodes| nodes.iter().all(|node| node.seen.is_empty()));
    let shrunk = test.shrink(0).expect("the run fails");

    assert_eq!(shrunk.reduction.left.operations, 1, "{shrunk}");
    assert!(shrunk.to_string().contains("  1 year passed in 8 jumps\n"), "{shrunk}");
}

/// The ways to run an event for each second, also for those that were missed.
#[derive(Clone, Copy, Debug)]
enum Renewal {
    Durable,
    Timer,
    Sleep,
}

struct Meter {
    renewal: Renewal,
    next: Durable<Duration>,
    ticks: DurableTimers<u8>,
    events: Durable<u64>,
}

#[maelstrom::node(not_atomic, durable(next, ticks(on_due = tick), events))]
impl Meter {
    #[init]
    fn new(renewal: Renewal) -> Self {
        Self { renewal, next: Durable::default(), ticks: DurableTimers::new(), events: Durable::default() }
    }

    #[rpc]
    fn start(&mut self, ctx: &Context<Self>) {
        if self.next.is_zero() {
            *self.next = ctx.unix_time();
            self.tick(ctx, 0);
        }
    }

    #[event]
    fn tick(&mut self, ctx: &Context<Self>, key: u8) {
        let delay = self.count(ctx);

        match self.renewal {
            Renewal::Durable => self.ticks.at(key, *self.next),
            Renewal::Timer => drop(ctx.after(delay, MeterEvent::Tick { key })),
            Renewal::Sleep => drop(ctx.after(delay, MeterEvent::KeepCounting)),
        }
    }

    #[event]
    async fn keep_counting(node: &Handle<Self>, ctx: &Context<Self>) {
        loop {
            ctx.sleep(node.with(|meter| meter.count(ctx))).await;
        }
    }

    /// Returns the time until the next second.
    fn count(&mut self, ctx: &Context<Self>) -> Duration {
        *self.events += 1;
        *self.next += SECOND;
        self.next.saturating_sub(ctx.unix_time())
    }
}

#[test]
fn timers_that_make_up_for_years_take_few_events() {
    let cases = [(Renewal::Durable, Some(kills())), (Renewal::Timer, None), (Renewal::Sleep, None)];

    for (renewal, fault) in cases {
        let report = jumping(Simulation::<Meter>::without_model())
            .config(move |_| renewal)
            .load(|node, _| node.start().into())
            .always("there are few events", |nodes| nodes.iter().all(|node| *node.events < 30_000))
            .eventually("it catches up", |nodes| nodes.iter().all(|node| *node.events > 1_000))
            .client_timeout(100 * MS)
            .nemeses(fault)
            .seeds(0..2)
            .run();
        report.assert_valid();

        let warnings = report.runs()[0].all_warnings().join("\n");
        assert!(warnings.contains("may still be behind"), "{renewal:?}: {warnings}");
    }
}

#[derive(Default)]
struct Ticker {
    last: Duration,
}

#[maelstrom::node]
impl Ticker {
    #[init]
    async fn new(ctx: &Context<Self>) -> Self {
        let began = ctx.now();
        ctx.sleep(100 * MS).await;

        assert!(ctx.now() < began + SECOND, "the start has timed out");
        Self::default()
    }

    #[every(5ms)]
    fn tick(&mut self, ctx: &Context<Self>) {
        assert!(ctx.now() > self.last, "it fired twice");
        self.last = ctx.now();
    }
}

#[test]
fn a_start_sees_no_jump_and_a_recurring_timer_fires_once() {
    jumping(Simulation::<Ticker>::without_model())
        .nemesis(kills())
        .eventually("a year has passed", |nodes| nodes.iter().all(|node| node.last > 365 * DAY))
        .run()
        .assert_valid();
}

#[test]
#[should_panic(expected = "the fault `time-jump:n` hits all nodes")]
fn jumps_are_not_aimed() {
    holds().nemesis(Nemesis::time_jumps().role("n")).run().assert_valid();
}

#[test]
fn wrong_jumps_in_a_schedule_are_described() {
    let cases = [
        ("[]", "5", r#"`time-jump` needs `{"seconds": WHOLE_NUMBER}`, not 5"#),
        ("[-1]", r#"{"seconds": 1}"#, "a list of whole numbers of seconds"),
        ("[18446744073709551615]", r#"{"seconds": 1}"#, "the limit of 100 years"),
    ];

    for (last, value, expected) in cases {
        let step = format!(r#"{{"time": 0, "fault": "time-jump", "value": {value}}}"#);
        let text = format!(
            r#"{{"seed": 0, "nodes": ["n0"], "concurrency": 1, "final-jumps": {last}, "steps": [{step}]}}"#
        );

        let error = text.parse::<Schedule>().expect_err("it is wrong").to_string();
        assert!(error.contains(expected), "{error}");
    }
}
