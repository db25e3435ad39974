//! Gossip Glomers 4, grow-only counter: clients `add` to it at any node, and `read` the total, which is in the service
//! `seq-kv`.
//!
//! An `async` handler can wait for the reply of a service. Other handlers run in the meantime, so it takes no `self`.
//!
//! `update` reads a value, changes it, and writes it with compare-and-set; if another node was faster, it retries. So
//! concurrent adds all count. If `seq-kv` does not reply in time, the client receives error 0, which means that the add
//! may have happened or not. `hardened/g-counter` finds out which.

use maelstrom::{Context, Result};

#[derive(Debug, Default)]
pub(crate) struct Counter;

#[maelstrom::node]
impl Counter {
    #[rpc]
    async fn add(ctx: &Context<Self>, delta: u64) -> Result<()> {
        ctx.seq_kv().update("total", 0, move |total: u64| total + delta).await?;
        Ok(())
    }

    /// A sequentially consistent store may reply with an old value. But a node that has written something new sees all
    /// earlier writes, so this writes first.
    #[rpc(reply(value))]
    async fn read(ctx: &Context<Self>) -> Result<u64> {
        ctx.seq_kv().write(("fresh", ctx.id()), ctx.ulid()).await?;
        ctx.seq_kv().read_or("total", 0).await
    }
}

fn main() -> Result<()> {
    maelstrom::run::<Counter>()
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use maelstrom::{
        Error,
        testing::{TestNode, json},
    };
    use maelstrom_workbench::{Bounds, Simulation, nemesis::Nemesis, workload};

    use super::Counter;

    /// The test plays the service.
    #[test]
    fn an_add_is_retried_after_a_conflict() {
        let mut node = TestNode::<Counter>::new("n1", ["n1", "n2"]);
        let add = node.start_request("c1", json!({"type": "add", "delta": 3}));
        for (total, is_overtaken) in [(5, true), (7, false)] {
            let read = node.sent().remove(0);
            node.answer(&read, json!({"type": "read_ok", "value": total}));
            let cas = node.sent().remove(0);
            assert_eq!(
                (&cas.body.payload["from"], &cas.body.payload["to"]),
                (&json!(total), &json!(total + 3))
            );
            if is_overtaken {
                node.answer_error(&cas, &Error::precondition_failed("current value 7 is not 5"));
                node.advance(Duration::from_millis(10));
            } else {
                node.answer(&cas, json!({"type": "cas_ok"}));
            }
        }
        assert!(node.reply(add).unwrap().is_ok());
    }

    #[test]
    fn every_add_counts_once() {
        Simulation::<Counter>::new(workload::GCounter)
            .nodes(3)
            .rate(100.0)
            .time_limit(Duration::from_secs(10))
            .nemesis(Nemesis::partitions().interval(Duration::from_secs(3)))
            .seeds(0..20)
            .run()
            .assert_valid();
    }

    #[test]
    fn a_read_sees_earlier_adds_in_every_order() {
        /// The specification.
        #[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
        struct Model(u64);

        #[maelstrom::node]
        impl Model {
            #[rpc]
            fn add(&mut self, delta: u64) {
                self.0 += delta;
            }

            #[rpc(reply(value))]
            fn read(&self) -> u64 {
                self.0
            }
        }

        Simulation::<Counter>::model::<Model>()
            .nodes(2)
            .scenario(async |cluster| {
                cluster.client("n0").read().await?;
                cluster.client("n0").read().await?;
                Ok(())
            })
            .scenario(async |cluster| Ok(cluster.client("n1").add(1).await?))
            .every_order(Bounds::default())
            .assert_valid();
    }
}
