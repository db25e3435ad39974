//! A node whose handlers are in several modules.

#![deny(warnings, missing_docs, unreachable_pub, missing_debug_implementations)]
#![forbid(unreachable_patterns, unused_variables)]

use std::{cell::Cell, collections::BTreeMap};

use maelstrom::{Context, testing::TestNode};

/// The node.
#[derive(Debug, Default)]
pub struct Bank {
    accounts: BTreeMap<String, u64>,
    days: u64,
}

#[maelstrom::node(handlers(transfers, calendar::days))]
impl Bank {
    #[rpc]
    fn open(&mut self, ctx: &Context<Self>, account: String, amount: u64) {
        ctx.peer("n2").transfers().deposit(&account, amount);
        self.accounts.insert(account, amount);
    }
}

mod transfers {
    use maelstrom::{Context, Error, Result};

    use super::Bank;

    #[maelstrom::handlers]
    impl Bank {
        #[rpc(reply(balance))]
        fn withdraw(&mut self, account: &str, amount: u64) -> Result<u64> {
            let balance = self.accounts.get_mut(account);
            let balance = balance.ok_or_else(|| Error::key_does_not_exist("no such account"))?;
            *balance = balance.checked_sub(amount).ok_or_else(|| Error::precondition_failed("not enough"))?;
            Ok(*balance)
        }

        #[message]
        fn deposit(&mut self, ctx: &Context<Self>, account: &str, amount: u64) {
            *self.accounts.entry(account.to_owned()).or_default() += amount;
            ctx.peer("n2").transfers().deposit("none", 0);
        }
    }
}

mod calendar {
    /// A module in a module.
    pub(super) mod days {
        use super::super::Bank;

        #[maelstrom::handlers]
        impl Bank {
            #[every(1440min)]
            fn next_day(&mut self) {
                self.days += 1;
            }

            #[event]
            #[allow(non_snake_case)]
            fn audit(&mut self, dayCount: u64) {
                self.days = dayCount;
            }
        }
    }
}

/// A node whose `async` handlers are all in another module.
#[derive(Debug, Default)]
pub struct Poll {
    votes: Cell<u64>,
}

#[maelstrom::node(async, handlers(count))]
impl Poll {
    #[rpc(reply(votes))]
    fn vote(&self) -> u64 {
        self.votes.update(|votes| votes + 1);
        self.votes.get()
    }
}

mod count {
    use maelstrom::{Context, Result};

    use super::Poll;

    #[maelstrom::handlers]
    impl Poll {
        #[rpc(reply(sum))]
        async fn sum(&self, ctx: &Context<Self>) -> Result<u64> {
            Ok(self.votes.get() + ctx.peer("n2").vote().await?)
        }
    }
}

/// The node's enum has exactly the events of its modules.
pub fn name(event: &BankEvent) -> &'static str {
    const QUALIFIED: BankEvent = BankEvent::Days(calendar::days::BankEvent::NextDay);

    match (event, &QUALIFIED) {
        (BankEvent::NextDay, BankEvent::NextDay) => "next day",
        (BankEvent::Audit { .. }, _) | (_, BankEvent::Audit { .. }) => "audit",
    }
}

#[test]
fn handlers_in_other_modules_are_called() {
    use maelstrom::testing::json;

    let mut node = TestNode::<Bank>::new("n1", ["n1", "n2"]);
    node.request(json!({"type": "open", "account": "a", "amount": 5})).unwrap();
    node.send("n2", json!({"type": "deposit", "account": "a", "amount": 2}));
    let withdraw = json!({"type": "withdraw", "account": "a", "amount": 3});
    assert_eq!(node.request(&withdraw).unwrap()["balance"], 4);
    node.advance(std::time::Duration::from_secs(2 * 24 * 60 * 60));
    assert_eq!(node.state().days, 2);
    let sent: Vec<_> =
        node.sent().into_iter().map(|message| message.body.payload["amount"].clone()).collect();
    assert_eq!(sent, [5, 0]);
}

#[test]
fn async_handlers_can_all_be_in_another_module() {
    use maelstrom::testing::json;

    let mut node = TestNode::<Poll>::new("n1", ["n1", "n2"]);
    node.request(json!({"type": "vote"})).unwrap();
    let request = node.start_request("c1", json!({"type": "sum"}));
    let asked = node.sent().remove(0);
    node.answer(&asked, json!({"type": "vote_ok", "votes": 3}));
    assert_eq!(node.reply(request).unwrap().unwrap()["sum"], 4);
}
