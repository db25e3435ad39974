//! Traces of version 1 replay with the random numbers, clocks and answers that they were made with.

use std::{cell::RefCell, time::Duration};

use maelstrom::{Context, Result, rand::RngExt};
use maelstrom_workbench::Simulation;

#[derive(Debug)]
struct Draws {
    learnt: RefCell<Vec<u64>>,
}

#[maelstrom::node]
impl Draws {
    #[init]
    fn new(ctx: &Context<Self>) -> Self {
        Self { learnt: RefCell::new(vec![ctx.rng().random_range(0..1_000)]) }
    }

    #[rpc]
    async fn ask(&self, ctx: &Context<Self>) -> Result<()> {
        let drawn = ctx.rng().random_range(0..1_000);
        let read = ctx.seq_kv().read_or("key", 0).await?;
        self.learnt.borrow_mut().extend([drawn, read]);
        Ok(())
    }

    #[rpc]
    async fn write(&self, ctx: &Context<Self>) -> Result<()> {
        ctx.seq_kv().write("key", 2).await
    }

    #[every(1s)]
    fn tell(&self, ctx: &Context<Self>) {
        self.learnt.borrow_mut().push(ctx.rng().random_range(0..1_000));
        ctx.peer("n0").told(self.learnt.borrow().clone(), ctx.unix_time());
    }

    #[message]
    fn told(&self, learnt: Vec<u64>, time: Duration) {
        panic!("{learnt:?} at {time:?}");
    }
}

fn test() -> Simulation<Draws> {
    Simulation::without_model().nodes(2)
}

/// The last line has what the model checker of version 1 sent after the others.
const TRACE: &str = r#"c0 → n0: write
n0 → seq-kv: write {"key":"key","value":2}
a timer of n1 fires
n1 is killed, and restarts
c1 → n1: ask
n1 → seq-kv: read {"key":"key"}
seq-kv → n1: read_ok {"value":2}
a timer of n1 fires
n1 → n0: told {"learnt":[562,788,2,939],"time":{"nanos":0,"secs":1704067201}}"#;

#[test]
fn a_trace_of_version_1_or_without_one_is_replayed_to_its_failure() {
    for header in ["", "# format-version: 1\n"] {
        let failure = test().in_order(&format!("{header}{TRACE}")).failure.unwrap();

        assert_eq!(failure.steps.join("\n"), TRACE);
        assert!(failure.reason.ends_with("[562, 788, 2, 939] at 1704067201s"), "{}", failure.reason);
    }
}

#[test]
fn version_2_draws_other_numbers() {
    let result = test().in_order(&format!("# format-version: 2\n{TRACE}"));

    assert_eq!((result.depth, result.failure.is_none()), (8, true), "{result}");
}
