//! Handlers that keep all state in the storage or at another node, and pass its errors on.

use std::time::Duration;

use maelstrom::{CallError, Context, Error, ErrorCode, RawMessage, Result, testing::json};
use serde::{Deserialize, Serialize};

use crate::start;

#[derive(Debug, Serialize, Deserialize)]
struct Held(u8);

impl From<Held> for Error {
    fn from(_: Held) -> Self {
        Self::precondition_failed("held")
    }
}

#[maelstrom::protocol]
trait Locks {
    #[rpc(typed_error)]
    fn lock(&self, owner: String) -> Result<(), CallError<Held>>;
}

#[derive(Default)]
struct Server;

#[maelstrom::node(protocols(Locks))]
impl Server {
    #[rpc(typed_error)]
    async fn forward(ctx: &Context<Self>) -> Result<(), CallError<Held>> {
        ctx.peer("n2").lock("1".into()).await?;
        Ok(())
    }

    #[every(1s)]
    fn tick(ctx: &Context<Self>) -> Result<()> {
        ctx.storage().put("tick", &true)
    }

    #[fallback]
    fn other(ctx: &Context<Self>, message: &RawMessage<'_>) -> Result<()> {
        ctx.storage().put(message.kind(), &true)
    }

    #[shutdown]
    fn close(ctx: &Context<Self>) -> Result<()> {
        ctx.storage().put("close", &true)
    }
}

#[maelstrom::handlers]
impl Locks for Server {
    fn lock(ctx: &Context<Self>, owner: String) -> Result<(), CallError<Held>> {
        let owner: u8 = serde_json::from_str(&owner)?;

        match ctx.storage().get("owner")? {
            Some(other) => Err(CallError::Handler(Held(other))),
            None => Ok(ctx.storage().put("owner", &owner)?),
        }
    }
}

#[test]
fn timers_and_hooks_run() {
    let mut node = start::<Server>();
    node.send("n2", json!({"type": "hello"}));
    node.advance(Duration::from_secs(1));
    node.shutdown().unwrap();

    assert_eq!(node.storage().keys(), ["close", "hello", "tick"]);
}

#[test]
fn a_caller_gets_the_call_error_of_the_handler() {
    start::<Server>().run(async |server| {
        server.lock("1".into()).await.unwrap();

        assert!(matches!(server.lock("2".into()).await, Err(CallError::Handler(Held(1)))));
        assert!(matches!(server.lock("?".into()).await, Err(CallError::Other(error)) if error.code() == ErrorCode::Crash));
    });
}

#[test]
fn a_forwarded_error_keeps_its_code_and_detail() {
    for error in [Error::from(Held(3)).with("detail", 3), Error::timeout("late")] {
        let mut node = start::<Server>();
        let request = node.start_request("c1", json!({"type": "forward"}));
        let call = node.sent().remove(0);
        node.answer_error(&call, &error);

        let forwarded = node.reply(request).unwrap().unwrap_err();
        assert_eq!((forwarded.code(), forwarded.fields()), (error.code(), error.fields()));
    }
}
