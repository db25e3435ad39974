//! The audit of merged states: do states that look equal behave equally?
//!
//! A fingerprint contains what `Debug` shows of a node. If that is not all of its state, the search can miss
//! bugs.

use std::time::Instant;

use crate::model_check::{StateSpace, doubt::Doubt};

/// The maximum number of merges that are compared for each node.
const MAX_COMPARED: usize = 200;

/// Gives both states of a sample of merges the same input, and compares what they send. Returns the size of
/// the sample, or `None` if the deadline came first.
pub(super) fn compare_merged_states(
    space: &mut StateSpace,
    deadline: Instant,
) -> Result<Option<usize>, Doubt> {
    let StateSpace { setup, nodes, messages, .. } = space;
    let mut compared = 0;

    for (table, node) in nodes.iter_mut().zip(setup.nodes()) {
        if table.observed.is_nondeterministic {
            return Err(Doubt::Nondeterministic { node: node.clone() });
        }

        let inputs = table.inputs_by_state();
        let mut merges = table.observed.merges.clone();
        merges.retain(|merge| inputs.contains_key(&merge.into));
        let stride = merges.len().div_ceil(MAX_COMPARED).max(1);

        for merge in merges.into_iter().step_by(stride) {
            if Instant::now() >= deadline {
                return Ok(None);
            }

            // Hidden state may show with one kind of input only, so they take turns.
            let mut candidates = inputs[&merge.into].clone();
            candidates.sort_unstable();
            let input = candidates[compared % candidates.len()];

            let sent = table.probe(merge, input, messages);
            let expected = table.step(merge.into, input, messages);

            if sent != table.sent(expected) {
                return Err(Doubt::HiddenState { node: node.clone(), node_type: setup.node_type.clone() });
            }
            compared += 1;
        }
    }
    Ok(Some(compared))
}
