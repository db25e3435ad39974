//! The interface of a transport for an operator's commands, which have their own timeouts and retries.

use std::collections::BTreeMap;

use bytes::Bytes;
use futures_util::stream::LocalBoxStream;
use maelstrom::{Error, NodeId, Result};

use crate::rules::Trust;

pub trait OperatorTransport {
    /// What a command says while it waits for its connection.
    const UNCONNECTED: &str;

    /// Asks each host for its report, and returns the answers as JSON.
    async fn poll_status(&self) -> Result<LocalBoxStream<'static, Bytes>>;

    /// Sends an operation to the host of a node.
    async fn send(
        &self,
        node: &str,
        operation: &str,
        payload: Bytes,
    ) -> Result<LocalBoxStream<'static, Answer>>;

    /// Returns a number that changes whenever replies may have been lost, or `None` without a connection.
    fn session(&self) -> Option<u64>;

    /// Returns the likely reasons if no host answers.
    fn why_silent(&self) -> Error;

    /// If it connects to each member itself, returns what is wrong with each of those links.
    fn links(&self) -> Option<BTreeMap<NodeId, Option<String>>> {
        None
    }

    /// Returns the certificate authorities that the operator trusts, if it has a credentials folder.
    fn trust(&self) -> Option<Trust> {
        None
    }

    /// Returns the number of connections that may lead to different hosts.
    fn ways(&self) -> usize;

    /// Ends the session, and begins a new one on the next of the possible connections.
    async fn reconnect(&self);
}

pub enum Answer {
    Reply(Bytes),
    /// More of a long reply has arrived.
    Progress,
    /// No host runs the node.
    NoHost,
    Failure(Error),
}
