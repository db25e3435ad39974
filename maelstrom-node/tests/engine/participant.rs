//! Clients that call a node in its own types.

use std::{cell::Cell, time::Duration};

use maelstrom::{Context, Error, ErrorCode, Result, future, testing::TestNode};

#[derive(Default)]
struct Counter {
    total: Cell<u64>,
}

#[maelstrom::node]
impl Counter {
    #[rpc(reply(total))]
    async fn add(&self, ctx: &Context<Self>, delta: u64) -> Result<u64> {
        if delta == 0 {
            return Err(Error::precondition_failed("nothing to add"));
        }
        ctx.sleep(Duration::from_millis(300)).await;
        self.total.set(self.total.get() + delta);
        Ok(self.total.get())
    }

    #[message]
    fn reset(&self) {
        self.total.set(0);
    }

    #[rpc]
    async fn ask(&self, ctx: &Context<Self>) -> Result<()> {
        ctx.peer("n2").ask().timeout(Duration::from_secs(9)).await
    }
}

#[test]
fn a_client_gets_replies_and_errors_in_the_nodes_types() {
    let mut node = TestNode::<Counter>::new("n1", ["n1", "n2"]);
    let before = node.now();
    let totals = node.run(async |counter| {
        let first = counter.add(3).await?;
        let both = future::try_join(counter.add(4), counter.add(5)).await?;
        Ok::<_, Error>((first, both))
    });
    assert_eq!(totals.unwrap(), (3, (7, 12)));
    assert_eq!(node.now(), before + Duration::from_millis(600));
    let error = node.run(async |counter| counter.add(0).await).unwrap_err();
    assert_eq!(error.code(), ErrorCode::PreconditionFailed);
    node.run(async |counter| counter.reset());
    assert_eq!(node.state().total.get(), 0);
    assert_eq!(node.sent().len(), 0);
}

#[test]
fn a_call_that_needs_another_node_times_out() {
    let mut node = TestNode::<Counter>::new("n1", ["n1", "n2"]);
    let error = node.run(async |counter| counter.ask().await).unwrap_err();
    assert_eq!((error.code(), node.now()), (ErrorCode::Timeout, Duration::from_secs(1)));
    assert_eq!(node.sent().len(), 1);
}
