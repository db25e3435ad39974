//! Scripts for snapshots, old disks, and members that differ.

use serde_json::{Value, json};

use crate::{
    checks::{FAILOVER, Symptom, expect_total},
    nodes::{Bank, TinyBank},
    rig::{Rig, THREE, pay},
};

pub(crate) fn a_write_during_a_snapshot_reaches_its_receiver() -> Result<(), Symptom> {
    let mut rig = Rig::new::<TinyBank>(&THREE);
    let [leader, receiver, _] = rig.roles();

    hold_snapshot(&mut rig, receiver);
    rig.pay(leader, 1);

    rig.heal();
    expect_no_silent_difference(&mut rig, leader, receiver)
}

pub(crate) fn a_snapshot_takes_no_chunk_of_an_earlier_one() -> Result<(), Symptom> {
    let mut rig = Rig::new::<TinyBank>(&THREE);
    let [leader, receiver, _] = rig.roles();

    let earlier = hold_snapshot(&mut rig, receiver);
    rig.heal();
    rig.run(6_000);

    hold_snapshot(&mut rig, receiver);
    rig.in_flight.push_back(earlier);

    rig.heal();
    expect_no_silent_difference(&mut rig, leader, receiver)
}

/// Only the leader has seen the disk go on from its copy.
pub(crate) fn a_starting_member_waits_for_its_witness() -> Result<(), Symptom> {
    elect_with_old_disk(0, 10_000)
}

pub(crate) fn a_disk_that_is_known_to_be_old_waits_for_ever() -> Result<(), Symptom> {
    elect_with_old_disk(1, 20_000)
}

pub(crate) fn a_forgotten_vote_revives_no_deposed_leader() -> Result<(), Symptom> {
    let mut rig = Rig::new::<Bank>(&THREE);
    let [deposed, old, witness] = rig.roles();
    let copy = rig.disks[old].clone();

    rig.while_frozen(deposed, |rig| {
        rig.run(FAILOVER);
        rig.pay(witness, 1);
        rig.kill(witness);

        rig.deployment = json!({});
        rig.disks.insert(old, copy);
        rig.start::<Bank>(old, &THREE);
    });

    let id = rig.send("c1", deposed, json!({"type": "read"}));
    rig.run(FAILOVER);
    if rig.replies.get(&id).is_some_and(|reply| reply["total"] == 0) {
        Err(Symptom::StaleRead)
    } else {
        Ok(())
    }
}

pub(crate) fn a_late_acknowledgement_of_an_old_disk_commits_nothing() -> Result<(), Symptom> {
    let mut rig = Rig::new::<Bank>(&THREE);
    let [leader, old, behind] = rig.roles();
    let copy = rig.disks[old].clone();

    rig.kill(behind);
    rig.holds = Box::new(move |message| message["src"] == old);
    let id = rig.send("c1", leader, pay(1));
    rig.run(1);

    rig.holds = Box::new(|message| message["body"]["type"] == "$replicated.append");
    rig.disks.insert(old, copy);
    rig.start::<Bank>(old, &THREE);
    rig.in_flight.extend(rig.held.drain(..));
    rig.run(1);

    rig.kill(leader);
    rig.held.clear();
    rig.heal();
    rig.start::<Bank>(behind, &THREE);
    rig.run(FAILOVER);

    let acknowledged = u64::from(rig.replies.contains_key(&id));
    expect_total(&mut rig, behind, acknowledged)
}

pub(crate) fn a_restarted_witness_protects_its_whole_log() -> Result<(), Symptom> {
    let mut rig = Rig::new::<Bank>(&THREE);
    let [leader, old, behind] = rig.roles();

    // No upkeep follows the write, so the leader forgets that it was committed.
    rig.run(20);
    let copy = rig.disks[old].clone();
    rig.kill(behind);
    rig.pay(leader, 1);

    rig.kill(old);
    rig.start::<Bank>(leader, &THREE);
    rig.disks.insert(old, copy);
    rig.start::<Bank>(old, &THREE);

    rig.kill(leader);
    rig.start::<Bank>(behind, &THREE);
    rig.run(FAILOVER);
    expect_total(&mut rig, behind, 1)
}

pub(crate) fn a_changed_batch_is_noticed() -> Result<(), Symptom> {
    let mut rig = Rig::new::<TinyBank>(&THREE);
    let [leader, follower, _] = rig.roles();

    rig.holds =
        Box::new(move |message| message["dest"] == follower && message.to_string().contains(r#""total",1]"#));
    rig.pay(leader, 1);
    rig.held[0] = rig.held[0].to_string().replace(r#""total",1]"#, r#""total",2]"#).parse().unwrap();

    rig.heal();
    expect_no_silent_difference(&mut rig, leader, follower)
}

pub(crate) fn a_snapshot_replaces_no_other_history() -> Result<(), Symptom> {
    let mut rig = Rig::new::<TinyBank>(&THREE);
    let [witness, old, behind] = rig.roles();
    let copy = rig.disks[old].clone();

    rig.kill(behind);
    rig.pay(witness, 1);
    let kept = rig.member::<TinyBank>(witness).stored();

    rig.while_frozen(witness, |rig| {
        rig.disks.insert(old, copy);
        rig.start::<TinyBank>(old, &THREE);
        rig.start::<TinyBank>(behind, &THREE);
        rig.run(FAILOVER);
        outrun_log(rig, behind);
    });
    rig.run(FAILOVER);

    rig.failures.clear();
    if rig.member::<TinyBank>(witness).stored() == kept { Ok(()) } else { Err(Symptom::LostWrite) }
}

/// A disk forgets some writes that all members have seen, and one that only the leader has. That leader is away for a time.
fn elect_with_old_disk(seen_by_all: u64, away: u64) -> Result<(), Symptom> {
    let mut rig = Rig::new::<Bank>(&THREE);
    let [leader, old, behind] = rig.roles();
    let copy = rig.disks[old].clone();

    (0..seen_by_all).for_each(|_| _ = rig.pay(leader, 1));
    rig.run(500);
    rig.kill(behind);
    let total = rig.pay(leader, 1);

    rig.kill(leader);
    rig.deployment = json!({});
    rig.disks.insert(old, copy);
    rig.start::<Bank>(old, &THREE);
    rig.start::<Bank>(behind, &THREE);

    rig.run(away);
    if rig.call(behind, pay(0))["total"] == seen_by_all {
        return Err(Symptom::LostWrite);
    }

    rig.start::<Bank>(leader, &THREE);
    rig.run(2 * FAILOVER);
    expect_total(&mut rig, old, total)
}

/// Lets a follower need a snapshot, and keeps back the chunk with the total. Returns a copy of that chunk.
fn hold_snapshot(rig: &mut Rig, receiver: &'static str) -> Value {
    let [leader, _, _] = rig.roles();
    rig.kill(receiver);
    outrun_log(rig, leader);

    rig.holds = Box::new(|message| {
        message["body"]["type"] == "$replicated.chunk" && message.to_string().contains(r#""put","total""#)
    });
    rig.start::<TinyBank>(receiver, &THREE);
    rig.run(1_000);
    rig.held[0].clone()
}

fn outrun_log(rig: &mut Rig, member: &str) {
    (0..40).for_each(|_| _ = rig.pay(member, 100));
    rig.run(1_000);
}

fn expect_no_silent_difference(rig: &mut Rig, leader: &str, follower: &str) -> Result<(), Symptom> {
    rig.run(FAILOVER);

    let is_equal = rig.member::<TinyBank>(leader).stored() == rig.member::<TinyBank>(follower).stored();
    let is_reported = rig.failures.pop().is_some() && rig.status(follower).starts_with("diverged");

    if is_equal || is_reported { Ok(()) } else { Err(Symptom::SilentDifference) }
}
