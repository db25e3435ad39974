//! Nodes that never start, and versions and roles that serve nothing, in the model checker.

use std::time::Duration;

use maelstrom::{Context, Error, Result};
use maelstrom_workbench::{Bounds, Simulation, checker::Verdict, workload::Broadcast};

use crate::support::counterexample::{assert_fails, assert_verdict};

const NO_INIT: &str = "to respond to an init message, but it did not within 10 s";

/// Takes a configured time for each start but the first, or for every one if it has joined.
#[derive(Debug)]
struct Slow;

#[maelstrom::node]
impl Slow {
    #[init]
    async fn new(ctx: &Context<Self>, time: Duration) -> Result<Self> {
        if ctx.storage().contains("has_run") || ctx.id() == "n1" {
            ctx.sleep(time).await;
        }
        ctx.storage().put("has_run", &true)?;
        Ok(Self)
    }

    #[rpc]
    fn ping(&self) {}
}

fn pinged(time: Duration) -> Simulation<Slow> {
    Simulation::<Slow>::without_model()
        .config(move |_| time)
        .scenario(async |cluster| Ok(cluster.client("n0").ping().await?))
}

#[test]
fn each_kind_of_start_has_ten_seconds() {
    fn kinds(time: Duration) -> [(Simulation<Slow>, Bounds); 4] {
        let bounds = Bounds::default();
        [
            (pinged(time).nodes(2), bounds),
            (pinged(time).nodes(1), bounds.kills(1)),
            (pinged(time).nodes(1).upgrade_with::<Slow, Slow>(move |_| time), bounds),
            (pinged(time).nodes(1).spare_nodes("n", 1), bounds),
        ]
    }

    for (test, bounds) in kinds(Duration::from_secs(11)) {
        assert_fails(&test, bounds, NO_INIT);
    }
    for (test, bounds) in kinds(Duration::from_secs(9)) {
        assert_eq!(test.every_order(bounds).failure.map(|failure| failure.reason), None);
    }
}

#[derive(Debug, Default)]
struct Mute;

#[maelstrom::node]
impl Mute {
    #[rpc]
    async fn topology(&self) {
        std::future::pending::<()>().await;
    }
}

#[test]
fn the_request_after_init_needs_a_reply_too() {
    let test = Simulation::<Mute>::new(Broadcast).nodes(1);
    assert_fails(&test, Bounds::default().operations(1), "did not reply within 5 s to `topology`");
}

/// Answers `work` with the error of this code, or serves it if that is 0.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
struct Worker<const CODE: i64>;

#[maelstrom::node]
impl<const CODE: i64> Worker<CODE> {
    #[rpc]
    fn ping(&self) {}

    #[rpc]
    fn work(&self) -> Result<()> {
        if CODE == 0 { Ok(()) } else { Err(Error::new(CODE.into(), "no table")) }
    }
}

fn upgraded_to<const CODE: i64>(has_pings: bool) -> Simulation<Worker<0>> {
    let test = Simulation::<Worker<0>>::model::<Worker<0>>().nodes(1).upgrade::<Worker<0>, Worker<CODE>>();
    test.load(
        move |node, random| if has_pings && random.coin() { node.ping().into() } else { node.work().into() },
    )
}

#[test]
fn what_the_old_version_serves_is_no_evidence_for_the_new_one() {
    let bounds = Bounds::default().operations(2);
    let unserved = "served no `work` in any trace";

    upgraded_to::<0>(true).every_order(bounds).assert_valid();
    assert_verdict(&upgraded_to::<13>(false).every_order(bounds), Verdict::Unknown, unserved);
    assert_verdict(&upgraded_to::<13>(true).every_order(bounds), Verdict::Unknown, unserved);
    assert_verdict(&upgraded_to::<11>(false).every_order(bounds), Verdict::Unknown, unserved);

    // The upgraded node may refuse some requests, as a node that is not the leader does.
    assert_verdict(&upgraded_to::<11>(true).every_order(bounds), Verdict::Valid, unserved);
}

#[derive(Debug, Default)]
struct Front;

#[maelstrom::node]
impl Front {
    #[rpc]
    async fn ask(&self, ctx: &Context<Self>) {
        let _ = ctx.peer_as::<Worker<13>>("worker0").work().await;
    }
}

#[test]
fn a_role_without_clients_has_to_serve_too() {
    let test = Simulation::<Front>::without_model()
        .nodes(1)
        .role::<Worker<13>>("worker", 1)
        .scenario(async |cluster| Ok(cluster.client("n0").ask().await?));

    assert_verdict(&test.every_order(Bounds::default()), Verdict::Unknown, "served no `work` in any trace");
}
