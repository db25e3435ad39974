//! A node whose values use the attributes of serde.

use std::{
    collections::{BTreeMap, HashSet},
    sync::atomic::{AtomicU64, Ordering},
};

use maelstrom::{Durable, DurableMap, DurableTimers};
use serde::{Deserialize, Deserializer, Serialize};
use serde_json::Value;

#[derive(Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
struct Guest {
    #[serde(alias = "surname")]
    name: String,
    city: Option<String>,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    notes: Vec<String>,
    #[serde(skip_serializing)]
    remark: Value,
    #[serde(skip_deserializing)]
    visits: u8,
    #[serde(alias = "level", deserialize_with = "floor_or_panic")]
    floor: u8,
    #[serde(flatten)]
    contact: Contact,
    payments: Vec<Payment>,
    stay: Option<Stay>,
    companions: BTreeMap<String, Contact>,
    cards: HashSet<Card>,
    extras: Option<Extras>,
}

#[derive(Default, PartialEq, Serialize, Deserialize)]
struct Contact {
    #[serde(alias = "tel", skip_serializing_if = "Option::is_none")]
    phone: Option<String>,
}

#[derive(PartialEq, Serialize, Deserialize)]
#[serde(tag = "kind", rename_all = "snake_case")]
enum Payment {
    Cash { cents: u64 },
    Voucher { code: String },
}

#[derive(PartialEq, Serialize, Deserialize)]
#[serde(untagged)]
enum Stay {
    Nights {
        #[serde(alias = "days")]
        nights: u8,
    },
    Open {},
}

#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
struct Card {
    #[serde(alias = "no")]
    number: u8,
}

#[derive(PartialEq, Serialize, Deserialize)]
struct Extras {
    #[serde(flatten)]
    all: BTreeMap<String, Value>,
}

#[derive(PartialEq, Serialize, Deserialize)]
struct Ticket {
    #[serde(default = "next_serial")]
    serial: u64,
    #[serde(alias = "subject")]
    title: String,
}

#[derive(Default)]
pub(crate) struct Hotel {
    guests: DurableMap<u64, Guest>,
    manager: Durable<Guest>,
    tickets: DurableMap<Card, Ticket>,
    departures: DurableTimers<Card>,
    /// These only look like timers.
    clocks: DurableMap<u64, (String, u64)>,
}

#[maelstrom::node(not_atomic, durable(guests, manager, tickets, departures(on_due = depart), clocks))]
impl Hotel {
    #[event]
    fn depart(&mut self, card: Card) {
        self.tickets.remove(&card);
    }
}

fn floor_or_panic<'de, D: Deserializer<'de>>(deserializer: D) -> Result<u8, D::Error> {
    let floor = Value::deserialize(deserializer)?;
    Ok(floor.to_string().parse().expect("a floor is a number"))
}

fn next_serial() -> u64 {
    static LAST: AtomicU64 = AtomicU64::new(0);
    LAST.fetch_add(1, Ordering::Relaxed)
}
