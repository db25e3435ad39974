//! Conversions between openraft's types and the types that this crate stores and sends.

use std::collections::BTreeMap;

use openraft::{
    BasicNode, EntryPayload, Membership, StoredMembership,
    impls::leader_id_adv::LeaderId,
    raft::{self, AppendEntriesRequest, AppendError, AppendResult, ConflictHint, TransferLeaderRequest},
    type_config::alias::{EntryOf, LogIdOf, SnapshotMetaOf, VoteOf},
};

use super::Types;
use crate::{
    format::{Content, Entry, Header, LogId, MemberId, Members, Vote},
    wire::{Append, Appended, Handover, VoteRequest, VoteResponse},
};

/// Like `From`, which can't be implemented between the types of two other crates.
pub(super) trait ConvertFrom<T> {
    fn convert_from(other: T) -> Self;
}

/// Like `Into`.
pub(super) trait Convert: Sized {
    fn convert<T: ConvertFrom<Self>>(self) -> T {
        T::convert_from(self)
    }
}

impl<T> Convert for T {}

impl ConvertFrom<LogIdOf<Types>> for LogId {
    fn convert_from(id: LogIdOf<Types>) -> Self {
        Self { term: id.leader_id.term, leader: id.leader_id.node_id, index: id.index }
    }
}

impl ConvertFrom<LogId> for LogIdOf<Types> {
    fn convert_from(LogId { term, leader, index }: LogId) -> Self {
        Self::new(LeaderId { term, node_id: leader }, index)
    }
}

impl From<VoteOf<Types>> for Vote {
    fn from(vote: VoteOf<Types>) -> Self {
        Self { term: vote.leader_id.term, leader: vote.leader_id.node_id, is_won: vote.committed }
    }
}

impl From<Vote> for VoteOf<Types> {
    fn from(Vote { term, leader, is_won }: Vote) -> Self {
        if is_won { Self::new_committed(term, leader) } else { Self::new(term, leader) }
    }
}

impl ConvertFrom<&Membership<MemberId, BasicNode>> for Members {
    fn convert_from(members: &Membership<MemberId, BasicNode>) -> Self {
        let names = members.nodes().map(|(id, node)| (*id, node.addr.clone())).collect();
        Self { voters: members.get_joint_config().clone(), names }
    }
}

impl ConvertFrom<Members> for Membership<MemberId, BasicNode> {
    fn convert_from(Members { voters, names }: Members) -> Self {
        let nodes: BTreeMap<_, _> = names.into_iter().map(|(id, name)| (id, BasicNode::new(name))).collect();
        Self::new(voters, nodes).expect("each voter has a name")
    }
}

impl ConvertFrom<EntryOf<Types>> for Entry {
    fn convert_from(entry: EntryOf<Types>) -> Self {
        let content = match entry.payload {
            EntryPayload::Blank => Content::Blank,
            EntryPayload::Normal(command) => Content::Command(command),
            EntryPayload::Membership(members) => Content::Members((&members).convert()),
        };
        Self { at: entry.log_id.convert(), content }
    }
}

impl ConvertFrom<Entry> for EntryOf<Types> {
    fn convert_from(entry: Entry) -> Self {
        let payload = match entry.content {
            Content::Blank => EntryPayload::Blank,
            Content::Command(command) => EntryPayload::Normal(command),
            Content::Members(members) => EntryPayload::Membership(members.convert()),
        };
        Self { log_id: entry.at.convert(), payload }
    }
}

impl ConvertFrom<&Header> for SnapshotMetaOf<Types> {
    fn convert_from(header: &Header) -> Self {
        let members =
            |since: LogId| StoredMembership::new(Some(since.convert()), header.members.clone().convert());

        Self {
            last_log_id: header.applied.map(Convert::convert),
            last_membership: header.members_since.map_or_default(members),
        }
    }
}

impl From<AppendEntriesRequest<Types>> for Append {
    fn from(request: AppendEntriesRequest<Types>) -> Self {
        Self {
            vote: request.vote.into(),
            previous: request.prev_log_id.map(Convert::convert),
            entries: convert_all(request.entries),
            committed: request.leader_commit.map(Convert::convert),
            marks: BTreeMap::new(),
        }
    }
}

impl From<Append> for AppendEntriesRequest<Types> {
    fn from(append: Append) -> Self {
        Self {
            vote: append.vote.into(),
            prev_log_id: append.previous.map(Convert::convert),
            entries: convert_all(append.entries),
            leader_commit: append.committed.map(Convert::convert),
        }
    }
}

impl From<AppendResult<Types>> for Appended {
    fn from(result: AppendResult<Types>) -> Self {
        match result {
            Ok(last) => Self::Until(last.map(Convert::convert)),
            Err(AppendError::HigherVote(vote)) => Self::HigherVote(vote.into()),
            Err(AppendError::Conflict { log_id, hint }) => {
                Self::Conflict { at: log_id.convert(), samples: hint.map(|hint| convert_all(hint.log_ids)) }
            }
        }
    }
}

impl From<Appended> for AppendResult<Types> {
    fn from(appended: Appended) -> Self {
        match appended {
            Appended::Until(last) => Ok(last.map(Convert::convert)),
            Appended::HigherVote(vote) => Err(AppendError::HigherVote(vote.into())),
            Appended::Conflict { at, samples } => Err(AppendError::Conflict {
                log_id: at.convert(),
                hint: samples.map(convert_all).map(ConflictHint::new),
            }),
        }
    }
}

impl From<raft::VoteRequest<Types>> for VoteRequest {
    fn from(request: raft::VoteRequest<Types>) -> Self {
        Self {
            vote: request.vote.into(),
            last: request.last_log_id.map(Convert::convert),
            handover: request.leadership_transfer_from.map(Into::into),
            report: None,
        }
    }
}

impl From<VoteRequest> for raft::VoteRequest<Types> {
    fn from(VoteRequest { vote, last, handover, .. }: VoteRequest) -> Self {
        Self {
            vote: vote.into(),
            last_log_id: last.map(Convert::convert),
            leadership_transfer_from: handover.map(Into::into),
        }
    }
}

impl From<raft::VoteResponse<Types>> for VoteResponse {
    fn from(response: raft::VoteResponse<Types>) -> Self {
        Self {
            vote: response.vote.into(),
            is_granted: response.vote_granted,
            last: response.last_log_id.map(Convert::convert),
            report: None,
        }
    }
}

impl From<VoteResponse> for raft::VoteResponse<Types> {
    fn from(VoteResponse { vote, is_granted, last, .. }: VoteResponse) -> Self {
        Self { vote: vote.into(), vote_granted: is_granted, last_log_id: last.map(Convert::convert) }
    }
}

impl From<TransferLeaderRequest<Types>> for Handover {
    fn from(request: TransferLeaderRequest<Types>) -> Self {
        Self {
            vote: (*request.from_leader()).into(),
            transferee: *request.to_node_id(),
            last: request.last_log_id().copied().map(Convert::convert),
        }
    }
}

impl From<Handover> for TransferLeaderRequest<Types> {
    fn from(Handover { vote, transferee, last }: Handover) -> Self {
        Self::new(vote.into(), transferee, last.map(Convert::convert))
    }
}

pub(super) fn convert_all<A, B: ConvertFrom<A>>(items: Vec<A>) -> Vec<B> {
    items.into_iter().map(Convert::convert).collect()
}
