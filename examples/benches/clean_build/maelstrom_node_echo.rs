//! An echo node with the crate `maelstrom-node` of crates.io, which is another project: a baseline for clean builds.

use std::sync::Arc;

use maelstrom::{Node, Result, Runtime, done, protocol::Message};
use serde_json::json;

struct Echo;

#[async_trait::async_trait]
impl Node for Echo {
    async fn process(&self, runtime: Runtime, request: Message) -> Result<()> {
        if request.get_type() != "echo" {
            return done(runtime, request);
        }

        let reply = json!({"type": "echo_ok", "echo": request.body.extra["echo"]});
        runtime.reply(request, reply).await
    }
}

fn main() -> Result<()> {
    Runtime::init(async { Runtime::new().with_handler(Arc::new(Echo)).run().await })
}
