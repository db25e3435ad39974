//! A counterexample shows the steps of its recovery that decide it.

use maelstrom::Context;
use maelstrom_workbench::{Bounds, Simulation, checker::Verdict};

const HOPS: u64 = 40;

/// A node that passes a sum from hop to hop. One hop loses its share of the sum.
#[derive(Debug, Default, Hash)]
struct Relay {
    hops: u64,
    sum: u64,
}

#[maelstrom::node]
impl Relay {
    #[rpc]
    fn begin(&mut self, ctx: &Context<Self>) {
        self.pass(ctx, 0, 0);
    }

    #[message]
    fn pass(&mut self, ctx: &Context<Self>, hops: u64, sum: u64) {
        (self.hops, self.sum) = (hops, sum);

        if hops < HOPS {
            ctx.peers(ctx.others()).pass(hops + 1, sum + u64::from(hops != 2));
        }
    }
}

#[test]
fn all_deliveries_that_follow_from_the_trace_are_listed() {
    let simulation = Simulation::<Relay>::without_model()
        .nodes(2)
        .scenario(async |cluster| Ok(cluster.client("n0").begin().await?))
        .eventually("no share is lost", |nodes| nodes.iter().all(|node| node.sum == node.hops));

    let result = simulation.every_order(Bounds::default());
    let text = result.to_string();

    assert!(!text.contains("of 0 steps") && !text.contains("with an effect"), "{text}");
    for hop in 1..=HOPS {
        assert!(text.contains(&format!(r#"pass {{"hops":{hop},"#)), "{hop}: {text}");
    }

    assert_eq!(simulation.in_order(&result.failure.unwrap().steps.join("\n")).verdict(), Verdict::Invalid);
}
