//! Reliable messages between versions and roles, and from clients.

use std::time::Duration;

use maelstrom::{Context, Result};
use maelstrom_workbench::{Bounds, Simulation, checker::Verdict};

use crate::reliable::{copy::Links, posting, relay::Config};

#[derive(Default, Hash)]
struct Old {
    total: u64,
}

#[maelstrom::node]
impl Old {
    #[message(reliable)]
    fn add(&mut self, delta: u64) {
        self.total += delta;
    }

    #[rpc(reply(total))]
    fn total(&self) -> u64 {
        self.total
    }
}

#[derive(Default, Hash)]
struct New;

#[maelstrom::node]
impl New {
    #[rpc]
    fn tell(&self, ctx: &Context<Self>, is_optional: bool) -> Result<()> {
        let peer = ctx.peer("n0");
        if is_optional { peer.hint() } else { peer.demand() }?;

        ctx.peer_as::<Old>("n0").add(1)
    }

    #[message(reliable, optional)]
    fn hint(&self) {}

    #[message(reliable)]
    fn demand(&self) {}
}

fn problems_of_upgrade(is_optional: bool) -> Vec<String> {
    let test = Simulation::<Old>::without_model().nodes(2).upgrade::<Old, New>();
    let test = test.scenario(async move |cluster| {
        cluster.upgrade("n1").await;
        cluster.client_as::<New>("n1").tell(is_optional).await?;
        cluster.sleep(Duration::from_secs(1)).await;

        // `add` waits behind a message that is not optional.
        assert_eq!(cluster.client("n0").total().await?, u64::from(is_optional));
        Ok(())
    });

    let problems = test.run_seed(0).problems;
    problems.iter().flat_map(|problem| problem.text.lines().take(1)).map(str::to_owned).collect()
}

#[test]
fn an_unknown_type_in_a_batch_is_a_problem_unless_it_is_optional() {
    assert_eq!(problems_of_upgrade(true), [""; 0]);
    assert_eq!(
        problems_of_upgrade(false),
        [
            "n0 (Old) can't read the message `demand` from n1 (New, or queued while it was Old): it has no handler for this type"
        ]
    );
}

#[test]
fn a_saved_trace_in_which_a_restarted_sender_keeps_its_stream_replays() {
    let saved = r#"# format-version: 2
        c0 → n0: post
        n0 → n1: $reliable/deliver {"first":0,"messages":[{"item":{"disk":0,"number":1},"type":"deliver"}],"stream":241277072459285}
        n1 → n0: $reliable_ack {"next":1,"stream":241277072459285}
        n0 is killed, and restarts
        c0 → n0: post
        n0 → n1: $reliable/deliver {"first":1,"messages":[{"item":{"disk":0,"number":2},"type":"deliver"}],"stream":241277072459285}
        n1 → n0: $reliable_ack {"next":2,"stream":241277072459285}"#;

    let test = posting(Config { links: Links::Runtime, loses_disks: false }, 2);
    let test = test.always_in_cluster("the end is not reached", |cluster| {
        cluster.nodes().all(|node| node.storage().part("$reliable/to/n1").first_index() < 2)
    });

    let replay = test.in_order(saved);
    assert!(
        replay.failure.as_ref().is_some_and(|failure| failure.reason.contains("the end is not reached")),
        "{replay}"
    );
    assert_eq!(test.in_order(&saved.replace(r#""first":1"#, r#""first":2"#)).verdict(), Verdict::Unknown);
}

#[test]
fn scenarios_and_loads_send_plain_messages() {
    let test =
        || Simulation::<Old>::without_model().nodes(1).sometimes("it adds", |nodes| nodes[0].total > 0);
    let scenario = || {
        test().scenario(async |cluster| {
            cluster.client("n0").add(1)?;
            cluster.client("n0").total().await?;
            Ok(())
        })
    };
    let load = test().load(|node, _| {
        node.add(1).expect("a client has no queue");
        node.total().into()
    });

    let stores_nothing = |test: Simulation<Old>| {
        test.always_in_cluster("no cursor is stored", |cluster| {
            cluster.nodes().all(|node| node.storage().is_empty())
        })
    };
    stores_nothing(scenario()).run().assert_valid();
    stores_nothing(scenario()).every_order(Bounds::default()).assert_valid();
    stores_nothing(load).seeds(0..1).run().assert_valid();
}
