//! Scripts for the start of a cluster, and for changes of its members.

use serde_json::json;

use crate::{
    checks::{Symptom, expect_service, expect_total, fail_over},
    nodes::Bank,
    rig::{Rig, THREE, pay},
};

pub(crate) fn an_empty_founder_that_hears_nobody_waits() -> Result<(), Symptom> {
    let mut rig = Rig::new::<Bank>(&THREE);
    rig.pay("n0", 1);

    rig.isolate("n0");
    wipe(&mut rig, "n0");
    rig.run(3_000);

    if rig.call("n0", pay(0))["total"] == 0 { Err(Symptom::LostWrite) } else { Ok(()) }
}

pub(crate) fn the_first_founder_may_be_lost_after_its_election() -> Result<(), Symptom> {
    let mut rig = Rig::new::<Bank>(&[]);

    rig.holds = Box::new(|message| message["body"]["type"] == "$replicated.append");
    for name in THREE {
        rig.start::<Bank>(name, &THREE);
    }
    while rig.held.is_empty() {
        rig.run(1);
    }

    fail_over(&mut rig, "n0");
    expect_service(&mut rig, "n1")
}

pub(crate) fn an_empty_disk_elects_no_member_that_lacks_a_write() -> Result<(), Symptom> {
    let mut rig = Rig::new::<Bank>(&THREE);
    let [leader, wiped, behind] = rig.roles();
    rig.kill(behind);
    rig.pay(leader, 1);

    rig.kill(leader);
    wipe(&mut rig, wiped);
    rig.start::<Bank>(behind, &THREE);
    rig.run(5_000);
    if rig.call(behind, pay(0))["total"] == 0 {
        return Err(Symptom::LostWrite);
    }

    rig.start::<Bank>(leader, &THREE);
    rig.run(4_000);
    expect_total(&mut rig, wiped, 1)
}

pub(crate) fn a_removal_does_not_rely_on_a_lost_disk() -> Result<(), Symptom> {
    let mut rig = Rig::new::<Bank>(&THREE);
    let [leader, lost, removed] = rig.roles();

    rig.kill(lost);
    rig.call_as("operator", leader, json!({"type": "$replicated.remove_member", "node": removed}));
    wipe(&mut rig, lost);

    rig.run(5_000);
    expect_service(&mut rig, leader)
}

/// An operator replaces one disk after the other, and goes on as soon as a member calls itself a follower.
pub(crate) fn a_new_follower_allows_the_next_loss() -> Result<(), Symptom> {
    let mut rig = Rig::new::<Bank>(&THREE);
    let [leader, first, second] = rig.roles();

    // The change takes a while.
    rig.holds = Box::new(move |message| {
        let voters = &message["body"]["content"]["entries"][0]["content"]["members"]["voters"];
        message["dest"] == second && voters.get(1).is_some()
    });
    wipe(&mut rig, first);
    rig.run(2_000);
    assert!(!rig.held.is_empty());

    if !rig.status(first).starts_with("follower") {
        rig.heal();
        rig.run(1_000);
    }
    assert!(rig.status(first).starts_with("follower"));

    fail_over(&mut rig, second);
    expect_service(&mut rig, leader)
}

fn wipe(rig: &mut Rig, name: &'static str) {
    rig.disks.remove(name);
    rig.start::<Bank>(name, &THREE);
}
