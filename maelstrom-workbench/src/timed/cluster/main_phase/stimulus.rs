//! Converts a message to the event that the strategy of a search sees.

use crate::{
    base::journal::message_kind,
    harness::{
        network::{Address, InFlight, Network},
        reply::{ErrorClass, ErrorReply, body_of},
    },
    timed::{
        cluster::{clients::Clients, transport::Outgoing},
        strategy::Stimulus,
    },
};

/// Returns what a strategy is told of a message that is being sent, if anything.
pub(crate) fn on_send<'m>(
    message: &'m Outgoing,
    network: &Network,
    clients: &Clients<'_>,
) -> Option<Stimulus<'m>> {
    let [src, dest] = message.link;

    match (network.is_node(src), network.is_node(dest)) {
        (true, true) => Some(Stimulus::Message { node: src.0, peer: dest.0, line: &message.line }),
        (false, true) if network.is_client(src) => Some(Stimulus::Request { node: dest.0 }),
        (true, false) if network.is_client(dest) => on_reply(src.0, dest, &message.line, clients),
        _ => None,
    }
}

/// Returns what a strategy is told of a message that has arrived, if anything.
pub(crate) fn on_arrival<'m>(message: &'m InFlight, network: &Network) -> Option<Stimulus<'m>> {
    let is_between_nodes = network.is_node(message.src) && network.is_node(message.dest);
    is_between_nodes.then(|| Stimulus::Arrival {
        node: message.dest.0,
        peer: message.src.0,
        line: &message.line,
    })
}

fn on_reply(node: usize, client: Address, reply: &str, clients: &Clients<'_>) -> Option<Stimulus<'static>> {
    let worker = clients.waiting_worker(client)?;

    if message_kind(reply) != "error" {
        return Some(Stimulus::Success { node, is_write: !clients.is_reading(worker) });
    }

    let class = ErrorReply::of(&body_of(reply)?)?.class();
    (class == ErrorClass::Result).then_some(Stimulus::Denial { node })
}
