//! The ports for HTTP and for metrics that `setup` and `set-addresses` give to members.
//!
//! The rule: a member keeps its port unless another member needs it on the same machine. Callers, installed
//! units and running containers rely on that port. A new member gets no port below those of the current
//! members, where another deployment may be.

use std::collections::BTreeMap;

use maelstrom::NodeId;

use crate::direct::members::{Address, Members};

/// The default metrics port of the first member. It is the port in the template of the systemd unit.
pub(super) const FIRST_METRICS_PORT: u16 = 9400;
const FIRST_HTTP_PORT: u16 = 8081;

pub(super) type Ports = BTreeMap<NodeId, u16>;

/// Returns a port for each member. `known` has the ports that members have had so far, and `former` their addresses.
pub(super) fn for_metrics(
    members: &Members,
    former: &Members,
    known: &Ports,
    has_own_network: bool,
) -> Ports {
    let is_free = |ports: &Ports, address: &Address, port: u16| {
        !on_machine_of(address, members).any(|(id, other)| ports.get(id) == Some(&port) || other.port == port)
    };

    // A host that has just left the list may still run, unless its address has passed to this member.
    let was_free = |address: &Address, port: u16| {
        !on_machine_of(address, former).any(|(id, other)| known.get(id) == Some(&port) && other != address)
    };

    // One machine may have several of the addresses, unless they have the same port. That is only a guess, so it moves no member's port.
    let may_be_taken = |ports: &Ports, address: &Address, port: u16| {
        let mut others = members.entries().iter().filter(|(_, other)| other.port != address.port);
        !has_own_network && others.any(|(id, other)| ports.get(id) == Some(&port) || other.port == port)
    };

    // A member that moves gives way to those on its new machine.
    let mut entries: Vec<_> = members.entries().iter().collect();
    entries.sort_by_key(|(id, address)| former.address_of(id).is_none_or(|old| old.host != address.host));

    let mut ports = Ports::new();
    for (id, address) in &entries {
        if let Some(port) = known.get(id).filter(|port| is_free(&ports, address, **port)) {
            ports.insert(id.clone(), *port);
        }
    }

    let first = former.ids().filter_map(|id| known.get(id).copied()).min().unwrap_or(FIRST_METRICS_PORT);

    entries.retain(|(id, _)| !ports.contains_key(id));
    for (id, address) in entries {
        let port = next_free(first, |port| {
            is_free(&ports, address, port) && was_free(address, port) && !may_be_taken(&ports, address, port)
        });
        ports.insert(id.clone(), port);
    }
    ports
}

/// Adds a port for each new member. Containers publish them on one machine. Former members keep theirs, since they may still run or come back.
///
/// `highest` is the highest port of the members that were listed so far. No new port is taken from `avoided`.
pub(super) fn add_for_http(
    ports: &mut Ports,
    members: &Members,
    has_own_network: bool,
    highest: Option<u16>,
    avoided: &[u16],
) {
    let is_listed = |port: u16| !has_own_network && members.addresses().any(|address| address.port == port);

    for id in members.ids() {
        if ports.get(id).is_none_or(|port| is_listed(*port)) {
            let port = next_free(highest.unwrap_or(FIRST_HTTP_PORT), |port| {
                !is_listed(port) && !avoided.contains(&port) && ports.values().all(|taken| *taken != port)
            });
            ports.insert(id.clone(), port);
        }
    }
}

/// Returns the members that are on the same machine as `address`. A member on loopback can be reached only from its own machine,
/// so all other members are there too.
fn on_machine_of<'m>(
    address: &'m Address,
    members: &'m Members,
) -> impl Iterator<Item = &'m (NodeId, Address)> {
    let is_there = move |other: &Address| {
        address.host == other.host || address.loopback().or(other.loopback()).is_some()
    };
    members.entries().iter().filter(move |(_, other)| is_there(other))
}

/// Returns the first free port from `first` upwards. Searches downwards only if the ports run out.
fn next_free(first: u16, is_free: impl Fn(u16) -> bool) -> u16 {
    (first..=u16::MAX)
        .chain((1..first).rev())
        .find(|port| is_free(*port))
        .expect("there are fewer members than ports")
}
