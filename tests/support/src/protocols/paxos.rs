//! Single-decree Paxos, as in Stateright's `examples/paxos.rs`.

use std::collections::{BTreeMap, BTreeSet};

use maelstrom::{Context, NodeId, RawMessage, Result};

use super::ToClient;

type Ballot = (u32, Option<NodeId>);
/// The `msg_id` and the sender of a request, and the value.
type Proposal = (u64, NodeId, char);

#[derive(Debug, Default, Hash)]
pub struct Paxos {
    ballot: Ballot,
    proposal: Option<Proposal>,
    prepares: BTreeMap<NodeId, Option<(Ballot, Proposal)>>,
    accepts: BTreeSet<NodeId>,
    accepted: Option<(Ballot, Proposal)>,
    is_decided: bool,
}

#[maelstrom::node]
impl Paxos {
    /// A node that did not get the request can reply to it.
    #[fallback]
    fn request(&mut self, ctx: &Context<Self>, message: &RawMessage<'_>) -> Result<()> {
        let request = message.body.msg_id.unwrap_or_default();
        match message.kind() {
            "put" => {
                let value = message.body.payload.field("value")?;
                self.put(ctx, (request, ctx.sender().clone(), value));
            }
            _ => {
                if let Some((_, (.., value))) = self.accepted.as_ref().filter(|_| self.is_decided) {
                    let reply = ToClient::GetOk { in_reply_to: request, value: Some(*value) };
                    ctx.send(ctx.sender(), &reply);
                }
            }
        }
        Ok(())
    }

    #[message]
    fn prepare(&mut self, ctx: &Context<Self>, ballot: Ballot) {
        if !self.is_decided && self.ballot < ballot {
            ctx.peer(ctx.sender()).prepared(&ballot, &self.accepted);
            self.ballot = ballot;
        }
    }

    #[message]
    fn prepared(&mut self, ctx: &Context<Self>, ballot: &Ballot, last_accepted: &Option<(Ballot, Proposal)>) {
        if self.is_decided || *ballot != self.ballot {
            return;
        }
        self.prepares.insert(ctx.sender().clone(), last_accepted.clone());
        if self.prepares.len() == majority(ctx) {
            let latest = self.prepares.values().max().cloned().flatten();
            let proposal = latest.map(|(_, proposal)| proposal).or(self.proposal.take()).expect("a proposal");
            self.proposal = Some(proposal.clone());
            self.accepted = Some((ballot.clone(), proposal.clone()));
            self.accepts.insert(ctx.id().clone());
            ctx.peers(ctx.others()).accept(ballot, &proposal);
        }
    }

    #[message]
    fn accept(&mut self, ctx: &Context<Self>, ballot: &Ballot, proposal: &Proposal) {
        if !self.is_decided && self.ballot <= *ballot {
            self.ballot = ballot.clone();
            self.accepted = Some((ballot.clone(), proposal.clone()));
            ctx.peer(ctx.sender()).accept_ok(ballot);
        }
    }

    #[message]
    fn accept_ok(&mut self, ctx: &Context<Self>, ballot: &Ballot) {
        if self.is_decided || *ballot != self.ballot {
            return;
        }
        self.accepts.insert(ctx.sender().clone());
        if self.accepts.len() == majority(ctx) {
            self.is_decided = true;
            let proposal = self.proposal.clone().expect("a proposal");
            ctx.peers(ctx.others()).decide(ballot, &proposal);
            ctx.send(&proposal.1, &ToClient::PutOk { in_reply_to: proposal.0 });
        }
    }

    #[message]
    fn decide(&mut self, ballot: &Ballot, proposal: &Proposal) {
        if !self.is_decided {
            self.ballot = ballot.clone();
            self.accepted = Some((ballot.clone(), proposal.clone()));
            self.is_decided = true;
        }
    }
}

impl Paxos {
    fn put(&mut self, ctx: &Context<Self>, proposal: Proposal) {
        if self.is_decided || self.proposal.is_some() {
            return;
        }
        self.proposal = Some(proposal);
        self.ballot = (self.ballot.0 + 1, Some(ctx.id().clone()));
        self.prepares = BTreeMap::from([(ctx.id().clone(), self.accepted.clone())]);
        self.accepts.clear();
        ctx.peers(ctx.others()).prepare(self.ballot.clone());
    }
}

fn majority(ctx: &Context<Paxos>) -> usize {
    ctx.node_ids().len() / 2 + 1
}
