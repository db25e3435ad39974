//! With `max_delay`, a timer waits for the messages that surely come before it, and for no others.

use std::time::Duration;

use maelstrom::{Context, Handle, Result};
use maelstrom_workbench::{Bounds, Simulation, checker::Verdict, nemesis::Nemesis};

const fn ms(millis: u64) -> Duration {
    Duration::from_millis(millis)
}

/// Calls round the ring, and suspects the others if a call takes longer than a second.
#[derive(Debug, Default, Hash)]
struct Detector {
    hops: u8,
    calls: u8,
    suspects: bool,
}

#[maelstrom::node]
impl Detector {
    #[init]
    fn new((hops, calls): (u8, u8)) -> Self {
        Self { hops, calls, suspects: false }
    }

    #[rpc]
    async fn relay(ctx: &Context<Self>, hops: u8) -> Result<()> {
        if hops > 1 { ctx.peer(ctx.sender()).relay(hops - 1).timeout(ms(60_000)).await } else { Ok(()) }
    }

    #[every(100s)]
    async fn probe(node: &Handle<Self>, ctx: &Context<Self>) {
        let (hops, calls) = node.with(|it| (it.hops, it.calls));

        for peer in ctx.others().cycle().take(calls.into()) {
            let has_failed = ctx.peer(peer).relay(hops).await.is_err();
            node.with(|it| it.suspects |= has_failed);
        }
    }
}

fn detectors(hops: u8, calls: u8, max_delay: u64) -> Simulation<Detector> {
    Simulation::<Detector>::without_model()
        .nodes(2)
        .config(move |_| (hops, calls))
        .max_delay(ms(max_delay))
        .always("nobody is suspected", |nodes| nodes.iter().all(|node| !node.suspects))
}

fn verdicts<N: maelstrom::Node>(test: &Simulation<N>, bounds: Bounds) -> [Verdict; 2] {
    [bounds, bounds.synchronized_clocks()].map(|bounds| test.every_order(bounds).verdict())
}

#[test]
fn a_call_times_out_only_if_its_hops_can_take_that_long() {
    let cases =
        [(1, 1, 400, true), (1, 1, 600, false), (2, 1, 200, true), (2, 1, 300, false), (1, 4, 400, true)];

    for (hops, calls, max_delay, is_in_time) in cases {
        let expected = if is_in_time { Verdict::Valid } else { Verdict::Invalid };
        let found = verdicts(&detectors(hops, calls, max_delay), Bounds::default().timers(3));

        assert_eq!(found, [expected; 2], "{hops} hops, {calls} calls, {max_delay} ms");
    }
}

#[test]
fn losses_kills_latency_and_pauses_still_cause_timeouts() {
    let (test, bounds) = (|| detectors(1, 1, 10), Bounds::default().timers(2));

    assert_eq!(verdicts(&test(), bounds.losses(1)), [Verdict::Invalid; 2]);
    assert_eq!(verdicts(&test(), bounds.kills(1)), [Verdict::Invalid; 2]);
    assert_eq!(verdicts(&test().latency(ms(500)), bounds), [Verdict::Invalid; 2]);
    assert_eq!(verdicts(&test().survives([Nemesis::pauses()]), bounds), [Verdict::Invalid; 2]);
}

#[test]
fn a_test_that_passes_with_any_delay_passes_with_a_bound() {
    let test = Simulation::<Detector>::without_model()
        .nodes(2)
        .config(|_| (1_u8, 1_u8))
        .max_delay(ms(10))
        .sometimes("a call times out", |nodes| nodes.iter().any(|node| node.suspects));

    assert_eq!(verdicts(&test, Bounds::default().timers(2)), [Verdict::Valid; 2]);
}

#[test]
fn a_saved_trace_may_have_any_delay() {
    let steps = "a timer of n0 fires\na timer of n0 fires";

    assert_eq!(detectors(1, 1, 10).in_order(steps).verdict(), Verdict::Invalid);
}

/// Notes whether its round ends while a message to itself is in flight.
#[derive(Debug, Default, Hash)]
struct Rounds {
    in_flight: u8,
    was_overtaken: bool,
}

#[maelstrom::node]
impl Rounds {
    #[rpc]
    fn send(&mut self, ctx: &Context<Self>) {
        self.in_flight += 1;
        ctx.peer(ctx.id()).arrive();
    }

    #[message]
    fn arrive(&mut self) {
        self.in_flight -= 1;
    }

    #[every(5s)]
    fn end_round(&mut self) {
        self.was_overtaken |= self.in_flight > 0;
    }
}

#[test]
fn a_client_may_call_just_before_a_long_timer_is_due() {
    let test = Simulation::<Rounds>::without_model()
        .nodes(1)
        .load(|node, _| node.send().into())
        .max_delay(ms(10))
        .always("no message is overtaken", |nodes| !nodes[0].was_overtaken);

    assert_eq!(verdicts(&test, Bounds::default().operations(1).timers(1)), [Verdict::Invalid; 2]);
}

/// One node sends heartbeats, and the other checks between them that none is late.
#[derive(Debug, Default, Hash)]
struct Monitor {
    beats: u8,
    checks: u8,
}

#[maelstrom::node]
impl Monitor {
    #[every(100ms)]
    fn send_beat(&self, ctx: &Context<Self>) {
        if ctx.id() == "n0" {
            ctx.peer("n1").beat();
        }
    }

    #[message]
    fn beat(&mut self) {
        self.beats += 1;
    }

    #[every(150ms)]
    fn check(&mut self) {
        self.checks += 1;
    }
}

#[test]
fn with_one_clock_a_periodic_message_is_in_time_for_the_timers_of_other_nodes() {
    let test = Simulation::<Monitor>::without_model()
        .nodes(2)
        .max_delay(ms(10))
        .always("each check has had a beat", |nodes| nodes[1].beats >= nodes[1].checks);

    assert_eq!(verdicts(&test, Bounds::default().timers(5)), [Verdict::Invalid, Verdict::Valid]);
}

/// Grants a lease for a second, and has no timer.
#[derive(Debug, Default, Hash)]
struct Server {
    expiry: Option<Duration>,
}

#[maelstrom::node]
impl Server {
    #[rpc(reply(granted))]
    fn lease(&mut self, ctx: &Context<Self>) -> bool {
        let is_free = self.expiry.is_none_or(|expiry| ctx.now() >= expiry);
        if is_free {
            self.expiry = Some(ctx.now() + ms(1_000));
        }
        is_free
    }
}

#[derive(Debug, Default, Hash)]
struct Worker {
    jobs: u8,
    holds: bool,
}

#[maelstrom::node]
impl Worker {
    #[init]
    fn new(jobs: u8) -> Self {
        Self { jobs, holds: false }
    }

    #[rpc]
    async fn work(node: &Handle<Self>, ctx: &Context<Self>) -> Result<()> {
        if ctx.peer_as::<Server>("server0").lease().timeout(ms(100)).await? {
            node.with(|it| it.holds = true);
            for _ in 0..node.with(|it| it.jobs) {
                ctx.sleep(ms(600)).await;
            }
            node.with(|it| it.holds = false);
        }
        Ok(())
    }
}

#[test]
fn time_passes_at_a_node_that_only_reads_its_clock() {
    let workers = |jobs: u8| {
        Simulation::<Worker>::without_model()
            .nodes(2)
            .config(move |_| jobs)
            .role::<Server>("server", 1)
            .load(|worker, _| worker.work().into())
            .always("one holder", |nodes| nodes.iter().filter(|node| node.holds).count() <= 1)
    };
    let bounds = Bounds::default().operations(2).timers(3);

    assert_eq!(verdicts(&workers(1), bounds), [Verdict::Valid; 2]);
    assert_eq!(verdicts(&workers(3), bounds), [Verdict::Invalid; 2]);

    // The search with one clock is the larger one.
    let states = workers(1).every_order(bounds).states;
    let limited = workers(1).every_order(bounds.states(states + 1));
    assert_eq!(limited.verdict(), Verdict::Valid, "{limited}");
    assert!(
        limited.to_string().contains("; some orders with one clock, although a node reads its clock"),
        "{limited}"
    );
}

#[test]
fn a_pass_that_rests_on_the_bound_warns_if_a_node_reads_its_clock() {
    let warnings = |max_delay| {
        let result = Simulation::<Worker>::without_model()
            .nodes(1)
            .config(|_| 1)
            .role::<Server>("server", 1)
            .scenario(async |cluster| {
                for _ in 0..2 {
                    assert!(cluster.client("n0").work().timeout(ms(5_000)).await.is_ok());
                }
                Ok(())
            })
            .max_delay(max_delay)
            .every_order(Bounds::default().timers(2).synchronized_clocks());

        let text = result.to_string();
        (
            result.verdict(),
            text.matches(
                "warning      the search does not pass without `max_delay`, and a node reads its clock",
            )
            .count(),
        )
    };

    assert_eq!(warnings(ms(10)), (Verdict::Valid, 1));
    assert_eq!(warnings(ms(200)), (Verdict::Invalid, 0));
}
