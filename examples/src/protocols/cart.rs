//! Shopping carts that every node can change, also during a partition.

use maelstrom::{
    Gossip,
    gossip::{AwMap, Counter},
};

/// The number of each item.
pub type Cart = AwMap<String, Counter>;

/// A node of the shop.
#[derive(Debug, Default)]
pub struct Shop {
    /// The cart of each user.
    pub carts: Gossip<AwMap<u64, Cart>>,
}

#[maelstrom::node(gossip(carts(durable)))]
impl Shop {
    /// Puts one more of an item into a cart.
    #[rpc]
    fn add(&mut self, user: u64, item: String) {
        self.carts.entry(user).entry(item).add(1);
    }

    /// Returns a cart, as far as this node knows it.
    #[rpc(reply(cart))]
    fn read(&self, user: u64) -> Cart {
        self.carts.get(&user).cloned().unwrap_or_default()
    }

    /// Takes out what this node has seen, and returns it. The rest stays. Concurrent checkouts can return the same items.
    #[rpc(reply(cart))]
    fn checkout(&mut self, user: u64) -> Cart {
        let cart = self.read(user);
        self.carts.remove(&user);
        cart
    }
}
