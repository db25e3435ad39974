//! Edits by a version that reads only a part of some keys and elements.

use std::time::Duration;

use maelstrom::{
    Gossip,
    gossip::{AwMap, Counter, Edit, Max, Merge, OrMap, OrSet, Register},
    testing::TestNode,
};
use serde::{Deserialize, Serialize};

use super::support::{Site, json};

const OLD: OldItem = OldItem { sku: 1 };
const PLAIN: Item = Item { sku: 1, note: None };
const NOTED: Item = Item { sku: 1, note: Some('x') };

#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
struct OldItem {
    sku: u8,
}

#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
struct Item {
    sku: u8,
    note: Option<char>,
}

#[derive(Merge)]
struct Shop<K> {
    items: OrSet<K>,
    counts: AwMap<K, Counter>,
    records: AwMap<K, Max<u8>>,
    names: OrMap<K, Register<u8>>,
    carts: OrMap<u8, OrSet<K>>,
}

impl<K> Default for Shop<K> {
    fn default() -> Self {
        let (items, counts, records, names, carts) = Default::default();
        Self { items, counts, records, names, carts }
    }
}

#[derive(Default)]
struct Holder<T: Merge> {
    shop: Gossip<T>,
}

#[maelstrom::node(gossip(shop))]
impl<T: Merge> Holder<T> {}

struct Pair {
    old: TestNode<Holder<Shop<OldItem>>>,
    new: TestNode<Holder<Shop<Item>>>,
    sent_by_old: String,
}

impl Pair {
    /// Returns two nodes that have an edit of the newer one.
    fn after(edit: fn(Edit<'_, Shop<Item>>)) -> Self {
        let mut pair = Self {
            old: TestNode::new("n1", ["n1", "n2"]),
            new: TestNode::new("n2", ["n1", "n2"]),
            sent_by_old: String::new(),
        };

        edit(pair.new.state_mut().shop.edit());
        pair.settle();
        pair
    }

    fn edit_old(&mut self) -> Edit<'_, Shop<OldItem>> {
        self.old.state_mut().shop.edit()
    }

    /// Passes messages, and returns the state of the newer node.
    fn settle(&mut self) -> &Shop<Item> {
        for _ in 0..30 {
            self.old.advance(Duration::from_millis(100));
            self.new.advance(Duration::from_millis(100));

            for message in self.old.sent() {
                self.sent_by_old += &json(&message);
                self.new.receive_line(json(&message));
            }
            for message in self.new.sent() {
                self.old.receive_line(json(&message));
            }
        }
        &self.new.state().shop
    }
}

#[test]
fn an_insertion_leaves_an_element_that_only_looks_equal() {
    let mut pair = Pair::after(|shop| _ = shop.items().insert(NOTED));

    assert!(!pair.edit_old().items().insert(OLD));
    assert!(pair.settle().items.iter().eq(&[PLAIN, NOTED]));

    pair.edit_old().items().remove(&OLD);
    assert!(pair.settle().items.is_empty());
}

#[test]
fn a_write_does_not_compete_with_a_key_that_only_looks_equal() {
    for record in [4, 5, 6] {
        let mut pair = Pair::after(|shop| _ = shop.records().entry(NOTED).record(5));

        pair.edit_old().records().entry(OLD).record(record);
        assert_eq!(
            json(&pair.settle().records.iter().collect::<Vec<_>>()),
            json(&[(PLAIN, record), (NOTED, 5)])
        );

        pair.edit_old().records().clear();
        assert!(pair.settle().records.is_empty());
    }
}

#[test]
fn the_removal_of_a_counter_undoes_just_the_additions_that_it_has_seen() {
    let mut pair = Pair::after(|shop| shop.counts().entry(NOTED).add(5));

    pair.edit_old().counts().remove(&OLD);
    pair.new.state_mut().shop.edit().counts().entry(NOTED).add(2);
    assert_eq!(json(&pair.settle().counts.iter().collect::<Vec<_>>()), json(&[(NOTED, 2)]));

    pair.edit_old().counts().clear();
    assert!(pair.settle().counts.is_empty());
    assert!(pair.old.state().shop.counts.is_empty());
}

#[test]
fn keys_that_only_look_equal_share_no_entry() {
    let mut pair = Pair::after(|shop| shop.names().entry(NOTED).set(5));
    pair.edit_old().names().entry(OLD).set(6);
    pair.edit_old().names().entry(OLD).set(7);
    pair.settle();

    pair.new.state_mut().shop.edit().names().remove(&PLAIN);
    assert_eq!(json(&pair.settle().names.iter().collect::<Vec<_>>()), json(&[(NOTED, 5)]));
}

#[test]
fn a_removal_reaches_the_entry_of_a_newer_version() {
    let mut pair = Pair::after(|shop| _ = shop.carts().entry(0).insert(NOTED));

    pair.edit_old().carts().entry(0).remove(&OLD);
    assert_eq!(json(&pair.settle().carts), r#"{"0":[]}"#);
}

#[test]
fn a_state_repeats_each_value_in_the_delta_that_has_written_it() {
    let mut site = Site::<Shop<OldItem>>::new("n1");
    for round in 0..3 {
        site.edit().items().insert(OLD);
        site.edit().counts().entry(OLD).add(1);
        site.edit().records().entry(OLD).record(round);
        site.edit().carts().entry(0).insert(OLD);
    }

    let written: Vec<_> = site.deltas.iter().map(json).collect();
    let values = site.state.deltas().map(|delta| json(&delta)).filter(|text| text.contains("sku"));
    assert_eq!(values.filter(|text| written.contains(text)).count(), 4);
}

#[test]
fn removed_values_that_were_read_in_part_are_not_passed_on() {
    let mut pair = Pair::after(|mut shop| {
        shop.by_ref().items().insert(NOTED);
        shop.by_ref().records().entry(NOTED).record(5);
        shop.names().entry(NOTED).set(5);
    });
    pair.edit_old().items().clear();
    pair.edit_old().records().clear();
    pair.edit_old().names().clear();
    pair.settle();

    pair.new.restart();
    pair.sent_by_old.clear();
    assert_eq!(pair.settle().deltas().count(), 3);
    assert!(!pair.sent_by_old.contains("note"), "{}", pair.sent_by_old);
}
