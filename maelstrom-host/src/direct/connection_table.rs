//! Limits the connections of a host. At a limit, the peer with the most connections loses one, so that no
//! peer can lock out another.

use std::{
    cmp::Reverse,
    collections::{BTreeMap, HashMap},
    net::IpAddr,
    sync::Arc,
};

use maelstrom::{Error, Result};
use tokio::sync::oneshot;

use super::{
    backpressure::Backlog,
    certificate::{Certificate, Holder, Role},
    connection::Sender,
    handshake::Purpose,
};

const MAX_HANDSHAKES: usize = 256;
const MAX_CLIENTS: usize = 1_024;
/// The maximum number of connections from one member or operator.
const MAX_PER_HOLDER: usize = 32;
/// The maximum number of sockets that a host needs in a cluster of the usual size.
pub(crate) const MAX_FILES: usize = MAX_HANDSHAKES + MAX_CLIENTS + 8 * MAX_PER_HOLDER;
/// The memory limit for the unfinished requests and unread replies of all clients together.
const MAX_BYTES_OF_CLIENTS: usize = 256 << 20;

/// The handshakes under way, oldest first. Dropping a sender ends one.
#[derive(Default)]
pub(super) struct Handshakes(Vec<(IpAddr, oneshot::Sender<()>)>);

/// The open connections, by their numbers.
#[derive(Default)]
pub(super) struct ConnectionTable(pub(super) HashMap<u64, Accepted>);

pub(super) struct Accepted {
    pub(super) sender: Arc<Sender>,
    pub(super) purpose: Purpose,
    /// The peer's certificate. `None` for a connection within this process.
    pub(super) peer: Option<Certificate>,
    /// Ends the connection.
    pub(super) eviction: oneshot::Sender<Error>,
}

impl Handshakes {
    /// Registers a handshake. If there are too many, it evicts the oldest one of the address that has the most. Returns a receiver
    /// that completes when the new handshake is evicted in turn.
    pub(super) fn begin(&mut self, ip: IpAddr) -> oneshot::Receiver<()> {
        self.0.retain(|(_, notice)| !notice.is_closed());

        if self.0.len() >= MAX_HANDSHAKES {
            let positions = largest_group(self.0.iter().map(|(ip, _)| *ip).zip(0_usize..));
            self.0.remove(positions[0]);
        }

        let (notice, displaced) = oneshot::channel();
        self.0.push((ip, notice));
        displaced
    }
}

impl ConnectionTable {
    pub(super) fn peers(&self) -> impl Iterator<Item = &Certificate> {
        self.0.values().filter_map(|accepted| accepted.peer.as_ref())
    }

    /// Frees a slot for another connection of this holder, or fails.
    pub(super) fn make_for(&mut self, holder: &Holder) -> Result<()> {
        let own = self.peers().filter(|peer| peer.holder == *holder).count();
        let full = |limit: usize| {
            Error::temporarily_unavailable(format_args!(
                "all {limit} connections that {holder} could use are taken"
            ))
        };

        if holder.role != Role::Client {
            return if own < MAX_PER_HOLDER { Ok(()) } else { Err(full(MAX_PER_HOLDER)) };
        }
        if self.clients().count() < MAX_CLIENTS {
            return Ok(());
        }

        // With a difference of one, two holders would displace each other for ever.
        let numbers = largest_group(self.clients().map(|(number, name)| (name, number)));
        if numbers.len() <= own + 1 {
            return Err(full(MAX_CLIENTS));
        }

        self.evict(numbers[0], &format!("all {MAX_CLIENTS} connections for clients are taken"));
        Ok(())
    }

    pub(super) fn backlog(&self) -> Backlog {
        let mut backlog = Backlog::default();

        for (_, accepted) in self.for_requests() {
            let total =
                if accepted.peer.is_some() { &mut backlog.remote_bytes } else { &mut backlog.own_bytes };
            *total += accepted.sender.unsent_bytes();
        }
        backlog
    }

    /// Closes the connections of clients and of other members' gateways that hold the most memory, until the rest is within the
    /// limit.
    pub(super) fn limit_memory(&mut self) {
        let remote = self.for_requests().filter(|(_, accepted)| accepted.peer.is_some());
        let mut sizes: Vec<_> =
            remote.map(|(number, accepted)| (accepted.sender.held_bytes(), *number)).collect();
        sizes.sort_unstable();

        let mut total = 0;
        for (bytes, number) in sizes {
            total += bytes;

            if total > MAX_BYTES_OF_CLIENTS {
                let limit = MAX_BYTES_OF_CLIENTS >> 20;
                self.evict(
                    number,
                    &format!("clients have over {limit} MiB of unfinished requests and unread replies"),
                );
            }
        }
    }

    fn for_requests(&self) -> impl Iterator<Item = (&u64, &Accepted)> {
        self.0.iter().filter(|(_, accepted)| accepted.purpose == Purpose::Requests)
    }

    /// Returns the number and the holder's name of each client's connection.
    fn clients(&self) -> impl Iterator<Item = (u64, &str)> {
        self.0.iter().filter_map(|(number, accepted)| {
            let holder = &accepted.peer.as_ref()?.holder;
            (holder.role == Role::Client).then_some((*number, holder.name.as_str()))
        })
    }

    fn evict(&mut self, number: u64, shortage: &str) {
        if let Some(accepted) = self.0.remove(&number) {
            accepted.eviction.send(Error::abort(format_args!("{shortage}, and it has most"))).ok();
        }
    }
}

/// Returns the values of the most frequent key, in their order. Among equals, the group with the least first value wins.
fn largest_group<K: Ord, V: Copy + Ord>(pairs: impl Iterator<Item = (K, V)>) -> Vec<V> {
    let mut groups = BTreeMap::<K, Vec<V>>::new();

    for (key, value) in pairs {
        groups.entry(key).or_default().push(value);
    }
    groups.into_values().max_by_key(|group| (group.len(), Reverse(group[0]))).unwrap_or_default()
}

#[cfg(test)]
mod tests {
    use tokio::sync::oneshot::error::TryRecvError;

    use super::*;

    #[test]
    fn a_flood_of_handshakes_ends_only_those_of_its_own_addresses() {
        let mut rng = fastrand::Rng::with_seed(1);
        let mut handshakes = Handshakes::default();

        let mut slow = handshakes.begin([127, 0, 0, 1].into());
        let mut flood: Vec<_> =
            (0..1_000).map(|_| handshakes.begin([127, 0, 1, rng.u8(..100)].into())).collect();
        flood.retain_mut(|notice| notice.try_recv() == Err(TryRecvError::Empty));

        assert_eq!(slow.try_recv(), Err(TryRecvError::Empty));
        assert_eq!(flood.len(), MAX_HANDSHAKES - 1);
    }
}
