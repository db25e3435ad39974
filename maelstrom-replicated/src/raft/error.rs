//! The errors of Raft calls. They replace openraft's errors, whose texts can contain the system's time, which
//! a simulation must not see.

use std::fmt;

use openraft::errors::{
    ChangeMembershipError, ClientWriteError, Fatal, ForwardReason, ForwardToLeader, Infallible,
    InitializeError, LinearizableReadError, RaftError,
};

use super::Types;

pub(super) enum RaftFailure {
    NotLeader,
    TransferInProgress,
    /// The leader has changed after the entry was appended.
    LeadershipLost,
    NoQuorum,
    ChangeInProgress,
    InvalidMembers,
    AlreadyBootstrapped,
    /// [`Consensus::failure`](super::Consensus::failure) says why.
    Stopped,
}

impl fmt::Display for RaftFailure {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::NotLeader => "this member is not the leader",
            Self::TransferInProgress => "this member is handing its leadership over",
            Self::LeadershipLost => "the leader has changed, and the next one may still commit the entry",
            Self::NoQuorum => "no majority of the members answers the leader",
            Self::ChangeInProgress => "an earlier change of the members or the leader is not committed yet",
            Self::InvalidMembers => "Raft does not allow this change of the members",
            Self::AlreadyBootstrapped => "this member already has a log, or has voted",
            Self::Stopped => "Raft has stopped at this member: see its log",
        })
    }
}

impl<E: Into<Self>> From<RaftError<Types, E>> for RaftFailure {
    fn from(error: RaftError<Types, E>) -> Self {
        match error {
            RaftError::APIError(error) => error.into(),
            RaftError::Fatal(fatal) => fatal.into(),
        }
    }
}

impl From<Infallible> for RaftFailure {
    fn from(never: Infallible) -> Self {
        match never {}
    }
}

impl From<Fatal<Types>> for RaftFailure {
    fn from(_: Fatal<Types>) -> Self {
        Self::Stopped
    }
}

impl From<ForwardToLeader<Types>> for RaftFailure {
    fn from(error: ForwardToLeader<Types>) -> Self {
        match error.reason {
            ForwardReason::NotLeader => Self::NotLeader,
            ForwardReason::LeadershipTransfer => Self::TransferInProgress,
            ForwardReason::LeaseExpired => Self::NoQuorum,
        }
    }
}

impl From<ClientWriteError<Types>> for RaftFailure {
    fn from(error: ClientWriteError<Types>) -> Self {
        match error {
            ClientWriteError::ForwardToLeader(error) => error.into(),
            ClientWriteError::LogEntryDiscarded(_) => Self::LeadershipLost,
            ClientWriteError::PreconditionFailed(_)
            | ClientWriteError::ChangeMembershipError(
                ChangeMembershipError::InProgress(_) | ChangeMembershipError::UncommittedLeaderLog(_),
            ) => Self::ChangeInProgress,
            ClientWriteError::ChangeMembershipError(_) => Self::InvalidMembers,
        }
    }
}

impl From<LinearizableReadError<Types>> for RaftFailure {
    fn from(error: LinearizableReadError<Types>) -> Self {
        match error {
            LinearizableReadError::ForwardToLeader(error) => error.into(),
            LinearizableReadError::QuorumNotEnough(_) => Self::NoQuorum,
        }
    }
}

impl From<InitializeError<Types>> for RaftFailure {
    fn from(error: InitializeError<Types>) -> Self {
        match error {
            InitializeError::NotAllowed(_) => Self::AlreadyBootstrapped,
            InitializeError::NotInMembers(_) | InitializeError::InvalidMembership(_) => Self::InvalidMembers,
        }
    }
}
