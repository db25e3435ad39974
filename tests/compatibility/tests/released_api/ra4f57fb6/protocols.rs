//! The new options of protocols, and each way to use the trait with a protocol's methods.

use maelstrom::{NodeId, testing::TestNode};

use self::server::{KvClientMethods, Store, StoreClient};

mod server {
    #[maelstrom::protocol(peers_only)]
    #[derive(Clone)]
    pub trait Admin {
        #[rpc]
        fn reset(&self);
    }

    #[maelstrom::protocol]
    pub trait Kv {
        #[rpc(reply(value))]
        fn get(&self, key: u64) -> u64;
    }

    #[derive(Default)]
    pub struct Store;

    #[maelstrom::node(protocols(Admin, Kv))]
    impl Store {}

    #[maelstrom::handlers]
    impl Admin for Store {
        fn reset() {}
    }

    #[maelstrom::handlers]
    impl Kv for Store {
        fn get(key: u64) -> u64 {
            10 * key
        }
    }
}

fn only_kv<'c>(client: impl KvClientMethods<'c, NodeId>) -> impl KvClientMethods<'c, NodeId> {
    client
}

#[test]
fn the_client_of_a_node_has_the_methods_of_its_protocols() {
    let mut node = TestNode::<Store>::new("n1", ["n1"]);

    assert_eq!(node.run(async |store| store.get(1).await).unwrap(), 10);
    assert_eq!(node.run(async |store| StoreClient::get(&store, 2).await).unwrap(), 20);
    assert_eq!(node.run(async |store| KvClientMethods::get(&store, 3).await).unwrap(), 30);
    assert_eq!(node.run(async |store| only_kv(store).get(4).await).unwrap(), 40);
}
