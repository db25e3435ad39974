//! Saved traces replay only while fingerprints stay the same, since a node's random numbers follow from them.

use std::time::Duration;

use maelstrom::{
    Context, Result,
    engine::{Engine, EngineOptions},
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
