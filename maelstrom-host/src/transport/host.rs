//! The interface of a transport for a host. Any message may be lost, but none may arrive twice or minutes
//! late.

use bytes::Bytes;
use maelstrom::{Error, NodeId, Result};

use crate::{
    host::Totals,
    rules::report::{Network, Report, Servers},
};

pub trait HostTransport {
    /// Waits for the next mail. Returns `None` if the transport has to be [reopened](Self::reopen). This is cancel safe.
    async fn next(&mut self, includes_clients: bool) -> Option<Mail>;

    /// Returns mail that has already come, if that is cheaper than [`next`](Self::next).
    fn waiting(&mut self, _includes_clients: bool) -> Option<Mail> {
        None
    }

    /// Does its own periodic work. The host calls it ten times a second.
    fn tick(&mut self);

    /// Drops its connections with all that waits in them, and connects again in the background.
    async fn reopen(&mut self) -> Result<()>;

    /// Refuses the requests that are still on their way, and waits a while for the sent messages to leave.
    async fn close(self);

    /// Whether the transport accepts further output of the node now. If not, the host leaves the output unread, and soon asks
    /// again.
    fn has_room(&mut self) -> bool {
        true
    }

    /// Whether it can send to nodes.
    fn is_up(&self) -> bool;

    /// Returns the state of its brokers, if it has several.
    fn servers(&self) -> Option<Servers> {
        None
    }

    /// Returns the state of its links, if it has no broker.
    fn network(&self) -> Option<Network> {
        None
    }

    /// Names the cluster's current voters. A transport with a list of addresses then refuses a new list that omits one.
    fn set_voters(&self, _voters: Vec<NodeId>) {}

    async fn send_to_node(&self, message: ToNode<'_>) -> Result<()>;

    /// Asks each host for its [report](FromMember::Report).
    async fn poll_status(&self) -> Result<()>;

    /// Sends the host's report, even if too many other messages wait.
    async fn answer_status_poll(&self, inbox: &str, report: Bytes) -> Result<()>;

    async fn reply_to_operator(&self, inbox: &str, body: Bytes) -> Result<()>;

    /// Begins or ceases to take the requests that are for any host.
    fn take_requests(&mut self, is_wanted: bool);

    fn takes_requests(&self) -> bool;

    /// Sends a reply to a client. `error` is the body's error, if it is one. A failure is indefinite, because the node may have
    /// handled the request.
    fn reply_to_client(&self, inbox: &str, body: &[u8], error: Option<&Error>) -> Result<()>;

    /// Returns a size beyond which no reply can reach a client. A node learns it at its start, and sends an error in place of such a reply.
    fn max_reply_bytes(&self) -> usize;

    /// Returns a number that changes whenever replies to clients may have been lost.
    fn session(&self) -> Option<u32>;

    /// Sends a probe message to this host, over the path that clients' requests take.
    fn send_probe(&mut self);

    /// Returns whether a probe has arrived since the last call.
    fn take_returned_probe(&mut self) -> bool;

    /// Returns what is known to keep clients out, and the next step.
    fn refusal(&self) -> Option<String>;
}

/// An incoming message, classified by the role of its sender, which the transport has verified. An `Err` stands for a message that
/// the transport has ignored.
pub enum Mail {
    Member(Result<FromMember>),
    Client(Result<FromClient>),
}

/// A message of another host, or of an operator.
pub enum FromMember {
    Line(Bytes),
    Operation {
        inbox: String,
        name: String,
        payload: Bytes,
    },
    StatusPoll {
        inbox: String,
    },
    /// What [`Report::read`] has made of an answer to a status poll.
    Report(Result<Box<Report>>),
    /// A line was dropped. If the notice has the line's [number](ToNode::number), the line has certainly reached nobody.
    NoReceiver {
        receiver: String,
        number: Option<u64>,
    },
}

pub enum FromClient {
    /// A client's request. A direct request names this host, and so arrives even if the host is not taking requests.
    Request {
        inbox: String,
        kind: String,
        payload: Bytes,
        is_direct: bool,
    },
    Discovery {
        inbox: String,
    },
    /// A tool asks about the host, in a format of the transport.
    Inquiry {
        inbox: String,
        answer: Describe,
    },
}

type Describe = Box<dyn FnOnce(&Report, &Totals) -> Option<String>>;

/// A line for another node.
pub struct ToNode<'m> {
    pub receiver: &'m str,
    pub line: Bytes,
    /// Asks for [`FromMember::NoReceiver`] if no host runs the receiver.
    pub number: Option<u64>,
    /// Whether the sender is a replicated member.
    pub is_replicated: bool,
}
