//! Logs with one leader and a copy: correct, or with a common mistake.

use std::{
    cell::{Cell, RefCell},
    collections::BTreeMap,
    time::Duration,
};

use maelstrom::{Context, Error, NodeId, Result};
use serde_json::Value;

/// The mistake of a node.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Mistake {
    None,
    /// The leader changes every three seconds. Messages that it acknowledged since its last copy are lost.
    ForgetsWhatIsNotCopied,
    /// Committed offsets are read from a copy that is made every three seconds.
    TellsOldCommits,
    /// A poll never has the last message of a log.
    HidesTheLast,
    /// Polls of the last node return nothing.
    PollsNothing,
    /// No mistake: every fifth commit is refused.
    RefusesCommits,
}

const TERM: Duration = Duration::from_secs(3);

pub(crate) struct Logs {
    mistake: Mistake,
    messages: RefCell<BTreeMap<String, Vec<Value>>>,
    committed: RefCell<BTreeMap<String, usize>>,
    copied: RefCell<BTreeMap<String, usize>>,
    commits: Cell<u32>,
}

#[maelstrom::node]
impl Logs {
    #[init]
    fn new(mistake: Mistake) -> Self {
        let (messages, committed, copied) = Default::default();
        Self { mistake, messages, committed, copied, commits: Cell::new(0) }
    }

    #[rpc(reply(offset))]
    async fn send(&self, ctx: &Context<Self>, key: String, msg: Value) -> Result<usize> {
        if let Some(leader) = self.leader(ctx) {
            return ctx.peer(&leader).send(key, msg).await;
        }
        let mut logs = self.messages.borrow_mut();
        let log = logs.entry(key).or_default();
        log.push(msg);
        Ok(log.len() - 1)
    }

    #[rpc(reply(msgs))]
    async fn poll(
        &self,
        ctx: &Context<Self>,
        offsets: BTreeMap<String, usize>,
    ) -> Result<BTreeMap<String, Vec<(usize, Value)>>> {
        if self.mistake == Mistake::PollsNothing && Some(ctx.id()) == ctx.node_ids().last() {
            return Ok(BTreeMap::new());
        }
        if let Some(leader) = self.leader(ctx) {
            return ctx.peer(&leader).poll(offsets).await;
        }
        let logs = self.messages.borrow();
        let hidden = usize::from(self.mistake == Mistake::HidesTheLast);
        let from = |(key, offset): (String, usize)| {
            let log = logs.get(&key)?;
            let messages = log[..log.len() - hidden].iter().cloned().enumerate().skip(offset);
            Some((key, messages.collect()))
        };
        Ok(offsets.into_iter().filter_map(from).collect())
    }

    #[rpc]
    async fn commit_offsets(&self, ctx: &Context<Self>, offsets: BTreeMap<String, usize>) -> Result<()> {
        if let Some(leader) = self.leader(ctx) {
            return ctx.peer(&leader).commit_offsets(offsets).await;
        }
        if self.mistake == Mistake::RefusesCommits && self.commits.replace(self.commits.get() + 1) % 5 == 4 {
            return Err(Error::temporarily_unavailable("not now"));
        }
        let mut committed = self.committed.borrow_mut();
        for (key, offset) in offsets {
            let known = committed.entry(key).or_default();
            *known = offset.max(*known);
        }
        Ok(())
    }

    #[rpc(reply(offsets))]
    async fn list_committed_offsets(
        &self,
        ctx: &Context<Self>,
        keys: Vec<String>,
    ) -> Result<BTreeMap<String, usize>> {
        if let Some(leader) = self.leader(ctx) {
            return ctx.peer(&leader).list_committed_offsets(keys).await;
        }
        let is_old = self.mistake == Mistake::TellsOldCommits;
        let committed = if is_old { self.copied.borrow() } else { self.committed.borrow() };
        Ok(keys
            .into_iter()
            .filter_map(|key| committed.get(&key).map(|offset| (key.clone(), *offset)))
            .collect())
    }

    /// The logs of the leader.
    #[message]
    fn copy(&self, logs: BTreeMap<String, Vec<Value>>) {
        *self.messages.borrow_mut() = logs;
    }

    #[every(Duration::from_millis(200))]
    fn tell(&self, ctx: &Context<Self>) {
        if self.mistake == Mistake::ForgetsWhatIsNotCopied && self.leader(ctx).is_none() {
            for other in ctx.others() {
                ctx.peer(other).copy(self.messages.borrow().clone());
            }
        }
    }

    #[every(TERM)]
    fn snapshot(&self) {
        self.copied.replace(self.committed.borrow().clone());
    }
}

impl Logs {
    pub(crate) fn has_log(&self, key: &str) -> bool {
        self.messages.borrow().contains_key(key)
    }

    /// The leader, if it is another node.
    fn leader(&self, ctx: &Context<Self>) -> Option<NodeId> {
        let term = if self.mistake == Mistake::ForgetsWhatIsNotCopied {
            usize::try_from(ctx.now().as_secs() / TERM.as_secs()).unwrap()
        } else {
            0
        };
        let leader = &ctx.node_ids()[term % ctx.node_ids().len()];
        (leader != ctx.id()).then(|| leader.clone())
    }
}
