//! `until` and `until_entry`, whose bound the generated file can't name.

use std::time::Duration;

use maelstrom::{
    DurableMap, Handle,
    testing::{TestNode, json},
};

const LIMIT: Duration = Duration::from_secs(5);

#[derive(Default)]
struct Board {
    posts: DurableMap<u8, String>,
}

#[maelstrom::node(atomic, durable(posts))]
impl Board {
    #[rpc]
    fn post(&mut self, id: u8) {
        self.posts.insert(id, String::new());
    }

    #[rpc(reply(is_there))]
    async fn watch_board(node: &Handle<Self>, id: u8) -> bool {
        node.until(LIMIT, move |board: &Self| board.posts.contains_key(&id)).await
    }

    #[rpc(reply(is_there))]
    async fn watch_post(node: &Handle<Self>, id: u8) -> bool {
        node.until_entry(LIMIT, |board| &board.posts, id, |post: Option<&String>| post.is_some()).await
    }
}

#[test]
fn a_wait_ends_with_its_condition_or_its_limit() {
    for kind in ["watch_board", "watch_post"] {
        let mut node = TestNode::<Board>::new("n1", ["n1"]);
        let [met, unmet] = [1, 2].map(|id| node.start_request("c2", json!({"type": kind, "id": id})));

        node.request(json!({"type": "post", "id": 1})).unwrap();
        assert_eq!(node.reply(met).unwrap().unwrap()["is_there"], true);

        node.advance(2 * LIMIT);
        assert_eq!(node.reply(unmet).unwrap().unwrap()["is_there"], false);
    }
}
