//! Founding a cluster, and changing its members.

use maelstrom_replicated::Replicated;
use serde_json::{Value, json};

use crate::{
    ledger::add,
    machines::{FAST, Machines, Speed},
    nodes::{Bank, TinyBank},
    rig::{Rig, THREE, pay},
};

fn operate(rig: &mut Rig, at: &str, operation: &str, node: &str) -> Value {
    rig.call_as("operator", at, json!({"type": format!("$replicated.{operation}"), "node": node}))
}

fn voters(rig: &mut Rig, at: &str) -> Value {
    operate(rig, at, "members", "")["voters"].take()
}

#[test]
fn one_member_grows_to_three_with_its_data() {
    let mut rig = Rig::new::<Bank>(&["n2"]);
    rig.pay("n2", 1);
    rig.kill("n2");

    // The new ones are a majority, and the first by name is among them.
    rig.start::<Bank>("n0", &THREE);
    rig.start::<Bank>("n1", &THREE);
    rig.run(6_000);
    assert_eq!(rig.call("n0", pay(10))["code"], 11);
    assert!(rig.logs.contains("can't form a cluster with n2: it does not answer"));

    rig.start::<Bank>("n2", &THREE);
    rig.run(4_000);
    rig.kill("n2");
    rig.run(2_000);
    assert_eq!(rig.pay("n0", 1), 2);

    // Without its disk, and with its first list, it hears of the others in time.
    rig.disks.remove("n2");
    rig.start::<Bank>("n2", &["n2"]);
    rig.run(3_000);
    assert_eq!(rig.pay("n2", 1), 3);
}

#[test]
fn one_of_three_does_not_go_on_alone() {
    let mut rig = Rig::new::<Bank>(&THREE);
    rig.kill("n1");
    rig.kill("n2");

    rig.start::<Bank>("n0", &["n0"]);
    assert_eq!(rig.call("n0", pay(1))["code"], 11);
}

#[test]
fn all_disks_can_be_lost_one_after_the_other() {
    let mut rig = Rig::new::<TinyBank>(&THREE);

    for name in THREE {
        rig.pay(name, 1);
        rig.disks.remove(name);
        rig.start::<TinyBank>(name, &THREE);
        rig.run(4_000);
    }

    assert_eq!(rig.pay("n0", 0), 3);
    assert_eq!(voters(&mut rig, "n0"), json!(THREE));
}

#[test]
fn an_operator_removes_and_adds_a_member() {
    for position in [0, 1] {
        let mut rig = Rig::new::<Bank>(&THREE);
        let roles = rig.roles::<3>();
        let (removed, other) = (roles[position], roles[2]);
        rig.pay(other, 1);

        assert_eq!(
            operate(&mut rig, other, "remove_member", removed)["type"],
            "$replicated.remove_member_ok"
        );
        rig.run(5_000);
        assert_eq!(voters(&mut rig, other).as_array().unwrap().len(), 2, "it does not join by itself");
        assert!(rig.status(removed).starts_with("not a member"));

        assert_eq!(operate(&mut rig, other, "add_member", removed)["voters"], json!(THREE));
        assert_eq!(rig.pay(removed, 1), 2);
    }
}

#[test]
fn a_silent_extra_member_is_dropped_unless_an_operator_has_added_it() {
    for (operation, voters_left) in [("members", 3), ("add_member", 4)] {
        let mut rig = Rig::new::<Bank>(&THREE);
        rig.start::<Bank>("n3", &["n0", "n3"]);
        rig.run(2_000);
        assert_eq!(operate(&mut rig, "n0", operation, "n3")["voters"][3], "n3");

        rig.kill("n3");
        rig.run(5_000);
        assert_eq!(voters(&mut rig, "n0").as_array().unwrap().len(), voters_left);
    }
}

#[test]
fn once_an_operator_has_chosen_the_members_no_other_joins() {
    let mut rig = Rig::new::<Bank>(&THREE);
    operate(&mut rig, "n0", "add_member", "n1");

    rig.start::<Bank>("n3", &["n0", "n3"]);
    rig.run(3_000);
    assert_eq!(voters(&mut rig, "n0"), json!(THREE));
}

#[test]
fn a_removal_that_would_stop_the_service_is_refused() {
    let mut rig = Rig::new::<Bank>(&THREE);
    let [leader, up, down] = rig.roles();
    rig.kill(down);
    rig.run(1_000);

    assert_eq!(operate(&mut rig, leader, "remove_member", up)["code"], 22);
    assert_eq!(operate(&mut rig, leader, "add_member", "gateway0")["code"], 12);
}

#[test]
fn a_client_is_neither_an_operator_nor_a_peer() {
    let mut rig = Rig::new::<Bank>(&THREE);
    let audit = json!({"type": "audit"});

    for client in ["c1", "starter", "_INBOX.a"] {
        for request in [
            json!({"type": "$replicated.remove_member", "node": "n0"}),
            json!({"type": "$replicated.vote"}),
            audit.clone(),
            crate::rig::keyed("key", audit.clone()),
        ] {
            assert_eq!(rig.call_as(client, "n1", request)["peers_only"], true);
        }
    }
    assert_eq!(rig.call_as("gateway0", "n1", audit)["type"], "audit_ok");
}

#[test]
fn the_disk_of_another_cluster_takes_no_part() {
    let mut foreign = Rig::with_seed::<Bank>(&THREE, 1);
    foreign.pay("n0", 100);

    let mut rig = Rig::new::<Bank>(&THREE);
    rig.pay("n0", 1);
    rig.disks.insert("n0", foreign.disks["n0"].clone());
    rig.start::<Bank>("n0", &THREE);
    rig.run(3_000);

    assert_eq!(rig.pay("n1", 0), 1);
    assert_eq!(rig.call("n0", pay(0))["code"], 11);
    assert!(rig.logs.contains("can't form a cluster with n0: its data belongs to another cluster"));
}

#[test]
fn a_start_that_would_hide_or_split_data_is_refused() {
    let mut rig = Rig::new::<Bank>(&["n0"]);
    rig.try_start::<Bank>("n1", &["n1"]);
    rig.disks
        .entry("n2")
        .or_default()
        .apply(&r#"[["part","$replicated",["put","version",2]]]"#.parse().unwrap());
    let before = rig.disks.clone();

    for (reply, reason) in [
        (rig.try_start::<Bank>("n0", &["n0"]), "run `Replicated<Bank>` on it"),
        (rig.try_start::<Replicated<Bank>>("n1", &["n1"]), "a node that is not replicated"),
        (rig.try_start::<Replicated<Bank>>("n2", &["n2"]), "has version 2"),
        (rig.try_start::<Replicated<Bank>>("alpha", &["alpha", "beta"]), "differ only in a number"),
    ] {
        assert!(reply["text"].as_str().unwrap().contains(reason), "{reply}");
    }
    assert!(before.iter().all(|(name, disk)| rig.disks[name] == *disk));
}

#[test]
fn an_operator_learns_why_raft_has_failed() {
    let mut rig = Rig::new::<Bank>(&THREE);
    let [leader, ..] = rig.roles::<3>();
    rig.isolate(leader);

    let reply = operate(&mut rig, leader, "members", "");
    assert_eq!(reply["code"], 0);
    assert_eq!(reply["text"], "no majority of the members answers the leader");
}

#[test]
fn each_member_logs_each_change_of_the_leader_and_the_members_once() {
    let mut rig = Rig::new::<Bank>(&THREE);
    let [first, ..] = rig.roles::<3>();
    rig.logs.clear();

    rig.stop(first);
    rig.run(2_000);
    let mut rest = rig.roles::<2>();
    let leader = rest[0];
    let term = operate(&mut rig, leader, "remove_member", first)["term"].take();
    rig.run(2_000);

    rest.sort_unstable();
    for name in rest {
        let lines = rig.logs.lines().filter_map(|line| line.split_once(' ')?.1.strip_prefix(name));
        let expected = [
            format!(" the leader of term {term} is {leader}"),
            format!(" the members are now {}", rest.join(", ")),
        ];

        assert_eq!(lines.collect::<Vec<_>>(), expected);
    }
}

#[test]
fn a_leader_logs_that_its_service_runs_again() {
    let mut rig = Rig::new::<Bank>(&THREE);
    let [leader, first, second] = rig.roles::<3>();

    // Frozen followers begin no election, so the term stays.
    rig.isolate(leader);
    rig.while_frozen(first, |rig| rig.while_frozen(second, |rig| rig.run(6_000)));
    assert!(rig.logs.contains(&format!("{leader} the service has stopped")));
    assert!(!rig.logs.contains("runs again"));

    rig.heal();
    rig.run(2_000);
    assert_eq!(rig.pay(leader, 1), 1);
    assert_eq!(rig.logs.matches(&format!("{leader} the service runs again")).count(), 1);
}

#[test]
fn a_host_keeps_a_silent_extra_member() {
    let mut rig = Rig::new::<Bank>(&[]);
    rig.deployment = json!({"is_embedded": true});
    for name in THREE {
        rig.start::<Bank>(name, &THREE);
    }
    rig.pay("n0", 1);

    rig.start::<Bank>("n3", &["n0", "n3"]);
    rig.run(2_000);
    rig.kill("n3");
    rig.run(5_000);
    assert_eq!(voters(&mut rig, "n0")[3], "n3");
}

#[test]
fn an_operator_learns_why_a_member_does_not_join() {
    let mut rig = Rig::new::<Bank>(&THREE);

    let reply = operate(&mut rig, "n1", "add_member", "n3");
    assert_eq!(reply["code"], 0);
    assert!(reply["text"].as_str().unwrap().contains("n3 has no vote yet: it does not answer"), "{reply}");
}

#[test]
fn a_founder_may_restart_or_lose_its_disk_at_any_moment() {
    for case in 0..300 {
        let mut machines = Machines::new(&THREE, Speed { latency: 10, ..FAST }, case);
        for name in THREE {
            machines.start(name);
            machines.send(name, json!({"type": "read"}));
        }
        machines.run(case / 20 * 10 + 5);

        match case % 4 {
            0 => THREE.into_iter().for_each(|name| machines.start(name)),
            1 => machines.wipe("n1"),
            _ => machines.wipe("n0"),
        }
        machines.retry("n2", &add(0), 10_000);
    }
}
