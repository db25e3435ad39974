//! What a test of an upgrade says when a node tries to overwrite a value that it reads only in part.

use maelstrom::{Gossip, Node, gossip::Register};
use maelstrom_workbench::{Bounds, Simulation, checker::Verdict};
use serde::{Deserialize, Serialize};
use test_support::time::{ms, secs};

const FINDING: &str = "a change of the gossiped field `flag` would erase `owner`";

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
struct Flag {
    is_on: bool,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
struct OwnedFlag {
    is_on: bool,
    owner: Option<u8>,
}

#[derive(Debug, Default)]
struct Plain {
    flag: Gossip<Register<Flag>>,
}

#[maelstrom::node(gossip(flag(durable)))]
impl Plain {
    #[rpc]
    fn set(&mut self) {
        self.flag.set(Flag { is_on: false });
    }
}

#[derive(Debug, Default)]
struct Owning {
    flag: Gossip<Register<OwnedFlag>>,
}

#[maelstrom::node(gossip(flag(durable)))]
impl Owning {
    #[rpc]
    fn set(&mut self, owner: Option<u8>) {
        self.flag.set(OwnedFlag { is_on: true, owner });
    }
}

fn upgrade<Old: Node<Config = ()>, New: Node<Config = ()>>() -> Simulation<Old> {
    Simulation::<Old>::without_model().nodes(2).upgrade::<Old, New>().diagnosis_time(ms(0))
}

/// Both versions write, in both orders.
fn take_turns<N: Node>(simulation: Simulation<N>, owner: Option<u8>) -> Simulation<N> {
    simulation.time_limit(secs(30)).seeds(0..1).scenario(async move |cluster| {
        cluster.upgrade("n1").await;

        for node in ["n0", "n1", "n0"] {
            cluster.sleep(secs(3)).await;
            cluster.client_as::<Owning>(node).set(owner).await?;
        }
        Ok(())
    })
}

#[test]
fn an_old_version_that_would_erase_a_field_fails() {
    let report = take_turns(upgrade::<Plain, Owning>(), Some(7)).run();

    assert_eq!(report.verdict(), Verdict::Invalid);
    assert!(report.runs()[0].problems.iter().any(|problem| problem.text.contains(FINDING)));
}

#[test]
fn a_model_check_finds_the_refusal() {
    let writes = upgrade::<Plain, Owning>().scenario(async |cluster| {
        for node in ["n1", "n0"] {
            // An upgrade makes it time out.
            drop(cluster.client_as::<Owning>(node).set(Some(7)).await);
        }
        Ok(())
    });

    let failure = writes.every_order(Bounds::default().upgrades(1).timers(1)).failure.unwrap();
    assert!(failure.reason.contains(FINDING), "{}", failure.reason);
}

#[test]
fn an_empty_field_is_no_loss() {
    take_turns(upgrade::<Plain, Owning>(), None).run().assert_valid();
}

#[test]
fn a_new_version_that_has_dropped_a_field_fails_too() {
    let report = take_turns(upgrade::<Owning, Plain>(), Some(7)).run();

    assert_eq!(report.verdict(), Verdict::Invalid);
    assert!(report.runs()[0].problems.iter().any(|problem| problem.text.contains(FINDING)));
}
