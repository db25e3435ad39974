//! Draws of operations from a load or a workload. Each is searched by itself.

use crate::{
    checker::format::count,
    random::{Stream, Streams},
};

/// The number of times that operations are drawn, for each number of them.
const DRAWS: u64 = 100;
/// The number of clients that perform them.
const CLIENTS: usize = 2;

/// One draw, which decides which client asks which node for what.
#[derive(Clone, Copy)]
pub(crate) struct Draw {
    operations: usize,
    number: u64,
}

impl Draw {
    /// Returns all draws up to a number of operations, the smallest first.
    pub(crate) fn all(most: usize) -> impl Iterator<Item = Self> {
        (1..=most).flat_map(|operations| (0..DRAWS).map(move |number| Self { operations, number }))
    }

    /// Returns the draw that the [title](Self::title) of an order of events names, if it has one.
    pub(crate) fn of_order(order: &[&str]) -> Option<Self> {
        let title = order.iter().find(|line| !line.starts_with('#'))?;
        let (operations, number) = title.strip_prefix("the load has ")?.split_once(", of draw ")?;
        Some(Self { operations: operations.split(' ').next()?.parse().ok()?, number: number.parse().ok()? })
    }

    /// Returns the first line of its orders of events.
    pub(crate) fn title(self) -> String {
        format!("the load has {}, of draw {}", count(self.operations, "operation"), self.number)
    }

    /// Returns the nodes that each client asks, in turn.
    pub(crate) fn nodes_of_clients(self, nodes: usize) -> Vec<Vec<usize>> {
        let (mut random, mut clients) = (Streams::new(self.number).stream("load"), vec![Vec::new(); CLIENTS]);
        for _ in 0..self.operations {
            clients[random.index(CLIENTS)].push(random.index(nodes));
        }
        clients
    }

    /// Returns the stream from which a client draws its operations.
    pub(crate) fn stream(self, client: usize) -> Stream {
        Streams::new(self.number).stream(&format!("client.{client}"))
    }
}
