//! The model checker and properties see nodes whose `async` handlers take a `Handle`.

use maelstrom::{Context, Handle, Part, Result, Task};
use maelstrom_workbench::{Bounds, Simulation, TestCluster, checker::Verdict};

use crate::support::counterexample::{assert_fails, assert_verdict};

#[derive(Debug, Default, Hash)]
struct Register {
    value: u64,
}

#[maelstrom::node]
impl Register {
    #[rpc]
    fn write(&mut self, value: u64) {
        self.value = value;
    }

    #[rpc(reply(value))]
    fn read(&self) -> u64 {
        self.value
    }

    /// Loses an update if it uses what it has read before the await.
    #[rpc]
    async fn add(node: &Handle<Self>, ctx: &Context<Self>, is_stale: bool) -> Result<()> {
        let before = node.with(|register| register.value);
        ctx.lin_tso().ts().await?;

        node.with(|register| register.value = 1 + if is_stale { before } else { register.value });
        Ok(())
    }
}

/// After `write` and the beginning of `add`, the two orders differ only in a local of `add`.
fn write_and_add(is_stale: bool) -> Simulation<Register> {
    Simulation::<Register>::without_model()
        .nodes(1)
        .scenario(async |cluster| Ok(cluster.client("n0").write(10).await?))
        .scenario(async move |cluster| Ok(cluster.client("n0").add(is_stale).await?))
        .scenario(async |cluster| {
            let client = cluster.client("n0");
            assert_ne!([client.read().await?, client.read().await?], [10, 1], "lost update");
            Ok(())
        })
}

#[test]
fn an_update_that_is_lost_across_an_await_is_found() {
    let failure = assert_fails(&write_and_add(true), Bounds::default(), "lost update");
    assert_eq!((failure.steps.len(), failure.is_shortest), (6, true));

    assert_verdict(&write_and_add(false).every_order(Bounds::default()), Verdict::Valid, "");
}

#[test]
fn properties_see_the_node_while_a_handler_waits() {
    let test = write_and_add(false).always("it stays small", |nodes| nodes[0].value <= 10);

    assert_fails(&test, Bounds::default(), "it stays small");
}

#[derive(Debug, Default)]
struct Owner {
    register: Part<Register>,
    snapshot: Option<Task<u64>>,
}

#[maelstrom::node(parts(register: Register))]
impl Owner {
    #[rpc]
    fn take_snapshot(&mut self) {
        self.snapshot = Some(self.register.ctx().spawn(async |register, ctx| {
            ctx.lin_tso().ts().await?;
            Ok(register.with(|register| register.value))
        }));
    }

    #[rpc(reply(value))]
    async fn snapshot(node: &Handle<Self>) -> Result<u64> {
        let Some(task) = node.with(|owner| owner.snapshot.take()) else { return Ok(0) };
        task.await
    }
}

#[test]
fn an_update_that_is_lost_in_a_part_is_found() {
    let test = Simulation::<Owner>::without_model()
        .nodes(1)
        .scenario(async |cluster| Ok(cluster.client("n0").register().write(10).await?))
        .scenario(async |cluster| Ok(cluster.client("n0").register().add(true).await?))
        .scenario(async |cluster| {
            let client = cluster.client("n0");
            let reads = [client.register().read().await?, client.register().read().await?];
            assert_ne!(reads, [10, 1], "lost update");
            Ok(())
        });

    assert_fails(&test, Bounds::default(), "lost update");
}

#[test]
fn each_result_that_a_task_can_leave_is_found() {
    for result in 0..=2 {
        let scenario = async move |cluster: TestCluster<Owner>| {
            let client = cluster.client("n0");
            client.take_snapshot().await?;
            client.register().write(1).await?;
            client.register().write(2).await?;

            assert_ne!(client.snapshot().await?, result, "this result");
            Ok(())
        };

        assert_fails(
            &Simulation::without_model().nodes(1).scenario(scenario),
            Bounds::default(),
            "this result",
        );
    }
}
