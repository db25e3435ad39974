//! Tests that a reliable message whose write is refused stops a node that is not `atomic` once, and then waits for another
//! program.

use std::{collections::BTreeMap, time::Duration};

use maelstrom::{
    Context, DurableMap, Node,
    rand::{RngExt, SeedableRng, rngs::ChaCha8Rng},
    storage::Snapshot,
};
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};

use crate::support::{Machine, disk};

macro_rules! release {
    ($node:ident, $account:ident { $($field:tt)* }) => {
        #[derive(Default, PartialEq, Serialize, Deserialize)]
        struct $account {
            cents: u64,
            $($field)*
        }

        #[derive(Default)]
        struct $node {
            accounts: DurableMap<u8, $account>,
        }

        #[maelstrom::node(not_atomic, durable(accounts))]
        impl $node {
            #[message(reliable)]
            fn credit(&mut self, account: u8) {
                self.accounts.entry(account).or_default().cents += 1;
            }

            #[message(reliable)]
            fn credit_in_task(ctx: &Context<Self>, account: u8) {
                ctx.spawn(async move |node, _| {
                    node.with(|bank| bank.credit(account));
                    Ok(())
                });
            }

            #[rpc]
            fn close(&mut self, account: u8) {
                self.accounts.remove(&account);
            }
        }
    };
}

release!(Old, OldAccount {});
release!(New, NewAccount { limit: Option<u64> });
release!(Newer, NewerAccount { limit: Option<u64>, owner: Option<String> });

/// The account that `Old` can't change.
const LIMITED: u8 = 0;

fn limited() -> Snapshot {
    disk(&json!([["put", format!("$map/\"accounts\"/{LIMITED}"), {"cents": 0, "limit": 7}]]).to_string())
}

fn credits(accounts: &[u8]) -> Vec<Value> {
    accounts.iter().map(|account| json!({"type": "credit", "account": account})).collect()
}

/// Sends the messages from the number `first` on, and returns the acknowledged number.
fn offer(machine: &mut Machine, first: usize, messages: &[Value]) -> Option<usize> {
    let body = json!({"type": "$reliable", "stream": 1, "first": first, "messages": messages[first..]});
    machine.engine.receive_str(Duration::ZERO, &json!({"src": "n2", "dest": "n1", "body": body}).to_string());

    machine.flush().pop().map(|answer| serde_json::from_value(answer["next"].clone()).unwrap())
}

fn has_stopped(machine: &Machine) -> bool {
    machine.engine.outcome().is_some()
}

fn cents(disk: &Snapshot) -> BTreeMap<u8, u64> {
    let machine = Machine::started::<New>(disk);
    let accounts = machine.node::<New>().accounts.iter().filter(|(_, account)| account.cents > 0);

    accounts.map(|(key, account)| (*key, account.cents)).collect()
}

/// Returns the disk after the first message has stopped `Old`.
fn stopped_by(messages: &[Value]) -> Snapshot {
    let mut machine = Machine::started::<Old>(&limited());

    assert_eq!((offer(&mut machine, 0, messages), has_stopped(&machine)), (None, true));
    machine.disk
}

fn takes_all<N: Node<Config = ()>>(disk: &Snapshot, messages: &[Value]) -> Snapshot {
    let mut machine = Machine::started::<N>(disk);

    assert_eq!(offer(&mut machine, 0, messages), Some(messages.len()));
    assert!(machine.disk.part("$reliable/held").is_empty());
    machine.disk
}

#[test]
fn only_the_refused_message_and_the_later_ones_wait() {
    let messages = credits(&[1, LIMITED, 2]);
    let mut disk = stopped_by(&messages);

    for _ in 0..3 {
        let mut machine = Machine::started::<Old>(&disk);
        assert_eq!([0, 1].map(|first| offer(&mut machine, first, &messages)), [Some(1), None]);
        assert!(!has_stopped(&machine));

        disk = machine.disk;
        assert_eq!(cents(&disk), [(1, 1)].into());
    }

    assert_eq!(cents(&takes_all::<New>(&disk, &messages)), [(LIMITED, 1), (1, 1), (2, 1)].into());
    assert_eq!(cents(&takes_all::<Newer>(&disk, &messages)), [(LIMITED, 1), (1, 1), (2, 1)].into());
}

#[test]
fn the_refused_write_of_a_task_holds_its_batch() {
    let messages = [json!({"type": "credit_in_task", "account": LIMITED}), credits(&[1]).remove(0)];
    let mut machine = Machine::started::<Old>(&stopped_by(&messages));

    assert_eq!((offer(&mut machine, 0, &messages), has_stopped(&machine)), (None, false));
    assert_eq!(cents(&takes_all::<New>(&machine.disk, &messages)), [(LIMITED, 1), (1, 1)].into());
}

#[test]
fn the_hold_ends_once_the_value_is_removed_or_the_message_is_cancelled() {
    let messages = credits(&[LIMITED, 1]);
    let disk = stopped_by(&messages);

    let mut machine = Machine::started::<Old>(&disk);
    machine.receive(json!({"type": "close", "account": LIMITED}));
    machine.flush();
    assert_eq!(cents(&takes_all::<Old>(&machine.disk, &messages)), [(LIMITED, 1), (1, 1)].into());

    let mut machine = Machine::started::<Old>(&disk);
    assert_eq!([0, 1].map(|first| offer(&mut machine, first, &messages)), [None, Some(2)]);
    assert!(machine.disk.part("$reliable/held").is_empty());
    assert_eq!(cents(&machine.disk), [(1, 1)].into());
}

#[test]
fn each_message_stops_the_node_at_most_once_and_is_applied_once() {
    for seed in 0..100 {
        let mut random = ChaCha8Rng::seed_from_u64(seed);
        let accounts: Vec<u8> = (0..12).map(|_| random.random_range(0..4)).collect();
        let messages = credits(&accounts);

        let mut machine = Machine::started::<Old>(&limited());
        let (mut first, mut stops) = (0, Vec::new());

        for sent in 1..=messages.len() {
            for _ in 0..random.random_range(0..3) {
                let refused = (first..sent).find(|number| accounts[*number] == LIMITED);
                first = offer(&mut machine, first, &messages[..sent]).unwrap_or(first);

                if has_stopped(&machine) {
                    assert!(!stops.contains(&refused.unwrap()), "seed {seed}");
                    stops.extend(refused);
                }
                if has_stopped(&machine) || random.random_bool(0.3) {
                    let start = if random.random_bool(0.2) {
                        Machine::started::<New>
                    } else {
                        Machine::started::<Old>
                    };
                    machine = start(&machine.disk);
                }

                assert_eq!(cents(&machine.disk).values().sum::<u64>(), first as u64, "seed {seed}");
            }
        }

        let mut expected = BTreeMap::new();
        for account in &accounts {
            *expected.entry(*account).or_default() += 1;
        }
        assert_eq!(cents(&takes_all::<New>(&machine.disk, &messages)), expected, "seed {seed}");
    }
}
