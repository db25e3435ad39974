//! Tests that a retry never claims that nothing happened when something may have.

use maelstrom::{
    Backoff, Context, Result,
    testing::{Value, json},
};
use test_support::time::ms;

use crate::start;

#[derive(Default)]
struct Proxy;

#[maelstrom::node]
impl Proxy {
    #[rpc]
    async fn write(&self, ctx: &Context<Self>) -> Result<()> {
        ctx.peer("n2").write().retries(2).await
    }

    #[rpc]
    async fn look(&self, ctx: &Context<Self>) -> Result<()> {
        ctx.peer("n2").look().retries(2).read_only().await
    }

    #[rpc]
    async fn many(&self, ctx: &Context<Self>) -> Result<()> {
        ctx.peers(["n2"]).write().retries(2).all().await.map(drop)
    }

    #[rpc]
    async fn cas(&self, ctx: &Context<Self>) -> Result<()> {
        ctx.lin_kv().retries(2).cas("key", 0, 1).await
    }

    #[rpc(reply(value))]
    async fn read_or(&self, ctx: &Context<Self>) -> Result<u8> {
        ctx.lin_kv().retries(2).read_or("key", 7).await
    }

    #[rpc(reply(value))]
    async fn add(&self, ctx: &Context<Self>) -> Result<u8> {
        ctx.lin_kv().retries(2).update("key", 0, |value| value + 1).await
    }

    #[rpc]
    async fn paced(&self, ctx: &Context<Self>) -> Result<()> {
        let backoff = Backoff::exponential(ms(10), ms(50)).factor(3.0).jitter(0.0);
        ctx.peer("n2").write().timeout(ms(100)).retries(4).backoff(backoff).await
    }
}

const LOST: Option<i64> = None;

/// Answers each call of a handler with an error code, or not at all. Returns the reply's value or code.
fn outcome(kind: &str, answers: &[Option<i64>]) -> Result<Value, i64> {
    let mut node = start::<Proxy>();
    let request = node.start_request("c1", json!({"type": kind}));

    for answer in answers {
        let call = loop {
            if let Some(call) = node.sent().pop() {
                break call;
            }
            node.advance(node.deadline().expect("another attempt").saturating_sub(node.now()));
        };

        if let Some(code) = answer {
            node.answer(&call, json!({"type": "error", "code": code}));
        }
    }

    let reply = node.reply(request).expect("no further attempt");
    reply.map(|reply| reply["value"].clone()).map_err(|error| error.code().number())
}

#[test]
fn an_error_after_an_attempt_of_unknown_outcome_is_indefinite() {
    for kind in ["write", "many", "cas"] {
        assert_eq!(outcome(kind, &[LOST, Some(22)]), Err(0));
        assert_eq!(outcome(kind, &[LOST, Some(11), Some(11)]), Err(0));
        assert_eq!(outcome(kind, &[Some(0), Some(14)]), Err(0));
        assert_eq!(outcome(kind, &[LOST, Some(1000)]), Err(1000));
    }
}

#[test]
fn an_error_after_refused_attempts_stays_definite() {
    for kind in ["write", "many", "cas"] {
        assert_eq!(outcome(kind, &[Some(11), Some(22)]), Err(22));
    }
}

#[test]
fn a_lost_read_does_not_change_the_next_answer() {
    assert_eq!(outcome("look", &[LOST, Some(20)]), Err(20));
    assert_eq!(outcome("read_or", &[LOST, Some(20)]), Ok(json!(7)));
}

#[test]
fn an_update_does_not_take_its_own_write_for_a_conflict() {
    assert_eq!(outcome("add", &[Some(20), LOST, Some(22)]), Err(0));
}

#[test]
fn pauses_follow_the_backoff() {
    let mut node = start::<Proxy>();
    node.start_request("c1", json!({"type": "paced"}));

    let mut times = Vec::new();
    for now in 0..1000 {
        times.extend(node.sent().iter().map(|_| now));
        node.advance(ms(1));
    }

    assert_eq!(times, [0, 110, 240, 390, 540]);
}
