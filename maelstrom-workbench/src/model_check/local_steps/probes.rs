//! Probes of merged states, which check that a participant behaves as the table of local steps predicts after
//! its state was merged with another.
//!
//! A probe rebuilds the participant, takes a merge, and goes on through known steps. Unlike the table it
//! stays the same participant, so all that its fingerprint omits adds up.

use maelstrom_check::__private::CompactSort;

use super::{Edge, Input, LocalSteps};
use crate::{
    base::random::{Stream, Streams},
    model_check::{
        hashing::{FastMap, FastSet},
        ids::LocalStateId,
        messages::Messages,
    },
};

/// The number of consecutive steps without a newly tested merge after which a probe ends.
const MAX_STEPS_WITHOUT_NEWS: usize = 12;

/// The probes of one table.
pub(crate) struct Probes {
    /// The inputs of the known steps.
    inputs: FastMap<LocalStateId, Vec<Input>>,
    untaken: FastSet<Edge>,
    /// The index in the table's list of merges before which all merges have been probed.
    next: usize,
    random: Stream,
}

/// The error that merged states behave differently, so their fingerprint omits some state.
pub(crate) struct HiddenState;

impl Probes {
    pub(crate) fn of(table: &LocalSteps) -> Self {
        let mut edges: Vec<Edge> = table.steps.keys().copied().collect();
        edges.compact_sort();

        let mut inputs: FastMap<_, Vec<_>> = FastMap::default();
        for edge in edges {
            inputs.entry(edge.from).or_default().push(edge.input);
        }

        let untaken = table.merges.iter().copied().collect();
        Self { inputs, untaken, next: 0, random: Streams::new(0).stream("probes") }
    }

    /// The number of merges that no probe has taken yet.
    pub(crate) fn untaken(&self) -> usize {
        self.untaken.len()
    }

    /// Runs one probe, starting at the first merge that no probe has tested, or else at a random merge.
    pub(crate) fn make(
        &mut self,
        table: &mut LocalSteps,
        messages: &mut Messages,
    ) -> Result<(), HiddenState> {
        let Some(mut edge) = self.first_edge(&table.merges) else { return Ok(()) };
        let mut participant = table.rebuild(edge.from, messages);
        let mut steps_without_news = 0;

        while steps_without_news < MAX_STEPS_WITHOUT_NEWS {
            let is_news = self.untaken.remove(&edge);
            steps_without_news = if is_news { 0 } else { steps_without_news + 1 };

            let expected = table.steps[&edge];
            let executed = table.execute(&mut *participant, edge, table.merging, messages);
            let state = table.state(expected.to);

            let is_same = executed.state.identity == state.identity
                && executed.state.failure.is_some() == state.failure.is_some()
                && executed.sent == table.sent(expected);
            if !is_same {
                return Err(HiddenState);
            }

            let Some(next) = self.next_edge(expected.to) else { break };
            edge = next;
        }
        Ok(())
    }

    fn first_edge(&mut self, merges: &[Edge]) -> Option<Edge> {
        while let Some(merge) = merges.get(self.next) {
            if self.untaken.contains(merge) {
                return Some(*merge);
            }
            self.next += 1;
        }
        (!merges.is_empty()).then(|| self.random.one_of(merges))
    }

    /// Picks a random known step from a state. Prefers merges that no probe has tested.
    fn next_edge(&mut self, from: LocalStateId) -> Option<Edge> {
        let inputs = self.inputs.get(&from)?;
        let (before, after) = inputs.split_at(self.random.index(inputs.len()));
        let mut edges = after.iter().chain(before).map(|&input| Edge { from, input });

        edges.clone().find(|edge| self.untaken.contains(edge)).or_else(|| edges.next())
    }
}
