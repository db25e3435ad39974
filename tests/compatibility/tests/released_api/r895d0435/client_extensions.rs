//! Methods that a program adds to a node's client, under the name of a protocol's method.
//!
//! A call `client.get(…)` of such a method in a trait is ambiguous with `KvClientMethods`, which release a4f57fb6 implements for
//! the same type. These are the forms that compile with both releases.

use maelstrom::{NodeId, Result, testing::TestNode};

use self::server::{Store, StoreClient};

mod server {
    use super::*;

    #[maelstrom::protocol]
    pub trait Kv {
        #[rpc(reply(value))]
        fn get(&self, key: String) -> usize;

        #[rpc(reply(value))]
        fn has(&self, key: String) -> bool;
    }

    #[derive(Default)]
    pub struct Store;

    #[maelstrom::node(protocols(Kv))]
    impl Store {}

    #[maelstrom::handlers]
    impl Kv for Store {
        fn get(&self, key: String) -> usize {
            key.len()
        }

        fn has(&self, key: String) -> bool {
            key == "abc"
        }
    }

    impl StoreClient<'_, NodeId> {
        async fn has(&self, key: &str) -> Result<bool> {
            self.kv().has(key.to_owned()).await
        }
    }

    #[test]
    fn beside_the_protocol_a_method_is_inherent_or_called_through_its_trait() {
        let mut node = TestNode::<Store>::new("n1", ["n1"]);

        assert!(node.run(async |store| store.has("abc").await).unwrap());
        assert_eq!(node.run(async |store| Shortcuts::get(&store, "abc").await).unwrap(), 3);
    }
}

trait Shortcuts {
    async fn get(&self, key: &str) -> Result<usize>;
}

impl Shortcuts for StoreClient<'_, NodeId> {
    async fn get(&self, key: &str) -> Result<usize> {
        self.kv().get(key.to_owned()).await
    }
}

#[test]
fn in_another_module_the_method_of_a_trait_is_called() {
    let mut node = TestNode::<Store>::new("n1", ["n1"]);

    assert_eq!(node.run(async |store| store.get("abc").await).unwrap(), 3);
}
