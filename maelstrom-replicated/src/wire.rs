//! The wire format of the messages between members.
//!
//! ```text
//! {"type":"$replicated.vote","version":1,"route":{"cluster":9,"from":4,"to":7},"content":{…},"msg_id":3}
//! {"type":"$replicated.ok","version":1,"content":{…},"in_reply_to":3}
//! ```
//!
//! Members upgrade one by one, so each new field is optional.

use std::{collections::BTreeSet, time::Duration};

use maelstrom::{NodeId, driver_api::wrapper::Versions};
use serde::{Deserialize, Serialize};

use crate::format::{
    Cluster, Entry, Header, History, InstanceId, LogId, Marks, MemberId, Members, Raw, Vote,
};

/// The protocol revision, which counts the releases that have added message types. A member is sent only the types that its
/// [`Report::revision`] supports.
pub(crate) const REVISION: u32 = 1;
/// The revision of the last release. A member with a lower one is [too old](maelstrom_admin::TooOld).
pub(crate) const MIN_REVISION: u32 = 1;

pub(crate) const OK: &str = "$replicated.ok";

/// A [`Hello`], answered with the receiver's. It alone has no [`Route`].
pub(crate) const HELLO: &str = "$replicated.hello";
/// An [`Append`], answered with [`Appended`].
pub(crate) const APPEND: &str = "$replicated.append";
/// A [`VoteRequest`], answered with a [`VoteResponse`].
pub(crate) const VOTE: &str = "$replicated.vote";
/// Raft's pre-vote: asks whether the receiver would grant a [`VOTE`], and has the same types.
pub(crate) const PRE_VOTE: &str = "$replicated.pre_vote";
/// Asks for any answer. On the wire it is a pre-vote without a candidate, which changes nothing.
pub(crate) const PING: &str = PRE_VOTE;
/// A [`PING`] with the sender's [`Report`], answered with the receiver's vote, the end of its log and its report.
pub(crate) const REPORT: &str = PRE_VOTE;
/// A [`Chunk`], answered with `null`.
pub(crate) const CHUNK: &str = "$replicated.chunk";
/// An [`Install`], answered with the receiver's [`Vote`].
pub(crate) const INSTALL: &str = "$replicated.install";
/// A [`FetchEntries`], answered with [`Entries`].
pub(crate) const FETCH_ENTRIES: &str = "$replicated.fetch_entries";
/// A number of bytes, answered with a [`Measurement`].
pub(crate) const MEASURE: &str = "$replicated.measure";
/// A [`Handover`], one-way.
pub(crate) const HANDOVER: &str = "$replicated.handover";
/// A [`Packet`], one-way.
pub(crate) const REQUESTS: &str = "$replicated.requests";
/// A list of [`Reply`], one-way.
pub(crate) const REPLIES: &str = "$replicated.replies";

#[derive(Serialize)]
pub(crate) struct Envelope<C> {
    #[serde(rename = "type")]
    pub(crate) kind: &'static str,
    pub(crate) version: u64,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) route: Option<Route>,
    /// The sender's [slowdown](crate::slowdown), unless it is 1.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) slowdown: Option<u32>,
    pub(crate) content: C,
}

#[derive(Clone, Copy, Serialize, Deserialize)]
pub(crate) struct Route {
    pub(crate) cluster: u64,
    pub(crate) from: MemberId,
    pub(crate) to: MemberId,
}

/// A discovery message: a node's identity, and the nodes that it knows.
#[derive(Clone, Serialize, Deserialize)]
pub(crate) struct Hello {
    pub(crate) id: MemberId,
    pub(crate) cluster: Option<Cluster>,
    /// The members of the sender's cluster or, if it has no cluster yet, the nodes with which it would bootstrap one.
    pub(crate) names: BTreeSet<NodeId>,
}

#[derive(Serialize, Deserialize)]
pub(crate) struct Append {
    pub(crate) vote: Vote,
    pub(crate) previous: Option<LogId>,
    pub(crate) entries: Vec<Entry>,
    pub(crate) committed: Option<LogId>,
    /// The marks of the members. Empty unless the leader has new ones.
    #[serde(default, skip_serializing_if = "Marks::is_empty")]
    pub(crate) marks: Marks,
}

#[derive(Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(crate) enum Appended {
    Until(Option<LogId>),
    /// The follower's log does not match. The reply has some positions of that log.
    Conflict {
        at: LogId,
        samples: Option<Vec<LogId>>,
    },
    HigherVote(Vote),
}

/// A request for a vote or a pre-vote. The default names no candidate, and is the content of a [`PING`].
#[derive(Default, Serialize, Deserialize)]
pub(crate) struct VoteRequest {
    pub(crate) vote: Vote,
    pub(crate) last: Option<LogId>,
    /// The leader that has asked for this election.
    pub(crate) handover: Option<Vote>,
    /// The sender's report. A pre-vote with a report gets one in its response.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) report: Option<Report>,
}

/// A ping that is padded to a given size. The receiver ignores the padding.
#[derive(Serialize)]
pub(crate) struct PaddedPing<'p> {
    #[serde(flatten)]
    pub(crate) request: VoteRequest,
    pub(crate) padding: &'p str,
}

#[derive(Serialize, Deserialize)]
pub(crate) struct VoteResponse {
    pub(crate) vote: Vote,
    pub(crate) is_granted: bool,
    pub(crate) last: Option<LogId>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) report: Option<Report>,
}

/// A member's report on its state, which lets the receiver detect an old disk or a different history.
#[derive(Serialize, Deserialize)]
pub(crate) struct Report {
    pub(crate) marks: Marks,
    pub(crate) history: History,
    /// The latest members in the log. Only a response has them.
    pub(crate) members: Option<Members>,
    /// The sender's program. A candidate's request has none.
    pub(crate) program: Option<Program>,
    #[serde(default)]
    pub(crate) revision: u32,
    /// While the sender recovers, the number of its start.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) recovering_start: Option<u64>,
    /// In a response to such a member: as a leader, the sender has counted none of that member's acknowledgements beyond this entry,
    /// and will count none from an earlier start.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) counted_until: Option<LogId>,
    /// In a response: the sender has not heard lately from the leader in its vote.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub(crate) misses_leader: bool,
}

/// Asks for the next entries of the log that leads to `last`.
#[derive(Serialize, Deserialize)]
pub(crate) struct FetchEntries {
    /// Entry ids from the sender's log. The reply begins after the highest of them that the receiver has too.
    pub(crate) after: Vec<Option<LogId>>,
    pub(crate) last: LogId,
}

#[derive(Serialize, Deserialize)]
pub(crate) struct Entries {
    pub(crate) previous: Option<LogId>,
    pub(crate) entries: Vec<Entry>,
}

/// The service that a member would run as the leader.
#[derive(Clone, Default, Serialize, Deserialize)]
pub(crate) struct Program {
    pub(crate) versions: Versions,
    pub(crate) is_unfit: bool,
    #[serde(default)]
    pub(crate) is_stopping: bool,
    /// Whether the member's recovery is waiting, without a time limit, for members that don't answer.
    #[serde(default)]
    pub(crate) is_blocked: bool,
}

#[derive(Clone, Copy, Serialize, Deserialize)]
pub(crate) struct Measurement {
    /// The time that a member needs to sync a write, and then to hear from a majority. `None` if no majority answers it.
    pub(crate) commit_time: Option<Duration>,
}

/// Names the transfer of one snapshot. A later one is greater.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub(crate) struct Transfer {
    pub(crate) term: u64,
    pub(crate) leader: MemberId,
    pub(crate) ticket: Ticket,
}

#[derive(Serialize, Deserialize)]
pub(crate) struct Chunk {
    pub(crate) transfer: Transfer,
    pub(crate) number: u64,
    pub(crate) records: Raw,
}

#[derive(Serialize, Deserialize)]
pub(crate) struct Install {
    pub(crate) transfer: Transfer,
    pub(crate) chunks: u64,
    pub(crate) vote: Vote,
    pub(crate) header: Header,
}

#[derive(Serialize, Deserialize)]
pub(crate) struct Handover {
    pub(crate) vote: Vote,
    #[serde(rename = "heir")]
    pub(crate) transferee: MemberId,
    pub(crate) last: Option<LogId>,
}

/// The unique id of a forwarded request: the number of a member's start, and a count since then. It grows,
/// unless the disk is rolled back.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub(crate) struct Ticket(pub(crate) u64, pub(crate) u64);

/// Messages for one instance. They are sent once, so only the network can repeat them.
#[derive(Serialize, Deserialize)]
pub(crate) struct Packet {
    pub(crate) instance: InstanceId,
    pub(crate) number: Ticket,
    pub(crate) requests: Vec<Request>,
}

#[derive(Serialize, Deserialize)]
pub(crate) struct Request {
    /// `None` for a message without a `msg_id`.
    pub(crate) ticket: Option<Ticket>,
    /// Whether the message has a ticket although its handler is one-way, so that the only possible reply is an error.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub(crate) is_one_way: bool,
    pub(crate) sender: NodeId,
    pub(crate) payload: Raw,
}

#[derive(Serialize, Deserialize)]
pub(crate) struct Reply {
    pub(crate) ticket: Ticket,
    pub(crate) payload: Raw,
}

/// Returns the text of a payload that was read from JSON, or of an error.
pub(crate) fn payload(payload: &impl Serialize) -> Raw {
    Raw::of(payload).expect("it is JSON")
}
