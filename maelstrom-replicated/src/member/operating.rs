//! An operator's requests. The crate's rustdoc lists them.
//!
//! A change of the members says what is wanted, and waits until the leader's [roster](super::roster) has got there.

use std::{collections::BTreeSet, time::Duration};

use maelstrom::{Error, NodeId, RawPayload, Result};
use serde::Serialize;
use serde_json::{Value, json};

use super::{Member, backups::Load};
use crate::{
    format::{BootstrapOptions, Command, Raw},
    timing::{MEMBERSHIP_INTERVAL, POLL_INTERVAL},
    wire::payload,
};

const STATUS: &str = "$replicated.status";
const BOOTSTRAP: &str = "$replicated.found";
const MEMBERS: &str = "$replicated.members";
const ADD_MEMBER: &str = "$replicated.add_member";
const REMOVE_MEMBER: &str = "$replicated.remove_member";
const BEGIN_BACKUP: &str = "$replicated.begin_backup";
const READ_BACKUP: &str = "$replicated.read_backup";
const LOAD_BACKUP: &str = "$replicated.load_backup";

/// How long an operator waits. A change that takes longer may still happen.
const OPERATION_TIMEOUT: Duration = Duration::from_secs(10);

pub(super) enum Operation {
    Status,
    Bootstrap(BootstrapOptions),
    Members(OfMembers),
    BeginBackup,
    ReadBackup { backup: u64, number: usize },
    LoadBackup(Load),
}

/// A request about the members, which any of them passes on to the leader.
#[derive(Serialize)]
pub(super) struct OfMembers {
    #[serde(rename = "type")]
    kind: &'static str,
    node: Option<NodeId>,
}

impl Operation {
    /// Returns `None` for a message of another type.
    pub(super) fn read(payload: &RawPayload<'_>) -> Result<Option<Self>> {
        let of_members = |kind, node| Self::Members(OfMembers { kind, node });

        Ok(Some(match payload.kind() {
            STATUS => Self::Status,
            BOOTSTRAP => Self::Bootstrap(payload.field("charter")?),
            MEMBERS => of_members(MEMBERS, None),
            ADD_MEMBER => of_members(ADD_MEMBER, Some(payload.field("node")?)),
            REMOVE_MEMBER => of_members(REMOVE_MEMBER, Some(payload.field("node")?)),
            BEGIN_BACKUP => Self::BeginBackup,
            READ_BACKUP => {
                Self::ReadBackup { backup: payload.field("backup")?, number: payload.field("number")? }
            }
            LOAD_BACKUP => Self::LoadBackup(payload.field("chunk")?),
            _ => return Ok(None),
        }))
    }
}

impl Member {
    /// Returns the payload of the reply.
    pub(super) async fn operate(&self, operation: Operation) -> Result<Raw> {
        let work = async {
            Ok(match operation {
                Operation::Status => reply(STATUS, self.status()),
                Operation::Bootstrap(options) => reply(BOOTSTRAP, self.bootstrap_with(options).await?),
                Operation::Members(request) => payload(&self.serve_members(request).await?),
                Operation::BeginBackup => reply(BEGIN_BACKUP, self.begin_backup().await?),
                Operation::ReadBackup { backup, number } => {
                    reply(READ_BACKUP, self.read_backup(backup, number)?)
                }
                Operation::LoadBackup(chunk) => reply(LOAD_BACKUP, self.load_backup(chunk).await?),
            })
        };
        self.node.within(OPERATION_TIMEOUT, work).await
    }

    async fn serve_members(&self, request: OfMembers) -> Result<Value> {
        let (leader, _) =
            self.address().ok_or_else(|| Error::temporarily_unavailable(self.why_unavailable()))?;

        // It can't go in a circle, since each member passes it to the leader of a later election.
        if leader.id != self.link.id {
            return self.node.rpc(leader.name, &request).timeout(OPERATION_TIMEOUT).await;
        }

        match &request.node {
            None => self.raft.confirm_leadership().await?,
            Some(name) if request.kind == ADD_MEMBER => self.add_member(name).await?,
            Some(name) => self.remove_member(name).await?,
        }

        Ok(json!({
            "type": format!("{}_ok", request.kind),
            "leader": leader.name,
            "term": self.raft.vote().term,
            "voters": self.voter_names(),
        }))
    }

    async fn add_member(&self, name: &NodeId) -> Result<()> {
        let role = self.node.id().role();
        if name.role() != role {
            return Err(Error::malformed_request(format_args!(
                "the name of a member is `{role}` and a number, not `{name}`"
            )));
        }

        self.raft.write(Command::Admit(name.clone())).await?;
        while !self.voter_names().contains(name.as_str()) {
            self.greet(name).await;
            self.node.sleep(MEMBERSHIP_INTERVAL).await;
        }
        Ok(())
    }

    async fn remove_member(&self, name: &NodeId) -> Result<()> {
        if !self.has_majority(&self.raft.members().voters_without(name)) {
            return Err(Error::precondition_failed(format_args!(
                "without {name}, no majority of the members would answer"
            )));
        }

        self.raft.write(Command::Exclude(name.clone())).await?;
        while self.voter_names().contains(name.as_str()) {
            self.node.sleep(POLL_INTERVAL).await;
        }
        Ok(())
    }

    /// Those that are committed.
    fn voter_names(&self) -> BTreeSet<String> {
        let members = &self.replica.header().members;
        members.voters.iter().flatten().map(|id| members.names[id].clone()).collect()
    }
}

fn reply(request: &str, fields: impl Serialize) -> Raw {
    #[derive(Serialize)]
    struct Tagged<F> {
        #[serde(rename = "type")]
        kind: String,
        #[serde(flatten)]
        fields: F,
    }

    payload(&Tagged { kind: format!("{request}_ok"), fields })
}
