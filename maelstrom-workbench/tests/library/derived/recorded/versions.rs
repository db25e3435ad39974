//! A service for the tests of golden files, and edited versions of it.

#![allow(clippy::needless_pass_by_value, reason = "these are handlers")]

use std::{cell::Cell, time::Duration};

use maelstrom::{Context, Durable, DurableMap, DurableTimers, Error, Result, rand::RngExt};
use serde::{Deserialize, Serialize};

const WEEK: Duration = Duration::from_secs(7 * 86_400);

#[derive(Clone, Copy, PartialEq)]
pub(super) enum Edit {
    Draw,
    Text,
    Deadline,
    Price,
    Panic,
}

thread_local! {
    /// A golden file is compared on the test's own thread.
    pub(super) static EDIT: Cell<Option<Edit>> = const { Cell::new(None) };
}

fn has(edit: Edit) -> bool {
    EDIT.get() == Some(edit)
}

/// The version that is recorded, with the edits that fit within a handler.
pub(super) mod first {
    use super::*;

    #[derive(Clone, PartialEq, Serialize, Deserialize)]
    struct Coat {
        colour: String,
        is_paid: bool,
    }

    #[derive(Default)]
    pub(in super::super) struct Cloakroom {
        coats: DurableMap<String, Coat>,
        deadlines: DurableTimers<String>,
        takings: Durable<u64>,
    }

    #[maelstrom::node(atomic, durable(coats, deadlines(on_due = give_away), takings))]
    impl Cloakroom {
        #[rpc(reply(ticket))]
        fn hand_in(&mut self, ctx: &Context<Self>, colour: String) -> String {
            if has(Edit::Draw) {
                ctx.rng().random::<u64>();
            }

            let ticket = format!("{:x}", ctx.rng().random::<u128>());
            self.coats.insert(ticket.clone(), Coat { colour, is_paid: false });
            self.deadlines.after(ctx, ticket.clone(), if has(Edit::Deadline) { WEEK / 7 } else { WEEK });
            ticket
        }

        #[rpc(reply(coat))]
        fn pay(&mut self, ticket: &str) -> Result<Coat> {
            let text = if has(Edit::Text) { "that ticket is not ours" } else { "no such ticket" };
            let coat = self.coats.get_mut(ticket).ok_or(Error::key_does_not_exist(text))?;
            coat.is_paid = true;
            *self.takings += if has(Edit::Price) { 3 } else { 2 };
            assert!(!has(Edit::Panic), "the till is jammed");
            Ok(coat.clone())
        }

        #[event]
        fn give_away(&mut self, ticket: String) {
            self.coats.remove(&ticket);
        }
    }
}

/// The service with its handlers and fields in a different order.
pub(super) mod reordered {
    use super::*;

    #[derive(Clone, PartialEq, Serialize, Deserialize)]
    struct Coat {
        is_paid: bool,
        colour: String,
    }

    #[derive(Default)]
    pub(in super::super) struct Cloakroom {
        deadlines: DurableTimers<String>,
        takings: Durable<u64>,
        coats: DurableMap<String, Coat>,
    }

    #[maelstrom::node(atomic, durable(takings, deadlines(on_due = give_away), coats))]
    impl Cloakroom {
        #[event]
        fn give_away(&mut self, ticket: String) {
            self.coats.remove(&ticket);
        }

        #[rpc(reply(coat))]
        fn pay(&mut self, ticket: &str) -> Result<Coat> {
            let coat = self.coats.get_mut(ticket).ok_or(Error::key_does_not_exist("no such ticket"))?;
            coat.is_paid = true;
            *self.takings += 2;
            Ok(coat.clone())
        }

        #[rpc(reply(ticket))]
        fn hand_in(&mut self, ctx: &Context<Self>, colour: String) -> String {
            let ticket = format!("{:x}", ctx.rng().random::<u128>());
            self.coats.insert(ticket.clone(), Coat { colour, is_paid: false });
            self.deadlines.after(ctx, ticket.clone(), WEEK);
            ticket
        }
    }
}

/// The service with its types, its event and one field renamed.
pub(super) mod renamed {
    use super::*;

    #[derive(Clone, PartialEq, Serialize, Deserialize)]
    struct Garment {
        colour: String,
        is_paid: bool,
    }

    #[derive(Default)]
    pub(in super::super) struct Wardrobe {
        coats: DurableMap<String, Garment>,
        deadlines: DurableTimers<String>,
        income: Durable<u64>,
    }

    #[maelstrom::node(atomic, durable(coats, deadlines(on_due = donate), income(rename = "takings")))]
    impl Wardrobe {
        #[rpc(reply(ticket))]
        fn hand_in(&mut self, ctx: &Context<Self>, colour: String) -> String {
            let ticket = format!("{:x}", ctx.rng().random::<u128>());
            self.coats.insert(ticket.clone(), Garment { colour, is_paid: false });
            self.deadlines.after(ctx, ticket.clone(), WEEK);
            ticket
        }

        #[rpc(reply(coat))]
        fn pay(&mut self, ticket: &str) -> Result<Garment> {
            let coat = self.coats.get_mut(ticket).ok_or(Error::key_does_not_exist("no such ticket"))?;
            coat.is_paid = true;
            *self.income += 2;
            Ok(coat.clone())
        }

        #[event]
        fn donate(&mut self, ticket: String) {
            self.coats.remove(&ticket);
        }
    }
}

/// The service with a new index, a new literal and a new handler.
pub(super) mod extended {
    use super::*;

    #[derive(Clone, PartialEq, Serialize, Deserialize)]
    struct Coat {
        colour: String,
        is_paid: bool,
    }

    impl Coat {
        #[allow(clippy::ptr_arg, reason = "an index gets the key as it is")]
        fn colours(_: &String, coat: &Self) -> Vec<String> {
            vec![coat.colour.clone()]
        }
    }

    #[derive(Default)]
    pub(in super::super) struct Cloakroom {
        coats: DurableMap<String, Coat>,
        deadlines: DurableTimers<String>,
        takings: Durable<u64>,
    }

    #[maelstrom::node(atomic, durable(coats(index(Coat::colours)), deadlines(on_due = give_away), takings))]
    impl Cloakroom {
        #[rpc(reply(ticket))]
        fn hand_in(&mut self, ctx: &Context<Self>, colour: String) -> String {
            let ticket = format!("{:x}", ctx.rng().random::<u128>());
            self.coats.insert(ticket.clone(), Coat { colour, is_paid: false });
            self.deadlines.after(ctx, ticket.clone(), WEEK);
            ticket
        }

        #[rpc(reply(coat))]
        fn pay(&mut self, ticket: &str) -> Result<Coat> {
            let coat = self.coats.get_mut(ticket).ok_or(Error::key_does_not_exist("no such ticket"))?;
            coat.is_paid = true;
            *self.takings += 2;
            Ok(coat.clone())
        }

        #[event]
        fn give_away(&mut self, ticket: String) {
            self.coats.remove(&ticket);
        }

        #[rpc(reply(count))]
        fn count_yellow(&self) -> usize {
            self.coats.values().filter(|coat| coat.colour == "yellow").count()
        }
    }
}
