//! An owner's handlers with `overrides = part`.

use std::time::Duration;

use maelstrom::{
    Context, Error, Handle, NodeId, Part, Result,
    driver_api::UnrunHandlers,
    testing::{TestNode, json},
};

#[derive(Default)]
struct Counter {
    total: u64,
    last_sender: Option<NodeId>,
}

#[maelstrom::node]
impl Counter {
    #[rpc(reply(total), alias = "increase")]
    fn add(&mut self, ctx: &Context<Self>, delta: u64) -> u64 {
        self.last_sender = Some(ctx.sender().clone());
        self.total += delta;
        self.total
    }

    #[rpc(reply(total))]
    fn read(&self) -> u64 {
        self.total
    }

    #[rpc(reply(total))]
    async fn settle(node: &Handle<Self>, ctx: &Context<Self>) -> u64 {
        ctx.sleep(Duration::from_millis(10)).await;
        node.with(|counter| counter.total)
    }

    /// Begins again.
    #[message]
    fn reset(&mut self) {
        self.total = 0;
    }
}

#[derive(Default)]
struct Votes {
    yes: Part<Counter>,
    no: Part<Counter>,
}

#[maelstrom::node(parts(yes: Counter, no: Counter as "no."))]
impl Votes {
    #[rpc(overrides = yes, reply(total), alias = "increase")]
    fn add(&self, ctx: &Context<Self>, delta: u64) -> Result<u64> {
        if delta > 1 {
            return Err(Error::abort("one vote each"));
        }
        Ok(self.yes.borrow_mut().add(&Part::ctx_for(&self.yes, ctx), delta))
    }

    #[rpc(overrides = no, reply(total))]
    async fn settle(node: &Handle<Self>) -> u64 {
        let (counter, ctx) = node.with(|votes| Part::detached(&votes.no));
        1_000 + Counter::settle(&counter, &ctx).await
    }

    #[message(overrides = no, name = "reset")]
    fn keep_votes(&self) {}
}

#[derive(Default)]
struct Secret {
    votes: Part<Votes>,
}

#[maelstrom::node(parts(votes: Votes as "votes."))]
impl Secret {
    #[rpc(overrides = votes, name = "no.read", reply = "read_ok", reply(total))]
    fn hide(&self) -> u64 {
        0
    }
}

#[test]
fn an_owner_wraps_a_message_and_passes_it_on() {
    let mut node = TestNode::<Votes>::new("n1", ["n1"]);

    let reply = node.start_request("c7", json!({"type": "add", "delta": 1}));
    assert_eq!(node.reply(reply).unwrap().unwrap(), json!({"type": "add_ok", "total": 1}));
    assert_eq!(node.state().yes.borrow().last_sender, Some("c7".into()));

    for kind in ["add", "increase"] {
        assert_eq!(node.request(json!({"type": kind, "delta": 2})).unwrap_err().text(), "one vote each");
    }
}

#[test]
fn the_client_of_the_part_reaches_the_owner_and_other_messages_the_part() {
    TestNode::<Votes>::new("n1", ["n1"]).run(async |votes| {
        assert_eq!(votes.no().add(5).await.unwrap(), 5);
        votes.no().reset();

        assert_eq!(votes.no().settle().await.unwrap(), 1_005);
        assert_eq!(votes.yes().settle().await.unwrap(), 0);
    });
}

#[test]
fn a_message_of_a_part_within_a_part_can_be_overridden() {
    TestNode::<Secret>::new("n1", ["n1"]).run(async |secret| {
        secret.votes().no().add(5).await.unwrap();
        secret.votes().yes().add(1).await.unwrap();

        assert_eq!(secret.votes().no().read().await.unwrap(), 0);
        assert_eq!(secret.votes().yes().read().await.unwrap(), 1);
    });
}

#[test]
fn a_search_does_not_wait_for_an_overridden_handler() {
    let handlers = UnrunHandlers::of::<Secret>().to_vec();
    let of_part = |part: &str| -> Vec<&str> {
        handlers
            .iter()
            .filter(|handler| handler.part == part)
            .filter_map(|handler| handler.method.as_deref())
            .collect()
    };

    assert_eq!(of_part("votes/yes"), ["read", "settle", "reset"]);
    assert_eq!(of_part("votes/no"), ["add"]);
}

#[test]
fn a_description_has_each_message_once() {
    let text = maelstrom::describe::<Votes>().to_string();

    assert_eq!(text.matches(r#"{"type": "add", "#).count(), 1);
    assert_eq!(text.matches(r#"{"type": "no.reset"}"#).count(), 1);
    assert!(text.contains("no.reset\n  Begins again.\n"), "{text}");
}
