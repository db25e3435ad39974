//! One program changes the values that another has stored. It is refused exactly if it would erase a field or a variant.

mod probes;

use std::{
    cell::Cell,
    collections::{BTreeMap, BTreeSet, HashSet},
};

use maelstrom::{
    Durable, DurableMap, Result,
    storage::{Snapshot, Storage},
};
use serde::{Deserialize, Serialize, de::DeserializeOwned};
use serde_json::{Value, json};

use crate::support::{Machine, disk, refusal};

thread_local! {
    static DECODED: Cell<u64> = const { Cell::new(0) };
}

trait Stored: Default + PartialEq + Serialize + DeserializeOwned + Sync + 'static {}

impl<T: Default + PartialEq + Serialize + DeserializeOwned + Sync + 'static> Stored for T {}

#[derive(Default)]
struct Holder<T> {
    value: Durable<T>,
}

#[maelstrom::node(atomic, durable(value))]
impl<T: Stored> Holder<T> {
    #[rpc]
    fn set(&mut self, json: &str) {
        *self.value = serde_json::from_str(json).unwrap();
    }
}

/// Starts a program, and replaces its value. Returns the path that the refusal names.
fn set<T: Stored>(disk: &mut Snapshot, value: &Value) -> Option<String> {
    let mut machine = Machine::started::<Holder<T>>(disk);
    machine.receive(json!({"type": "set", "json": value.to_string()}));
    let reply = machine.flush().remove(0);

    *disk = machine.disk;
    let text = reply["text"].as_str()?;
    Some(text.split("would erase `").nth(1).expect(text).split('`').next().unwrap().to_owned())
}

/// Lets `Writer` store a value, which `Reader` then replaces.
fn replace<Writer: Stored, Reader: Stored>(stored: &Value, new: &Value) -> Option<String> {
    let disk = &mut Snapshot::default();

    assert_eq!(set::<Writer>(disk, stored), None);
    set::<Reader>(disk, new)
}

macro_rules! types {
    ($($item:item)*) => { $(#[derive(Default, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)] $item)* };
}

types! {
    struct Job { id: u64 }
    struct NewJob {
        id: u64,
        #[serde(default)]
        frozen: bool,
        #[serde(default = "seven")]
        tries: u8,
        #[serde(default = "some_seven")]
        cap: Option<u8>,
        limit: Option<u64>,
    }
    struct Faxed { id: u64, fax: String }
    struct Lease<J> { job: Option<J>, count: u64 }
    struct Renamed<J> { #[serde(alias = "job")] task: Option<J>, count: u64 }

    enum Status { #[default] #[serde(alias = "Settled")] Paid, #[serde(other)] Unknown }

    #[serde(tag = "kind")]
    enum Event { #[default] Open, Sale { #[serde(alias = "note")] text: Option<String> }, Refund { text: Option<String> } }
    #[serde(tag = "kind")]
    enum NewEvent { #[default] Open, Sale { #[serde(default)] size: u8 }, Refund { size: Option<u8> } }

    #[serde(from = "u64")]
    struct Counted(u64);
    struct Line { item: Counted, #[serde(alias = "count")] quantity: u64 }
}

fn seven() -> u8 {
    7
}

#[expect(clippy::unnecessary_wraps, reason = "it is the default of an `Option`")]
fn some_seven() -> Option<u8> {
    Some(7)
}

impl From<u64> for Counted {
    fn from(number: u64) -> Self {
        DECODED.set(DECODED.get() + 1);
        Self(number)
    }
}

#[test]
fn a_rollback_drops_exactly_the_declared_defaults() {
    for (field, value, is_default) in [
        ("frozen", json!(false), true),
        ("frozen", json!(true), false),
        ("tries", json!(7), true),
        ("tries", json!(0), false),
        ("cap", json!(7), true),
        ("cap", json!(null), false),
        ("limit", json!(null), true),
        ("limit", json!(0), false),
    ] {
        let (job, new) = (json!({"id": 1, field: value}), json!({"id": 2}));
        let expected = |path: &str| (!is_default).then(|| format!("value{path}.{field}"));

        assert_eq!(replace::<NewJob, Job>(&job, &new), expected(""));
        assert_eq!(replace::<Vec<NewJob>, Vec<Job>>(&json!([new, job]), &json!([new, new])), expected("[]"));
        assert_eq!(
            replace::<HashSet<NewJob>, HashSet<Job>>(&json!([new, job, {"id": 3}]), &json!([{"id": 4}])),
            expected("[]")
        );
        assert_eq!(
            replace::<BTreeMap<u8, NewJob>, BTreeMap<u8, Job>>(
                &json!({"1": new, "2": job}),
                &json!({"1": new, "2": new})
            ),
            expected(".2")
        );
    }

    // A required field has no default, whatever its value.
    assert_eq!(replace::<Faxed, Job>(&json!({"id": 1, "fax": ""}), &json!({"id": 2})).unwrap(), "value.fax");
}

#[test]
fn each_variant_has_its_own_fields_and_defaults_however_long_the_list_is() {
    for length in [2, 10, 5_000] {
        let with_refund = |sale: Value, refund: Value| {
            let mut events = vec![sale; length];
            events[length * 2 / 3] = refund;
            json!(events)
        };
        let new = json!([{"kind": "Open"}]);

        // Both variants have the same keys, and only the sale reads its note.
        let sale = json!({"kind": "Sale", "note": "sold"});
        let notes = |note: Value| with_refund(sale.clone(), json!({"kind": "Refund", "note": note}));
        assert_eq!(replace::<Value, Vec<Event>>(&notes(json!("broken")), &new).unwrap(), "value[].note");
        assert_eq!(replace::<Value, Vec<Event>>(&notes(json!(null)), &new), None);

        let sizes =
            |size: Value| with_refund(json!({"kind": "Sale"}), json!({"kind": "Refund", "size": size}));
        assert_eq!(replace::<Vec<NewEvent>, Vec<Event>>(&sizes(json!(0)), &new).unwrap(), "value[].size");
        assert_eq!(replace::<Vec<NewEvent>, Vec<Event>>(&sizes(json!(null)), &new), None);
    }
}

#[test]
fn a_value_with_an_unknown_field_may_be_removed_but_not_changed_or_moved() {
    let (marked, seen, other) = (json!({"id": 1, "limit": 7}), json!({"id": 1}), json!({"id": 2}));
    let is_allowed = |refusal: Option<String>| refusal.is_none();

    assert!(is_allowed(replace::<Value, Option<Job>>(&marked, &json!(null))));
    assert!(!is_allowed(replace::<Value, Option<Job>>(&marked, &other)));

    for (new, expected) in [
        (json!([]), true),
        (json!([other]), true),
        (json!([seen]), false),
        (json!([other, other]), false),
        (json!([other, {"id": 3}]), false),
    ] {
        assert_eq!(is_allowed(replace::<Value, Vec<Job>>(&json!([marked, other]), &new)), expected, "{new}");
    }
    for (new, expected) in [(json!([]), true), (json!([other]), true), (json!([seen]), false)] {
        assert_eq!(
            is_allowed(replace::<Value, BTreeSet<Job>>(&json!([marked, other]), &new)),
            expected,
            "{new}"
        );
    }
    for (new, expected) in
        [(json!({"b": {"id": 3}}), true), (json!({"a": seen}), false), (json!({"c": seen}), false)]
    {
        let refusal = replace::<Value, BTreeMap<String, Job>>(&json!({"a": marked, "b": other}), &new);
        assert_eq!(is_allowed(refusal), expected, "{new}");
    }
    for (job, expected) in [(json!(null), true), (seen, false), (other, false)] {
        let (stored, new) = (json!({"job": marked, "count": 0}), json!({"job": job, "count": 1}));

        assert_eq!(is_allowed(replace::<Value, Lease<Job>>(&stored, &new)), expected, "{new}");
        assert_eq!(is_allowed(replace::<Value, Renamed<Job>>(&stored, &new)), expected, "{new}");
    }
}

#[test]
fn a_variant_that_is_read_as_the_fallback_is_never_overwritten() {
    for (variant, is_refused) in [("Refunded", true), ("Settled", false), ("Unknown", false), ("Paid", false)]
    {
        let stored = json!({"job": variant, "count": 0});
        let expected = |path: &str| is_refused.then(|| path.to_owned());

        for job in ["Unknown", "Paid"] {
            assert_eq!(
                replace::<Value, Lease<Status>>(&stored, &json!({"job": job, "count": 1})),
                expected("value.job")
            );
        }
        assert_eq!(replace::<Value, Lease<Status>>(&stored, &json!({"count": 1})), None);

        let set = json!(["Paid", variant]);
        assert_eq!(replace::<Value, HashSet<Status>>(&set, &json!(["Unknown"])), expected("value[]"));
        assert_eq!(
            replace::<Value, BTreeMap<Status, u8>>(&json!({variant: 1}), &json!({"Paid": 2})),
            expected("value.Refunded")
        );
    }
}

#[test]
fn ten_times_the_size_costs_at_most_twelve_times_as_much() {
    fn decoded<T: Stored>(stored: &Value, new: &Value, expected: Option<&str>) -> u64 {
        DECODED.set(0);
        assert_eq!(replace::<Value, T>(stored, new).as_deref(), expected);
        DECODED.get()
    }

    let costs = [1, 4, 10, 40, 100, 400, 1_000, 4_000].map(|length| {
        let line = |item: usize| json!({"item": item, "count": 1});
        let list: Vec<Value> = (0..length).map(line).collect();
        let map: BTreeMap<String, Value> = (0..length).map(|item| (format!("k{item}"), line(item))).collect();
        let unknown: Vec<Value> =
            (0..length).map(|item| json!({"item": item, "count": 1, "note": item})).collect();
        let new = json!([{"item": 0, "count": 2}]);

        [
            decoded::<Vec<Line>>(&json!(list), &new, None),
            decoded::<BTreeMap<String, Line>>(&json!(map), &json!({"k0": new[0]}), None),
            decoded::<Vec<Line>>(&json!(unknown), &new, Some("value[].note")),
        ]
    });

    for (small, large) in costs.iter().zip(&costs[2..]) {
        assert!(small.iter().zip(large).all(|(small, large)| *large <= 12 * small), "{costs:?}");
    }
}

macro_rules! bank {
    ($name:ident, $account:ty, $($option:tt)*) => {
        #[derive(Default)]
        struct $name {
            accounts: DurableMap<u64, $account>,
        }

        #[maelstrom::node(atomic, durable(accounts), $($option)*)]
        impl $name {
            #[rpc]
            fn deposit(&mut self, key: u64) {
                self.accounts.entry(key).or_default().id += 1;
            }
        }
    };
}

bank!(WithFax, Faxed,);
bank!(WithoutFax, Job,);
bank!(Forgetful, Job, version = 1);
bank!(Migrating, Job, version = 1, convert(1 = drop_fax));

fn drop_fax(storage: Storage<'_>) -> Result<()> {
    let accounts = storage.map::<u64, Job>("accounts");

    for entry in accounts.range(..) {
        let (key, account) = entry?;
        accounts.put(&key, &account)?;
    }
    Ok(())
}

fn three_faxes() -> Snapshot {
    let mut machine = Machine::started::<WithFax>(&Snapshot::default());

    (0..3).for_each(|key| machine.receive(json!({"type": "deposit", "key": key})));
    machine.flush();
    machine.disk
}

#[test]
fn a_start_names_the_entries_that_it_cannot_change_and_serves_the_others() {
    let mut machine = Machine::started::<WithoutFax>(&three_faxes());
    let logs: Vec<&str> = machine.output.logs.iter().map(|line| &*line.text).collect();

    let expected = "this node can't change 3 entries of `accounts`, because its program does not know `value.fax`. After an upgrade,";
    assert!(
        matches!(logs[..], [line] if line.contains(expected) && line.contains("After a rollback,")),
        "{logs:?}"
    );

    for (key, reply) in [(0, "error"), (3, "deposit_ok")] {
        machine.receive(json!({"type": "deposit", "key": key}));
        assert_eq!(machine.flush()[0]["type"], reply);
    }
}

#[test]
fn the_count_is_exact_among_entries_that_differ_only_in_their_values() {
    let faxes = [json!("1"), json!(null), json!(0), json!({"area": 1}), json!(null), json!("n")];
    let records = faxes
        .iter()
        .enumerate()
        .map(|(key, fax)| json!(["put", format!("$map/\"accounts\"/{key}"), {"id": key, "fax": fax}]));

    let machine = Machine::started::<WithoutFax>(&disk(&Value::from_iter(records).to_string()));
    assert!(machine.output.logs[0].text.contains("can't change 4 entries"), "{:?}", machine.output.logs);
}

#[test]
fn a_variant_declares_its_defaults_after_one_with_the_same_keys() {
    let mut machine = Machine::started::<Holder<NewEvent>>(&Snapshot::default());

    for (kind, size) in [("Refund", 1), ("Refund", 2), ("Sale", 0)] {
        machine.receive(json!({"type": "set", "json": json!({"kind": kind, "size": size}).to_string()}));
    }
    machine.flush();
    assert_eq!(set::<Event>(&mut machine.disk, &json!({"kind": "Open"})), None);
}

#[test]
fn a_migration_that_leaves_unwritable_entries_stores_nothing() {
    let text = refusal::<Forgetful>(&three_faxes());
    assert!(
        text.contains("can't change 3 entries of `accounts`, because its program does not know `value.fax`"),
        "{text}"
    );

    let mut machine = Machine::started::<Migrating>(&three_faxes());
    machine.receive(json!({"type": "deposit", "key": 0}));
    assert_eq!(machine.flush()[0]["type"], "deposit_ok");
}
