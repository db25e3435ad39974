//! The audit of a search: do states that look equal behave equally?
//!
//! States are taken for equal by a fingerprint, which contains what `Debug` shows of the node. If that is not all of its state,
//! the search can miss errors.

use std::collections::HashMap;

use super::{local_steps::Merge, state_space::StateSpace};

/// The maximum number of merged states that are compared, of each node.
const MAX_COMPARED: usize = 200;

/// Compares a sample of merged states: each gets an input that the state it was taken for got, too. Returns how many were compared,
/// and why the search can't be trusted, if it can't.
pub(super) fn audit(space: &mut StateSpace, node_type: &str) -> (usize, Option<String>) {
    let mut compared = 0;
    let nodes = space.nodes();
    for (index, node) in space.servers[..nodes].iter_mut().enumerate() {
        let name = space.messages.name(index).to_owned();
        if node.irreproducible.is_some() {
            let text = "behaves differently when its inputs are repeated. Usual causes are the order of a `HashMap`, the system's \
                        clock, and other random generators";
            return (compared, Some(format!("{name} {text}")));
        }
        let inputs: HashMap<_, _> = node.inputs().collect();
        let merges: Vec<Merge> =
            node.merges.iter().filter(|merge| inputs.contains_key(&merge.to)).copied().collect();
        let distance = merges.len().div_ceil(MAX_COMPARED).max(1);
        for Merge { from, input, to } in merges.into_iter().step_by(distance) {
            let mut participant = node.repeat(from, &space.messages);
            node.execute(&mut *participant, from, input, &mut space.messages, true);
            let (_, sent) = node.execute(&mut *participant, to, inputs[&to], &mut space.messages, true);
            let expected = node.step(to, inputs[&to], &mut space.messages);
            compared += 1;
            if sent != node.sent(expected) {
                let text = "has states that look equal and behave differently, so the search may have missed errors: does `Debug` \
                            show all of";
                return (compared, Some(format!("{name} {text} {node_type}?")));
            }
        }
    }
    (compared, None)
}
