//! A grow-only counter on `seq-kv` that tolerates lost, duplicated and reordered requests to the service.
//!
//! - Adds to `4-grow-only-counter`: an add whose reply was lost is looked up, and so is acknowledged, and counted once;
//!   nodes do not compete for one key; adds that arrive together are stored together.
//! - Costs: a key for each node, all of which a read has to fetch; and 35 lines more.
//!
//! If all nodes added to one key, concurrent adds would conflict. And after a lost reply, a node could not tell whether
//! its add was stored: a retry might count it twice, and giving up might lose it. So every node has its own key with
//! the sum of its adds, and the counter is the sum of all keys. No other node writes that key, so the node can *look
//! up* whether an add was stored.
//!
//! The new sum is written with `cas` from the old one. That is idempotent: the second time, the old sum is not there
//! any more, which is error 22. A `write` would not be: a delayed or duplicated one could overwrite a later sum.
//!
//! `seq-kv` may return old values, but a node always sees its own writes. So before a node reads the keys of the
//! others, it writes a new value: after that, it sees all earlier writes.

use std::{rc::Rc, time::Duration};

use maelstrom::{Context, ErrorCode, Handle, Result, future, lock::Mutex};

/// Clients wait for five seconds.
const CLIENT_TIMEOUT: Duration = Duration::from_secs(4);

// `Debug` would not show the value in a `Mutex`, so the model checker merges none of its states.
pub(crate) struct Counter {
    /// The sum of this node's adds, including those that are not stored yet.
    total: u64,
    /// The sum that is stored under this node's key, as far as known. The handler that holds the lock writes it.
    stored: Rc<Mutex<u64>>,
}

#[maelstrom::node]
impl Counter {
    /// A restarted node reads its sum. Until then, requests are queued.
    #[init]
    async fn new(ctx: &Context<Self>) -> Result<Self> {
        let total = stored(ctx).await?;
        Ok(Counter { total, stored: Rc::new(Mutex::new(total)) })
    }

    #[rpc]
    async fn add(node: &Handle<Self>, ctx: &Context<Self>, delta: u64) -> Result<()> {
        let goal = node.with(|counter| {
            counter.total += delta;
            counter.total
        });

        ctx.within(CLIENT_TIMEOUT, Self::store(node, ctx, goal)).await
    }

    #[rpc(reply(value))]
    async fn read(ctx: &Context<Self>) -> Result<u64> {
        ctx.within(CLIENT_TIMEOUT, async {
            let kv = ctx.seq_kv().retries(u32::MAX);
            kv.write(("fresh", ctx.id()), ctx.ulid()).await?;
            let totals = ctx.node_ids().iter().map(|node| kv.read_or(node, 0));
            Ok(future::try_join_all(totals).await?.into_iter().sum())
        })
        .await
    }

    /// Stores the sum until at least `goal` is stored. A handler that has waited for the lock usually finds that
    /// another has stored its add as well.
    async fn store(node: &Handle<Self>, ctx: &Context<Self>, goal: u64) -> Result<()> {
        let mutex = node.with(|counter| Rc::clone(&counter.stored));
        let mut known = mutex.lock().await;

        while *known < goal {
            let total = node.with(|counter| counter.total);
            match ctx.seq_kv().cas_or_create(ctx.id(), *known, total).await {
                Ok(()) => *known = total,
                // The stored sum is another: an earlier `cas` has succeeded after all.
                Err(error) if error.code() == ErrorCode::PreconditionFailed => *known = stored(ctx).await?,
                // The next attempt shows whether it was stored.
                Err(error) if error.code() == ErrorCode::Timeout => {}
                Err(error) => return Err(error),
            }
        }
        Ok(())
    }
}

/// Returns the sum that is stored under this node's key.
async fn stored(ctx: &Context<Counter>) -> Result<u64> {
    ctx.seq_kv().retries(u32::MAX).read_or(ctx.id(), 0).await
}

fn main() -> Result<()> {
    maelstrom::run::<Counter>()
}

#[cfg(test)]
mod tests {
    use maelstrom::{
        Error, Message,
        testing::{RequestId, TestNode, Value, json},
    };
    use maelstrom_workbench::{Bounds, Quirk, Simulation, nemesis::Nemesis, workload};
    use test_support::soak::{Soak, some_seeds};

    use super::*;

    /// Returns a node that has read this sum.
    fn node(total: Option<u64>) -> TestNode<Counter> {
        let mut node = TestNode::<Counter>::before_handshake((), 0);
        node.start_request("c0", json!({"type": "init", "node_id": "n1", "node_ids": ["n1", "n2"]}));
        let read = node.sent().remove(0);
        assert_eq!(read.body.payload, json!({"type": "read", "key": "n1"}));
        match total {
            Some(total) => node.answer(&read, json!({"type": "read_ok", "value": total})),
            None => node.answer_error(&read, &Error::key_does_not_exist("key does not exist")),
        }
        node
    }

    fn add(node: &mut TestNode<Counter>, delta: u64) -> RequestId {
        node.start_request("c1", json!({"type": "add", "delta": delta}))
    }

    /// Returns the only request to the service that is in flight.
    fn asked(node: &mut TestNode<Counter>) -> Message<Value> {
        let mut asked: Vec<_> = node.sent().into_iter().filter(|sent| sent.dest == "seq-kv").collect();
        assert_eq!(asked.len(), 1, "{asked:?}");
        asked.remove(0)
    }

    fn cas(from: u64, to: u64) -> Value {
        json!({"type": "cas", "key": "n1", "from": from, "to": to, "create_if_not_exists": true})
    }

    #[test]
    fn an_add_is_acknowledged_when_the_sum_is_stored() {
        let mut node = node(Some(5));
        let request = add(&mut node, 3);
        let asked = asked(&mut node);
        assert_eq!(asked.body.payload, cas(5, 8));
        assert!(node.reply(request).is_none());
        node.answer(&asked, json!({"type": "cas_ok"}));
        assert!(node.reply(request).unwrap().is_ok());
    }

    #[test]
    fn concurrent_adds_are_stored_together() {
        let mut node = node(None);
        let requests = [1, 2, 3].map(|delta| add(&mut node, delta));
        let first = asked(&mut node);
        assert_eq!(first.body.payload, cas(0, 1));
        node.answer(&first, json!({"type": "cas_ok"}));
        let others = asked(&mut node);
        assert_eq!(others.body.payload, cas(1, 6));
        node.answer(&others, json!({"type": "cas_ok"}));
        assert!(requests.map(|request| node.reply(request).unwrap().is_ok()).iter().all(|ok| *ok));
        assert!(node.sent().is_empty());
    }

    #[test]
    fn an_add_whose_reply_was_lost_counts_once() {
        let mut node = node(None);
        let request = add(&mut node, 3);
        asked(&mut node);
        node.advance(Duration::from_secs(1));
        let again = asked(&mut node);
        assert_eq!(again.body.payload, cas(0, 3));
        // The first one was stored.
        node.answer_error(&again, &Error::precondition_failed("current value 3 is not 0"));
        let read = asked(&mut node);
        assert_eq!(read.body.payload, json!({"type": "read", "key": "n1"}));
        node.answer(&read, json!({"type": "read_ok", "value": 3}));
        assert!(node.reply(request).unwrap().is_ok());
        assert!(node.sent().is_empty());
    }

    #[test]
    fn a_read_first_writes_a_new_value() {
        let mut node = node(Some(5));
        let request = node.start_request("c1", json!({"type": "read"}));
        let fresh = asked(&mut node);
        assert_eq!(
            (&fresh.body.payload["type"], &fresh.body.payload["key"]),
            (&json!("write"), &json!(["fresh", "n1"]))
        );
        node.answer(&fresh, json!({"type": "write_ok"}));
        let reads = node.sent();
        assert_eq!(reads.len(), 2);
        node.answer(&reads[0], json!({"type": "read_ok", "value": 5}));
        node.answer_error(&reads[1], &Error::key_does_not_exist("key does not exist"));
        assert_eq!(node.reply(request).unwrap().unwrap(), json!({"type": "read_ok", "value": 5}));
    }

    /// The criteria of Gossip Glomers, and in addition lost, duplicated and reordered messages to and from the service.
    #[test]
    fn no_add_is_lost_or_counts_twice() {
        let seconds = Duration::from_secs;
        for nemeses in [
            &[Nemesis::partitions()][..],
            &[
                Nemesis::partitions().interval(seconds(3)),
                Nemesis::loss().with_services().interval(seconds(3)),
                Nemesis::duplication().with_services().interval(seconds(3)),
                Nemesis::reordering().with_services().interval(seconds(3)),
            ],
            &[Nemesis::kills().interval(seconds(3)), Nemesis::loss().with_services()],
        ] {
            Simulation::<Counter>::new(workload::GCounter)
                .nodes(3)
                .latency(Duration::from_millis(10))
                .rate(20.0)
                .time_limit(seconds(15))
                .nemeses(nemeses.iter().copied())
                .seeds(some_seeds(40))
                // There, a node that is far behind can see newer states before older ones. But none is older than its
                // own last write, so it makes no difference here, as the next test shows.
                .allow(Quirk::SeqKvGoesBack)
                // A request to a restarting node also waits for its `#[init]`.
                .allow(Quirk::LateReply)
                .run()
                .assert_valid();
        }
    }

    #[test]
    fn it_is_correct_with_maelstroms_own_seq_kv() {
        Simulation::<Counter>::new(workload::GCounter)
            .nodes(3)
            .rate(100.0)
            .time_limit(Duration::from_secs(20))
            .nemesis(Nemesis::partitions())
            .maelstrom_compat()
            .seeds(0..20)
            .run()
            .assert_valid();
    }

    #[test]
    fn each_add_counts_once_in_every_order() {
        Simulation::<Counter>::without_model()
            .nodes(2)
            .scenario(async |cluster| Ok(cluster.client("n0").add(1).await?))
            .scenario(async |cluster| {
                cluster.client("n1").add(2).await?;
                assert!([2, 3].contains(&cluster.client("n1").read().await?));
                Ok(())
            })
            .every_order(Bounds::default().timers(1))
            .assert_valid();
    }

    #[test]
    fn no_short_random_run_is_invalid() {
        let simulation = Simulation::<Counter>::new(workload::GCounter);
        Soak::new(simulation).with_services().assert_never_invalid();
    }
}
