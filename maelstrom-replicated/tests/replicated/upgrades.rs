//! Tests that no version of a node rewrites what another has done.

use maelstrom::{Context, Durable, DurableMap, Error, Result};
use maelstrom_replicated::__private::Limits;
use serde_json::{Value, json};

use crate::{
    nodes::Bank,
    rig::{Rig, THREE, pay},
};

/// A later [`Bank`], with a new rule and a new field.
#[derive(Default)]
struct Strict {
    total: Durable<u64>,
}

#[maelstrom::node(not_atomic, durable(total))]
impl Strict {
    #[rpc(reply(total))]
    fn pay(&mut self, amount: u64, tip: Option<u64>) -> Result<u64> {
        if amount > 100 {
            return Err(Error::precondition_failed("too much"));
        }

        *self.total += amount + tip.unwrap_or(0);
        Ok(*self.total)
    }
}

#[derive(Default)]
struct Incompatible {
    total: Durable<String>,
}

#[maelstrom::node(not_atomic, durable(total))]
impl Incompatible {
    #[rpc]
    fn pay() {}
}

#[test]
fn each_leader_of_an_upgrade_and_a_rollback_goes_on_from_the_last_reply() {
    let mut rig = Rig::new::<Bank>(&THREE);
    let mut total = rig.pay("n0", 500);
    let mut rises = Vec::new();

    for start in [Rig::start::<Strict>, Rig::start::<Bank>] {
        for name in THREE {
            start(&mut rig, name, &THREE);
            rig.run(2_000);
            assert_eq!(rig.pay(name, 0), total);

            let reply = rig.call("n2", json!({"type": "pay", "amount": 10, "tip": 5}));
            rises.push(reply["total"].as_u64().unwrap() - total);
            total += rises.last().unwrap();
        }
    }
    assert_eq!((rises[2], rises[5]), (15, 10));
}

#[test]
fn a_version_that_cannot_read_the_data_says_so_at_once_and_lets_others_lead() {
    let mut rig = Rig::new::<Bank>(&THREE);
    let [leader, one, other] = rig.roles();
    rig.pay(leader, 1);

    for name in [one, other] {
        rig.start::<Incompatible>(name, &THREE);
        rig.run(1_500);

        let failure = rig.failures.pop().unwrap();
        assert!(failure.starts_with(name) && failure.contains("the durable field `total`"), "{failure}");
        assert!(rig.status(name).ends_with("can't start the service"));
    }
    assert_eq!(rig.pay(one, 1), 2);

    rig.kill(leader);
    rig.run(3_000);
    assert_eq!(rig.call(one, pay(0))["type"], "error");

    rig.start::<Bank>(leader, &THREE);
    rig.run(10_000);
    assert_eq!(rig.pay(one, 1), 3);
    assert!(std::mem::take(&mut rig.failures).len() < 50, "the others have not tried without a pause");
}

/// A version whose `#[init]` removes the total from the storage, and whose start fails only after its map has loaded in slices.
struct FailsToLoad {
    notes: DurableMap<u64, String>,
    sum: Durable<f64>,
}

#[maelstrom::node(not_atomic, durable(notes, sum))]
impl FailsToLoad {
    #[init]
    fn new(ctx: &Context<Self>, _limits: Limits) -> Self {
        ctx.storage().remove("total");
        Self { notes: DurableMap::new(), sum: Durable::default() }
    }

    #[loaded]
    fn spoil(&mut self) {
        *self.sum = f64::NAN;
    }

    #[rpc]
    fn pay() {}
}

#[test]
fn a_start_that_fails_after_some_slices_commits_nothing() {
    let mut rig = Rig::new::<Bank>(&["n0"]);
    rig.pay("n0", 7);
    for key in 0..20 {
        rig.call("n0", json!({"type": "note", "key": key, "bytes": 1}));
    }

    rig.start::<FailsToLoad>("n0", &["n0"]);
    rig.run(2_000);
    assert!(rig.status("n0").starts_with("leader") && rig.status("n0").contains("can't start"));
    rig.failures.clear();

    rig.start::<Bank>("n0", &["n0"]);
    assert_eq!(rig.pay("n0", 0), 7);
}

#[test]
fn a_member_that_is_too_old_is_refused_with_advice() {
    let changes: [fn(&mut Value); 2] =
        [|content| content["report"]["revision"] = 0.into(), |content| content["report"] = Value::Null];

    for make_old in changes {
        let mut rig = Rig::new::<Bank>(&THREE);
        let [_, old, restarted] = rig.roles();

        rig.holds = Box::new(move |message| {
            message["src"] == old && message["body"]["content"]["report"].is_object()
        });
        rig.start::<Bank>(restarted, &THREE);
        rig.run(1_000);
        assert!(!rig.held.is_empty() && !rig.logs.contains("too old"));

        for message in &mut rig.held {
            make_old(&mut message["body"]["content"]);
        }
        rig.heal();
        rig.run(0);

        let refusal =
            format!("{restarted} can't form a cluster with {old}: it is of a release that is too old");
        assert!(
            rig.logs.contains(&refusal)
                && rig.logs.contains("the changelog names first, or stop the whole service")
        );
    }
}
