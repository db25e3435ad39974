//! A register by Attiya, Bar-Noy and Dolev, as in Stateright's `examples/linearizable-register.rs`.

use std::collections::{BTreeMap, BTreeSet};

use maelstrom::{Context, NodeId, RawMessage, Result};

use super::ToClient;

/// The number of a write, and who has given it.
type Version = (u64, NodeId);

/// The `msg_id` and the sender of a request.
type Request = (u64, NodeId);

#[derive(Debug, Hash)]
enum Phase {
    Query { request: Request, write: Option<char>, replies: BTreeMap<NodeId, (Version, Option<char>)> },
    Record { request: Request, read: Option<Option<char>>, acks: BTreeSet<NodeId> },
}

/// With `IS_WRONG`, a read is not written back.
#[derive(Debug, Hash)]
pub struct Abd<const IS_WRONG: bool = false> {
    version: Version,
    value: Option<char>,
    phase: Option<Phase>,
}

#[maelstrom::node]
impl<const IS_WRONG: bool> Abd<IS_WRONG> {
    #[init]
    fn new(ctx: &Context<Self>) -> Self {
        Self { version: (0, ctx.id().clone()), value: None, phase: None }
    }

    #[fallback]
    fn request(&mut self, ctx: &Context<Self>, message: &RawMessage<'_>) -> Result<()> {
        let write = if message.kind() == "put" { Some(message.body.payload.field("value")?) } else { None };
        if self.phase.is_none() {
            let request = (message.body.msg_id.unwrap_or_default(), ctx.sender().clone());
            ctx.peers(ctx.others()).query(request.0);
            let replies = BTreeMap::from([(ctx.id().clone(), (self.version.clone(), self.value))]);
            self.phase = Some(Phase::Query { request, write, replies });
        }
        Ok(())
    }

    #[message]
    fn query(&self, ctx: &Context<Self>, request: u64) {
        ctx.peer(ctx.sender()).queried(request, &self.version, self.value);
    }

    #[message]
    fn queried(&mut self, ctx: &Context<Self>, request: u64, version: &Version, value: Option<char>) {
        let Some(Phase::Query { request: expected, write, replies }) = &mut self.phase else { return };
        if expected.0 != request {
            return;
        }
        replies.insert(ctx.sender().clone(), (version.clone(), value));
        if replies.len() != majority(ctx) {
            return;
        }
        let (version, value) = replies.values().max_by_key(|(version, _)| version).cloned().expect("its own");
        let request = expected.clone();
        let (version, value, read) = match write.take() {
            Some(value) => ((version.0 + 1, ctx.id().clone()), Some(value), None),
            None => (version, value, Some(value)),
        };
        if IS_WRONG && read.is_some() {
            self.phase = None;
            ctx.send(request.1, &ToClient::GetOk { in_reply_to: request.0, value });
            return;
        }
        ctx.peers(ctx.others()).record(request.0, &version, value);
        self.store(&version, value);
        self.phase = Some(Phase::Record { request, read, acks: BTreeSet::from([ctx.id().clone()]) });
    }

    #[message]
    fn record(&mut self, ctx: &Context<Self>, request: u64, version: &Version, value: Option<char>) {
        ctx.peer(ctx.sender()).recorded(request);
        self.store(version, value);
    }

    #[message]
    fn recorded(&mut self, ctx: &Context<Self>, request: u64) {
        let Some(Phase::Record { request: expected, read, acks }) = &mut self.phase else { return };
        if expected.0 != request || !acks.insert(ctx.sender().clone()) || acks.len() != majority(ctx) {
            return;
        }
        let reply = match *read {
            Some(value) => ToClient::GetOk { in_reply_to: request, value },
            None => ToClient::PutOk { in_reply_to: request },
        };
        ctx.send(expected.1.clone(), &reply);
        self.phase = None;
    }
}

impl<const IS_WRONG: bool> Abd<IS_WRONG> {
    fn store(&mut self, version: &Version, value: Option<char>) {
        if *version > self.version {
            (self.version, self.value) = (version.clone(), value);
        }
    }
}

fn majority<const IS_WRONG: bool>(ctx: &Context<Abd<IS_WRONG>>) -> usize {
    ctx.node_ids().len() / 2 + 1
}
