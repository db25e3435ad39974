//! Between openraft's types and the forms in which we store and send them.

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

impl From<LogIdOf<Types>> for LogId {
    fn from(id: LogIdOf<Types>) -> Self {
        Self { term: id.leader_id.term, leader: id.leader_id.node_id, index: id.index }
    }
}

impl From<LogId> for LogIdOf<Types> {
    fn from(LogId { term, leader, index }: LogId) -> Self {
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

impl From<&Membership<MemberId, BasicNode>> for Members {
    fn from(members: &Membership<MemberId, BasicNode>) -> Self {
        let names = members.nodes().map(|(id, node)| (*id, node.addr.clone())).collect();
        Self { voters: members.get_joint_config().clone(), names }
    }
}

impl From<Members> for Membership<MemberId, BasicNode> {
    fn from(Members { voters, names }: Members) -> Self {
        let nodes: BTreeMap<_, _> = names.into_iter().map(|(id, name)| (id, BasicNode::new(name))).collect();
        Self::new(voters, nodes).expect("each voter has a name")
    }
}

impl From<EntryOf<Types>> for Entry {
    fn from(entry: EntryOf<Types>) -> Self {
        let content = match entry.payload {
            EntryPayload::Blank => Content::Blank,
            EntryPayload::Normal(command) => Content::Command(command),
            EntryPayload::Membership(members) => Content::Members((&members).into()),
        };
        Self { at: entry.log_id.into(), content }
    }
}

impl From<Entry> for EntryOf<Types> {
    fn from(entry: Entry) -> Self {
        let payload = match entry.content {
            Content::Blank => EntryPayload::Blank,
            Content::Command(command) => EntryPayload::Normal(command),
            Content::Members(members) => EntryPayload::Membership(members.into()),
        };
        Self { log_id: entry.at.into(), payload }
    }
}

impl From<&Header> for SnapshotMetaOf<Types> {
    fn from(header: &Header) -> Self {
        let members = |since: LogId| StoredMembership::new(Some(since.into()), header.members.clone().into());

        Self {
            last_log_id: header.applied.map(Into::into),
            last_membership: header.members_since.map(members).unwrap_or_default(),
        }
    }
}

impl From<AppendEntriesRequest<Types>> for Append {
    fn from(request: AppendEntriesRequest<Types>) -> Self {
        Self {
            vote: request.vote.into(),
            previous: request.prev_log_id.map(Into::into),
            entries: all_into(request.entries),
            committed: request.leader_commit.map(Into::into),
            marks: BTreeMap::new(),
        }
    }
}

impl From<Append> for AppendEntriesRequest<Types> {
    fn from(append: Append) -> Self {
        Self {
            vote: append.vote.into(),
            prev_log_id: append.previous.map(Into::into),
            entries: all_into(append.entries),
            leader_commit: append.committed.map(Into::into),
        }
    }
}

impl From<AppendResult<Types>> for Appended {
    fn from(result: AppendResult<Types>) -> Self {
        match result {
            Ok(last) => Self::Until(last.map(Into::into)),
            Err(AppendError::HigherVote(vote)) => Self::HigherVote(vote.into()),
            Err(AppendError::Conflict { log_id, hint }) => {
                Self::Conflict { at: log_id.into(), samples: hint.map(|hint| all_into(hint.log_ids)) }
            }
        }
    }
}

impl From<Appended> for AppendResult<Types> {
    fn from(appended: Appended) -> Self {
        match appended {
            Appended::Until(last) => Ok(last.map(Into::into)),
            Appended::HigherVote(vote) => Err(AppendError::HigherVote(vote.into())),
            Appended::Conflict { at, samples } => Err(AppendError::Conflict {
                log_id: at.into(),
                hint: samples.map(all_into).map(ConflictHint::new),
            }),
        }
    }
}

impl From<raft::VoteRequest<Types>> for VoteRequest {
    fn from(request: raft::VoteRequest<Types>) -> Self {
        Self {
            vote: request.vote.into(),
            last: request.last_log_id.map(Into::into),
            handover: request.leadership_transfer_from.map(Into::into),
            report: None,
        }
    }
}

impl From<VoteRequest> for raft::VoteRequest<Types> {
    fn from(VoteRequest { vote, last, handover, .. }: VoteRequest) -> Self {
        Self {
            vote: vote.into(),
            last_log_id: last.map(Into::into),
            leadership_transfer_from: handover.map(Into::into),
        }
    }
}

impl From<raft::VoteResponse<Types>> for VoteResponse {
    fn from(response: raft::VoteResponse<Types>) -> Self {
        Self {
            vote: response.vote.into(),
            is_granted: response.vote_granted,
            last: response.last_log_id.map(Into::into),
            report: None,
        }
    }
}

impl From<VoteResponse> for raft::VoteResponse<Types> {
    fn from(VoteResponse { vote, is_granted, last, .. }: VoteResponse) -> Self {
        Self { vote: vote.into(), vote_granted: is_granted, last_log_id: last.map(Into::into) }
    }
}

impl From<TransferLeaderRequest<Types>> for Handover {
    fn from(request: TransferLeaderRequest<Types>) -> Self {
        Self {
            vote: (*request.from_leader()).into(),
            transferee: *request.to_node_id(),
            last: request.last_log_id().copied().map(Into::into),
        }
    }
}

impl From<Handover> for TransferLeaderRequest<Types> {
    fn from(Handover { vote, transferee, last }: Handover) -> Self {
        Self::new(vote.into(), transferee, last.map(Into::into))
    }
}

pub(super) fn all_into<A: Into<B>, B>(items: Vec<A>) -> Vec<B> {
    items.into_iter().map(Into::into).collect()
}
