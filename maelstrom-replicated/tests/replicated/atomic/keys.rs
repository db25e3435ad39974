//! Tests that a key that its caller has chosen holds for the node's `idempotency_ttl`. The runtime's unit tests cover full
//! tables.

use std::{collections::BTreeMap, time::Duration};

use maelstrom::{Durable, rand::RngExt};
use maelstrom_replicated::{__private::Limits, Replicated};
use maelstrom_workbench::{Bounds, Simulation, nemesis::Nemesis};
use serde_json::{Value, json};

use super::service::Service;
use crate::rig::keyed;

const TTL: Duration = Duration::from_secs(300);

#[derive(Default)]
struct Bank {
    charges: Durable<u64>,
}

#[maelstrom::node(atomic, idempotency_ttl = TTL, durable(charges))]
impl Bank {
    #[init]
    fn new(_limits: Limits) -> Self {
        Self::default()
    }

    #[rpc(reply(receipt))]
    fn charge(&mut self) -> u64 {
        *self.charges += 1;
        *self.charges
    }
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
struct Till {
    charges: Durable<u64>,
}

#[maelstrom::node(atomic, idempotency_ttl = 7d, durable(charges))]
impl Till {
    #[rpc(reply(receipt))]
    fn charge(&mut self) -> u64 {
        *self.charges += 1;
        *self.charges
    }
}

#[test]
fn a_node_that_retains_keys_is_simulated_and_model_checked() {
    Simulation::<Replicated<Till>>::model::<Till>()
        .load(|till, _| till.charge().at_most_once().retries(3).into())
        .nodes(3)
        .nemesis(Nemesis::kills())
        .run()
        .assert_valid();

    Simulation::<Till>::model::<Till>()
        .load(|till, _| till.charge().at_most_once().retries(1).into())
        .nodes(1)
        .every_order(Bounds::default().operations(2).kills(1))
        .assert_valid();
}

#[test]
fn a_chosen_key_holds_for_its_time_across_restarts_and_then_expires() {
    for mut service in Service::cases::<Bank>(1) {
        let mut receipts = BTreeMap::<u32, (Value, Duration)>::new();

        for newest in 0..14 {
            for order in 0..=newest {
                let request = keyed(&format!("order-{order}"), json!({"type": "charge"}));
                let receipt = service.call(request)["receipt"].take();
                assert!(receipt.is_u64());

                let now = service.rig.now;
                let (first, since) = receipts.entry(order).or_insert((receipt.clone(), now));
                if receipt != *first {
                    assert!(now >= *since + TTL, "order {order} was charged at {since:?} and {now:?}");
                    receipts.insert(order, (receipt, now));
                }
            }

            if service.rng.random_ratio(1, 4) {
                service.restart::<Bank>();
            }
            service.rig.run(service.rng.random_range(25_000..35_000));
        }

        assert_ne!(receipts[&0].0, 1, "the first key has expired");
    }
}

#[derive(Default)]
struct StrictBank {
    charges: Durable<u64>,
}

#[maelstrom::node(atomic, idempotency_ttl = 7d, durable(charges))]
impl StrictBank {
    #[rpc]
    fn charge(&mut self, count: u64) -> maelstrom::Result<()> {
        Err(maelstrom::Error::malformed_request(format_args!("{count} is too much")))
    }
}

#[derive(Default)]
struct ClosedBank {
    charges: Durable<u64>,
}

#[maelstrom::node(atomic, idempotency_ttl = 7d, durable(charges))]
impl ClosedBank {
    #[rpc]
    fn knock() {}
}

#[test]
fn a_request_that_reached_no_handler_keeps_its_key_only_while_a_copy_could_arrive() {
    let unknown = keyed("unknown", json!({"type": "charge"}));
    let malformed = keyed("malformed", json!({"type": "charge", "count": "one"}));
    let refused = keyed("refused", json!({"type": "charge", "count": 1}));

    for mut service in Service::cases::<ClosedBank>(1) {
        assert_eq!(service.call(unknown.clone())["code"], 10);

        service.restart::<StrictBank>();
        assert_eq!(service.call(malformed.clone())["code"], 12);
        assert_eq!(service.call(refused.clone())["code"], 12);

        service.restart::<Till>();
        assert_eq!(service.call(unknown.clone())["code"], 10);
        assert_eq!(service.call(malformed.clone())["code"], 12);

        for other in 0..10 {
            service.rig.run(30_000);
            service.call(keyed(&format!("other-{other}"), json!({"type": "charge"})));
        }
        assert_eq!(service.call(unknown.clone())["receipt"], 11);
        assert_eq!(service.call(malformed.clone())["receipt"], 12);
        assert_eq!(service.call(refused.clone())["code"], 12);
    }
}
