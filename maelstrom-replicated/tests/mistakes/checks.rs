//! Scripts that drive a cluster into a state where a replication rule matters, and report what its clients observe.
//!
//! A script panics if it does not get there, so a panic is never taken for a symptom.

use std::cmp::Ordering;

use serde_json::{Value, json};

use crate::{
    nodes::Bank,
    rig::{Rig, THREE, keyed, pay},
};

/// Enough for an election, in milliseconds.
pub(crate) const FAILOVER: u64 = 2_000;

#[derive(Clone, Copy, Debug, PartialEq)]
pub(crate) enum Symptom {
    /// An acknowledged write is gone.
    LostWrite,
    /// One request has taken effect twice.
    DoubledWrite,
    /// A read misses a write that was acknowledged before it began.
    StaleRead,
    /// A read shows a write that never takes effect.
    DirtyRead,
    /// A majority of the members runs on sound disks, and does not serve.
    Outage,
    /// Two members have different data, and neither says so.
    SilentDifference,
}

pub(crate) type Check = fn() -> Result<(), Symptom>;

pub(crate) fn a_leader_that_is_elected_again_serves() -> Result<(), Symptom> {
    let mut rig = Rig::new::<Bank>(&THREE);
    let leader = depose_and_elect_again(&mut rig);

    if rig.call(leader, read())["code"] == 11 {
        return Err(Symptom::Outage);
    }
    expect_total(&mut rig, leader, 1)
}

pub(crate) fn a_request_from_an_earlier_reign_overwrites_nothing() -> Result<(), Symptom> {
    let mut rig = Rig::new::<Bank>(&THREE);
    let [_, follower, _] = rig.roles();

    let packet = intercept(&mut rig, follower, pay(10));
    let leader = depose_and_elect_again(&mut rig);

    rig.in_flight.push_back(packet);
    rig.run(FAILOVER);

    // The instance that the request was for has never seen the payment of 1.
    if rig.pay(leader, 0) == 10 {
        return Err(Symptom::LostWrite);
    }
    expect_total(&mut rig, leader, 1)
}

pub(crate) fn a_new_leader_has_a_write_of_whose_commit_it_never_heard() -> Result<(), Symptom> {
    let mut rig = Rig::new::<Bank>(&THREE);
    let [leader, follower, _] = rig.roles();

    rig.holds = Box::new(|message| message["body"]["content"]["entries"] == json!([]));
    rig.pay(leader, 1);
    assert_ne!(rig.member::<Bank>(follower).stored(), rig.member::<Bank>(leader).stored());

    fail_over(&mut rig, leader);
    expect_total(&mut rig, follower, 1)
}

pub(crate) fn a_read_shows_no_write_before_its_commit() -> Result<(), Symptom> {
    let mut rig = Rig::new::<Bank>(&THREE);
    let [leader, follower, _] = rig.roles();

    // Heartbeats pass, so the leadership can be confirmed.
    rig.holds = Box::new(|message| message["body"]["content"]["entries"].get(0).is_some());
    rig.send("c1", leader, pay(1));
    rig.run(10);

    let id = rig.send("c2", leader, read());
    rig.run(500);
    assert_eq!(reads_at(&rig, leader), 1);

    fail_over(&mut rig, leader);
    assert_eq!(rig.pay(follower, 0), 0, "the write has ended with its leader");

    match rig.replies.get(&id) {
        Some(reply) if reply["total"] == 1 => Err(Symptom::DirtyRead),
        _ => Ok(()),
    }
}

pub(crate) fn a_deposed_leader_answers_no_read() -> Result<(), Symptom> {
    let mut rig = Rig::new::<Bank>(&THREE);
    let [old, _, _] = rig.roles();
    pay_behind_the_back_of(&mut rig, old);

    let id = rig.send("c1", old, read());
    rig.run(100);
    assert_eq!(reads_at(&rig, old), 1);

    rig.heal();
    if rig.reply(id)["total"] == 0 { Err(Symptom::StaleRead) } else { Ok(()) }
}

pub(crate) fn a_copy_of_a_request_does_not_run_in_the_same_instance() -> Result<(), Symptom> {
    let mut rig = Rig::new::<Bank>(&THREE);
    let [_, follower, _] = rig.roles();

    let packet = intercept(&mut rig, follower, pay(1));
    rig.in_flight.extend([packet.clone(), packet]);

    expect_total(&mut rig, follower, 1)
}

pub(crate) fn a_copy_of_a_request_does_not_run_in_the_next_instance() -> Result<(), Symptom> {
    let mut rig = Rig::new::<Bank>(&THREE);
    let [leader, follower, _] = rig.roles();

    let packet = intercept(&mut rig, follower, pay(1));
    rig.in_flight.push_back(packet.clone());
    assert_eq!(rig.pay(follower, 0), 1);

    // Make the same member begin another instance, which has seen no packet.
    rig.call(leader, json!({"type": "misbehave", "way": "nan"}));
    assert!(rig.failures.pop().unwrap().contains("NaN"));
    rig.run(500);

    rig.in_flight.push_back(packet);
    expect_total(&mut rig, follower, 1)
}

pub(crate) fn a_request_whose_reply_is_lost_in_a_failover_runs_once() -> Result<(), Symptom> {
    let mut rig = Rig::new::<Bank>(&THREE);
    let [leader, follower, _] = rig.roles();

    rig.holds = Box::new(|message| message["body"]["type"] == "$replicated.replies");
    rig.send("c1", follower, pay(1));
    rig.run(10);
    assert_eq!(rig.held.len(), 1, "the write is committed");

    fail_over(&mut rig, leader);
    expect_total(&mut rig, follower, 1)
}

pub(crate) fn a_key_that_was_answered_holds_across_a_failover() -> Result<(), Symptom> {
    retry_after_failover(pay(1))
}

/// The handler pays 1, and the leader dies while it waits.
pub(crate) fn a_key_whose_handler_has_begun_holds_across_a_failover() -> Result<(), Symptom> {
    retry_after_failover(json!({"type": "pay_slowly"}))
}

fn retry_after_failover(request: Value) -> Result<(), Symptom> {
    let mut rig = Rig::new::<Bank>(&THREE);
    let [leader, one, other] = rig.roles();

    rig.send("c1", one, keyed("key", request.clone()));
    rig.run(100);
    fail_over(&mut rig, leader);
    assert_eq!(rig.pay(other, 0), 1);

    rig.call(other, keyed("key", request));
    expect_total(&mut rig, other, 1)
}

/// Lets another leader commit a payment of 1, and then the first one lead again. Returns that one.
fn depose_and_elect_again(rig: &mut Rig) -> &'static str {
    let [first, _, _] = rig.roles();
    pay_behind_the_back_of(rig, first);

    rig.held.clear();
    rig.heal();
    rig.run(200);

    // The third member misses an entry, so it can't win.
    let [second, one, other] = rig.roles();
    rig.isolate(if one == first { other } else { one });
    assert_eq!(rig.call(second, json!({"type": "note", "key": 0, "bytes": 1}))["type"], "note_ok");

    fail_over(rig, second);
    assert_eq!(rig.roles::<2>()[0], first);
    first
}

/// Lets the others elect a leader and commit a payment of 1, while no time passes for this one. It stays isolated.
fn pay_behind_the_back_of(rig: &mut Rig, leader: &'static str) {
    let [_, follower, _] = rig.roles();

    rig.isolate(leader);
    rig.while_frozen(leader, |rig| {
        rig.run(FAILOVER);
        rig.pay(follower, 1);
    });
}

/// Kills the leader, loses the messages that were held, and waits for the next leader.
pub(crate) fn fail_over(rig: &mut Rig, leader: &str) {
    rig.kill(leader);
    rig.held.clear();

    rig.heal();
    rig.run(FAILOVER);
}

/// Returns the packet in which a follower forwards a request, without delivering it.
fn intercept(rig: &mut Rig, follower: &str, request: Value) -> Value {
    rig.holds = Box::new(|message| message["body"]["type"] == "$replicated.requests");
    rig.send("c1", follower, request);
    rig.run(1);

    let packet = rig.held.pop().unwrap();
    rig.heal();
    packet
}

/// Returns the number of reads that the instance of a member has run.
fn reads_at(rig: &Rig, member: &str) -> u64 {
    rig.member::<Bank>(member).node().unwrap().reads
}

pub(crate) fn expect_service(rig: &mut Rig, member: &str) -> Result<(), Symptom> {
    let id = rig.send("c1", member, pay(1));
    rig.run(FAILOVER);

    if rig.replies.get(&id).is_some_and(|reply| reply["type"] == "pay_ok") {
        Ok(())
    } else {
        Err(Symptom::Outage)
    }
}

pub(crate) fn expect_total(rig: &mut Rig, member: &str, expected: u64) -> Result<(), Symptom> {
    match rig.pay(member, 0).cmp(&expected) {
        Ordering::Less => Err(Symptom::LostWrite),
        Ordering::Equal => Ok(()),
        Ordering::Greater => Err(Symptom::DoubledWrite),
    }
}

fn read() -> Value {
    json!({"type": "read"})
}
