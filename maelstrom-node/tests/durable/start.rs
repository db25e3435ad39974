//! Tests of what durable fields write, and how they load the stored data.

use std::{collections::BTreeMap, num::NonZeroUsize, time::Duration};

use maelstrom::{Context, Durable, DurableMap, Error, Result, testing::TestNode};
use serde::{Deserialize, Serialize};
use serde_json::json;

use crate::support::{Machine, disk, refusal};

/// Version 1 of the stored form. It must always open.
const SHOP: &str = r#"[["put","$map/\"stock\"/\"milk\"",2],["put","$map/\"stock\"/\"tea\"",3],["put","sold",7],["part","$durable",["put","",["sold","stock"]]]]"#;

#[derive(Debug, Default)]
struct Shop {
    stock: DurableMap<String, u64>,
    sold: Durable<u64>,
}

#[maelstrom::node(not_atomic, durable(stock, sold))]
impl Shop {
    #[rpc]
    fn restock(&mut self, item: String, count: u64) {
        *self.stock.entry(item).or_default() += count;
    }

    #[rpc]
    fn touch(&mut self) {
        self.stock.retain(|_, _| true);
        self.sold = Durable::new(*self.sold);
    }

    #[rpc(reply(stock))]
    fn list(&self) -> &DurableMap<String, u64> {
        &self.stock
    }
}

#[derive(Default)]
struct Renamed<K> {
    items: DurableMap<K, u64>,
    sales: Durable<u64>,
}

#[maelstrom::node(not_atomic, durable(items(rename = "stock"), sales))]
impl<K: maelstrom::storage::Key + Default> Renamed<K> {
    #[rpc]
    fn shift(&mut self) {
        self.items.pop_first();
        self.items.values_mut().for_each(|count| *count += 1);
    }
}

#[test]
fn only_what_has_changed_is_written() {
    let mut machine = Machine::started::<Shop>(&disk(SHOP));
    assert!(machine.output.writes.is_empty());

    machine.receive(json!({"type": "touch"}));
    machine.receive(json!({"type": "restock", "item": "milk", "count": 0}));
    machine.receive(json!({"type": "restock", "item": "tea", "count": 1}));
    machine.flush();

    assert_eq!(machine.output.writes.to_string(), r#"[["put","$map/\"stock\"/\"tea\"",4]]"#);
    assert!(machine.output.logs.is_empty());
}

#[test]
fn handwritten_storage_becomes_fields() {
    for stock in [
        r#"["put","$map/\"stock\"/\"milk\"",2],["put","$map/\"stock\"/\"tea\"",3]"#,
        r#"["put","stock",{"tea":3,"milk":2}]"#,
        r#"["put","stock",[["milk",2],["tea",3]]]"#,
    ] {
        let machine = Machine::started::<Shop>(&disk(&format!(r#"[{stock},["put","sold",7]]"#)));

        assert_eq!(
            format!("{:?}", machine.node::<Shop>()),
            r#"Shop { stock: {"milk": 2, "tea": 3}, sold: 7 }"#
        );
        assert_eq!(machine.disk.to_batch().to_string(), SHOP);
    }
}

#[test]
fn a_test_can_set_a_field_or_its_record() -> Result<()> {
    let mut node = TestNode::<Shop>::new("n1", ["n1"]);
    node.state_mut().stock.insert("tea".into(), 3);
    node.storage().put("sold", &7)?;
    node.restart();

    assert_eq!(*node.state().sold, 7);
    assert_eq!(node.storage().map::<String, u64>("stock").get("tea")?, Some(3));
    assert_eq!(node.run(async |shop| shop.list().await)?["tea"], 3);
    Ok(())
}

#[test]
fn a_renamed_field_keeps_its_data_or_says_how() {
    assert_eq!(
        refusal::<Renamed<String>>(&disk(SHOP)),
        "this program abandons the stored data of the field `sold`, and begins the field `sales`. If you have renamed it, write \
         `durable(new_name(rename = \"sold\"))`. To drop it, remove or read that data through the storage, in `convert(…)` or in \
         `#[loaded]`"
    );

    let without_sold = disk(&SHOP.replace(r#"["put","sold",7],"#, ""));
    assert_eq!(Machine::started::<Renamed<String>>(&without_sold).node::<Renamed<String>>().items.len(), 2);
}

#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
struct Item {
    id: u8,
    #[serde(default)]
    size: u8,
}

#[test]
fn a_key_that_was_written_differently_is_changed_and_removed() {
    let old = disk(r#"[["put","$map/\"stock\"/{\"id\":1}",1],["put","$map/\"stock\"/{\"id\":2}",2]]"#);
    let mut machine = Machine::started::<Renamed<Item>>(&old);

    machine.receive(json!({"type": "shift"}));
    machine.flush();

    assert_eq!(machine.disk.map("stock").unwrap(), BTreeMap::from([(Item { id: 2, size: 0 }, 3)]));
}

#[test]
fn unreadable_data_is_named_and_stays() {
    for (records, field, reason) in [
        (r#"["put","stock",{"tea":3}],["put","sold","many"]"#, "sold", "expected u64"),
        (r#"["put","$map/\"stock\"/\"tea\"",-1]"#, "stock", r#"at the key "tea""#),
        (r#"["put","$map/\"stock\"/17",1]"#, "stock", "at the key 17"),
        (r#"["put","stock",{"tea":null}]"#, "stock", "`tea`"),
        (r#"["put","stock",[["tea",1],["tea",2]]]"#, "stock", "the same key"),
        (
            r#"["put","$map/\"stock\"/\"a\"",1],["put","$map/\"stock\"/\"\\u0061\"",2]"#,
            "stock",
            "the same key",
        ),
        (r#"["put","stock",{}],["put","$map/\"stock\"/\"tea\"",1]"#, "stock", "both a value and a map"),
        (r#"["put","$map/\"sold\"/1",1]"#, "sold", "is stored as a map"),
    ] {
        let text = refusal::<Shop>(&disk(&format!("[{records}]")));

        assert!(text.starts_with(&format!("loading the durable field `{field}`")), "{text}");
        assert!(text.contains(reason), "{text}");
    }
}

#[test]
fn a_start_in_slices_returns_to_its_host_and_keeps_requests_waiting() {
    let records: Vec<_> =
        (0..100).map(|key| json!(["put", format!("$map/\"stock\"/\"{key}\""), 1])).collect();
    let mut machine = Machine::new::<Shop>(&disk(&json!(records).to_string()), NonZeroUsize::new(10));
    machine.receive(json!({"type": "list"}));

    let mut steps = 0;
    while machine.tick() {
        steps += 1;
    }

    assert_eq!(steps, 7);
    assert_eq!(machine.flush()[1]["stock"].as_object().unwrap().len(), 100);
}

/// An earlier version has stored a number as its holder.
struct Lease {
    holder: Durable<Option<String>>,
}

#[maelstrom::node(not_atomic, durable(holder))]
impl Lease {
    #[init]
    fn new(ctx: &Context<Self>) -> Result<Self> {
        if let Ok(Some(number)) = ctx.storage().get::<u8>("holder") {
            ctx.storage().put("holder", &format!("c{number}"))?;
        }
        Ok(Self { holder: None.into() })
    }

    #[loaded]
    fn resume(&self, ctx: &Context<Self>) -> Result<()> {
        match self.holder.as_deref() {
            Some("c0") => return Err(Error::crash("no such client")),
            Some(_) => _ = ctx.after(Duration::from_secs(1), LeaseEvent::Expire),
            None => {}
        }
        Ok(())
    }

    #[event]
    fn expire(&mut self) {
        *self.holder = None;
    }
}

#[test]
fn init_converts_data_and_loaded_acts_on_it() {
    let mut machine = Machine::started::<Lease>(&disk(r#"[["put","holder",4]]"#));
    assert_eq!(machine.node::<Lease>().holder.as_deref(), Some("c4"));

    machine.tick();
    machine.flush();
    assert_eq!(machine.output.writes.to_string(), r#"[["put","holder",null]]"#);

    let restarted = Machine::started::<Lease>(&machine.disk);
    assert!(restarted.output.logs.is_empty(), "the value was read as another type");
}

#[test]
fn an_error_of_loaded_fails_init() {
    assert_eq!(refusal::<Lease>(&disk(r#"[["put","holder",0]]"#)), "no such client");
}

/// A later [`Shop`], whose number has become a map.
struct Converted {
    sold: DurableMap<u8, u64>,
}

#[maelstrom::node(not_atomic, durable(sold))]
impl Converted {
    #[init]
    fn new(ctx: &Context<Self>) -> Result<Self> {
        let old: Option<u64> = ctx.storage().get("sold")?;

        ctx.storage().remove("sold");
        Ok(Self { sold: old.map(|sold| (0, sold)).into_iter().collect() })
    }

    #[rpc]
    fn ping() {}
}

#[test]
fn data_that_init_removes_gives_way_to_the_first_values() {
    let upgraded = Machine::started::<Converted>(&disk(SHOP));

    assert_eq!(Machine::started::<Converted>(&upgraded.disk).node::<Converted>().sold[&0], 7);
}
