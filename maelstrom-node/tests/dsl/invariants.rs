//! Tests of when `#[invariant]` is checked, and what its failure says.

use std::{cell::Cell, collections::BTreeSet, time::Duration};

use maelstrom::{
    Context, Durable, DurableTimers, Error, Gossip, Handle, Node, Part, Result,
    engine::{Engine, EngineOptions, Output},
    testing::{TestNode, json},
    with_values,
};

use crate::start;

const SECOND: Duration = Duration::from_secs(1);

#[derive(Clone, Default)]
struct Even {
    value: Durable<i64>,
    additions: DurableTimers<i64>,
}

#[maelstrom::node(atomic, durable(value, additions(on_due = add_now)))]
impl Even {
    #[invariant]
    fn is_even(&self) -> bool {
        with_values(*self.value % 2 == 0, &self.value)
    }

    #[cfg(test)]
    #[invariant]
    fn only_rises(&self, before: &Self) -> bool {
        self.value >= before.value
    }

    #[rpc]
    fn add(&mut self, amount: i64) {
        *self.value += amount;
    }

    #[rpc]
    fn refuse(&mut self, amount: i64) -> Result<()> {
        self.add(amount);
        Err(Error::precondition_failed("never"))
    }

    #[rpc]
    async fn add_twice(node: &Handle<Self>, ctx: &Context<Self>, amount: i64) {
        for _ in 0..2 {
            node.with(|even| even.add(amount));
            ctx.sleep(Duration::ZERO).await;
        }
    }

    #[rpc]
    fn add_in_tasks(ctx: &Context<Self>, amount: i64) {
        for _ in 0..2 {
            ctx.spawn(async move |node, _| {
                node.with(|even| even.add(amount));
                Ok(())
            });
        }
    }

    #[rpc]
    fn add_later(&mut self, ctx: &Context<Self>, amount: i64) {
        self.additions.after(ctx, amount, SECOND);
    }

    #[event]
    fn add_now(&mut self, amount: i64) {
        self.add(amount);
    }

    #[shutdown]
    fn dismantle(&mut self) {
        *self.value = -1;
    }
}

/// Returns the failures after a request, and all that follows from it.
fn failures_after<N: Node>(node: &mut TestNode<N>, kind: &str, amount: i64) -> Vec<String> {
    node.start_request("c1", json!({"type": kind, "amount": amount}));
    node.advance(2 * SECOND);

    node.failures().iter().map(ToString::to_string).collect()
}

fn failures<N: Node<Config = ()>>(kind: &str, amount: i64) -> Vec<String> {
    failures_after(&mut start::<N>().allow_failures(), kind, amount)
}

fn broken(invariant: &str, handler: &str) -> String {
    format!("failed while handling {handler}: afterwards the invariant `{invariant}` does not hold")
}

#[test]
fn each_kind_of_code_is_checked_and_named() {
    for (kind, handler) in [
        ("add", "`add`"),
        ("add_twice", "`add_twice`"),
        ("add_in_tasks", "`ctx.spawn`"),
        ("add_later", "the event `AddNow`"),
    ] {
        assert_eq!(failures::<Even>(kind, 2), [""; 0]);
        assert_eq!(failures::<Even>(kind, 3), [broken("is_even", handler) + "\n  values: 3"]);
        assert_eq!(failures::<Even>(kind, -2), [broken("only_rises", handler)]);
    }
}

#[test]
#[should_panic = "the node failed while handling `add`: afterwards the invariant `is_even` does not hold"]
fn a_test_panics_also_after_a_keyed_request() {
    start::<Even>().run(async |even| even.add(1).at_most_once().await).unwrap();
}

#[test]
fn neither_an_undone_change_nor_the_shutdown_counts() {
    assert_eq!(failures::<Even>("refuse", -1), [""; 0]);
    assert!(start::<Even>().shutdown().is_ok());
}

#[test]
fn stored_data_is_checked_at_the_start_without_a_before() {
    let mut node = start::<Even>().allow_failures();
    *node.state_mut().value = -1;
    node.restart();

    assert_eq!(failures_after(&mut node, "add", 0), [broken("is_even", "`init`") + "\n  values: -1"]);
}

#[test]
fn before_has_the_changes_of_the_test() {
    let mut node = start::<Even>().allow_failures();

    *node.state_mut().value = -10;
    assert_eq!(failures_after(&mut node, "add", 2), [""; 0]);

    *node.state_mut().value = 10;
    assert_eq!(failures_after(&mut node, "add", -2), [broken("only_rises", "`add`")]);
    assert_eq!(node.logs(), [""; 0], "no copy counts as an unlisted durable value");
}

#[test]
fn timers_list_their_pending_keys() {
    let mut node = start::<Even>();
    for amount in [4, 2, 4] {
        node.run(async |even| even.add_later(amount).await).unwrap();
    }

    let timers = &node.state().additions;
    assert_eq!(
        (timers.keys().collect::<Vec<_>>(), timers.len(), timers.is_empty()),
        (vec![&2, &4], 2, false)
    );

    node.advance(2 * SECOND);
    assert!(node.state().additions.is_empty());
}

#[derive(Default)]
struct Middle {
    even: Part<Even>,
}

#[maelstrom::node(atomic, parts(even: Even))]
impl Middle {}

#[derive(Default)]
struct Outer {
    middle: Part<Middle>,
}

#[maelstrom::node(atomic, parts(middle: Middle))]
impl Outer {
    #[rpc]
    fn reach_in(&mut self, amount: i64) {
        self.middle.borrow().even.borrow_mut().add(amount);
    }
}

#[test]
fn a_nested_part_is_checked_whoever_changes_it() {
    for kind in ["add", "add_twice", "reach_in"] {
        assert_eq!(failures::<Outer>(kind, 2), [""; 0]);
        assert_eq!(failures::<Outer>(kind, -2), [broken("middle.even.only_rises", &format!("`{kind}`"))]);
    }
}

/// A generic node whose handlers take `&self`, and change it through a `Cell`.
#[derive(Clone, Default)]
struct Shared<T> {
    value: Cell<i64>,
    items: [T; 2],
}

#[maelstrom::node]
impl<T: Clone + Default + PartialEq + 'static> Shared<T> {
    #[cfg_attr(test, invariant)]
    fn only_rises(&self, before: &Self) -> bool {
        self.value >= before.value
    }

    #[maelstrom::invariant]
    fn has_item(&self) -> bool {
        let index = usize::try_from(self.value.get()).unwrap_or(0);
        *self.items.get(index).expect("no such item") == T::default()
    }

    #[rpc]
    async fn add(&self, ctx: &Context<Self>, amount: i64) {
        ctx.sleep(SECOND).await;
        self.value.set(self.value.get() + amount);
    }
}

#[test]
fn a_generic_node_that_handlers_share_is_copied_itself() {
    assert_eq!(failures::<Shared<u8>>("add", 1), [""; 0]);
    assert_eq!(failures::<Shared<u8>>("add", -1), [broken("only_rises", "`add`")]);
}

#[test]
fn an_invariant_that_panics_is_broken() {
    let expected = "failed while handling `add`: afterwards the invariant `has_item` panics: no such item";
    assert_eq!(failures::<Shared<u8>>("add", 2), [expected]);
}

#[derive(Default)]
struct Mirror {
    seen: Gossip<BTreeSet<i64>>,
    also_seen: Gossip<BTreeSet<i64>>,
    positive: usize,
}

#[maelstrom::node(gossip(seen(on_change = count), also_seen(on_change = count)))]
impl Mirror {
    #[invariant]
    fn counts_all(&self) -> bool {
        self.positive == self.seen.len() + self.also_seen.len()
    }

    #[rpc]
    fn add(&mut self, amount: i64) {
        self.seen.insert(amount);
        self.also_seen.insert(amount);
    }

    #[event]
    fn count(&mut self, values: Vec<i64>) {
        self.positive += values.into_iter().filter(|value| *value > 0).count();
    }
}

#[test]
fn a_handler_is_checked_after_all_its_callbacks() {
    assert_eq!(failures::<Mirror>("add", 1), [""; 0]);
    assert_eq!(failures::<Mirror>("add", -1), [broken("counts_all", "`add`")]);
}

#[derive(Default)]
struct Counted {
    checks: Cell<u64>,
}

#[maelstrom::node]
impl Counted {
    #[invariant]
    fn is_counted(&self) -> bool {
        self.checks.set(self.checks.get() + 1);
        true
    }

    #[rpc(reply(checks))]
    fn read(&self) -> u64 {
        self.checks.get()
    }
}

#[test]
fn the_engine_of_a_program_runs_no_invariant() {
    let mut engine = Engine::<Counted>::new((), EngineOptions::new(0));
    for body in
        [json!({"type": "init", "node_id": "n1", "node_ids": ["n1"]}), json!({"type": "read", "msg_id": 1})]
    {
        engine
            .receive(Duration::ZERO, json!({"src": "c1", "dest": "n1", "body": body}).to_string().as_bytes());
    }

    let mut output = Output::default();
    engine.take_output(&mut output);

    assert!(output.messages().any(|(_, line)| line.contains(r#""checks":0"#)));
    assert_eq!(start::<Counted>().state().checks.get(), 1);
}
