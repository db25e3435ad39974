//! Tests that a name that matches nothing is reported, and that one that matches is not.

use std::panic::{AssertUnwindSafe, catch_unwind};

use maelstrom::{Context, Result};
use maelstrom_workbench::{ClusterView, Simulation, checker::Verdict, nemesis::Nemesis};

use super::{Mode, clients::Desk, holds};

#[maelstrom::protocol]
pub(crate) trait Sales {
    #[rpc(reply(price))]
    fn buy(&self, item: u64) -> Result<u64>;
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
struct Shop;

#[maelstrom::node(protocols(Sales))]
impl Shop {
    #[rpc]
    fn uncalled(&self) {}
}

#[maelstrom::handlers]
impl Sales for Shop {
    fn buy(&self, ctx: &Context<Self>, item: u64) -> Result<u64> {
        ctx.storage().put("sold", &item).map(|()| 1)
    }
}

type Test = Simulation<Shop>;
type Use = fn(Test, &'static str) -> Test;

/// Each with the name that is right.
const USES: [(&str, Use); 9] = [
    ("buy", |test, name| counting(test, move |cluster| cluster.acknowledged(name).count())),
    ("item", |test, name| {
        counting(test, move |cluster| {
            cluster.acknowledged("buy").filter_map(|it| it.request_field::<Option<u64>>(name)).count()
        })
    }),
    ("price", |test, name| {
        counting(test, move |cluster| {
            cluster.acknowledged("buy").filter_map(|it| it.reply_field::<Option<u64>>(name)).count()
        })
    }),
    ("sold", |test, name| {
        counting(test, move |cluster| cluster.nodes().filter_map(|node| node.stored::<u64>(name)).count())
    }),
    ("item", Test::independent_by),
    ("n", Test::clients_at),
    ("n", |test, name| test.spare_nodes(name, 0)),
    ("n", |test, name| test.nemesis(Nemesis::partitions().role(name))),
    ("n0", buying_at),
];

fn counting(test: Test, count: impl Fn(ClusterView<'_>) -> usize + Send + Sync + 'static) -> Test {
    test.always_in_cluster("at most one", move |cluster| count(cluster) <= 1)
}

fn buying_at(test: Test, node: &'static str) -> Test {
    test.scenario(async move |cluster| Ok(cluster.client(node).sales().buy(7).await.map(drop)?))
}

fn shop() -> Test {
    buying_at(Test::model::<Shop>().nodes(1), "n0")
}

#[test]
#[ignore = "run by `cargo deep-tests`"]
fn deep_a_name_that_matches_nothing_is_reported() {
    holds(|draw| {
        let (right, using) = draw.one_of(&USES);
        let wrong = draw.one_of(&["purchase", "uncalled", "buy_ok", "Item"]);
        let (mode, seed) = (draw.one_of(&Mode::ALL), draw.seed());

        let outcome = mode.check(using(shop(), right), seed);
        assert!(outcome.verdict == Verdict::Valid && !outcome.text.contains("looked for"), "{outcome:?}");

        let text = catch_unwind(AssertUnwindSafe(|| mode.check(using(shop(), wrong), seed).text));
        let text = text.unwrap_or_else(|refusal| *refusal.downcast().unwrap());
        assert!(text.contains(wrong), "{wrong} for {right} in {mode:?}: {text}");
    });
}

#[test]
fn a_fingerprint_of_a_type_that_no_node_has_is_reported() {
    let text = Mode::EveryOrder.check(shop().fingerprint_of(|_: &Desk| 0), 0).text;
    assert!(text.contains("no role or version is a `Desk`"), "{text}");
}
