//! Timeouts and errors of clients in the model checker.

use std::time::Duration;

use maelstrom::{Context, Error, ErrorCode, Later, Reply, Result};
use maelstrom_workbench::{Bounds, Simulation, checker::Verdict};

use crate::support::counterexample::{assert_fails, assert_verdict};

#[derive(Debug, Default)]
struct Bank {
    kept: Vec<Reply<()>>,
    is_open: bool,
}

#[maelstrom::node]
impl Bank {
    #[rpc]
    fn deposit(&self, ctx: &Context<Self>) -> Result<()> {
        ctx.storage().put("balance", &(self.balance(ctx)? + 1))
    }

    #[rpc(reply(balance))]
    fn balance(&self, ctx: &Context<Self>) -> Result<u64> {
        Ok(ctx.storage().get("balance")?.unwrap_or_default())
    }

    #[rpc]
    fn hang(&mut self, ctx: &Context<Self>) -> Later<()> {
        let (reply, later) = ctx.later();
        self.kept.push(reply);
        later
    }

    #[rpc]
    fn open(&mut self) {
        self.is_open = true;
    }

    #[rpc]
    fn enter(&self, code: i64) -> Result<()> {
        if self.is_open { Ok(()) } else { Err(Error::new(ErrorCode::from(code), "it is closed")) }
    }
}

/// Moves a value in two writes, with a call between them.
#[derive(Debug, Default)]
struct Mover;

#[maelstrom::node]
impl Mover {
    #[rpc]
    async fn transfer(&self, ctx: &Context<Self>) -> Result<()> {
        ctx.storage().put("from", &0)?;
        let _ = ctx.peer("n1").total().await;
        ctx.storage().put("to", &100)
    }

    #[rpc(reply(total))]
    fn total(&self, ctx: &Context<Self>) -> Result<u64> {
        Ok(ctx.storage().get("from")?.unwrap_or(100) + ctx.storage().get("to")?.unwrap_or(0))
    }

    #[rpc]
    async fn doze(&self, ctx: &Context<Self>) {
        ctx.sleep(Duration::from_secs(2)).await;
    }
}

fn bank() -> Simulation<Bank> {
    Simulation::without_model().nodes(1)
}

#[test]
fn a_scenario_goes_on_after_its_node_was_killed() {
    let test = Simulation::<Mover>::without_model().nodes(2).scenario(async |cluster| {
        let _ = cluster.client("n0").transfer().await;
        assert_eq!(cluster.client("n0").total().await?, 100, "money is gone");
        Ok(())
    });

    test.every_order(Bounds::default().timers(1)).assert_valid();
    let failure = assert_fails(&test, Bounds::default().kills(1), "money is gone");
    assert_eq!(failure.steps[1..], ["c0 → n0: transfer times out", "c0 → n0: total"]);
}

#[test]
fn a_retry_after_a_timeout_can_repeat_a_write() {
    let test = |most: u64| {
        bank().scenario(async move |cluster| {
            cluster.client("n0").deposit().retries(1).await?;
            assert!((1..=most).contains(&cluster.client("n0").balance().await?), "wrong balance");
            Ok(())
        })
    };

    assert_fails(&test(1), Bounds::default().kills(1), "wrong balance");
    test(2).every_order(Bounds::default().kills(1)).assert_valid();
}

#[test]
fn liveness_is_checked_after_a_scenario_has_retried() {
    let test = bank().eventually("it is open", |nodes| nodes[0].is_open).scenario(async |cluster| {
        let _ = cluster.client("n0").hang().await;
        Ok(cluster.client("n0").open().await?)
    });

    test.every_order(Bounds::default()).assert_valid();
}

#[test]
fn a_call_times_out_if_no_reply_can_come() {
    let test = bank().scenario(async |cluster| {
        assert!(cluster.client("n0").hang().await.is_ok(), "no reply");
        Ok(())
    });

    let failure = assert_fails(&test, Bounds::default(), "no reply");
    assert_eq!(failure.steps, ["c0 → n0: hang", "c0 → n0: hang times out"]);
}

#[test]
fn a_call_times_out_only_if_it_ends_before_the_timer_of_its_node() {
    let test = |seconds| {
        Simulation::<Mover>::without_model().nodes(1).scenario(async move |cluster| {
            let call = cluster.client("n0").doze().timeout(Duration::from_secs(seconds));
            assert!(call.await.is_ok(), "no reply");
            Ok(())
        })
    };

    assert_fails(&test(1), Bounds::default().timers(1), "no reply");
    assert_verdict(
        &test(3).every_order(Bounds::default().timers(1)),
        Verdict::Valid,
        "while a reply can still come",
    );
}

#[test]
fn a_scenario_that_retries_for_ever_has_not_ended() {
    let test = bank().scenario(async |cluster| {
        cluster.client("n0").open().await?;
        while cluster.client("n0").hang().await.is_err() {}
        Ok(())
    });

    assert_verdict(&test.every_order(Bounds::default()), Verdict::Unknown, "does not end in a recovery");
}

#[test]
fn a_scenario_that_never_ends_is_unknown() {
    let test = bank().scenario(async |cluster| {
        cluster.client("n0").open().await?;
        Ok(cluster.client("n0").hang().await?)
    });

    assert_verdict(&test.every_order(Bounds::default()), Verdict::Unknown, "client c0 ends in no trace");
}

fn entering(code: ErrorCode) -> Simulation<Bank> {
    bank().scenario(async move |cluster| {
        cluster.client("n0").balance().await?;
        Ok(cluster.client("n0").enter(code.number()).await?)
    })
}

#[test]
fn a_scenario_that_an_error_stops_in_every_trace_has_not_ended() {
    let refused = entering(ErrorCode::TemporarilyUnavailable);
    assert_verdict(&refused.every_order(Bounds::default()), Verdict::Unknown, "since an error stops it");

    let opened = refused.scenario(async |cluster| Ok(cluster.client("n0").open().await?));
    assert_verdict(
        &opened.every_order(Bounds::default()),
        Verdict::Valid,
        "the traces in which an error stops it",
    );
}

#[test]
fn a_crash_without_faults_fails_a_scenario_in_any_order() {
    let test = entering(ErrorCode::Crash).scenario(async |cluster| Ok(cluster.client("n0").open().await?));
    assert_fails(&test, Bounds::default(), "it is closed");
}

#[test]
fn a_crash_after_a_fault_only_stops_a_scenario() {
    let test = bank().scenario(async |cluster| {
        cluster.client("n0").open().await?;
        Ok(cluster.client("n0").enter(ErrorCode::Crash.number()).await?)
    });

    assert_verdict(&test.every_order(Bounds::default().kills(1)), Verdict::Valid, "it is closed");
}

#[derive(Clone, Default, PartialEq, Eq, Hash)]
struct Atomic;

#[maelstrom::node]
impl Atomic {
    #[rpc]
    fn transfer(&self) {}

    #[rpc(reply(total))]
    fn total(&self) -> u64 {
        100
    }
}

#[test]
fn a_timeout_makes_room_for_the_next_operation_of_a_load() {
    let test = Simulation::<Mover>::model::<Atomic>().nodes(2).load(|node, random| match random.below(2) {
        0 => node.transfer().into(),
        _ => node.total().into(),
    });
    let one_at_a_time = Bounds::default().operations(2).concurrency(1);

    test.every_order(one_at_a_time).assert_valid();
    let failure = assert_fails(&test, one_at_a_time.kills(1), "total");
    assert!(failure.steps.iter().any(|step| step.ends_with("transfer times out")), "{:?}", failure.steps);
}

/// Replies when the other node has answered a one-way message.
#[derive(Debug)]
struct Relay {
    has_restarted: bool,
    waiting: Option<Reply<()>>,
}

#[maelstrom::node]
impl Relay {
    #[init]
    fn new(ctx: &Context<Self>) -> Result<Self> {
        Ok(Self { has_restarted: ctx.storage().append(&true)? > 0, waiting: None })
    }

    #[rpc]
    fn relay(&mut self, ctx: &Context<Self>) -> Later<()> {
        let (reply, later) = ctx.later();
        self.waiting = Some(reply);
        ctx.peer("n1").ask();
        later
    }

    #[message]
    fn ask(&self, ctx: &Context<Self>) {
        ctx.peer("n0").answer();
    }

    #[message]
    fn answer(&mut self) {
        if let Some(reply) = self.waiting.take() {
            reply.send(());
        }
    }

    #[rpc(reply(has_restarted))]
    fn has_restarted(&self) -> bool {
        self.has_restarted
    }
}

#[test]
fn a_call_times_out_if_a_kill_has_lost_what_its_node_waits_for() {
    let test = Simulation::<Relay>::without_model().nodes(2).scenario(async |cluster| {
        let called = cluster.client("n0").relay().await;
        let has_restarted = cluster.client("n0").has_restarted().await?;

        assert!(called.is_ok() || has_restarted, "no reply");
        Ok(())
    });

    for bounds in [Bounds::default(), Bounds::default().remote_clients()] {
        test.every_order(bounds).assert_valid();
        let failure = assert_fails(&test, bounds.kills(1), "no reply");
        assert!(failure.steps.iter().any(|step| step == "n0 → n1: ask is lost"), "{:?}", failure.steps);
    }
}
