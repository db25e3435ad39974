//! Reports a member's status: in its log, as a line for people, and as fields for its host and its operator.

use std::{collections::BTreeMap, fmt};

use maelstrom::NodeId;
use maelstrom_admin::{ELECTION_TIMEOUT_MS, Recovery, Role, Seat, Status, Votes};

use super::Member;
use crate::{
    format::MemberId,
    runtime::Entered,
    timing::{ABSENCE_TIMEOUT, ROUTINE_INTERVAL},
};

impl Member {
    pub(super) fn status(&self) -> Status {
        Status {
            role: self.role(),
            term: self.raft.vote().term,
            lag: self.lag(),
            data_bytes: self.replica.data_bytes() as u64,
            has_leader: self.address().is_some(),
            is_fit: self.is_fit(),
            cluster: self.link.cluster().map(|cluster| cluster.id),
            generation: self.generation(),
            is_restored: self.bootstrap_backup().is_some(),
            awaited_backup: self.bootstrap_backup().filter(|_| self.is_restoring()).cloned(),
            members: self.seats(),
            recovery: self.recovery(),
            election_timeout_ms: self.election_timeout_ms(),
            origin: self.link.cluster().and_then(|cluster| cluster.options.as_ref()?.known_origin()),
            program: self.service.program.clone(),
            data_version: self.replica.data_version(""),
            votes: Votes { own: self.link.id, voters: self.raft.members().voters },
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

    /// Logs when the timeouts have doubled, and when they are back to normal.
    pub(super) async fn log_slowdown(&self) {
        let normal = self.election_timeout_ms();
        let mut logged = normal;

        loop {
            self.node.sleep(ROUTINE_INTERVAL).await;

            match self.election_timeout_ms() {
                now if now >= 2 * logged => self.node.log(format_args!(
                    "a disk, a link or a handler is slow, so the election timeout is now {now} ms"
                )),
                now if now == normal && logged > normal => {
                    self.node.log(format_args!("the election timeout is {now} ms again"));
                }
                _ => continue,
            }
            logged = self.election_timeout_ms();
        }
    }

    fn election_timeout_ms(&self) -> u64 {
        ELECTION_TIMEOUT_MS * u64::from(self.clock.factor())
    }

    fn recovery(&self) -> Option<Recovery> {
        let recovery = self.disk.recovery.borrow();
        let recovery = recovery.as_ref().filter(|_| self.role() == Role::Recovering)?;
        let remaining = recovery.deadline.map(|deadline| deadline.saturating_sub(self.node.now()));

        Some(Recovery {
            awaited: recovery.awaited.clone(),
            remaining_ms: remaining.and_then(|time| time.as_millis().try_into().ok()),
            is_disk_old: recovery.is_disk_old,
        })
    }

    pub(super) fn seats(&self) -> BTreeMap<NodeId, Seat> {
        let members = self.raft.members();
        let mut seats = BTreeMap::new();

        for (id, name) in &members.names {
            let is_voter = self.has_vote(*id);
            let lag = self
                .raft
                .led_term()
                .map(|_| self.applied_index().saturating_sub(self.raft.matched(*id).unwrap_or(0)));

            // A new disk that is catching up counts, and not the lost one of the same name.
            if !is_voter || !seats.contains_key(name.as_str()) {
                seats.insert(name.into(), Seat { is_voter, lag });
            }
        }
        seats
    }

    /// Whether a member's vote is committed. Until then, the cluster may still depend on the disk that this member replaces.
    fn has_vote(&self, member: MemberId) -> bool {
        self.replica.header().members.voters.iter().all(|voters| voters.contains(&member))
            && self.raft.members().voters.iter().any(|voters| voters.contains(&member))
    }

    /// Whether this member's history differs from its leader's. If two histories conflict and no leader decides between them, the
    /// members on both sides count as diverged.
    pub(super) fn has_diverged(&self) -> bool {
        let is_contradicted = self.clock.is_recent(self.disk.last_contradiction.get(), ABSENCE_TIMEOUT);
        self.replica.has_diverged() || is_contradicted && self.has_had_no_leader_for(ABSENCE_TIMEOUT)
    }

    fn role(&self) -> Role {
        match self.raft.role() {
            _ if self.link.cluster().is_none() => Role::New,
            _ if self.has_diverged() => Role::Diverged,
            _ if !self.is_wanted(self.node.id()) => Role::NotAMember,
            _ if self.disk.is_recovering() => Role::Recovering,
            // A replaced disk that returns can lead, until it knows that its removal is committed.
            Role::Leader | Role::Follower if !self.has_vote(self.link.id) => Role::Joining,
            role => role,
        }
    }
}

impl fmt::Display for Member {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        // Raft's clock is read here, and anyone may ask between two steps.
        let _entered = Entered::new(&self.clock);

        if self.link.cluster().is_none() {
            return f.write_str("looking for its cluster");
        }
        write!(f, "{}, term {}, lag {}", self.role(), self.raft.vote().term, self.lag())?;

        if let Some(recovery) = self.recovery() {
            write!(f, ", {recovery}")?;
        }
        if self.is_unfit() {
            f.write_str(", can't start the service")?;
        }
        self.engine().and_then(|engine| engine.status()).map_or(Ok(()), |status| write!(f, ": {status}"))
    }
}
