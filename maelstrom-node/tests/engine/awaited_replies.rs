//! A `Later` that another handler awaits.

use std::time::Duration;

use maelstrom::{
    Context, Error, Handle, Later, Reply, Result,
    testing::{TestNode, Value},
};
use serde_json::json;

const SECOND: Duration = Duration::from_secs(1);

#[derive(Default)]
struct Leader {
    waiting: Vec<Reply<Result<u64, String>>>,
}

#[maelstrom::node]
impl Leader {
    fn submit(&mut self, ctx: &Context<Self>) -> Later<Result<u64, String>> {
        let (reply, later) = ctx.later();
        self.waiting.push(reply);
        later
    }

    #[rpc(reply(value))]
    async fn read(node: &Handle<Self>, ctx: &Context<Self>, sleeps: bool) -> Result<String> {
        let later = node.with(|leader| leader.submit(ctx));
        if sleeps {
            ctx.sleep(SECOND).await;
        }
        Ok(format!("{:?}", ctx.within(5 * SECOND, later).await))
    }

    #[rpc]
    fn end(&mut self, how: &str) {
        let reply = self.waiting.remove(0);
        match how {
            "value" => reply.send(Ok(7)),
            "own error" => reply.send(Err("full".into())),
            "failure" => reply.fail(Error::abort("deposed")),
            _ => drop(reply),
        }
    }
}

fn value_of(reply: Option<Result<Value>>) -> Value {
    reply.unwrap().unwrap()["value"].take()
}

#[test]
fn it_yields_the_result_whether_that_comes_before_or_after_the_await() {
    for (how, expected) in [
        ("value", "Ok(Ok(7))"),
        ("own error", r#"Ok(Err("full"))"#),
        ("failure", "Err(abort (14): deposed)"),
        ("drop", "Err(crash (13): the node dropped the request without a reply)"),
    ] {
        for sleeps in [false, true] {
            let mut node = TestNode::<Leader>::new("n1", ["n1"]);
            let read = node.start_request("c2", json!({"type": "read", "sleeps": sleeps}));
            assert!(node.reply(read).is_none());

            node.request(json!({"type": "end", "how": how})).unwrap();
            if sleeps {
                node.advance(SECOND);
            }
            assert_eq!(value_of(node.reply(read)), expected);
        }
    }
}

#[test]
fn a_result_after_the_wait_has_timed_out_is_discarded() {
    let mut node = TestNode::<Leader>::new("n1", ["n1"]);
    let read = node.start_request("c2", json!({"type": "read", "sleeps": false}));
    node.advance(5 * SECOND);
    assert_eq!(value_of(node.reply(read)), "Err(timeout (0): not completed within 5s)");

    node.request(json!({"type": "end", "how": "value"})).unwrap();
    assert!(node.sent().is_empty());
    assert_eq!(node.logs(), [""; 0]);
}
