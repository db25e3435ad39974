//! Raft with a state machine that panics, and with the data of another cluster.

use std::time::Duration;

use examples::raft::{Raft, StateMachine};
use maelstrom::{
    Handle, Part, Result,
    engine::{Engine, EngineOptions, Output},
    storage::Snapshot,
};
use serde_json::{Value, json};

const THREE: [&str; 3] = ["n0", "n1", "n2"];
const TICK: Duration = Duration::from_millis(10);

/// The amount after whose addition the state machine panics.
const UNLUCKY: u64 = 7;

#[derive(Debug, Default)]
struct Total(u64);

impl StateMachine for Total {
    /// An amount to add. `None` is a read that panics.
    type Command = Option<u64>;
    type Answer = u64;

    fn is_read_only(amount: &Option<u64>) -> bool {
        amount.is_none()
    }

    fn apply(&mut self, amount: &Option<u64>) -> Result<u64> {
        self.0 += amount.expect("on purpose");

        assert_ne!(*amount, Some(UNLUCKY), "on purpose");
        Ok(self.0)
    }
}

#[derive(Debug, Default)]
struct Till {
    raft: Part<Raft<Total>>,
}

#[maelstrom::node(parts(raft: Raft<Total>))]
impl Till {
    #[rpc(reply(total))]
    async fn pay(node: &Handle<Self>, amount: Option<u64>) -> Result<u64> {
        let (raft, ctx) = node.with(|till| Part::detached(&till.raft));
        Raft::run(&raft, &ctx, amount).await
    }
}

/// Nodes whose messages arrive after a tick. Unlike a simulation, it goes on after a panic.
struct Cluster {
    members: Vec<Member>,
    now: Duration,
    replies: Vec<Value>,
}

struct Member {
    name: &'static str,
    engine: Engine<Till>,
    disk: Snapshot,
    failures: Vec<String>,
}

impl Cluster {
    /// Starts the first nodes, one for each disk, and gives them the time for an election.
    fn start(node_ids: &[&'static str], disks: Vec<Snapshot>) -> Self {
        let members = (0..).zip(THREE).zip(disks).map(|((number, name), disk)| {
            // With the seed of its earlier life, a node would give its requests the same ids.
            let seed = number + 3 * disk.part("raft").log().len() as u64;

            let engine = Engine::new((), EngineOptions::new(seed).stored(disk.clone()));
            Member { name, engine, disk, failures: Vec::new() }
        });
        let mut cluster = Self { members: members.collect(), now: Duration::ZERO, replies: Vec::new() };

        for name in THREE {
            let init = json!({"type": "init", "msg_id": 1, "node_id": name, "node_ids": node_ids});
            cluster.deliver(&json!({"src": "c0", "dest": name, "body": init}));
        }
        cluster.run();
        cluster
    }

    fn pay(&mut self, name: &str, amount: Option<u64>) -> Value {
        self.replies.clear();

        let request = json!({"type": "pay", "msg_id": 1, "amount": amount});
        self.deliver(&json!({"src": "c1", "dest": name, "body": request}));
        self.run();

        self.replies.pop().expect("the request is answered")
    }

    fn disks(self) -> Vec<Snapshot> {
        self.members.into_iter().map(|member| member.disk).collect()
    }

    /// Returns the reason for which the first node has not started.
    fn refusal(&self) -> Option<String> {
        Some(self.members[0].engine.outcome()?.as_ref().err()?.text().to_owned())
    }

    fn run(&mut self) {
        for _ in 0..200 {
            self.now += TICK;

            let mut sent = Vec::new();
            for member in &mut self.members {
                let mut output = Output::default();
                member.engine.advance(self.now);
                member.engine.take_output(&mut output);

                member.disk.apply(&output.writes);
                member.failures.extend(output.failures.iter().map(ToString::to_string));
                sent.extend(output.messages().map(|(_, line)| line.parse::<Value>().unwrap()));
            }

            for message in sent {
                self.deliver(&message);
            }
        }
    }

    fn deliver(&mut self, message: &Value) {
        if let Some(member) = self.members.iter_mut().find(|member| message["dest"] == member.name) {
            member.engine.receive_str(self.now, &message.to_string());
        } else if message["dest"] == "c1" {
            self.replies.push(message["body"].clone());
        }
    }
}

fn empty_disks(count: usize) -> Vec<Snapshot> {
    vec![Snapshot::default(); count]
}

#[test]
fn a_command_that_panics_is_applied_once_on_every_node() {
    let mut cluster = Cluster::start(&THREE, empty_disks(3));

    for name in THREE {
        assert_eq!(cluster.pay(name, Some(UNLUCKY))["code"], 13, "{name}");
    }
    assert_eq!(cluster.pay("n0", Some(0))["total"], 3 * UNLUCKY);

    for Member { name, engine, failures, .. } in &cluster.members {
        let state = format!("{:?}", engine.state().unwrap().raft.borrow());

        assert!(state.contains("machine: Total(21)"), "{name}: {state}");
        assert_eq!(failures.len(), 3, "{name}: {failures:?}");
        assert!(failures.iter().all(|failure| failure.contains("on purpose")), "{name}: {failures:?}");
    }

    let mut restarted = Cluster::start(&THREE, cluster.disks());
    assert_eq!(restarted.pay("n0", Some(0))["total"], 3 * UNLUCKY);
}

#[test]
fn a_read_that_panics_is_not_retried() {
    let mut cluster = Cluster::start(&THREE, empty_disks(3));

    for name in THREE {
        assert_eq!(cluster.pay(name, None)["code"], 13, "{name}");
    }
    assert_eq!(cluster.members.iter().flat_map(|member| &member.failures).count(), 3);
}

#[test]
fn a_node_refuses_the_data_of_other_members() {
    let changes: [(&[_], &[_]); 3] = [(&["n0"], &THREE), (&THREE, &["n0"]), (&THREE, &["n0", "n1", "n3"])];

    for (before, after) in changes {
        let disks = Cluster::start(before, empty_disks(1)).disks();
        let cluster = Cluster::start(after, disks.clone());

        let reason = format!("a cluster of {}, but `node_ids` has {};", before.join(", "), after.join(", "));
        let refusal = cluster.refusal().unwrap();
        assert!(refusal.contains(&reason), "{refusal}");
        assert_eq!(cluster.disks(), disks);
    }
}

#[test]
fn the_order_of_the_members_does_not_matter() {
    let mut cluster = Cluster::start(&THREE, empty_disks(3));
    cluster.pay("n0", Some(1));

    let mut restarted = Cluster::start(&["n2", "n0", "n1"], cluster.disks());
    assert_eq!(restarted.pay("n0", Some(1))["total"], 2);
}

#[test]
fn data_without_members_takes_those_of_its_next_start() {
    let mut disk = Snapshot::default();
    disk.apply(&r#"[["part","raft",["put","vote",[1,"n0"]]]]"#.parse().unwrap());

    let mut cluster = Cluster::start(&["n0"], vec![disk]);
    assert_eq!(cluster.pay("n0", Some(1))["total"], 1);

    let refusal = Cluster::start(&THREE, cluster.disks()).refusal().unwrap();
    assert!(refusal.contains("a cluster of n0, but"), "{refusal}");
}
