//! Tests that a failover looks to the service like a kill and a restart.

use std::time::Duration;

use serde_json::json;

use crate::{
    nodes::{Bank, TinyBank},
    rig::{Rig, THREE, keyed, pay},
};

#[test]
fn a_write_succeeds_within_a_simulated_second_of_the_leaders_kill() {
    let mut times: Vec<Duration> = (0..101)
        .map(|seed| {
            let mut rig = Rig::with_seed::<Bank>(&THREE, seed);
            let [leader, follower, _] = rig.roles();
            rig.pay(follower, 1);

            let killed_at = rig.now;
            rig.kill(leader);
            assert_eq!(rig.call(follower, pay(10))["code"], 0, "it went to the dead leader");
            assert_eq!(rig.pay(follower, 1), 2);
            rig.now.saturating_sub(killed_at)
        })
        .collect();

    times.sort();
    println!("median {:?}, longest {:?}", times[50], times[100]);
    assert!(times[100] < Duration::from_secs(1));
}

#[test]
fn a_returning_leader_deposes_nobody() {
    for seed in 0..12 {
        let mut rig = Rig::with_seed::<Bank>(&THREE, seed);
        let [former, _, _] = rig.roles();
        rig.kill(former);
        rig.run(2_000);

        let [successor, _] = rig.roles();
        let status = rig.status(successor);
        rig.start::<Bank>(former, &THREE);
        rig.run(3_000);
        assert_eq!(rig.status(successor), status);
    }
}

#[test]
fn a_leader_that_reaches_only_a_minority_lets_it_go() {
    let mut rig = Rig::new::<Bank>(&["n0", "n1", "n2", "n3", "n4"]);
    let [leader, bridge, other, _, down] = rig.roles();

    rig.kill(down);
    rig.holds = Box::new(move |message| {
        let ends = [&message["src"], &message["dest"]].map(|end| end.as_str().unwrap());
        ends.contains(&leader) && !ends.contains(&bridge)
    });
    rig.run(3_000);
    assert_eq!(rig.pay(other, 1), 1);
}

#[test]
fn a_clean_stop_needs_no_election_timeout() {
    let mut rig = Rig::new::<Bank>(&THREE);
    let [leader, follower, _] = rig.roles();
    rig.pay(follower, 1);

    let stopped_at = rig.now;
    rig.stop(leader);
    assert_eq!(rig.pay(follower, 1), 2);
    assert!(rig.now < stopped_at + Duration::from_millis(100));
}

#[test]
fn a_new_leader_has_a_write_of_whose_commit_it_never_heard() {
    let mut rig = Rig::new::<Bank>(&THREE);
    let [leader, follower, _] = rig.roles();

    rig.holds = Box::new(|message| message["body"]["content"]["entries"] == json!([]));
    rig.pay(leader, 1);
    assert_ne!(rig.member::<Bank>(follower).stored(), rig.member::<Bank>(leader).stored());

    rig.kill(leader);
    rig.held.clear();
    rig.heal();
    rig.run(2_000);
    assert_eq!(rig.pay(follower, 0), 1);
}

#[test]
fn a_deposed_leader_neither_reads_nor_writes() {
    for request in [json!({"type": "read"}), pay(10)] {
        let mut rig = Rig::new::<Bank>(&THREE);
        let [old, follower, _] = rig.roles();

        rig.isolate(old);
        rig.while_frozen(old, |rig| {
            rig.run(2_000);
            rig.pay(follower, 1);
        });

        let id = rig.send("c1", old, request);
        rig.run(100);
        assert!(
            rig.member::<Bank>(old).node().is_some_and(|bank| bank.reads + *bank.total > 0),
            "it has run"
        );

        rig.heal();
        assert_eq!(rig.reply(id)["code"], 0);
        assert!(rig.member::<Bank>(old).node().is_none());
        assert_eq!(rig.pay(old, 1), 2);
    }
}

#[test]
fn a_read_does_not_show_a_write_before_its_commit() {
    let mut rig = Rig::new::<Bank>(&THREE);
    let [leader, _, _] = rig.roles();

    // Heartbeats pass, so the leadership could be confirmed.
    rig.holds = Box::new(|message| message["body"]["content"]["entries"].get(0).is_some());
    rig.send("c1", leader, pay(1));
    rig.run(10);
    let read = rig.send("c2", leader, json!({"type": "read"}));
    rig.run(500);
    assert!(rig.replies.is_empty());

    rig.heal();
    assert_eq!(rig.reply(read)["total"], 1);
}

#[test]
fn a_copy_of_a_forwarded_request_runs_in_no_instance() {
    let mut rig = Rig::new::<Bank>(&THREE);
    let [leader, follower, _] = rig.roles();

    rig.holds = Box::new(|message| message["body"]["type"] == "$replicated.requests");
    rig.send("c1", follower, pay(1));
    rig.run(1);
    let packet = rig.held[0].clone();
    rig.heal();

    rig.in_flight.push_back(packet.clone());
    assert_eq!(rig.pay(follower, 0), 1);

    // Make the same member begin another instance.
    rig.call(leader, json!({"type": "misbehave", "way": "nan"}));
    rig.failures.clear();
    rig.run(500);

    rig.in_flight.push_back(packet);
    assert_eq!(rig.pay(follower, 0), 1);
}

#[test]
fn keys_hold_across_members_and_failovers() {
    let mut rig = Rig::new::<Bank>(&THREE);
    let [leader, one, other] = rig.roles();
    let slow = keyed("slow", json!({"type": "pay_slowly"}));

    assert_eq!(rig.call(one, keyed("quick", pay(100)))["total"], 100);
    rig.send("c1", one, slow.clone());
    rig.run(100);
    rig.kill(leader);
    rig.run(2_000);

    assert_eq!(rig.call(other, keyed("quick", pay(100)))["total"], 100);
    assert_eq!(rig.call(other, slow)["code"], 13);
    assert_eq!(rig.pay(other, 0), 101);
}

#[test]
fn a_member_without_a_majority_refuses_definitely() {
    let mut rig = Rig::new::<TinyBank>(&THREE);
    let [leader, _, _] = rig.roles();
    rig.isolate(leader);
    rig.run(500);

    let ids = [1, 2, 3, 4, 5].map(|amount| rig.send("c1", leader, pay(amount)));
    rig.run(1);
    assert_eq!(rig.replies.keys().collect::<Vec<_>>(), [&ids[4]], "its queue is full");
    assert!(ids.into_iter().all(|id| rig.reply(id)["code"] == 11));

    rig.heal();
    assert_eq!(rig.pay(leader, 0), 0);
}

#[test]
fn requests_that_wait_in_the_service_keep_no_write_out() {
    let mut rig = Rig::new::<TinyBank>(&THREE);
    let [_, follower, _] = rig.roles();
    let wait = |rig: &mut Rig| {
        rig.send("c1", follower, json!({"type": "pay_slowly"}));
        rig.run(1);
    };

    (0..10).for_each(|_| wait(&mut rig));
    assert_eq!(rig.pay(follower, 1), 11);

    (0..20).for_each(|_| wait(&mut rig));
    assert_eq!(rig.call(follower, pay(1))["code"], 11, "their bytes are bounded");
}

#[test]
fn a_mistake_of_the_node_is_one_error_and_one_failure() {
    for (way, reason, total) in [
        ("panic", "on purpose", 1),
        ("nan", "NaN", 0),
        ("reliable", "reliable messages", 0),
        ("large", "the limit is", 0),
    ] {
        let mut rig = Rig::new::<TinyBank>(&THREE);
        let [_, follower, _] = rig.roles();

        let reply = rig.call(follower, json!({"type": "misbehave", "way": way}));
        assert!(reply["code"] == 13 && reply["text"].as_str().unwrap().contains(reason), "{reply}");

        rig.run(500);
        assert_eq!(rig.pay(follower, 0), total, "{way}");
        assert!(rig.failures.pop().unwrap().contains(reason));
    }
}

#[test]
fn the_disks_do_not_grow_with_writes_or_snapshots() {
    let mut rig = Rig::new::<TinyBank>(&THREE);
    let [leader, follower, _] = rig.roles();

    let sizes = [100, 101, 102, 103].map(|bytes| {
        rig.kill(follower);
        for key in 0..30 {
            rig.call(leader, json!({"type": "note", "key": key, "bytes": bytes}));
        }
        rig.run(1_000);

        rig.start::<TinyBank>(follower, &THREE);
        rig.run(7_000);
        assert_eq!(rig.member::<TinyBank>(follower).stored(), rig.member::<TinyBank>(leader).stored());
        rig.disks.values().map(|disk| disk.to_batch().to_string().len()).sum::<usize>()
    });

    assert!(!rig.disks[follower].part("$replicated/data/4").is_empty(), "it has installed four snapshots");
    assert!(sizes[3] * 10 < sizes[0] * 11, "{sizes:?}");
}
