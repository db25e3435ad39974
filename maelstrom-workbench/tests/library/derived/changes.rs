//! Tests of how derived tests treat state changes before a definite error, and in `#[loaded]`.

use std::{
    collections::{BTreeMap, HashSet},
    time::Duration,
};

use maelstrom::{Durable, DurableMap, Error, Result, testing::TestNode};
use maelstrom_workbench::{Bounds, Simulation, checker::Verdict, nemesis::Nemesis};
use serde::{Deserialize, Serialize};

use super::panic_of;
use crate::support::captured::visible_warnings;

#[derive(Default, PartialEq, Serialize, Deserialize)]
struct Shelf {
    pairs: Vec<(u8, u8)>,
    array: [u8; 3],
    list: Vec<u8>,
    set: HashSet<(u8, u8)>,
    counts: BTreeMap<u8, u8>,
}

#[derive(Default)]
struct Store {
    shelves: DurableMap<u8, Shelf>,
    last_id: Durable<u64>,
}

#[maelstrom::node(not_atomic, durable(shelves, last_id))]
impl Store {
    #[rpc]
    fn fill(&mut self) {
        let set = (0..20).map(|item| (item, 0)).collect();
        self.shelves.insert(
            0,
            Shelf { pairs: vec![(9, 0)], array: [1, 2, 0], list: vec![1, 2], set, counts: BTreeMap::new() },
        );
    }

    #[rpc]
    fn refuse(&mut self, change: &str) -> Result<()> {
        let Some(first) = self.shelves.get_mut(&0) else { return Ok(()) };

        // Neither is a change, and neither may hide one.
        first.counts.entry(1).or_default();
        // A new set has the same items in another order.
        first.set = first.set.iter().copied().collect();

        match change {
            "pair" => first.pairs[0] = (0, 9),
            "array" => first.array.rotate_left(1),
            "list" => first.list.reverse(),
            "id" => *self.last_id += 1,
            _ => {}
        }
        Err(Error::abort("it is refused"))
    }
}

fn store(change: &str) -> Simulation<Store> {
    Simulation::derived().values("change", [change]).allow_untested("refuse")
}

#[test]
fn a_move_fails_where_positions_have_meanings() {
    let verdicts = ["pair", "array", "list", "nothing"].map(|change| store(change).run().verdict());
    assert_eq!(verdicts, [Verdict::Invalid, Verdict::Invalid, Verdict::Valid, Verdict::Valid]);
}

#[test]
fn only_a_reordered_list_warns() {
    let test = || ["list", "nothing"].into_iter().for_each(|change| store(change).run().assert_valid());
    let Some(shown) = visible_warnings(test) else { return };

    assert_eq!(shown.len(), 1, "{shown:?}");
    assert!(shown[0].starts_with("a handler has reordered a list in `shelves`"), "{shown:?}");
}

#[test]
fn a_change_can_be_allowed_for_one_field() {
    let verdict = |change| store(change).allow_change_on_error("last_id").run().verdict();

    assert_eq!(store("id").run().verdict(), Verdict::Invalid);
    assert_eq!(["id", "pair"].map(verdict), [Verdict::Valid, Verdict::Invalid]);
}

#[derive(Clone, Default)]
struct Mint<const RESETS: bool> {
    coins: Durable<u64>,
    starts: Durable<u64>,
    minted: Durable<u64>,
    cached_coins: u64,
}

#[maelstrom::node(atomic, durable(coins, starts, minted), volatile(cached_coins))]
impl<const RESETS: bool> Mint<RESETS> {
    #[loaded]
    fn set_up(&mut self) {
        if *self.starts == 0 || RESETS {
            *self.coins = 100;
        }
        *self.starts += 1;
        self.cached_coins = *self.coins;
    }

    #[rpc]
    fn mint(&mut self) {
        *self.minted += 1;
        *self.coins += 1;
        self.cached_coins += 1;
    }

    #[invariant]
    fn only_minting_changes_coins(&self, before: &Self) -> bool {
        let minted = *self.minted - *before.minted;
        *self.coins == *before.coins + minted && self.cached_coins == before.cached_coins + minted
    }
}

#[test]
fn loaded_may_set_first_values_and_rebuild_volatile_fields() {
    Simulation::<Mint<false>>::derived().find(5).assert_valid();
}

const INVARIANT: &str = "only_minting_changes_coins";
const BROKEN: &str = "`#[loaded]` has broken the invariant `only_minting_changes_coins`, whose `before` had the stored data. \
                      `.allow_loaded_to_break(\"only_minting_changes_coins\")` accepts that";

fn with_kills() -> Simulation<Mint<true>> {
    let test = Simulation::<Mint<true>>::without_model().load(|mint, _| mint.mint().into());
    test.nodes(1).nemesis(Nemesis::kills().interval(Duration::from_secs(1)))
}

#[test]
fn loaded_gets_one_warning_for_an_invariant_with_before() {
    let shown = visible_warnings(|| {
        Simulation::<Mint<true>>::derived().find(5).assert_valid();
        Simulation::<Mint<true>>::derived().allow_loaded_to_break(INVARIANT).find(5).assert_valid();
    });

    if let Some(shown) = shown {
        assert_eq!(shown, [BROKEN]);
    }
}

#[test]
fn a_test_that_is_not_derived_has_that_warning_too() {
    let warnings = |test: Simulation<Mint<true>>| {
        let run = test.run_seed(0);

        assert_eq!(run.verdict(), Verdict::Valid);
        run.warnings.iter().filter(|warning| *warning == BROKEN).count()
    };

    assert_eq!(warnings(with_kills()), 1);
    assert_eq!(warnings(with_kills().schedule(with_kills().run_seed(0).schedule)), 1);
    assert_eq!(warnings(with_kills().allow_loaded_to_break("another")), 1);
    assert_eq!(warnings(with_kills().allow_loaded_to_break(INVARIANT)), 0);
}

#[test]
fn the_model_checker_has_that_warning_too() {
    let test = Simulation::<Mint<true>>::without_model().load(|mint, _| mint.mint().into()).nodes(1);

    for (test, is_shown) in [(test.clone(), true), (test.allow_loaded_to_break(INVARIANT), false)] {
        let result = test.every_order(Bounds::default().kills(1));

        assert!(result.failure.is_none(), "{result}");
        assert_eq!(result.to_string().contains(BROKEN), is_shown, "{result}");
    }
}

#[test]
fn a_unit_test_restarts_such_a_node() {
    let mut node = TestNode::<Mint<true>>::new("n1", ["n1"]);
    node.run(async |mint| mint.mint().await).unwrap();

    node.restart();
    assert_eq!(*node.state().coins, 100);
}

#[test]
fn under_check_restarts_loaded_must_keep_an_invariant_with_before() {
    let test = Simulation::<Mint<true>>::derived().allow_loaded_to_break(INVARIANT).check_restarts();
    let message = panic_of(|| test.find(5).assert_valid());

    assert!(
        message.contains("`#[loaded]`: afterwards the invariant `only_minting_changes_coins` does not hold"),
        "{message}"
    );
}
