//! The protocols, one in each file. A node gets its mistake as its configuration, and is right without one.

mod bank;
mod collector;
mod declared_set;
pub(crate) mod depot;
mod election;
mod gossip;
mod lease;
mod ledger;
mod locks;
mod memory_set;
mod migration;
mod payments;
mod proxy;
mod quorum;
mod seats;
mod stamps;
mod store;
mod tally;
pub(crate) mod till;
mod versions;
mod weighted;
mod worker;

use crate::verdicts::protocol::Planted;

pub(crate) fn all() -> impl Iterator<Item = &'static Planted> {
    let of_each_protocol = [
        bank::PLANTED,
        collector::PLANTED,
        declared_set::PLANTED,
        depot::PLANTED,
        election::PLANTED,
        gossip::PLANTED,
        lease::PLANTED,
        ledger::PLANTED,
        locks::PLANTED,
        memory_set::PLANTED,
        migration::PLANTED,
        payments::PLANTED,
        proxy::PLANTED,
        quorum::PLANTED,
        seats::PLANTED,
        stamps::PLANTED,
        store::PLANTED,
        tally::PLANTED,
        till::PLANTED,
        versions::PLANTED,
        weighted::PLANTED,
        worker::PLANTED,
    ];
    of_each_protocol.into_iter().flatten()
}
