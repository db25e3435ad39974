//! Tests that `rename_all` spells the fields of messages as serde spells the fields of a struct.

use maelstrom::testing::json;

use crate::start;

macro_rules! cases {
    ($($test:ident: $case:literal,)+) => {$(
        #[test]
        fn $test() {
            #[derive(serde::Serialize)]
            #[serde(rename_all = $case)]
            struct Fields {
                item_name: u8,
                r#in: u8,
                x_2_y: u8,
            }

            #[derive(Default)]
            struct Mirror;

            #[maelstrom::node(rename_all = $case)]
            impl Mirror {
                #[rpc(reply(item_name, r#in, x_2_y))]
                fn send_back(item_name: u8, _in: u8, x_2_y: u8, #[field(rename = "own_name")] own: u8) -> (u8, u8, u8) {
                    (item_name, own, x_2_y)
                }
            }

            let mut reply = json!(Fields { item_name: 1, r#in: 2, x_2_y: 3 });
            let mut request = reply.clone();
            request["type"] = "send_back".into();
            request["own_name"] = 2.into();
            reply["type"] = "send_back_ok".into();

            let mut node = start::<Mirror>();
            assert_eq!(node.request(request).unwrap(), reply);
            assert_eq!(node.run(async |mirror| mirror.send_back(1, 0, 3, 2).await).unwrap(), (1, 2, 3));
        }
    )+};
}

cases! {
    camel: "camelCase",
    pascal: "PascalCase",
    kebab: "kebab-case",
    snake: "snake_case",
    lower: "lowercase",
    upper: "UPPERCASE",
    screaming_snake: "SCREAMING_SNAKE_CASE",
    screaming_kebab: "SCREAMING-KEBAB-CASE",
}

#[maelstrom::protocol(rename_all = "camelCase")]
trait Orders {
    #[rpc(reply(order_id))]
    fn place_order(&self, item_id: u64) -> u64;
}

#[derive(Default)]
struct Shop;

#[maelstrom::node(protocols(Orders))]
impl Shop {}

#[maelstrom::handlers]
impl Orders for Shop {
    fn place_order(&self, item_id: u64) -> u64 {
        item_id + 1
    }
}

#[test]
fn a_protocol_names_the_fields_of_its_implementations() {
    let reply = start::<Shop>().request(json!({"type": "place_order", "itemId": 1})).unwrap();

    assert_eq!(reply, json!({"type": "place_order_ok", "orderId": 2}));
}
