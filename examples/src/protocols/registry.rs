//! A service registry, in which an address expires unless its service renews it.

use std::time::Duration;

use maelstrom::{
    Context, Gossip,
    gossip::{AwMap, Register},
};

/// How long a heartbeat lasts. Clocks have to differ by much less.
pub const LEASE: Duration = Duration::from_secs(5);

/// A node of the registry.
#[derive(Debug, Default)]
pub struct Registry {
    /// The address of each service, stamped with the time of its last heartbeat.
    pub services: Gossip<AwMap<String, Register<String>>>,
}

#[maelstrom::node(gossip(services))]
impl Registry {
    /// Registers or renews a service. It writes the address each time, since only unseen writes survive a removal.
    #[rpc]
    fn heartbeat(&mut self, service: String, address: String) {
        self.services.entry(service).set(address);
    }

    /// Returns the address of a service.
    #[rpc(reply(address))]
    fn look_up(&self, service: &str) -> Option<String> {
        self.services.get(service)?.get().cloned()
    }

    /// A node that is cut off expires everything. That removes only the old heartbeats that it has seen.
    #[every(1s)]
    fn expire(&mut self, ctx: &Context<Self>) {
        let oldest = ctx.unix_time().saturating_sub(LEASE);
        self.services.retain(|_, address| address.stamp().is_some_and(|stamp| stamp.unix_time() >= oldest));
    }
}
