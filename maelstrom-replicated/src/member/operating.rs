//! Handles the requests of an operator. The crate's rustdoc lists them.
//!
//! A change of the members says what is wanted, and waits until the leader's [roster](super::roster) has got there.

use std::{collections::BTreeSet, rc::Rc};

use maelstrom::{Error, NodeId, Result};
use maelstrom_admin::{
    BeginBackup, BeginLocalBackup, Bootstrap, CheckData, Done, GetLastEntry, GetStatus, LastEntry,
    LoadBackup, Membership, Operation, ReadBackup, Request,
};

use super::Member;
use crate::{
    format::{Command, Raw},
    timing::{CALLER_TIMEOUT, JOIN_TIMEOUT, POLL_INTERVAL, REVIEW_INTERVAL},
    wire::payload,
};

impl Member {
    /// Performs an operator's request under a timeout, and returns the payload of the reply.
    pub(super) async fn operate(self: &Rc<Self>, operation: Operation) -> Result<Raw> {
        self.node.within(self.clock.stretch(CALLER_TIMEOUT), self.perform(operation)).await
    }

    async fn perform(self: &Rc<Self>, operation: Operation) -> Result<Raw> {
        match operation {
            Operation::GetStatus(_) => Ok(reply::<GetStatus>(self.status())),
            Operation::CheckData(_) => Ok(reply::<CheckData>(self.check_data().await)),
            Operation::Bootstrap(request) => {
                self.bootstrap_with(request.options).await?;
                Ok(reply::<Bootstrap>(Done {}))
            }
            Operation::ListMembers(request) => self.at_leader(&request, self.raft.confirm_leadership()).await,
            Operation::AddMember(request) => self.at_leader(&request, self.add_member(&request.node)).await,
            Operation::RemoveMember(request) => {
                self.at_leader(&request, self.remove_member(&request.node)).await
            }
            Operation::BeginBackup(_) => self.begin_backup().await.map(reply::<BeginBackup>),
            Operation::BeginLocalBackup(_) => self.begin_local_backup().await.map(reply::<BeginLocalBackup>),
            Operation::GetLastEntry(_) => {
                Ok(reply::<GetLastEntry>(LastEntry { at: self.replica.highest_log_id() }))
            }
            Operation::ReadBackup(request) => self.read_backup(request).map(reply::<ReadBackup>),
            Operation::LoadBackup(request) => {
                self.load_backup(request.chunk).await?;
                Ok(reply::<LoadBackup>(Done {}))
            }
        }
    }

    /// Does the work of a request if this member leads, and otherwise passes the request on.
    async fn at_leader<R: Request<Reply = Membership>>(
        &self,
        request: &R,
        work: impl Future<Output = Result<()>>,
    ) -> Result<Raw> {
        let (leader, _) =
            self.address().ok_or_else(|| Error::temporarily_unavailable(self.why_unavailable()))?;

        // A request can't loop, since each member passes it only to the leader of a later election.
        if leader.id != self.link.id {
            return self
                .node
                .rpc(leader.name, &request.payload())
                .timeout(self.clock.stretch(CALLER_TIMEOUT))
                .await
                .map(reply::<R>);
        }

        work.await?;
        Ok(reply::<R>(Membership {
            leader: leader.name,
            term: self.raft.vote().term,
            voters: self.voter_names(),
        }))
    }

    async fn add_member(self: &Rc<Self>, name: &NodeId) -> Result<()> {
        let role = self.node.id().role();
        if name.role() != role {
            return Err(Error::malformed_request(format_args!(
                "the name of a member is `{role}` and a number, not `{name}`"
            )));
        }

        let asked = Some(self.node.now());
        self.raft.write(Command::Admit(name.clone())).await?;

        while !self.seats().get(name).is_some_and(|seat| seat.is_voter) {
            if !self.clock.is_recent(asked, JOIN_TIMEOUT) {
                return Err(Error::timeout(format_args!(
                    "{name} has no vote yet: {}",
                    self.why_no_voter(name)
                )));
            }

            self.greet_briefly(name.clone()).await;
            self.node.sleep(REVIEW_INTERVAL).await;
        }
        Ok(())
    }

    fn why_no_voter(&self, name: &NodeId) -> &'static str {
        let members = self.raft.members();
        let disks: Vec<_> = members.names.iter().filter(|(_, its_name)| *its_name == name.as_str()).collect();

        if self.raft.led_term().is_none() {
            "the leader has changed"
        } else if disks.iter().any(|(id, _)| self.link.is_answering(**id)) {
            "it is still copying the data, or too few members answer for a change"
        } else if disks.is_empty() {
            "it does not answer, or its data belongs to another cluster"
        } else {
            "it has begun to copy the data, but is slow or has stopped"
        }
    }

    async fn remove_member(&self, name: &NodeId) -> Result<()> {
        if !self.is_intact(&self.raft.members().voters_without(name)).await {
            return Err(Error::precondition_failed(format_args!(
                "without {name}, no majority of the members would answer: first bring back or remove those that are down"
            )));
        }

        self.raft.write(Command::Exclude(name.clone())).await?;
        while self.voter_names().contains(name.as_str()) {
            self.node.sleep(POLL_INTERVAL).await;
        }
        Ok(())
    }

    /// Returns the voters of the committed membership.
    fn voter_names(&self) -> BTreeSet<String> {
        let members = &self.replica.header().members;
        members.voters.iter().flatten().map(|id| members.names[id].clone()).collect()
    }
}

fn reply<R: Request>(fields: R::Reply) -> Raw {
    payload(&R::reply_payload(fields))
}
