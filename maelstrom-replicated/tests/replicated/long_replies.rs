//! Tests that each request gets its reply or one error, however large the replies of its batch are.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use serde_json::json;

use crate::rig::{Rig, THREE};

#[derive(Default)]
struct Archive;

#[derive(Serialize, Deserialize)]
struct Wide {
    #[serde(flatten)]
    fields: BTreeMap<String, u8>,
}

#[maelstrom::node]
impl Archive {
    #[rpc(reply(text))]
    fn text(&self, bytes: usize) -> String {
        "x".repeat(bytes)
    }

    #[rpc]
    fn wide(&self, fields: usize) -> Wide {
        Wide { fields: (0..fields).map(|field| (field.to_string(), 0)).collect() }
    }

    /// All waiting calls are answered in one step.
    #[rpc(reply(text))]
    async fn text_later(ctx: &maelstrom::Context<Self>, bytes: usize) -> String {
        ctx.sleep(std::time::Duration::from_millis(10)).await;
        "x".repeat(bytes)
    }
}

#[test]
fn the_replies_of_one_step_reach_a_follower_in_messages_of_a_bounded_size() {
    const BYTES: usize = 200_000;

    let mut rig = Rig::new::<Archive>(&THREE);
    let [_, follower, _] = rig.roles();
    rig.holds = Box::new(|message| message.to_string().len() > 3 * BYTES);

    let calls = [(); 9].map(|()| rig.send("c1", follower, json!({"type": "text_later", "bytes": BYTES})));
    for call in calls {
        assert_eq!(rig.reply(call)["text"].as_str().map(str::len), Some(BYTES));
    }
    assert!(rig.held.is_empty());
}

#[test]
fn a_reply_with_too_many_fields_becomes_an_indefinite_error() {
    let mut rig = Rig::new::<Archive>(&THREE);
    let [leader, follower, _] = rig.roles();

    let reply = rig.call(follower, json!({"type": "wide", "fields": 1_000_001}));
    assert_eq!(reply["code"], 13);
    assert!(reply["text"].as_str().unwrap().contains("more than 1000000 fields"), "{reply}");

    assert_eq!(rig.call(follower, json!({"type": "text", "bytes": 1}))["text"], "x");
    assert_eq!(rig.roles::<3>()[0], leader);
}
