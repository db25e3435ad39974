//! Overrides that declare their fields differently from the part, and lose nothing.

use maelstrom::{Part, testing::TestNode};
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};

#[derive(Debug, Serialize, Deserialize)]
pub struct Order {
    order: u64,
    amount: u64,
}

mod at_most_nine {
    use serde::{Deserialize, Deserializer, Serializer, de::Error};

    pub fn serialize<S: Serializer>(amount: &u64, output: S) -> Result<S::Ok, S::Error> {
        output.serialize_u64(*amount)
    }

    pub fn deserialize<'d, D: Deserializer<'d>>(input: D) -> Result<u64, D::Error> {
        let amount = u64::deserialize(input)?;
        if amount <= 9 { Ok(amount) } else { Err(Error::custom("too many")) }
    }
}

#[derive(Default)]
struct Shop;

#[maelstrom::node]
impl Shop {
    #[rpc(reply(read))]
    fn without_reader(&self, #[field(deserialize_with = at_most_nine::deserialize)] amount: u64) -> u64 {
        0
    }

    #[rpc(reply(read))]
    fn without_encoding(&self, #[field(with = at_most_nine)] amount: u64) -> u64 {
        0
    }

    #[rpc(reply(read))]
    fn spelled_out(&self, #[field(flatten)] order: Order) -> u64 {
        0
    }

    #[rpc(reply(read))]
    fn gathered(&self, order: u64, amount: u64) -> u64 {
        0
    }

    #[rpc(reply(read))]
    fn alias_in_the_rest(&self, #[field(alias = "count")] amount: u64) -> u64 {
        0
    }

    #[rpc(reply(read))]
    fn namesake(&self, #[field(rename = "id")] order: u64, amount: u64) -> u64 {
        0
    }
}

#[derive(Default)]
struct Owner {
    shop: Part<Shop>,
}

#[maelstrom::node(parts(shop: Shop))]
impl Owner {
    #[rpc(overrides = shop, reply(read))]
    fn without_reader(&self, amount: u64) -> u64 {
        amount
    }

    #[rpc(overrides = shop, reply(read))]
    fn without_encoding(&self, amount: u64) -> u64 {
        amount
    }

    #[rpc(overrides = shop, reply(read))]
    fn spelled_out(&self, order: u64, amount: u64) -> u64 {
        order + amount
    }

    #[rpc(overrides = shop, reply(read))]
    fn gathered(&self, #[field(flatten)] order: Order) -> u64 {
        order.order + order.amount
    }

    #[rpc(overrides = shop, reply(read))]
    fn alias_in_the_rest(&self, amount: Option<u64>, #[field(flatten)] rest: Value) -> u64 {
        amount.or(rest["count"].as_u64()).unwrap()
    }

    #[rpc(overrides = shop, reply(read))]
    fn namesake(&self, #[field(rename = "amount")] order: u64) -> u64 {
        order
    }
}

#[test]
fn each_override_reads_what_callers_send() {
    let mut node = TestNode::<Owner>::new("n1", ["n1"]);

    for (request, read) in [
        (json!({"type": "without_reader", "amount": 12}), 12),
        (json!({"type": "without_encoding", "amount": 12}), 12),
        (json!({"type": "spelled_out", "order": 1, "amount": 2}), 3),
        (json!({"type": "gathered", "order": 1, "amount": 2}), 3),
        (json!({"type": "alias_in_the_rest", "count": 4}), 4),
        (json!({"type": "namesake", "id": 1, "amount": 2}), 2),
    ] {
        assert_eq!(node.request(request.clone()).unwrap()["read"], read, "{request}");
    }
}
