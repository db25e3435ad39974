//! Tests that whatever JSON a handler sends, it arrives as data or fails that handler. No other request notices.

use std::time::Duration;

use maelstrom::{
    Context, Durable, DurableTimers, Handle, RawMessage, Result,
    rand::{RngExt, seq::IndexedRandom},
};
use maelstrom_replicated::__private::Limits;
use serde_json::{Value, json, value::RawValue};

use super::service::{Service, WORKER};
use crate::rig::keyed;

const PLAIN_TYPES: [&str; 5] = [r#""mail""#, r#""error""#, r#""watch_ok""#, r#""$once""#, "7"];
const RESERVED_TYPES: [&str; 5] = [
    r#""init""#,
    r#""$reliable""#,
    r#""\u0024reliable_ack""#,
    r#""$replicated.hello""#,
    r#""$replicated.status""#,
];
const PLAIN_FIELDS: [&str; 4] = ["text", "code", "dest", "body"];
const RESERVED_FIELDS: [&str; 4] = ["msg_id", "in_reply_to", r"in_reply_t\u006f", r"\ud800"];
const WAYS: [&str; 7] = ["send", "push", "timer", "task", "rpc", "keyed_rpc", "reply"];

#[derive(Default)]
struct Post {
    sent: Durable<usize>,
    is_closed: Durable<bool>,
    letters: DurableTimers<String>,
}

#[maelstrom::node(atomic, durable(sent, is_closed, letters(on_due = deliver)))]
impl Post {
    #[init]
    fn new(_limits: Limits) -> Self {
        Self::default()
    }

    #[rpc]
    async fn post(node: &Handle<Self>, ctx: &Context<Self>, way: String, letter: String) -> Result<()> {
        let payload = raw(&letter);
        if !["timer", "task"].contains(&&*way) {
            node.with(|post| *post.sent += 1);
        }

        match &*way {
            "send" => ctx.send(WORKER, payload),
            "push" => ctx.send(ctx.sender(), payload),
            "reply" => ctx.reply(payload),
            "rpc" => _ = ctx.rpc::<Value, _>(WORKER, payload).await?,
            "keyed_rpc" => _ = ctx.rpc::<Value, _>(WORKER, payload).at_most_once().await?,
            "timer" => node.with(|post| post.letters.after(ctx, letter, Duration::ZERO)),
            _ => drop(ctx.spawn(async |node, ctx| {
                node.with(|post| post.deliver(&ctx, letter));
                Ok(())
            })),
        }
        Ok(())
    }

    #[event]
    fn deliver(&mut self, ctx: &Context<Self>, letter: String) {
        *self.sent += 1;
        ctx.send(WORKER, raw(&letter));
    }

    #[rpc]
    fn close(&mut self) {
        *self.is_closed = true;
    }

    #[rpc(reply(sent))]
    async fn watch(node: &Handle<Self>) -> usize {
        node.until(Duration::from_secs(60), |post| *post.is_closed).await;
        node.with(|post| *post.sent)
    }
}

/// Replies by hand, to the node that a request names.
#[derive(Default)]
struct ByHand {}

#[maelstrom::node(atomic)]
impl ByHand {
    #[fallback]
    fn other(ctx: &Context<Self>, message: &RawMessage<'_>) -> Result<()> {
        for to in message.body.payload.field::<Vec<String>>("to")? {
            ctx.send(&*to, &json!({"type": "done", "to": to, "in_reply_to": message.body.msg_id}));
        }
        Ok(())
    }
}

#[derive(Default)]
struct NotAtomic {}

#[maelstrom::node]
impl NotAtomic {
    #[rpc]
    fn post(ctx: &Context<Self>, letter: &str) {
        ctx.send(WORKER, raw(letter));
    }
}

struct Letter {
    text: String,
    has_reserved_type: bool,
    has_reserved_field: bool,
}

impl Letter {
    /// A waiting request has the id `poll` at a bare node, and 1 at a replicated one.
    fn generate(rng: &mut impl RngExt, poll: u64) -> Self {
        let has_reserved_type = rng.random_ratio(1, 4);
        let has_reserved_field = rng.random_ratio(1, 3);

        let poll = poll.to_string();
        let values = ["1", &poll, "-1", "1.5", r#""a-17""#, r#"{"in_reply_to":1}"#];
        let kinds = if has_reserved_type { RESERVED_TYPES } else { PLAIN_TYPES };
        let names = if has_reserved_field { RESERVED_FIELDS } else { PLAIN_FIELDS };
        let [kind, name, value] = [&kinds[..], &names, &values].map(|choices| choices.choose(rng).unwrap());

        Self {
            text: format!("{{\"type\":{kind},\n\"{name}\":{value}}}"),
            has_reserved_type,
            has_reserved_field,
        }
    }
}

fn raw(text: &str) -> &RawValue {
    serde_json::from_str(text).unwrap()
}

#[test]
fn a_sent_value_arrives_as_it_is_or_fails_only_its_handler() {
    for mut service in Service::cases::<Post>(4) {
        let poll = service.send(json!({"type": "watch"}));
        let mut count = 0;

        for (key, way) in WAYS.repeat(10).into_iter().enumerate() {
            let Letter { text, has_reserved_type, has_reserved_field } =
                Letter::generate(&mut service.rng, poll);
            let request = json!({"type": "post", "way": way, "letter": text});
            let id = service.send(if key % 2 == 0 { request } else { keyed(&key.to_string(), request) });

            let mut sent = service.answer_with(|_| json!({}));
            let reply = service.rig.reply(id);
            let failures = std::mem::take(&mut service.rig.failures);

            // No runtime acts on the type of a reply, or on a type within `$once`.
            if has_reserved_field || has_reserved_type && !["reply", "keyed_rpc"].contains(&way) {
                assert!(sent.is_empty(), "{way} {text}");
                assert_eq!(reply["code"] == 13, !["timer", "task"].contains(&way), "{way} {text}");
                continue;
            }

            assert!(way == "reply" || reply["type"] == "post_ok", "{way} {text}: {reply}");
            let mut arrived = match way {
                "reply" => reply,
                "keyed_rpc" => sent[0]["request"].take(),
                _ => sent[0].take(),
            };
            arrived.as_object_mut().unwrap().retain(|name, _| !RESERVED_FIELDS.contains(&&**name));

            assert_eq!((arrived, failures), (text.parse().unwrap(), vec![]), "{way}");
            count += 1;
        }

        service.call(json!({"type": "close"}));
        assert_eq!(service.rig.reply(poll)["sent"], count);
    }
}

#[test]
fn no_sent_value_restarts_a_replicated_node_that_is_not_atomic() {
    let mut service = Service::new::<NotAtomic>(0, true);

    for _ in 0..50 {
        let Letter { text, has_reserved_type, has_reserved_field } = Letter::generate(&mut service.rng, 1);
        let refused = usize::from(has_reserved_type || has_reserved_field);

        assert_eq!(service.call(json!({"type": "post", "letter": text}))["type"], "post_ok", "{text}");
        assert_eq!(service.rig.failures.drain(..).count(), refused, "{text}");
        assert_eq!(service.rig.held.drain(..).count(), 1 - refused, "{text}");
    }
}

#[test]
fn a_handwritten_reply_answers_only_a_request_of_its_receiver() {
    for mut service in Service::cases::<ByHand>(1) {
        assert_eq!(service.call(json!({"type": "any", "to": [WORKER, "c1"]}))["to"], "c1");
    }
}
