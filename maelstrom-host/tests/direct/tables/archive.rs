//! A node that stores data of every kind.

use std::time::Duration;

use fastrand::Rng;
use maelstrom::{Context, Durable, DurableMap, DurableTimers, Error, Part, Result, storage::Storage};
use serde::{Deserialize, Serialize};
use serde_json::value::RawValue;

#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
struct Seat {
    row: u8,
    letter: char,
}

#[derive(PartialEq, Serialize, Deserialize)]
struct Guest {
    name: String,
    credit: i128,
    weight: f64,
}

#[derive(Default)]
struct Ledger {
    accounts: DurableMap<u128, f32>,
    entries: Durable<u64>,
}

#[derive(Default)]
pub(crate) struct Archive {
    total: Durable<u128>,
    stock: DurableMap<String, u64>,
    seats: DurableMap<Seat, Guest>,
    odd: DurableMap<(Option<i64>, String), ()>,
    reminders: DurableTimers<String>,
    ledger: Part<Ledger>,
}

#[maelstrom::node(atomic, version = 1, durable(accounts, entries))]
impl Ledger {
    #[rpc]
    fn open(&mut self, account: u128, rate: f32) {
        self.accounts.insert(account, rate);
        *self.entries += 1;
    }
}

#[maelstrom::node(
    atomic,
    version = 2,
    convert(2 = Self::convert),
    durable(total, stock, seats(index(initial)), odd(rename = "../odd"), reminders(on_due = remind)),
    parts(ledger: Ledger)
)]
impl Archive {
    #[init]
    fn new() -> Self {
        let mut archive = Self::default();

        archive.stock.insert("sample".to_owned(), 1);
        archive
    }

    /// Data of a first load must not pass for that of an earlier version.
    fn convert(storage: Storage<'_>) -> Result<()> {
        let euros: u128 = storage.get("euros")?.ok_or(Error::abort("version 0 has euros"))?;

        storage.remove("euros");
        storage.put("total", &(100 * euros))
    }

    #[rpc]
    fn fill(&mut self, ctx: &Context<Self>, seed: u64) -> Result<()> {
        let rng = &mut Rng::with_seed(seed);
        *self.total = rng.u128(..);

        for _ in 0..rng.usize(..20) {
            let guest = Guest { name: format!("x{}", text(rng)), credit: rng.i128(..), weight: float(rng) };

            self.seats.insert(Seat { row: rng.u8(..), letter: rng.char(..) }, guest);
            self.stock.insert(text(rng), rng.u64(..));
            self.odd.insert((rng.bool().then(|| rng.i64(..)), text(rng)), ());
            self.reminders.after(ctx, text(rng), Duration::from_secs(rng.u64(1_000_000..)));
            self.ledger.borrow_mut().open(rng.u128(..), rng.f32());
            fill_storage(ctx, rng)?;
        }
        Ok(())
    }

    #[event]
    fn remind(&mut self, item: String) {
        self.stock.remove(&item);
    }

    #[rpc(reply(stock, guests))]
    fn list(&self) -> (Vec<(String, u64)>, Vec<String>) {
        let stock = self.stock.iter().map(|(item, count)| (item.clone(), *count));
        (stock.collect(), self.seats.values().map(|guest| guest.name.clone()).collect())
    }

    #[rpc]
    fn leave(&mut self, seat: Seat) {
        self.seats.remove(&seat);
    }
}

fn initial(_: &Seat, guest: &Guest) -> [char; 1] {
    [guest.name.chars().next().expect("a guest has a name")]
}

fn fill_storage(ctx: &Context<Archive>, rng: &mut Rng) -> Result<()> {
    let part = if rng.bool() { String::new() } else { format!("/{}", text(rng)) };
    let storage = ctx.storage().part(&part);
    let spaced = RawValue::from_string(format!("{{ \"a\" :\t[ {}.50e+1 ] }}", rng.u128(..)))?;

    storage.put(&text(rng), &float(rng))?;
    storage.append(&rng.u128(..))?;
    storage.drop_prefix(rng.u64(..3));
    storage.map::<String, Box<RawValue>>(&text(rng)).put(&text(rng), &spaced)?;
    storage.map::<i128, ()>(&"long".repeat(rng.usize(60..66))).put(&rng.i128(..), &())?;

    // These only look like the places of entries.
    storage.put(&format!("$map/\"near\"/{}", text(rng)), &1)?;
    storage.put(&format!("$map/\"n\\u0065ar\"/{}", rng.u8(..)), &2)
}

fn text(rng: &mut Rng) -> String {
    const PIECES: [&str; 14] = ["a", "A", "1", ".", "..", "/", "\\", "\"", " ", "\n", "\0", "%", "é", "🦀"];

    (0..rng.usize(..4)).map(|_| PIECES[rng.usize(..PIECES.len())]).collect()
}

fn float(rng: &mut Rng) -> f64 {
    Some(f64::from_bits(rng.u64(..))).filter(|number| number.is_finite()).unwrap_or(-0.0)
}
