//! Members on real machines, where an operator founds the cluster, backs it up and restores it.

use serde_json::{Value, json};

use crate::{
    nodes::TinyBank,
    rig::{Rig, THREE, keyed, pay},
};

/// Returns three empty members.
fn deployed(seed: u64) -> Rig {
    let mut rig = Rig::with_seed::<TinyBank>(&[], seed);
    rig.deployment = json!({});

    for name in THREE {
        rig.start::<TinyBank>(name, &THREE);
    }
    rig
}

pub(crate) fn founded(seed: u64, backup: Option<&str>) -> Rig {
    let mut rig = deployed(seed);

    assert_eq!(found(&mut rig, "n0", backup)["type"], "$replicated.found_ok");
    rig.run(1_000);
    rig
}

pub(crate) fn operate(rig: &mut Rig, at: &str, operation: &str, mut fields: Value) -> Value {
    fields["type"] = format!("$replicated.{operation}").into();
    rig.call_as("operator", at, fields)
}

pub(crate) fn found(rig: &mut Rig, at: &str, backup: Option<&str>) -> Value {
    operate(rig, at, "found", json!({"charter": {"generation": 0, "backup": backup}}))
}

/// As a value, because the rig sorts the fields of what it carries.
fn stored(rig: &Rig, at: &str) -> Value {
    rig.member::<TinyBank>(at).stored().to_batch().to_string().parse().unwrap()
}

pub(crate) fn load(rig: &mut Rig, at: &str, backup: &str, chunks: &[Value], number: usize) -> Value {
    let is_last = number + 1 == chunks.len();
    let chunk = json!({"backup": backup, "number": number, "records": chunks[number], "is_last": is_last});

    operate(rig, at, "load_backup", json!({"chunk": chunk}))
}

#[test]
fn wiped_nodes_that_hear_of_no_member_found_no_cluster() {
    let mut rig = founded(0, None);
    rig.pay("n0", 1);

    let assert_waits = |rig: &mut Rig| {
        rig.run(10_000);

        let reply = rig.call("n0", pay(1));
        assert!(reply["code"] == 11 && reply["text"].as_str().unwrap().contains("operator"), "{reply}");
    };

    rig.isolate("n0");
    rig.disks.remove("n0");
    rig.start::<TinyBank>("n0", &["n0"]);
    assert_waits(&mut rig);

    for name in THREE {
        rig.kill(name);
    }
    rig.disks.clear();
    rig.held.clear();
    rig.in_flight.clear();
    rig.heal();
    for name in THREE {
        rig.start::<TinyBank>(name, &THREE);
    }
    assert_waits(&mut rig);
}

#[test]
fn a_founding_needs_all_founders_empty_and_agreed() {
    let refusal = |rig: &mut Rig, at| {
        let reply = found(rig, at, None);
        assert_eq!(reply["code"], 22);
        reply["text"].as_str().unwrap().to_owned()
    };
    let mut rig = deployed(0);

    assert!(refusal(&mut rig, "n1").contains("only the first"));
    rig.kill("n2");
    assert!(refusal(&mut rig, "n0").contains("n2 does not answer"));
    rig.start::<TinyBank>("n2", &["n0", "n2"]);
    assert!(refusal(&mut rig, "n0").contains("n2 has other `node_ids`"));

    let mut rig = founded(0, None);
    rig.pay("n1", 1);
    rig.disks.remove("n0");
    rig.start::<TinyBank>("n0", &THREE);
    assert!(refusal(&mut rig, "n0").contains("already belongs to a cluster"));

    rig.run(4_000);
    assert_eq!(rig.pay("n0", 0), 1);
}

#[test]
fn only_an_operator_adds_a_name() {
    let mut rig = founded(0, None);
    rig.start::<TinyBank>("n3", &["n0", "n3"]);
    rig.run(3_000);

    assert_eq!(operate(&mut rig, "n3", "status", json!({}))["role"], "not_a_member");
    assert_eq!(operate(&mut rig, "n0", "members", json!({}))["voters"], json!(THREE));
    assert_eq!(operate(&mut rig, "n0", "add_member", json!({"node": "n3"}))["voters"][3], "n3");
}

#[test]
fn a_copy_of_a_members_directory_is_refused_and_left_as_it_is() {
    let mut rig = founded(0, None);
    let before = rig.disks["n1"].clone();
    rig.deployment = json!({"is_copy": true});

    let reply = rig.try_start::<maelstrom_replicated::Replicated<TinyBank>>("n1", &THREE);
    assert!(reply["text"].as_str().unwrap().contains("is a copy"), "{reply}");
    assert_eq!(rig.disks["n1"], before);

    rig.disks.remove("n1");
    rig.start::<TinyBank>("n1", &THREE);
}

#[test]
fn the_leader_knows_who_lags() {
    let mut rig = founded(0, None);
    let [leader, behind, current] = rig.roles();
    rig.kill(behind);
    for _ in 0..3 {
        rig.pay(leader, 1);
    }

    let status = operate(&mut rig, leader, "status", json!({}));
    assert_eq!([&status["members"][behind]["lag"], &status["members"][current]["lag"]], [3, 0]);
}

#[test]
fn a_backup_has_one_moment_and_its_restoration_survives_a_failover_at_each_chunk() {
    let mut old = founded(0, None);
    let [leader, follower, _] = old.roles();
    old.call(leader, keyed("key", pay(5)));
    for key in 0..3 {
        old.call(leader, json!({"type": "note", "key": key, "bytes": 3}));
    }

    assert_eq!(operate(&mut old, follower, "begin_backup", json!({}))["code"], 11);
    let begun = operate(&mut old, leader, "begin_backup", json!({}));
    let expected = stored(&old, leader);

    let mut read = |number| {
        old.pay(leader, 100);
        operate(&mut old, leader, "read_backup", json!({"backup": begun["backup"], "number": number}))["records"].take()
    };
    let chunks: Vec<Value> = (0..begun["chunks"].as_u64().unwrap()).map(&mut read).collect();
    assert!(chunks.len() > 5);
    assert_eq!(read(1), chunks[1], "a repeated request gets the same chunk");

    for interrupted in 0..chunks.len() {
        let mut new = founded(1, Some("sum"));
        let [first, _, _] = new.roles();
        for number in 0..interrupted {
            load(&mut new, first, "sum", &chunks, number);
        }
        assert_eq!(new.call(first, pay(1))["code"], 11);

        new.kill(first);
        new.run(2_000);
        let [second, _] = new.roles();
        for number in (0..chunks.len()).chain([0]) {
            assert_eq!(load(&mut new, second, "sum", &chunks, number)["type"], "$replicated.load_backup_ok");
        }

        new.run(200);
        assert_eq!(stored(&new, second), expected);
        assert_eq!(new.call(second, keyed("key", pay(5)))["total"], 5);
        assert_eq!(new.pay(second, 1), 6);
    }
}

#[test]
fn no_chunk_is_loaded_out_of_its_place() {
    let chunks = [json!([["put", "total", 1]]), json!([["put", "total", 2]]), json!([["garbage"]])];

    let mut serving = founded(0, None);
    assert_eq!(load(&mut serving, "n0", "sum", &chunks, 0)["code"], 22);

    let mut rig = founded(0, Some("sum"));
    let [leader, _, _] = rig.roles();
    assert_eq!(load(&mut rig, leader, "other", &chunks, 0)["code"], 22);
    assert_eq!(load(&mut rig, leader, "sum", &chunks, 1)["code"], 22);
    assert_eq!(load(&mut rig, leader, "sum", &chunks, 2)["code"], 12);
    assert_eq!(operate(&mut rig, leader, "begin_backup", json!({}))["code"], 22);

    load(&mut rig, leader, "sum", &chunks[..1], 0);
    assert_eq!(load(&mut rig, leader, "sum", &chunks, 1)["code"], 22);
    assert_eq!(rig.pay(leader, 0), 1);
}

#[test]
fn an_abandoned_backup_is_dropped() {
    let mut rig = founded(0, None);
    let [leader, _, _] = rig.roles();
    rig.pay(leader, 1);

    let backup = operate(&mut rig, leader, "begin_backup", json!({}))["backup"].take();
    rig.run(31_000);
    assert_eq!(operate(&mut rig, leader, "read_backup", json!({"backup": backup, "number": 0}))["code"], 14);
}

#[test]
fn later_backups_end_no_earlier_one() {
    let mut rig = founded(0, None);
    let [leader, _, _] = rig.roles();
    let read = |rig: &mut Rig, begun: &Value, number: u64| {
        operate(rig, leader, "read_backup", json!({"backup": begun["backup"], "number": number}))
    };
    let start_backup = |rig: &mut Rig| {
        rig.pay(leader, 1);
        operate(rig, leader, "begin_backup", json!({}))
    };

    let begun: Vec<Value> = (0..6).map(|_| start_backup(&mut rig)).collect();
    let is_kept = |rig: &mut Rig, index: usize| {
        let last = begun[index]["chunks"].as_u64().unwrap() - 1;
        read(rig, &begun[index], last)["code"] != 14
    };

    // Only the latest gives way. A backup that is read to its end is dropped when the next one begins.
    let kept = [0, 1, 3, 4].map(|index| is_kept(&mut rig, index));
    assert_eq!(kept, [true, true, false, false]);

    start_backup(&mut rig);
    let kept = [0, 1, 2, 5].map(|index| is_kept(&mut rig, index));
    assert_eq!(kept, [false, false, true, true]);
}
