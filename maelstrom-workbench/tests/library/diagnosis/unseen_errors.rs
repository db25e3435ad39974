//! Tests that a failing test reports the errors inside nodes that no client has seen, whatever the cause of
//! the failure.

use std::{collections::BTreeMap, time::Duration};

use maelstrom::{Context, Error, Result};
use maelstrom_workbench::{Bounds, Simulation};
use serde_json::json;

use crate::support::panics::panic_of;

#[derive(Clone, Copy, Debug)]
enum ErrorSource {
    Timer,
    Task,
    OneWay,
    Request,
    Reply,
    Unsent,
    Dropped,
    Abandoned,
    Detached,
    Unanswered,
}

/// Each with what a failure says of it.
const ERROR_SOURCES: [(ErrorSource, &str); 10] = [
    (ErrorSource::Timer, "error at n0: failed while handling "),
    (ErrorSource::Task, "error at n0: a spawned task failed: abort (14): out of luck"),
    (
        ErrorSource::OneWay,
        "error at n1: failed while handling `note` from n0: malformed-request (12): `note`: ",
    ),
    (ErrorSource::Request, "error at n1: refused a request from n0: malformed-request (12): `ask`: "),
    (ErrorSource::Reply, "error at n0: invalid reply from n1: "),
    (ErrorSource::Unsent, "error at n0: could not send a request to n1: "),
    (ErrorSource::Dropped, "error at n0: a call was never sent: `ask` "),
    (ErrorSource::Abandoned, "error at n0: a call was never sent: `ask` "),
    (ErrorSource::Detached, "error at n0: a detached call to lin-kv failed: key-does-not-exist (20)"),
    (ErrorSource::Unanswered, "error at n1: a request gets no reply: `note` "),
];

/// n0 has its mishap after `poke`, and ignores it.
#[derive(Debug)]
struct Unlucky {
    mishap: ErrorSource,
    is_poked: std::cell::Cell<bool>,
}

#[maelstrom::node]
impl Unlucky {
    #[init]
    fn new(mishap: ErrorSource) -> Self {
        Self { mishap, is_poked: false.into() }
    }

    #[rpc]
    async fn poke(&self, ctx: &Context<Self>) {
        self.is_poked.set(true);

        match self.mishap {
            ErrorSource::Timer => {}
            ErrorSource::Task => ctx.spawn(async |_, _| Err(Error::abort("out of luck"))),
            ErrorSource::OneWay => ctx.send("n1", &json!({"type": "note", "number": "one"})),
            ErrorSource::Request => {
                drop(ctx.rpc::<serde_json::Value, _>("n1", &json!({"type": "ask"})).await);
            }
            ErrorSource::Reply => {
                let request = json!({"type": "ask", "pairs": {}});
                drop(ctx.rpc::<BTreeMap<u64, u64>, _>("n1", &request).await);
            }
            ErrorSource::Unsent => drop(ctx.peer("n1").ask(BTreeMap::from([((1, 2), 3)])).await),
            ErrorSource::Dropped => drop(ctx.peer("n1").ask(BTreeMap::new())),
            ErrorSource::Abandoned => drop(ask_if_allowed(ctx).await),
            ErrorSource::Detached => maelstrom::send_detached(ctx.lin_kv().read::<u64>("absent")),
            ErrorSource::Unanswered => {
                maelstrom::send_detached(ctx.rpc::<(), _>("n1", &json!({"type": "note", "number": 1})));
            }
        }
    }

    #[rpc(reply(count))]
    fn ask(&self, pairs: BTreeMap<(u64, u64), u64>) -> usize {
        pairs.len()
    }

    #[message]
    fn note(&self, number: u64) {
        assert_eq!(number, 1);
    }

    #[every(1s)]
    fn tick(&self) -> Result<()> {
        match self.mishap {
            ErrorSource::Timer if self.is_poked.get() => Err(Error::abort("out of luck")),
            _ => Ok(()),
        }
    }
}

/// Calls `n1` if `lin-kv` allows it. This is correct, although `?` can drop the call before it is sent.
async fn ask_if_allowed(ctx: &Context<Unlucky>) -> Result<usize> {
    let call = ctx.peer("n1").ask(BTreeMap::new());
    ctx.lin_kv().read::<u64>("allowed").await?;
    call.await
}

fn poked(mishap: ErrorSource) -> Simulation<Unlucky> {
    Simulation::<Unlucky>::without_model()
        .nodes(2)
        .config(move |_| mishap)
        .recovery_time(Duration::from_secs(3))
        .scenario(async |cluster| Ok(cluster.client("n0").poke().await?))
}

#[test]
fn a_run_that_fails_by_liveness_alone_names_them() {
    for (mishap, expected) in ERROR_SOURCES {
        let printed = panic_of(|| poked(mishap).eventually("never", |_| false).run().assert_valid());
        assert!(printed.contains(expected), "{mishap:?}: {printed}");
    }
}

#[test]
fn a_counterexample_and_its_replay_name_them() {
    for (mishap, expected) in ERROR_SOURCES {
        let test = poked(mishap).eventually("never", |_| false);
        let result = test.every_order(Bounds::default().timers(0).kills(0).losses(0).duplicates(0));
        assert!(result.to_string().contains(expected), "{mishap:?}: {result}");

        let replayed = test.in_order(&result.failure.as_ref().unwrap().steps.join("\n"));
        assert!(replayed.to_string().contains(expected), "{mishap:?}: {replayed}");
    }
}

#[test]
fn a_test_that_does_not_reach_a_property_names_them() {
    let (mishap, expected) = ERROR_SOURCES[1];
    let test = poked(mishap).sometimes("never", |_| false);

    let printed = panic_of(|| test.run().assert_valid());
    assert!(printed.contains(expected), "{printed}");

    let result = test.every_order(Bounds::default().timers(0).kills(0));
    assert!(result.to_string().contains(expected), "{result}");
}

#[test]
fn a_valid_run_does_not() {
    for (mishap, _) in ERROR_SOURCES {
        let run = poked(mishap).eventually("always", |_| true).run_seed(0);
        assert_eq!(run.warnings, [""; 0], "{mishap:?}");
    }
}

#[derive(Default)]
struct Acknowledger;

#[maelstrom::node]
impl Acknowledger {
    #[rpc]
    fn poke(ctx: &Context<Self>, kind: &str) {
        ctx.peer("n1").gossip(kind);
    }

    #[message]
    fn gossip(ctx: &Context<Self>, kind: &str) {
        ctx.reply(&json!({"type": kind}));
    }

    #[message]
    fn acknowledge() {}
}

#[test]
fn a_valid_run_names_a_reply_that_a_handler_never_gets() {
    for (kind, expected) in [("acknowledge", 1), ("gossip_ok", 0)] {
        let run = Simulation::<Acknowledger>::without_model()
            .nodes(2)
            .recovery_time(Duration::from_secs(3))
            .scenario(async move |cluster| Ok(cluster.client("n0").poke(kind).await?))
            .eventually("always", |_| true)
            .run_seed(0);

        assert_eq!(run.warnings.len(), expected, "{:?}", run.warnings);
        assert!(
            run.warnings.iter().all(|text| text.starts_with("an acknowledgement was dropped: `gossip` "))
        );
    }
}

#[test]
fn a_valid_search_does_not() {
    for (mishap, expected) in ERROR_SOURCES {
        let result = poked(mishap).every_order(Bounds::default().timers(1).kills(0).losses(0).duplicates(0));

        result.assert_valid();
        assert!(!result.to_string().contains(expected), "{mishap:?}: {result}");
    }
}
