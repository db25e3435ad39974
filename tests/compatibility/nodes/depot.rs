//! The service whose data is in the samples `tables`. It was given one `fill`. The tests of the hosts run it.

use std::time::Duration;

use maelstrom::{Context, Durable, DurableMap, DurableTimers, Part, Result};
use serde::{Deserialize, Serialize};

#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
struct Shelf {
    row: u8,
    name: String,
}

#[derive(Default)]
struct Ledger {
    accounts: DurableMap<u64, i64>,
}

#[maelstrom::node(atomic, durable(accounts))]
impl Ledger {
    #[rpc]
    fn book(&mut self, account: u64, cents: i64) {
        self.accounts.insert(account, cents);
    }
}

#[derive(Default)]
pub(crate) struct Depot {
    stock: DurableMap<Shelf, (u128, f64)>,
    empty: DurableMap<u8, u8>,
    notes: DurableMap<String, String>,
    expiries: DurableTimers<String>,
    last_id: Durable<u64>,
    ledger: Part<Ledger>,
}

#[maelstrom::node(atomic, version = 1, parts(ledger: Ledger), durable(stock, empty, notes(rename = "old notes/é"), expiries(on_due = expire), last_id))]
impl Depot {
    #[rpc]
    fn fill(&mut self, ctx: &Context<Self>) -> Result<()> {
        let year = Duration::from_secs(365 * 86_400);

        self.stock.insert(Shelf { row: 1, name: "té".into() }, (u128::MAX, 0.1));
        self.notes.insert("a/\"b\"".into(), "one\ntwo".into());
        self.expiries.at("at".into(), 300 * year);
        self.expiries.after(ctx, "after".into(), year);
        *self.last_id = 9_007_199_254_740_993;
        self.ledger.borrow_mut().book(7, -42);

        ctx.storage().put("plain", &42)?;
        ctx.storage().map::<(u8, u8), u64>("cells").put(&(1, 2), &42)
    }

    #[rpc(reply(state))]
    fn read(&self, ctx: &Context<Self>) -> Result<String> {
        let stock: Vec<_> = self.stock.iter().collect();
        let notes: Vec<_> = self.notes.iter().collect();
        let booked = self.ledger.borrow().accounts.get(&7).copied();
        let own =
            (ctx.storage().get::<u64>("plain")?, ctx.storage().map::<(u8, u8), u64>("cells").get(&(1, 2))?);

        Ok(format!("{:?}", (stock, self.empty.len(), notes, self.expiries.len(), *self.last_id, booked, own)))
    }

    #[event]
    fn expire(&mut self, name: String) {
        self.notes.remove(&name);
    }
}
