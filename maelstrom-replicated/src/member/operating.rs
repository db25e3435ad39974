//! An operator's requests. They say what is wanted, and wait until the leader's [roster](super::roster) has got there.

use std::{collections::BTreeSet, time::Duration};

use maelstrom::{Error, NodeId, RawPayload, Result};
use serde::Serialize;
use serde_json::{Value, json};

use super::Member;
use crate::{format::Command, limits::PAUSE};

const MEMBERS: &str = "$replicated.members";
const ADD_MEMBER: &str = "$replicated.add_member";
const REMOVE_MEMBER: &str = "$replicated.remove_member";

/// How long an operator waits. A change that takes longer may still happen.
const PATIENCE: Duration = Duration::from_secs(10);

#[derive(Serialize)]
pub(super) struct Operation {
    #[serde(rename = "type")]
    kind: &'static str,
    node: Option<NodeId>,
}

impl Operation {
    /// Returns `None` for a message of another type.
    pub(super) fn read(payload: &RawPayload<'_>) -> Result<Option<Self>> {
        Ok(match payload.kind() {
            MEMBERS => Some(Self { kind: MEMBERS, node: None }),
            ADD_MEMBER => Some(Self { kind: ADD_MEMBER, node: Some(payload.field("node")?) }),
            REMOVE_MEMBER => Some(Self { kind: REMOVE_MEMBER, node: Some(payload.field("node")?) }),
            _ => None,
        })
    }
}

impl Member {
    pub(super) async fn operate(&self, operation: Operation) -> Result<Value> {
        let Some((leader, _)) = self.address() else {
            return Err(Error::temporarily_unavailable(
                "the service has no leader that this member can reach",
            ));
        };
        // It can't go in a circle, since each member passes it to the leader of a later election.
        if leader.id != self.link.id {
            return self.node.rpc(leader.name, &operation).timeout(PATIENCE).await;
        }

        let work = async {
            match &operation.node {
                None => self.raft.confirm_leadership().await,
                Some(name) if operation.kind == ADD_MEMBER => self.add_member(name).await,
                Some(name) => self.remove_member(name).await,
            }
        };
        self.node.within(PATIENCE, work).await?;

        Ok(json!({
            "type": format!("{}_ok", operation.kind),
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
            self.node.sleep(4 * PAUSE).await;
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
            self.node.sleep(PAUSE).await;
        }
        Ok(())
    }

    /// Those that are committed.
    fn voter_names(&self) -> BTreeSet<String> {
        let members = &self.replica.header().members;
        members.voters.iter().flatten().map(|id| members.names[id].clone()).collect()
    }
}
