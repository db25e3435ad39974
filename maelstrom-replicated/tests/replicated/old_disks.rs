//! Disks that have gone back in time, and members that differ. `tests/mistakes` has the scripts in which a write is at stake.

use maelstrom_admin::stored::LogId;
use maelstrom_replicated::__private::Limits;
use serde_json::{Value, json};

use crate::{
    nodes::{Bank, Config},
    rig::{Rig, THREE, pay},
};

fn status(rig: &mut Rig, at: &str) -> Value {
    rig.call_as("operator", at, json!({"type": "$replicated.status"}))
}

#[test]
fn a_restart_waits_for_a_silent_member_and_says_so() {
    for (deployment, wait) in [(json!({}), 15_000), (json!({"startup_wait_ms": 4_000}), 4_000)] {
        let mut rig = Rig::new::<Bank>(&THREE);
        let [leader, restarted, down] = rig.roles();
        rig.pay(leader, 1);

        rig.deployment = deployment;
        rig.kill(down);
        rig.start::<Bank>(restarted, &THREE);
        rig.run(wait - 1_500);
        assert!(
            rig.status(restarted)
                .ends_with(&format!("has restarted, and waits to hear from {down} for 2 s more"))
        );
        assert_eq!(status(&mut rig, restarted)["role"], "recovering");
        assert_eq!(rig.call(leader, pay(10))["code"], 11);

        rig.run(2_000);
        assert_eq!(rig.pay(leader, 1), 2);
        assert!(rig.logs.contains(&format!("{restarted} {down} does not answer")));
    }
}

#[test]
fn an_old_disk_becomes_whole_while_the_others_serve() {
    let names = ["n0", "n1", "n2", "n3", "n4"];

    for (count, down) in [(2, None), (3, None), (5, Some("n4"))] {
        for old in ["n0", "n1"] {
            let mut rig = Rig::new::<Bank>(&names[..count]);
            let copy = rig.disks[old].clone();
            rig.pay("n0", 1);
            rig.run(200);

            if let Some(down) = down {
                rig.kill(down);
            }
            rig.disks.insert(old, copy);
            rig.start::<Bank>(old, &names[..count]);
            rig.run(4_000);

            assert!(rig.logs.contains(&format!("{old} this disk is old")));
            assert!(rig.logs.contains(&format!("{old} the old disk has caught up")));
            assert_eq!(rig.pay(old, 0), 1);
        }
    }
}

#[test]
fn an_old_disk_makes_no_majority_with_a_leader_that_may_be_deposed() {
    let mut rig = Rig::new::<Bank>(&THREE);
    let [leader, old, down] = rig.roles();
    let copy = rig.disks[old].clone();
    rig.pay(leader, 1);
    rig.run(200);

    rig.kill(down);
    rig.disks.insert(old, copy);
    rig.start::<Bank>(old, &THREE);
    rig.run(20_000);

    assert_eq!(rig.call(leader, pay(10))["code"], 11);
    assert_eq!(
        status(&mut rig, old)["recovery"],
        json!({"awaited": [down], "remaining_ms": null, "is_disk_old": true})
    );
}

#[test]
fn a_copy_from_the_time_of_a_sole_member_does_not_serve_alone() {
    let mut rig = Rig::new::<Bank>(&["n0"]);
    rig.pay("n0", 1);
    let copy = rig.disks["n0"].clone();

    rig.start::<Bank>("n1", &THREE);
    rig.start::<Bank>("n2", &THREE);
    rig.run(4_000);
    rig.pay("n0", 1);

    rig.disks.insert("n0", copy);
    rig.start::<Bank>("n0", &THREE);
    assert_eq!(rig.pay("n0", 0), 2);
}

/// Beyond the promise: the only witness of some writes is away through the wait, and the others go on without those writes.
fn check_fork<C: Config>(is_same_term: bool, is_restarted: bool, [lost, later]: [u64; 2]) {
    println!("{:?}", (C::VALUE, is_same_term, is_restarted, lost, later));
    let mut rig = Rig::new::<Bank<C>>(&THREE);
    let [old, witness, behind] = rig.roles();
    let copy = rig.disks[old].clone();

    rig.kill(behind);
    if is_same_term {
        rig.start::<Bank<C>>(old, &THREE);
    }
    (0..lost).for_each(|_| _ = rig.pay(old, 1));
    rig.run(200);
    let kept = rig.member::<Bank<C>>(witness).stored();

    rig.kill(old);
    rig.isolate(witness);
    rig.disks.insert(old, copy);
    rig.start::<Bank<C>>(behind, &THREE);
    rig.start::<Bank<C>>(old, &THREE);
    rig.run(2_000);
    (0..later).for_each(|_| _ = rig.pay(old, 100));
    rig.run(500);

    rig.held.clear();
    rig.heal();
    if is_restarted {
        rig.start::<Bank<C>>(witness, &THREE);
    }
    rig.run(5_000);
    assert_eq!(rig.member::<Bank<C>>(witness).stored(), kept);

    // The witness's log only continues theirs, so nothing is lost.
    if later == 0 && rig.failures.is_empty() {
        return assert_eq!(rig.pay(behind, 0), lost);
    }

    assert_eq!(rig.pay(behind, 0), 100 * later);
    for _ in 0..2 {
        assert_eq!(status(&mut rig, witness)["role"], "diverged");
        assert_eq!(rig.member::<Bank<C>>(witness).stored(), kept);
        assert_eq!(crate::local_copies::local_backup(&mut rig, witness).as_ref(), Some(&kept));

        rig.start::<Bank<C>>(witness, &THREE);
        rig.run(500);
    }
    assert_eq!(rig.failures.drain(..).filter(|failure| failure.contains("move it aside")).count(), 3);

    rig.disks.remove(witness);
    rig.start::<Bank<C>>(witness, &THREE);
    rig.run(3_000);
    assert_eq!(status(&mut rig, witness)["role"], "follower");
}

#[test]
fn a_member_with_another_history_keeps_it_and_says_so() {
    for writes in [[1, 0], [20, 0], [1, 1], [20, 1], [1, 20], [20, 20]] {
        for (is_same_term, is_restarted) in [(false, false), (false, true), (true, false), (true, true)] {
            check_fork::<()>(is_same_term, is_restarted, writes);
            check_fork::<Limits>(is_same_term, is_restarted, writes);
        }
    }
}

#[test]
fn a_fork_shows_without_a_leader() {
    let mut rig = Rig::new::<Bank>(&THREE);
    let [old, witness, behind] = rig.roles();
    let copy = rig.disks[old].clone();

    // The witness gets the highest term, so it would follow no leader of the others.
    rig.kill(behind);
    for _ in 0..3 {
        rig.start::<Bank>(old, &THREE);
        rig.pay(old, 1);
        rig.run(500);
    }

    rig.kill(witness);
    rig.disks.insert(old, copy);
    rig.start::<Bank>(old, &THREE);
    rig.start::<Bank>(behind, &THREE);
    rig.pay(old, 100);
    rig.run(500);

    rig.kill(behind);
    rig.start::<Bank>(old, &THREE);
    rig.start::<Bank>(witness, &THREE);
    rig.run(5_000);
    for name in [old, witness] {
        assert_eq!(status(&mut rig, name)["role"], "diverged");
    }

    rig.start::<Bank>(behind, &THREE);
    rig.run(8_000);
    assert_eq!(rig.pay(old, 0), 100);
    assert_eq!(
        THREE.map(|name| status(&mut rig, name)["role"] == "diverged"),
        THREE.map(|name| name == witness)
    );
    assert_eq!(std::mem::take(&mut rig.failures).len(), 1);
}

#[test]
fn an_election_beside_a_fork_is_no_divergence() {
    let mut rig = Rig::new::<Bank>(&THREE);
    let [witness, others @ ..] = rig.roles::<3>();
    let copies = others.map(|name| (name, rig.disks[name].clone()));
    rig.pay(witness, 1);
    rig.run(500);

    rig.kill(witness);
    for (name, copy) in copies {
        rig.kill(name);
        rig.disks.insert(name, copy);
    }
    for name in others {
        rig.start::<Bank>(name, &THREE);
    }
    rig.run(5_000);
    let [leader, follower] = rig.roles();
    rig.pay(leader, 100);
    rig.run(500);

    rig.kill(leader);
    rig.start::<Bank>(witness, &THREE);
    for _ in 0..20 {
        rig.run(100);
        assert!(!rig.status(follower).contains("diverged"));
    }

    rig.run(5_000);
    assert!(rig.status(follower).contains("diverged"));
}

#[test]
fn fetched_entries_are_dropped_once_a_leader_has_committed_further_ones() {
    let mut rig = Rig::new::<Bank>(&THREE);
    let [leader, restarted, other] = rig.roles();
    let is_append = |message: &Value| message["body"]["type"] == "$replicated.append";
    let is_fetched =
        move |message: &Value| !is_append(message) && message["body"]["content"]["entries"].is_array();

    // The other follower has a write, and has not heard of its leader for a moment.
    rig.isolate(restarted);
    rig.pay(leader, 1);
    rig.holds = Box::new(move |message| message["src"] == leader || is_fetched(message));
    rig.run(160);
    rig.start::<Bank>(restarted, &THREE);
    rig.run(10);
    assert!(rig.held.iter().any(is_fetched));

    let append = rig.held.iter().rfind(|message| is_append(message) && message["dest"] == restarted).unwrap();
    let mut pre_vote = append["body"].clone();
    let candidate = status(&mut rig, other)["votes"]["own"].as_u64().unwrap();
    pre_vote["type"] = json!("$replicated.pre_vote");
    pre_vote["content"] = json!({
        "vote": {"term": 9, "leader": candidate, "is_won": false},
        "last": LogId { term: 8, leader: candidate, index: 99 },
    });

    rig.heal();
    rig.holds = Box::new(is_fetched);
    assert_eq!(rig.pay(restarted, 1), 2);
    rig.run(220);

    // Taking the entries would also end its trust in the leader, so that it would support another candidate.
    rig.heal();
    rig.run(1);
    assert_eq!(rig.call_as("operator", restarted, pre_vote)["content"]["is_granted"], false);
}
