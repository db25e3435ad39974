//! Tests of what a node can lose at a restart in the model checker.

use std::collections::BTreeSet;

use maelstrom::{Context, Result};
use maelstrom_workbench::{Bounds, Simulation, checker::Verdict, workload::GSet};

use crate::support::counterexample::{assert_fails, assert_verdict};

/// A durable set that sends each element once.
#[derive(Debug)]
struct Set {
    elements: BTreeSet<u64>,
    has_restarted: bool,
}

#[derive(Clone, Copy, PartialEq)]
enum AtStart {
    DoesNothing,
    /// Sends and fetches all elements.
    Repairs,
}

#[maelstrom::node]
impl Set {
    #[init]
    fn new(ctx: &Context<Self>, at_start: AtStart) -> Result<Self> {
        let elements = ctx.storage().get("elements")?.unwrap_or_default();
        let has_restarted = ctx.storage().contains("has_run");
        if at_start == AtStart::Repairs && has_restarted {
            ctx.peers(ctx.others()).greet(&elements);
        }

        ctx.storage().put("has_run", &true)?;
        Ok(Self { elements, has_restarted })
    }

    #[rpc]
    fn add(&mut self, ctx: &Context<Self>, element: u64) -> Result<()> {
        let elements = BTreeSet::from([element]);
        ctx.peers(ctx.others()).keep(&elements);
        self.keep(ctx, &elements)
    }

    #[message]
    fn greet(&mut self, ctx: &Context<Self>, elements: &BTreeSet<u64>) -> Result<()> {
        ctx.peers(ctx.others()).keep(&self.elements);
        self.keep(ctx, elements)
    }

    #[message]
    fn keep(&mut self, ctx: &Context<Self>, elements: &BTreeSet<u64>) -> Result<()> {
        self.elements.extend(elements);
        ctx.storage().put("elements", &self.elements)
    }

    #[rpc(reply(value))]
    fn read(&self) -> &BTreeSet<u64> {
        &self.elements
    }
}

fn one_add() -> Simulation<Set> {
    let test = Simulation::<Set>::without_model().config(|_| AtStart::DoesNothing).nodes(2);
    test.scenario(async |cluster| Ok(cluster.client("n0").add(1).await?))
}

#[test]
fn a_kill_loses_the_messages_to_its_node() {
    let test = one_add().eventually("n1 has it", |nodes| nodes[1].elements.len() == 1);
    let order = "c0 → n0: add {\"element\":1}\nn1 is killed, and restarts";

    test.in_order(order).assert_valid();
    let lost = test.in_order(&format!("{order}\nn0 → n1: keep {{\"elements\":[1]}} is lost"));
    assert_verdict(&lost, Verdict::Invalid, "n1 has it");

    let test = one_add().eventually("n1 has it if n0 was not killed", |nodes| {
        nodes[0].has_restarted || nodes[1].elements.len() == 1
    });
    let failure = assert_fails(&test, Bounds::default().kills(1), "n1 has it");
    assert_eq!(
        failure.steps[1..],
        ["n1 is killed, and restarts", r#"n0 → n1: keep {"elements":[1]} is lost"#]
    );
}

#[test]
fn an_upgrade_loses_them_too() {
    let test = Simulation::<Set>::new(GSet)
        .config(|_| AtStart::DoesNothing)
        .nodes(2)
        .upgrade_with::<Set, Set>(|_| AtStart::DoesNothing);
    let failure = assert_fails(&test, Bounds::default().operations(1), "final read");

    assert!(failure.steps.iter().any(|step| step.ends_with(" is upgraded")), "{:?}", failure.steps);
}

#[test]
fn a_kill_can_come_between_a_write_and_its_messages() {
    for test in [one_add(), one_add().ordered_links()] {
        let test = test.converges(|node| node.elements.clone());
        let failure = assert_fails(&test, Bounds::default().kills(1), "does not hold");

        let step = "(and its receiver is killed while it syncs its disk, and restarts)";
        assert_eq!(failure.steps, [format!(r#"c0 → n0: add {{"element":1}} {step}"#)]);
    }
}

#[test]
fn a_message_that_is_sent_after_the_restart_arrives() {
    let test = Simulation::<Set>::new(GSet).config(|_| AtStart::Repairs).nodes(2);

    for test in [test.clone(), test.ordered_links()] {
        let result = test.every_order(Bounds::default().operations(2).kills(1));
        assert_verdict(&result, Verdict::Valid, "one downtime of each restart");
    }
}
