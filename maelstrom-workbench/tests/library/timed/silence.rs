//! Requests that get no reply: when that is a bug, and when it only leaves evidence missing.

use std::time::Duration;

use maelstrom::{Context, Error, Later, RawMessage, Reply, Result};
use maelstrom_workbench::{
    Run, Simulation,
    checker::Verdict,
    nemesis::Nemesis,
    workload::{Echo, GCounter, Kafka},
};
use test_support::{
    nodes::echo::{Echoer, Replies},
    time::secs,
};

fn outcome(run: &Run) -> (Verdict, Vec<&str>) {
    (run.verdict(), run.problems.iter().map(|problem| &*problem.text).collect())
}

/// A counter that takes this long to acknowledge an add. It does not count, so all adds but those of 0 are lost.
struct SlowAdds(Duration);

#[maelstrom::node]
impl SlowAdds {
    #[init]
    fn new(delay: Duration) -> Self {
        Self(delay)
    }

    #[rpc]
    async fn add(&self, ctx: &Context<Self>, delta: u64) {
        let _ = delta;
        ctx.sleep(self.0).await;
    }

    #[rpc(reply(value))]
    fn read(&self) -> u64 {
        0
    }
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
struct Counter(u64);

#[maelstrom::node]
impl Counter {
    #[rpc]
    fn add(&mut self, delta: u64) {
        self.0 += delta;
    }

    #[rpc(reply(value))]
    fn read(&self) -> u64 {
        self.0
    }
}

const NEVER: Duration = secs(3_600);

fn slow_adds(delay: Duration) -> Simulation<SlowAdds> {
    Simulation::new(GCounter).config(move |_| delay).nodes(1).time_limit(secs(30))
}

#[test]
fn a_kind_of_request_that_is_never_answered_is_invalid() {
    let problem = "no node replied to any of 6 `add` requests, though there were no faults";
    assert_eq!(outcome(&slow_adds(NEVER).run_seed(0)), (Verdict::Invalid, vec![problem]));
}

#[test]
fn a_model_does_not_tell_whether_a_request_may_block() {
    let typed = Simulation::<SlowAdds>::model::<Counter>().config(|_| NEVER).nodes(1).time_limit(secs(30));
    let typed = typed
        .load(|counter, random| if random.coin() { counter.add(0).into() } else { counter.read().into() });
    assert_eq!(outcome(&typed.run_seed(0)), (Verdict::Unknown, vec![]));
}

#[test]
fn silence_that_has_another_explanation_is_unknown() {
    let without_model = Simulation::<SlowAdds>::without_model().config(|_| NEVER).always("true", |_| true);

    for (case, simulation) in [
        ("late replies", slow_adds(secs(7))),
        ("four requests", slow_adds(NEVER).time_limit(secs(18))),
        ("a fault", slow_adds(NEVER).nemesis(Nemesis::pauses())),
        ("a high latency", slow_adds(NEVER).latency(secs(1))),
        ("no specification", without_model.load(|counter, _| counter.add(0).into())),
    ] {
        assert_eq!(outcome(&simulation.run_seed(0)), (Verdict::Unknown, vec![]), "{case}");
    }
}

#[test]
fn a_silent_node_is_unknown_until_it_has_had_ten_seconds() {
    let simulation = Simulation::<Echoer>::new(Echo).config(|_| Replies::OnlyAtFirstNode);
    let simulation = simulation.nodes(2).clients_per_node(5).rate(100.0);

    let short = simulation.clone().time_limit(secs(2)).run_seed(0);
    assert_eq!(outcome(&short), (Verdict::Unknown, vec![]));
    assert_eq!(short.explanations()[0], "all 5 operations at n1 timed out");
    assert!(short.explanations()[1].starts_with("a node seems to hang"));

    let long = simulation.time_limit(secs(8)).run_seed(0);
    let problem = "n1 did not reply to any of 10 requests, though there were no faults";
    assert_eq!(outcome(&long), (Verdict::Invalid, vec![problem]));
}

/// A lock that n0 gives out once. All other requests wait for it.
#[derive(Default)]
struct HeldLock {
    is_held: bool,
    waiting: Vec<Reply<()>>,
}

#[maelstrom::node]
impl HeldLock {
    #[rpc]
    fn try_acquire(&mut self) -> Result<()> {
        if std::mem::replace(&mut self.is_held, true) {
            Err(Error::precondition_failed("held"))
        } else {
            Ok(())
        }
    }

    #[rpc]
    fn acquire(&mut self, ctx: &Context<Self>) -> Later<()> {
        let (reply, later) = ctx.later();
        if ctx.id() == "n0" && self.try_acquire().is_ok() {
            reply.send(());
        } else {
            self.waiting.push(reply);
        }
        later
    }
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
struct Lock(bool);

#[maelstrom::node]
impl Lock {
    #[rpc]
    fn try_acquire(&mut self) -> Result<()> {
        if std::mem::replace(&mut self.0, true) { Err(Error::precondition_failed("held")) } else { Ok(()) }
    }

    #[rpc]
    fn acquire(&mut self) -> Result<()> {
        self.try_acquire()
    }
}

#[test]
fn requests_for_a_lock_that_is_held_may_wait_for_ever() {
    let simulation = Simulation::<HeldLock>::model::<Lock>().nodes(2);

    let silent_node = simulation.clone().load(|lock, _| lock.acquire().into());
    assert_eq!(outcome(&silent_node.run_seed(0)), (Verdict::Unknown, vec![]));

    let silent_kind = simulation.scenario(async |cluster| {
        cluster.client("n0").try_acquire().await?;
        for _ in 0..5 {
            cluster.client("n0").acquire().await.unwrap_err();
        }
        Ok(())
    });
    assert_eq!(outcome(&silent_kind.run_seed(0)), (Verdict::Valid, vec![]));
}

/// After a restart, its `#[init]` takes this long.
struct SlowRestart;

#[maelstrom::node]
impl SlowRestart {
    #[init]
    async fn new(ctx: &Context<Self>, delay: Duration) -> Result<Self> {
        if ctx.storage().contains("started") {
            ctx.sleep(delay).await;
        }
        ctx.storage().put("started", &true)?;
        Ok(Self)
    }

    #[rpc]
    fn ping(&self) {}
}

#[test]
fn the_time_for_the_init_of_a_restarted_node_counts_from_the_end_of_faults() {
    let paused_during_init = |delay| {
        let simulation = Simulation::<SlowRestart>::without_model().config(move |_| delay).nodes(1);
        let simulation = simulation.scenario(async |cluster| {
            cluster.sleep(secs(1)).await;
            cluster.kill("n0").await;
            cluster.restart().await;
            cluster.pause("n0").await;
            cluster.sleep(secs(15)).await;
            Ok(())
        });
        simulation.run_seed(0)
    };

    assert_eq!(outcome(&paused_during_init(secs(1))), (Verdict::Valid, vec![]));

    let problem = "expected node n0 to respond to an init message, but it did not within 10 s";
    assert_eq!(outcome(&paused_during_init(NEVER)), (Verdict::Invalid, vec![problem]));
}

/// A node that never gets past a lock that its first start left behind. If `crashes` is set, it fails each
/// request.
#[derive(Debug)]
struct Locked {
    crashes: bool,
}

#[maelstrom::node]
impl Locked {
    #[init]
    async fn new(ctx: &Context<Self>, crashes: bool) -> Result<Self> {
        while ctx.storage().contains("lock") {
            ctx.sleep(Duration::from_millis(500)).await;
        }
        ctx.storage().put("lock", &true)?;
        Ok(Self { crashes })
    }

    #[rpc(reply(echo))]
    fn echo(&self, echo: String) -> Result<String> {
        if self.crashes { Err(Error::crash("there is no table")) } else { Ok(echo) }
    }
}

fn locked(crashes: bool) -> Simulation<Locked> {
    Simulation::<Locked>::new(Echo).config(move |_| crashes).nodes(2).time_limit(Duration::from_secs(3))
}

#[test]
fn a_short_run_waits_for_a_restarted_node_to_start() {
    let kills = Nemesis::kills().interval(Duration::from_millis(400));
    let explanations = locked(false).nemesis(kills).run_seed(0).explanations();

    assert!(
        explanations.first().is_some_and(|first| first.contains("respond to an init message")),
        "{explanations:?}"
    );
}

#[test]
fn nodes_that_fail_every_request_by_themselves_are_invalid() {
    let run = locked(true).run_seed(0);

    assert_eq!(run.verdict(), Verdict::Invalid);
    assert!(run.explanations()[0].contains("requests got error 13, though there were no faults"));
}

#[derive(Default)]
struct Broken;

#[maelstrom::node]
impl Broken {
    #[fallback]
    fn fail(_message: &RawMessage<'_>) -> Result<()> {
        Err(Error::crash("there is no table"))
    }
}

#[test]
fn operations_without_a_request_do_not_excuse_such_nodes() {
    let run = Simulation::<Broken>::new(Kafka::default()).nodes(1).time_limit(secs(60)).run_seed(0);
    assert!(run.history.operations().iter().any(|entry| entry.f == "crash"));

    let (_, problems) = outcome(&run);
    assert!(problems.iter().any(|text| text.contains("requests got error 13")), "{problems:?}");
}
