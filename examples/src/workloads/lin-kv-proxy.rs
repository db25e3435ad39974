//! A key-value store that forwards every request to the service `lin-kv`.
//!
//! This is for Maelstrom's workload `lin-kv`, which is not one of fly.io's challenges. The example `lin-kv` needs no
//! service.
//!
//! It is as linearizable and as available as the service, because each operation still takes effect between its request
//! and its reply. Errors are returned unchanged: 20 if a key does not exist, 22 if a `cas` finds another value. If the
//! service does not reply in time, the client receives error 0, which means that the operation may have happened.
//!
//! Handlers that wait for a reply do not block others.

use maelstrom::{Context, Result};
use serde_json::Value;

#[derive(Debug, Default, Hash)]
struct Proxy {}

#[maelstrom::node]
impl Proxy {
    #[rpc(reply(value))]
    async fn read(ctx: &Context<Self>, key: Value) -> Result<Value> {
        ctx.lin_kv().read(key).await
    }

    #[rpc]
    async fn write(ctx: &Context<Self>, key: Value, value: Value) -> Result<()> {
        ctx.lin_kv().write(key, value).await
    }

    #[rpc]
    async fn cas(ctx: &Context<Self>, key: Value, from: Value, to: Value) -> Result<()> {
        ctx.lin_kv().cas(key, from, to).await
    }
}

fn main() -> Result<()> {
    maelstrom::run::<Proxy>()
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use examples::models::KeyValue;
    use maelstrom::{
        Error, ErrorCode,
        testing::{TestNode, json},
    };
    use maelstrom_workbench::{Bounds, Simulation, nemesis::Nemesis, workload::LinKv};
    use test_support::soak::{Soak, some_seeds};

    use super::Proxy;

    #[test]
    fn requests_are_forwarded_to_the_service_and_replies_returned() {
        let mut node = TestNode::<Proxy>::new("n1", ["n1", "n2"]);
        for (request, asked, answer, reply) in [
            (
                json!({"type": "read", "key": [1]}),
                json!({"type": "read", "key": [1]}),
                json!({"type": "read_ok", "value": "x"}),
                json!({"type": "read_ok", "value": "x"}),
            ),
            (
                json!({"type": "cas", "key": 1, "from": 2, "to": null}),
                json!({"type": "cas", "key": 1, "from": 2, "to": null}),
                json!({"type": "cas_ok"}),
                json!({"type": "cas_ok"}),
            ),
        ] {
            let id = node.start_request("c1", request);
            let call = node.sent().remove(0);
            assert_eq!((call.dest.as_str(), &call.body.payload), ("lin-kv", &asked));
            node.answer(&call, answer);
            assert_eq!(node.reply(id).unwrap().unwrap(), reply);
        }
    }

    #[test]
    fn it_is_linearizable_under_partitions() {
        Simulation::<Proxy>::new(LinKv)
            .latency(Duration::from_millis(20))
            .rate(30.0)
            .time_limit(Duration::from_secs(20))
            .nemesis(Nemesis::partitions().interval(Duration::from_secs(5)))
            .seeds(some_seeds(100))
            .run()
            .assert_valid();
    }

    #[test]
    fn errors_are_returned_and_a_missing_reply_is_a_time_out() {
        let mut node = TestNode::<Proxy>::new("n1", ["n1", "n2"]);
        let id = node.start_request("c1", json!({"type": "read", "key": 1}));
        let call = node.sent().remove(0);
        node.answer_error(&call, &Error::key_does_not_exist("key does not exist"));
        assert_eq!(node.reply(id).unwrap().unwrap_err().code(), ErrorCode::KeyDoesNotExist);

        let id = node.start_request("c1", json!({"type": "write", "key": 1, "value": 2}));
        node.advance(Duration::from_secs(1));
        assert_eq!(node.reply(id).unwrap().unwrap_err().code(), ErrorCode::Timeout);
    }

    #[test]
    #[ignore = "run by `cargo deep-tests`"]
    fn deep_it_is_linearizable_in_every_order() {
        Simulation::<Proxy>::model::<KeyValue>()
            .nodes(2)
            .load(|store, random| match random.below(3) {
                0 => store.read(json!("x")).into(),
                1 => store.write(json!("x"), json!(random.below(2))).into(),
                _ => store.cas(json!("x"), json!(random.below(2)), json!(2)).into(),
            })
            .every_order(Bounds::default().kills(1))
            .assert_valid();
    }

    #[test]
    fn no_short_random_run_is_invalid() {
        let simulation = Simulation::<Proxy>::new(LinKv);
        Soak::new(simulation).assert_never_invalid();
    }
}
