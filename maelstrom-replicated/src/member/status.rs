//! What a member says of itself: in its log, as a line for people, and as fields for its host and its operator.

use std::{collections::BTreeMap, fmt};

use serde::Serialize;

use super::Member;
use crate::raft::Role;

#[derive(Serialize)]
pub(super) struct Status {
    /// In snake case.
    role: String,
    term: u64,
    lag: u64,
    data_bytes: usize,
    /// Whether a request would go to a running instance now.
    has_leader: bool,
    /// Whether it can start the service on the present data. `None` until it has tried.
    is_fit: Option<bool>,
    cluster: Option<u64>,
    generation: u64,
    /// Whether its cluster was founded from a backup.
    is_restored: bool,
    /// The checksum of the backup that the cluster still waits for.
    awaited_backup: Option<String>,
    members: BTreeMap<String, Seat>,
}

#[derive(Serialize)]
struct Seat {
    is_voter: bool,
    /// The number of committed entries that it lacks. Only the leader knows it.
    lag: Option<u64>,
}

impl Member {
    pub(super) fn status(&self) -> Status {
        Status {
            role: self.role_name().replace(' ', "_"),
            term: self.raft.vote().term,
            lag: self.lag(),
            data_bytes: self.replica.data_bytes(),
            has_leader: self.address().is_some(),
            is_fit: self.is_tried.get().then(|| !self.is_unfit.get()),
            cluster: self.link.cluster().map(|cluster| cluster.id),
            generation: self.generation(),
            is_restored: self.bootstrap_backup().is_some(),
            awaited_backup: self.bootstrap_backup().filter(|_| self.is_restoring()).cloned(),
            members: self.seats(),
        }
    }

    /// Logs each change of the leader and of the members that this member learns of.
    pub(super) async fn log_changes(&self) {
        // A stored leader may be long gone.
        let mut last_leader = self.raft.leader();
        let mut last_members = self.raft.members();

        let log = || {
            let members = self.raft.members();

            // A joint configuration is only a step on the way.
            if members != last_members && members.voters.len() == 1 {
                self.node.log(format_args!("the members are now {members}"));
                last_members.clone_from(&members);
            }

            if let Some((id, term)) = self.raft.leader().filter(|leader| Some(*leader) != last_leader)
                && let Some(name) = members.names.get(&id)
            {
                self.node.log(format_args!("the leader of term {term} is {name}"));
                last_leader = Some((id, term));
            }
        };
        self.raft.observe_changes(log).await;
    }

    fn seats(&self) -> BTreeMap<String, Seat> {
        let members = self.raft.members();
        let mut seats = BTreeMap::new();

        for (id, name) in &members.names {
            let is_voter = members.voters.iter().any(|voters| voters.contains(id));
            let lag = self
                .raft
                .led_term()
                .map(|_| self.applied_index().saturating_sub(self.raft.matched(*id).unwrap_or(0)));

            // A new disk that is catching up counts, and not the lost one of the same name.
            if !is_voter || !seats.contains_key(name) {
                seats.insert(name.clone(), Seat { is_voter, lag });
            }
        }
        seats
    }

    fn role_name(&self) -> &'static str {
        match self.raft.role() {
            _ if self.link.cluster().is_none() => "new",
            _ if !self.is_wanted(self.node.id()) => "not a member",
            Role::Leader => "leader",
            Role::Follower => "follower",
            Role::Candidate => "candidate",
            Role::Learner => "joining",
            Role::Stopped => "stopped",
        }
    }
}

impl fmt::Display for Member {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if self.link.cluster().is_none() {
            return f.write_str("looking for its cluster");
        }
        write!(f, "{}, term {}, lag {}", self.role_name(), self.raft.vote().term, self.lag())?;

        if self.is_unfit.get() {
            f.write_str(", can't start the service")?;
        }
        self.engine().and_then(|engine| engine.status()).map_or(Ok(()), |status| write!(f, ": {status}"))
    }
}
