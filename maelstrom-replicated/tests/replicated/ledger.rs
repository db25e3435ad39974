//! The service that [`Machines`](crate::machines::Machines) run, in two versions.

use std::cell::Cell;

use maelstrom::{Durable, DurableMap, Error, Result};
use maelstrom_replicated::__private::Limits;
use serde_json::{Value, json};

thread_local! {
    /// The time for which the present step has computed.
    pub(crate) static WORK: Cell<u64> = const { Cell::new(0) };
    pub(crate) static LOAD_TIME: Cell<u64> = const { Cell::new(0) };
    /// Whether a start fails in the present step.
    pub(crate) static IS_BROKEN: Cell<bool> = const { Cell::new(false) };
}

macro_rules! ledger {
    ($name:ident $($option:tt)*) => {
        #[derive(Default)]
        pub(crate) struct $name {
            total: Durable<u64>,
            /// The total after each small write, by its id.
            totals: DurableMap<u64, u64>,
            notes: DurableMap<u64, String>,
        }

        #[maelstrom::node(not_atomic, durable(total, totals, notes) $($option)*)]
        impl $name {
            #[init]
            fn new(_limits: Limits) -> Self {
                Self::default()
            }

            #[loaded]
            fn index(&self) -> Result<()> {
                WORK.set(WORK.get() + LOAD_TIME.get());
                if IS_BROKEN.get() { Err(Error::crash("this build can't start")) } else { Ok(()) }
            }

            #[rpc(reply(total))]
            fn add(&mut self, id: u64, work: u64) -> u64 {
                WORK.set(WORK.get() + work);
                *self.total += 1;

                // Only the latest ids are kept, so that a snapshot has few chunks even with tiny limits.
                assert_eq!(self.totals.insert(id, *self.total), None, "a write runs once");
                if self.totals.len() > 8 {
                    self.totals.pop_first();
                }
                *self.total
            }

            #[rpc(reply(total))]
            fn note(&mut self, key: u64, bytes: usize) -> u64 {
                *self.total += 1;
                self.notes.insert(key, format!("{}{}", *self.total, "x".repeat(bytes)));
                *self.total
            }

            #[rpc(reply(total))]
            fn read(&self) -> u64 {
                *self.total
            }
        }
    };
}

ledger!(Ledger);
ledger!(NewLedger, version = 1);

pub(crate) fn add(work: u64) -> Value {
    json!({"type": "add", "work": work})
}

pub(crate) fn note(key: u64, bytes: usize) -> Value {
    json!({"type": "note", "key": key, "bytes": bytes})
}
