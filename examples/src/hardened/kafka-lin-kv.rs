//! Kafka-style logs on `lin-kv`, of any length, in which no message is lost or duplicated, whatever the network does.
//!
//! - Adds to `5b-multi-node-log`: an append writes one message in place of the whole log; requests to the service are
//!   retried, and a message whose reply was lost is still in the log once; each node reads a message once.
//! - Costs: a round trip for each message that a node has not read yet; and 70 lines more.
//!
//! Each message has its own key in the service: the log and the offset. An append creates the next key with a `cas`. If
//! another node was faster, the service replies with error 22; then the node reads that message, and tries the next
//! offset. So there are no gaps, and no offset has two messages, without communication between nodes.
//!
//! After a lost reply, the retried `cas` finds its own message. To recognise it, each message is stored with a unique
//! id.
//!
//! Messages never change, so every node caches them, and reads each only once. This is simple, but slow: an append
//! takes a round trip for each message that the node has not read yet, and one more. `kafka` needs a fiftieth of the
//! messages.

use std::{
    collections::{BTreeMap, HashMap},
    rc::Rc,
    time::Duration,
};

use maelstrom::{Context, ErrorCode, Handle, KeyValue, Result, lock::Mutex};
use serde::{Deserialize, Serialize};
use serde_json::Value;

/// Clients wait for five seconds.
const CLIENT_TIMEOUT: Duration = Duration::from_secs(4);

// `Debug` would not show the value in a `Mutex`, so the model checker merges none of its states.
#[derive(Default)]
struct Logs {
    /// The known messages of each log. The handler that holds the lock is at the end of the log.
    known: HashMap<String, Rc<Mutex<Vec<Value>>>>,
}

/// The value under a log's key and an offset.
#[derive(Serialize, Deserialize)]
struct Entry {
    msg: Value,
    mark: String,
}

#[maelstrom::node]
impl Logs {
    #[rpc(reply(offset))]
    async fn send(node: &Handle<Self>, ctx: &Context<Self>, key: String, msg: Value) -> Result<usize> {
        let entry = Entry { msg, mark: ctx.ulid().to_string() };
        let log = node.with(|logs| logs.log(&key));
        ctx.within(CLIENT_TIMEOUT, async {
            let log = &mut *log.lock().await;
            loop {
                let offset = log.len();
                match store(ctx).cas_or_create(("log", &key, offset), Value::Null, &entry).await {
                    Ok(()) => {
                        log.push(entry.msg.clone());
                        return Ok(offset);
                    }
                    Err(error) if error.code() == ErrorCode::PreconditionFailed => {}
                    // The entry may have been written. Then the next attempt fails, and finds the mark.
                    Err(error) if error.code() == ErrorCode::Timeout => continue,
                    Err(error) => return Err(error),
                }
                let there: Entry = store(ctx).read(("log", &key, offset)).await?;
                log.push(there.msg);
                if there.mark == entry.mark {
                    return Ok(offset);
                }
            }
        })
        .await
    }

    /// Keys without new messages are omitted: Maelstrom's checker fails for a key that never had any.
    #[rpc(reply(msgs))]
    async fn poll(
        node: &Handle<Self>,
        ctx: &Context<Self>,
        offsets: BTreeMap<String, usize>,
    ) -> Result<BTreeMap<String, Vec<(usize, Value)>>> {
        ctx.within(CLIENT_TIMEOUT, async {
            let mut messages = BTreeMap::new();
            for (key, offset) in offsets {
                let log = node.with(|logs| logs.log(&key));
                let log = &mut *log.lock().await;
                while let Some(Entry { msg, .. }) = there(store(ctx).read(("log", &key, log.len())).await)? {
                    log.push(msg);
                }
                if offset < log.len() {
                    messages.insert(key, log.iter().cloned().enumerate().skip(offset).collect());
                }
            }
            Ok(messages)
        })
        .await
    }

    /// Committed offsets never decrease.
    #[rpc]
    async fn commit_offsets(ctx: &Context<Self>, offsets: BTreeMap<String, usize>) -> Result<()> {
        ctx.within(CLIENT_TIMEOUT, async {
            for (key, offset) in offsets {
                let raise = move |committed: usize| committed.max(offset);
                store(ctx).update(("committed", key), 0, raise).await?;
            }
            Ok(())
        })
        .await
    }

    #[rpc(reply(offsets))]
    async fn list_committed_offsets(
        ctx: &Context<Self>,
        keys: Vec<String>,
    ) -> Result<BTreeMap<String, usize>> {
        ctx.within(CLIENT_TIMEOUT, async {
            let mut offsets = BTreeMap::new();
            for key in keys {
                if let Some(offset) = there(store(ctx).read(("committed", &key)).await)? {
                    offsets.insert(key, offset);
                }
            }
            Ok(offsets)
        })
        .await
    }
}

impl Logs {
    fn log(&mut self, key: &str) -> Rc<Mutex<Vec<Value>>> {
        Rc::clone(self.known.entry(key.to_owned()).or_default())
    }
}

/// Returns the service with retries, because every operation here is idempotent.
fn store(ctx: &Context<Logs>) -> KeyValue {
    ctx.lin_kv().retries(3)
}

/// Returns the value of a key, or `None` if it does not exist.
fn there<V>(read: Result<V>) -> Result<Option<V>> {
    match read {
        Err(error) if error.code() == ErrorCode::KeyDoesNotExist => Ok(None),
        read => read.map(Some),
    }
}

fn main() -> Result<()> {
    maelstrom::run::<Logs>()
}

#[cfg(test)]
mod tests {
    use examples::models;
    use maelstrom::{
        Error, Message,
        testing::{TestNode, json},
    };
    use maelstrom_workbench::{Bounds, Simulation, nemesis::Nemesis, workload::Kafka};
    use test_support::soak::{Soak, some_seeds};

    use super::*;

    fn asked(node: &mut TestNode<Logs>) -> Message<Value> {
        let mut sent = node.sent();
        assert_eq!(sent.len(), 1, "{sent:?}");
        sent.remove(0)
    }

    #[test]
    fn if_an_offset_is_taken_the_next_is_tried() {
        let mut node = TestNode::<Logs>::new("n0", ["n0", "n1"]);
        let send = node.start_request("c1", json!({"type": "send", "key": "k", "msg": 7}));
        let taken = Error::precondition_failed("the key exists");
        let cas = asked(&mut node);
        assert_eq!(cas.body.payload["key"], json!(["log", "k", 0]));
        node.answer_error(&cas, &taken);
        let read = asked(&mut node);
        node.answer(&read, json!({"type": "read_ok", "value": {"msg": 5, "mark": "another's"}}));
        let cas = asked(&mut node);
        assert_eq!(cas.body.payload["key"], json!(["log", "k", 1]));
        node.answer(&cas, json!({"type": "cas_ok"}));
        assert_eq!(node.reply(send).unwrap().unwrap()["offset"], 1);

        // Known messages are not read again.
        let poll = node.start_request("c1", json!({"type": "poll", "offsets": {"k": 0}}));
        let read = asked(&mut node);
        assert_eq!(read.body.payload["key"], json!(["log", "k", 2]));
        node.answer_error(&read, &Error::key_does_not_exist("key does not exist"));
        assert_eq!(node.reply(poll).unwrap().unwrap()["msgs"], json!({"k": [[0, 5], [1, 7]]}));
    }

    #[test]
    fn a_message_whose_reply_was_lost_is_in_the_log_once() {
        let mut node = TestNode::<Logs>::new("n0", ["n0", "n1"]);
        let send = node.start_request("c1", json!({"type": "send", "key": "k", "msg": 7}));
        let cas = asked(&mut node);
        let stored = cas.body.payload["to"].clone();
        node.answer_error(&cas, &Error::precondition_failed("it is there already"));
        let read = asked(&mut node);
        node.answer(&read, json!({"type": "read_ok", "value": stored}));
        assert_eq!(node.reply(send).unwrap().unwrap()["offset"], 0);
        assert!(node.sent().is_empty());
    }

    #[test]
    fn no_message_is_lost_or_duplicated() {
        let seconds = Duration::from_secs;
        let faults = [
            Nemesis::partitions().interval(seconds(4)),
            Nemesis::loss().with_services().interval(seconds(3)),
            Nemesis::duplication().with_services().interval(seconds(3)),
            Nemesis::kills().interval(seconds(5)),
        ];
        for nemeses in [&faults[..1], &faults[..]] {
            Simulation::<Logs>::new(Kafka::default())
                .nodes(2)
                .clients_per_node(4)
                .latency(Duration::from_millis(5))
                .rate(50.0)
                .time_limit(seconds(20))
                .nemeses(nemeses.iter().copied())
                .seeds(some_seeds(15))
                .run()
                .assert_valid();
        }
    }

    #[test]
    fn logs_are_linearizable_in_every_order() {
        Simulation::<Logs>::model::<models::Logs>()
            .nodes(2)
            .load(|logs, random| match random.below(2) {
                0 => logs.send("a".to_owned(), random.below(9).into()).into(),
                _ => logs.poll(BTreeMap::from([("a".to_owned(), 0)])).into(),
            })
            .every_order(Bounds::default().timers(2).operations(2))
            .assert_valid();
    }

    #[test]
    fn no_short_random_run_is_invalid() {
        let simulation = Simulation::<Logs>::new(Kafka::default());
        Soak::new(simulation).with_services().assert_never_invalid();
    }
}
