//! `#[derive(Merge)]`.

use std::collections::{BTreeMap, BTreeSet};

use maelstrom::gossip::{Counter, Edit, Max, Merge, OrMap, OrSet, Register, check_laws};
use rand::RngExt;

use super::support::{Site, json};

#[derive(Debug, Default, PartialEq, Merge)]
struct Cart {
    items: OrSet<u8>,
    total_price: Counter,
    r#type: Register<String>,
}

#[derive(Debug, Default, PartialEq, Merge)]
struct Shop<K: Ord, V = Max<u8>> {
    carts: OrMap<K, Cart>,
    extras: BTreeMap<K, V>,
    days: BTreeSet<u8>,
}

#[test]
fn nested_and_generic_structs_obey_the_laws() {
    check_laws(|shop: Edit<'_, Shop<u8>>, rng| {
        let (key, value) = (rng.random_range(0..2), rng.random_range(0..3));

        match rng.random_range(0..7) {
            0 => _ = shop.carts().remove(&key),
            1 => _ = shop.carts().entry(key).items().insert(value),
            2 => _ = shop.carts().entry(key).items().remove(&value),
            3 => shop.carts().entry(key).total_price().add(value.into()),
            4 => shop.carts().entry(key).r#type().set(value.to_string()),
            5 => _ = shop.extras().entry(key).record(value),
            _ => _ = shop.days().insert(value),
        }
    })
    .unwrap();
}

#[test]
fn an_edit_changes_its_field_and_a_delta_names_it() {
    let mut site = Site::<Cart>::new("n1");
    let mut cart = site.edit();
    cart.by_ref().total_price().add(3);
    cart.r#type().set("gift".into());

    assert_eq!((site.state.total_price.value(), site.state.items.len()), (3, 0));
    assert_eq!(json(&site.deltas), r#"[{"total_price":[["n1",0],1,3]},{"type":[[0,["n1",0]],"gift"]}]"#);
    assert!(matches!(&site.deltas[1], CartDelta::Type((_, kind)) if kind == "gift"));
}

#[test]
fn a_delta_of_an_unknown_field_is_refused() {
    let error = serde_json::from_str::<CartDelta>(r#"{"price":1}"#).unwrap_err().to_string();

    assert!(
        error.starts_with("unknown field `price`, expected one of `items`, `total_price`, `type`"),
        "{error}"
    );
}

#[test]
fn a_renamed_field_reads_and_writes_its_old_deltas() {
    #[derive(Default, Merge)]
    struct NewCart {
        #[merge(rename = "total_price")]
        cents: Counter,
    }

    let (mut old, mut new) = (Site::<Cart>::new("n1"), NewCart::default());
    old.edit().total_price().add(3);
    new.merge(serde_json::from_str(&json(&old.deltas[0])).unwrap());

    assert_eq!(new.cents.value(), 3);
    assert_eq!(json(&new.deltas().collect::<Vec<_>>()), json(&old.deltas));
}
