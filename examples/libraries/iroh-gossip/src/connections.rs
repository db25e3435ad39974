//! Connections on ordered links, for a library that closes them and wants to know when the other end has.
//!
//! Two peers number the connections between them, and a message opens one if there is none. Whoever closes one tells the other
//! its number, behind all that it has sent. So if both close the same one, neither takes that for the end of the next. As in
//! the library's own network layer, a peer still receives what was under way when it closed.

use std::collections::BTreeMap;

/// The connection to each peer.
#[derive(Debug, Default)]
pub(crate) struct Connections(BTreeMap<u16, Connection>);

/// The open connection, or else the next.
#[derive(Debug, Default)]
pub(crate) struct Connection {
    number: u32,
    is_open: bool,
}

impl Connections {
    pub(crate) fn to(&mut self, peer: u16) -> &mut Connection {
        self.0.entry(peer).or_default()
    }
}

impl Connection {
    /// Returns the number for a message.
    pub(crate) fn send(&mut self) -> u32 {
        self.is_open = true;
        self.number
    }

    pub(crate) fn receive(&mut self, number: u32) {
        self.is_open |= number == self.number;
    }

    /// Returns the number to tell the peer, if it was open.
    pub(crate) fn close(&mut self) -> Option<u32> {
        let closed = self.is_open.then_some(self.number)?;
        *self = Self { number: closed + 1, is_open: false };
        Some(closed)
    }

    /// Notes that the peer has closed a connection, and returns whether that was still open here.
    pub(crate) fn closed_by_peer(&mut self, number: u32) -> bool {
        self.receive(number);
        number == self.number && self.close().is_some()
    }
}
