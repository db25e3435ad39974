//! The tree of all inputs that each node has been given.
//!
//! An engine cannot be copied, so it is rebuilt by replaying its inputs. The outcome of each exact sequence of inputs
//! is kept. That relies on determinism alone: no states are compared, and different sequences are never merged.

use std::sync::Arc;

use crate::differential::{
    interpreter::Config,
    protocol::Protocol,
    replica::{Input, Outcome, Replica},
    witness::SharedFindings,
};

/// A node and all inputs that it has been given.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) struct HistoryId(usize);

pub(crate) struct Histories {
    configs: Vec<Config>,
    /// Begins with the empty history of each node.
    tree: Vec<History>,
    /// The last replica of each node, which a depth-first search can often continue.
    replicas: Vec<(HistoryId, Replica)>,
    /// The number of steps that engines have made, replays included.
    pub(crate) work: usize,
    /// See [`Replica::is_ambiguous`].
    pub(crate) is_ambiguous: bool,
}

struct History {
    last_step: Option<(HistoryId, Input)>,
    next: Vec<(Input, HistoryId)>,
    outcome: Outcome,
}

impl Histories {
    pub(crate) fn new(protocol: &Arc<Protocol>, findings: &SharedFindings) -> Self {
        let config = |node| Config { protocol: Arc::clone(protocol), node, findings: Some(findings.clone()) };
        let configs: Vec<Config> = (0..protocol.nodes).map(config).collect();

        let start = |config: &Config| (HistoryId(config.node), Replica::start(config.clone()));
        let replicas: Vec<(HistoryId, Replica)> = configs.iter().map(start).collect();

        let empty =
            |replica: &Replica| History { last_step: None, next: Vec::new(), outcome: replica.outcome() };
        let tree = replicas.iter().map(|(_, replica)| empty(replica)).collect();

        Self { configs, tree, replicas, work: 0, is_ambiguous: false }
    }

    pub(crate) fn empty(&self) -> Vec<HistoryId> {
        (0..self.configs.len()).map(HistoryId).collect()
    }

    pub(crate) fn outcome(&self, history: HistoryId) -> &Outcome {
        &self.tree[history.0].outcome
    }

    /// Returns the history of a node after one more input.
    pub(crate) fn extend(&mut self, node: usize, history: HistoryId, input: Input) -> HistoryId {
        if let Some((_, known)) = self.tree[history.0].next.iter().find(|(known, _)| *known == input) {
            return *known;
        }

        if self.replicas[node].0 != history {
            self.replicas[node].1 = self.replay(node, history);
        }

        let extended = HistoryId(self.tree.len());
        let (position, replica) = &mut self.replicas[node];
        replica.step(&input);
        *position = extended;

        let outcome = replica.outcome();
        self.work += outcome.firings.max(1);
        self.is_ambiguous |= replica.is_ambiguous;

        self.tree[history.0].next.push((input.clone(), extended));
        self.tree.push(History { last_step: Some((history, input)), next: Vec::new(), outcome });
        extended
    }

    fn replay(&mut self, node: usize, mut history: HistoryId) -> Replica {
        let mut inputs = Vec::new();
        while let Some((earlier, input)) = &self.tree[history.0].last_step {
            self.work += self.tree[history.0].outcome.firings.max(1);
            inputs.push(input);
            history = *earlier;
        }

        let mut replica = Replica::start(self.configs[node].clone());
        for input in inputs.into_iter().rev() {
            replica.step(input);
        }

        self.work += 1;
        replica
    }
}
