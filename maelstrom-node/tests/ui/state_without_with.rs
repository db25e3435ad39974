//! `async` handlers that try to reach the node's state without `node.with`, or to wait within it.

use maelstrom::{Context, Handle, Result};

#[derive(Default)]
struct Counter {
    total: u64,
}

#[maelstrom::node]
impl Counter {
    #[rpc]
    async fn uses_self(_node: &Handle<Self>, delta: u64) {
        if delta > 0 {
            self.total += delta;
        }
    }

    #[rpc]
    async fn borrows(node: &mut Self) {
        node.total += 1;
    }

    #[rpc]
    async fn mutable_handle(_node: &mut Handle<Self>) {}

    #[rpc]
    async fn takes_both(&self, _node: &Handle<Self>) {}

    #[rpc]
    async fn waits_within(node: &Handle<Self>, ctx: &Context<Self>) -> Result<()> {
        node.with(async |counter| ctx.lin_kv().write("total", &counter.total).await).await
    }

    /// None of these is a mistake.
    #[rpc]
    async fn other_selves(_node: &Handle<Self>) {
        let _ = stringify!(self.total);
        let _ = self::main;

        #[cfg(any())]
        let _ = self.total;
    }

    #[rpc]
    async fn inner_item(_node: &Handle<Self>) {
        struct Guard(u8);

        impl Drop for Guard {
            fn drop(&mut self) {
                self.0 = 0;
            }
        }
    }
}

fn main() -> Result<()> {
    maelstrom::run::<Counter>()
}
