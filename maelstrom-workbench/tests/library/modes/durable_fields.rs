//! Nodes with durable fields, in each mode of testing.

use std::{
    collections::{BTreeMap, HashSet},
    time::Duration,
};

use maelstrom::{
    Context, Durable, DurableMap, Result,
    driver_api::{AnyEngine, UnstartedNode},
    engine::EngineOptions,
    storage::Snapshot,
    testing::json,
};
use maelstrom_workbench::{Bounds, Simulation, checker::Verdict, nemesis::Nemesis};
use serde::{Deserialize, Serialize};

use crate::support::counterexample::assert_fails;

/// Defines a shop with these types of fields, and a test in which it is its own model. A `Box` stands for a plain field.
macro_rules! shop {
    ($shop:ident: $map:ident, $value:ident, $($durable:ident),*) => {
        #[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
        struct $shop {
            stock: $map<u64, u64>,
            sold: $value<u64>,
        }

        #[maelstrom::node(not_atomic, durable($($durable),*))]
        impl $shop {
            #[rpc]
            fn restock(&mut self, item: u64) {
                *self.stock.entry(item).or_default() += 1;
            }

            #[rpc(reply(sold))]
            fn sell_out(&mut self, item: u64) -> u64 {
                *self.sold += self.stock.remove(&item).unwrap_or(0);
                *self.sold
            }

            fn test() -> Simulation<Self> {
                Simulation::<Self>::model::<Self>()
                    .load(|shop, random| match random.below(2) {
                        0 => shop.restock(random.below(2)).into(),
                        _ => shop.sell_out(random.below(2)).into(),
                    })
                    .nodes(1)
                    .clients_per_node(3)
                    .rate(20.0)
            }
        }
    };
}

shop!(Shop: DurableMap, Durable, stock, sold);
shop!(Forgetful: DurableMap, Box, stock);
shop!(Plain: BTreeMap, Box,);

fn kills() -> Nemesis {
    Nemesis::kills().interval(Duration::from_secs(1))
}

#[test]
fn a_node_is_its_own_model_under_kills() {
    Shop::test().nemesis(kills()).seeds(0..5).run().assert_valid();
    Shop::test().survives([Nemesis::kills()]).find(20).assert_valid();
    Shop::test().every_order(Bounds::default().operations(3).kills(1)).assert_valid();
}

#[test]
fn a_plain_field_among_them_is_found() {
    let search = Forgetful::test().survives([Nemesis::kills()]).find(100);
    assert_eq!(search.verdict(), Verdict::Invalid);

    let failure = assert_fails(&Forgetful::test(), Bounds::default().operations(3).kills(1), "sell_out");
    assert!(!failure.reason.contains("storing"), "the state of the model is shown once: {}", failure.reason);
}

#[test]
fn states_merge_like_those_of_plain_fields() {
    let bounds = || Bounds::default().operations(3);

    assert_eq!(Shop::test().every_order(bounds()).states, Plain::test().every_order(bounds()).states);
}

/// A node that replies first, and updates its count in a later event.
#[derive(Debug, Default, Hash)]
struct Indirect {
    count: Durable<u64>,
}

#[maelstrom::node(not_atomic, durable(count))]
impl Indirect {
    #[rpc]
    fn add(ctx: &Context<Self>, delay_ms: Option<u64>) {
        match delay_ms {
            Some(delay_ms) => _ = ctx.after(Duration::from_millis(delay_ms), IndirectEvent::Count),
            None => ctx.callback(|()| IndirectEvent::Count)(()),
        }
    }

    #[event]
    fn count(&mut self) {
        *self.count += 1;
    }

    #[rpc(reply(count))]
    fn read(&self) -> u64 {
        *self.count
    }
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
struct Direct {
    count: u64,
}

#[maelstrom::node]
impl Direct {
    #[rpc]
    fn add(&mut self) {
        self.count += 1;
    }

    #[rpc(reply(count))]
    fn read(&self) -> u64 {
        self.count
    }
}

#[test]
fn all_modes_agree_on_whether_an_event_belongs_to_its_handlers_step() {
    for (delay_ms, verdict) in
        [(None, Verdict::Valid), (Some(0), Verdict::Valid), (Some(50), Verdict::Invalid)]
    {
        let test = || {
            Simulation::<Indirect>::model::<Direct>()
                .load(move |node, random| match random.below(2) {
                    0 => node.add(delay_ms).into(),
                    _ => node.read().into(),
                })
                .nodes(1)
                .clients_per_node(3)
                .rate(20.0)
        };
        assert_eq!(test().survives([Nemesis::kills()]).find(20).verdict(), verdict, "{delay_ms:?}");

        let checked = test().every_order(Bounds::default().operations(2).kills(1));
        assert_eq!(checked.verdict(), verdict, "{checked}");
        assert!(!checked.to_string().contains("without a delay"), "{checked}");
    }
}

#[derive(Debug, Default)]
struct Unordered {
    seen: Durable<HashSet<u64>>,
    plain: HashSet<u64>,
    ratio: Durable<f64>,
}

#[maelstrom::node(not_atomic, durable(seen, ratio))]
impl Unordered {
    #[rpc]
    fn add(&mut self, first: u64, is_durable: bool) {
        let set = if is_durable { &mut *self.seen } else { &mut self.plain };
        set.extend(first..first + 5);
    }

    #[rpc]
    fn divide(&mut self) {
        *self.ratio /= 0.0;
    }
}

#[test]
fn the_order_in_a_stored_hash_set_keeps_no_states_apart() {
    let [durable, plain] = [true, false].map(|is_durable| {
        let mut test = Simulation::<Unordered>::without_model().nodes(1);
        for first in [0, 10, 20] {
            test =
                test.scenario(async move |cluster| Ok(cluster.client("n0").add(first, is_durable).await?));
        }

        let result = test.every_order(Bounds::default());
        assert_eq!(result.verdict(), Verdict::Valid, "{result}");
        result.states
    });

    assert_eq!(durable, plain);
}

#[test]
fn a_value_that_cannot_be_stored_fails_the_test() {
    const REASON: &str = "storing the durable fields: `ratio`";
    let test = Simulation::<Unordered>::without_model().nodes(1).scenario(async |cluster| {
        cluster.client("n0").divide().await.unwrap_err();
        Ok(())
    });

    assert!(test.run_seed(0).problems[0].text.contains(REASON));
    assert_fails(&test, Bounds::default(), REASON);
}

#[derive(Debug, Default, PartialEq, Serialize, Deserialize)]
struct Note {
    text: u64,
}

/// Stores what its next version can't read.
#[derive(Debug, Default)]
struct Writer;

#[maelstrom::node]
impl Writer {
    #[rpc]
    fn touch(ctx: &Context<Self>) -> Result<()> {
        ctx.storage().put("note", &json!({"text": -1}))
    }
}

#[derive(Debug, Default)]
struct Reader {
    note: Durable<Note>,
}

#[maelstrom::node(not_atomic, durable(note))]
impl Reader {
    #[rpc]
    fn touch() {}
}

#[test]
fn an_upgrade_that_cannot_read_a_field_fails_the_test() {
    let test = Simulation::<Writer>::without_model().nodes(1).upgrade::<Writer, Reader>().scenario(
        async |cluster| {
            cluster.client("n0").touch().await?;
            cluster.upgrade("n0").await;
            Ok(cluster.client("n0").touch().await?)
        },
    );

    let problems = test.run_seed(0).problems;
    assert!(problems[0].text.contains("the stored value \"note\""), "{problems:?}");
}

#[test]
fn stored_content_that_a_field_does_not_read_is_state() {
    let [one, other] = [12, 21].map(|hidden| {
        let mut stored = Snapshot::default();
        stored.apply(&format!(r#"[["put","note",{{"text":0,"hidden":{hidden}}}]]"#).parse().unwrap());

        let options = EngineOptions::new(0).stored(stored).fingerprints(false);
        let mut engine = AnyEngine::new(UnstartedNode::new::<Reader>(()), options);
        let body = json!({"type": "init", "msg_id": 1, "node_id": "n0", "node_ids": ["n0"]});

        engine.receive_str(Duration::ZERO, &json!({"src": "c0", "dest": "n0", "body": body}).to_string());
        engine.hash_runtime(Duration::ZERO).unwrap().storage
    });

    assert_ne!(one, other);
}
