//! Keywords, `cfg` and `#[deprecated]` in a node's block, and a timer's event in a module.

use std::time::Duration;

use maelstrom::{Context, Durable, DurableTimers, testing::TestNode};
use serde_json::json;

#[derive(Default)]
struct Member {
    #[cfg(test)]
    generation: Durable<u64>,
    #[cfg(not(test))]
    absent: Durable<u64>,
    leases: DurableTimers<u64>,
    #[cfg(test)]
    batch: usize,
}

#[maelstrom::node(
    atomic,
    durable(#[cfg(test)] generation, #[cfg(not(test))] absent(rename = "old"), leases(on_due = expire)),
    volatile(#[cfg(test)] batch),
    handlers(other, expiry)
)]
impl Member {
    #[cfg(not(test))]
    #[init]
    fn new() -> Self {
        Self::default()
    }

    #[cfg(test)]
    #[init]
    fn new() -> Self {
        Self { batch: 2, ..Self::default() }
    }

    #[rpc(reply(r#gen))]
    fn lease(&mut self, ctx: &Context<Self>, r#gen: u64) -> u64 {
        self.leases.after(ctx, r#gen, Duration::from_secs(60));
        r#gen
    }

    #[deprecated(note = "it is fixed")]
    #[rpc(reply(size))]
    fn batch_size(&self) -> usize {
        self.batch
    }
}

mod other {
    #[maelstrom::handlers]
    impl super::Member {
        #[event]
        fn reset(&mut self, batch: usize) {
            self.batch = batch;
        }
    }
}

mod expiry {
    #[maelstrom::handlers]
    impl super::Member {
        #[event]
        fn expire(&mut self, r#gen: u64) {
            *self.generation = r#gen;
        }
    }
}

#[test]
fn the_event_of_a_durable_timer_runs_in_its_module() {
    let mut node = TestNode::<Member>::new("n1", ["n1"]);
    assert_eq!(node.request(json!({"type": "lease", "gen": 7})).unwrap()["gen"], 7);

    node.restart();
    node.advance(Duration::from_secs(61));
    node.restart();
    assert_eq!(*node.state().generation, 7);
}

#[test]
#[deny(unfulfilled_lint_expectations)]
#[expect(deprecated, reason = "the typed client has to warn")]
fn the_init_of_this_configuration_runs() {
    let mut node = TestNode::<Member>::new("n1", ["n1"]);
    assert_eq!(node.run(async |member| member.batch_size().await).unwrap(), 2);
}

#[test]
fn a_missing_field_names_those_that_have_arrived() {
    let error = TestNode::<Member>::new("n1", ["n1"])
        .request(json!({"type": "lease", "epoch": 7, "x": 1}))
        .unwrap_err();
    assert_eq!(error.text(), "`lease`: the field `gen` is missing; the message has `epoch`, `x`");
}
