//! Saved traces replay only while fingerprints stay the same, since a node's random numbers follow from them.

use std::{
    pin::Pin,
    task::{self, Waker},
    time::Duration,
};

use maelstrom::{
    Context, Result,
    engine::{Engine, EngineOptions, Output},
    testing::{Value, json},
};

#[derive(Debug, Default)]
struct Busy;

#[maelstrom::node]
impl Busy {
    /// Leaves stored data, a waiting task, a request and its time-out.
    #[rpc]
    async fn work(&self, ctx: &Context<Self>) -> Result<()> {
        ctx.storage().put("key", &1)?;
        ctx.storage().append(&ctx.ulid())?;
        ctx.peer("n1").work().retries(1).await
    }

    #[every(10s, jitter = 1s)]
    fn tick(&self) {}
}

#[test]
fn fingerprints_are_those_of_steps_of_version_1() {
    let mut engine = Engine::<Busy>::new((), EngineOptions::new(1).fingerprints(false));
    let init =
        br#"{"src":"c0","dest":"n0","body":{"type":"init","msg_id":1,"node_id":"n0","node_ids":["n0"]}}"#;
    let work = br#"{"src":"c0","dest":"n0","body":{"type":"work","msg_id":2}}"#;

    engine.receive(Duration::ZERO, init);
    engine.begin_step(1);
    engine.receive(Duration::ZERO, work);
    engine.advance(Duration::from_secs(1));

    assert_eq!(engine.fingerprint(engine.state_hash().unwrap()), Some(12_558_972_659_265_365_864));
}

#[derive(Debug, Default)]
struct Repeater;

#[maelstrom::node]
impl Repeater {
    #[rpc]
    fn ping(&self) {}

    /// Abandons a call that has been answered, while an equal call is pending.
    #[rpc]
    async fn repeat(ctx: &Context<Self>) -> Result<()> {
        let [mut first, mut second] = [ctx.peer("n1").ping(), ctx.peer("n1").ping()];
        let mut unwoken = task::Context::from_waker(Waker::noop());

        assert!(Pin::new(&mut first).poll(&mut unwoken).is_pending());
        ctx.sleep(Duration::from_millis(10)).await;

        assert!(Pin::new(&mut second).poll(&mut unwoken).is_pending());
        drop(first);
        second.await
    }
}

#[test]
fn dropping_an_answered_call_does_not_cancel_the_call_that_has_reused_its_id() {
    let mut engine = Engine::<Repeater>::new((), EngineOptions::new(1).fingerprints(false));
    let send = |engine: &mut Engine<Repeater>, src: &str, body: Value| {
        engine.receive_str(Duration::ZERO, &json!({"src": src, "dest": "n0", "body": body}).to_string());
    };
    let last_body = |engine: &mut Engine<Repeater>| {
        let mut output = Output::default();
        engine.take_output(&mut output);
        serde_json::from_str::<Value>(output.messages().last().unwrap().1).unwrap()["body"].take()
    };

    send(&mut engine, "c0", json!({"type": "init", "msg_id": 1, "node_id": "n0", "node_ids": ["n0", "n1"]}));
    send(&mut engine, "c0", json!({"type": "repeat", "msg_id": 2}));
    let id = last_body(&mut engine)["msg_id"].take();
    send(&mut engine, "n1", json!({"type": "ping_ok", "in_reply_to": id}));

    engine.advance(Duration::from_millis(10));
    assert_eq!(last_body(&mut engine)["msg_id"], id);

    send(&mut engine, "n1", json!({"type": "ping_ok", "in_reply_to": id}));
    assert_eq!(last_body(&mut engine)["type"], "repeat_ok");
}
