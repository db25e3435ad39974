//! Ordered links in timed runs.

use std::time::Duration;

use maelstrom::Context;
use maelstrom_workbench::{Simulation, checker::Verdict, nemesis::Nemesis, network::Distribution};

/// Sends rising numbers to the other node.
#[derive(Debug, Default)]
struct Counter {
    sent: u64,
    received: Vec<u64>,
}

#[maelstrom::node]
impl Counter {
    #[message]
    fn number(&mut self, number: u64) {
        self.received.push(number);
    }

    #[every(10ms)]
    fn count(&mut self, ctx: &Context<Self>) {
        self.sent += 1;
        ctx.peers(ctx.others()).number(self.sent);
    }
}

fn counting() -> Simulation<Counter> {
    Simulation::<Counter>::without_model()
        .nodes(2)
        .latency(Duration::from_millis(50))
        .distribution(Distribution::Exponential)
        .time_limit(Duration::from_secs(3))
        .always("numbers do not fall", |nodes| nodes.iter().all(|node| node.received.is_sorted()))
}

#[test]
fn random_latencies_reorder_messages_unless_links_are_ordered() {
    assert_eq!(counting().run_seed(0).verdict(), Verdict::Invalid);

    counting()
        .ordered_links()
        .sometimes("numbers arrive", |nodes| nodes[0].received.len() > 100)
        .run()
        .assert_valid();
}

#[test]
fn no_fault_reorders_the_messages_of_ordered_links() {
    let faults =
        [Nemesis::holds(), Nemesis::slow_links(), Nemesis::duplication(), Nemesis::loss(), Nemesis::pauses()];
    let has_step = |node: &Counter, step| node.received.windows(2).any(|pair| pair[1] - pair[0] == step);

    counting()
        .ordered_links()
        .nemeses(faults.map(|fault| fault.interval(Duration::from_millis(300))))
        .sometimes("a number is repeated", move |nodes| has_step(nodes[0], 0))
        .sometimes("a number is lost", move |nodes| has_step(nodes[0], 2))
        .seeds(0..10)
        .run()
        .assert_valid();
}

#[test]
#[should_panic(expected = "the fault `reorder` can't happen on ordered links")]
fn ordered_links_cannot_be_reordered() {
    counting().ordered_links().nemesis(Nemesis::reordering()).run();
}
