//! Generates random histories of replicas, as the sequences of deltas that each replica merges.

use std::{mem, time::Duration};

use maelstrom::rand::{RngExt, rngs::ChaCha8Rng};

use super::merged;
use crate::gossip::{Edit, Merge, Replica};

const NODES: [&str; 3] = ["n1", "n2", "n3"];
const MAX_STEPS: usize = 50;
const MAX_BATCH: usize = 8;
const START: Duration = Duration::from_secs(1_700_000_000);

/// A replica, and all that it has merged.
struct Incarnation<T: Merge> {
    replica: Replica,
    state: T,
    log: Vec<T::Delta>,
}

/// Simulates one random history of edits, deliveries and restarts. Returns the sequence of deltas that each replica has merged,
/// and a sample of all deltas.
pub(super) fn sequences<T: Merge>(
    edit: &mut impl FnMut(Edit<'_, T>, &mut ChaCha8Rng),
    rng: &mut ChaCha8Rng,
) -> Vec<Vec<T::Delta>> {
    let mut nodes = NODES.map(|node| Incarnation::<T>::new(Replica::new(node, 0)));
    let mut sent = Vec::new();
    let mut sequences = Vec::new();

    for step in 1..=rng.random_range(1..=MAX_STEPS) as u64 {
        let node = &mut nodes[rng.random_range(0..NODES.len())];

        match rng.random_range(0..20) {
            0..10 => {
                // Clocks tie, and go back.
                let unix_time = START + Duration::from_millis(step / 4 + rng.random_range(0..4));
                let before = node.log.len();
                edit(Edit::recording(&mut node.state, node.replica.clone(), unix_time, &mut node.log), rng);
                sent.extend_from_slice(&node.log[before..]);
            }
            10..15 => node.receive(sample(&sent, MAX_BATCH, rng)),
            15..17 => {
                let batch: T = merged(sample(&sent, MAX_BATCH, rng));
                node.receive(batch.deltas().collect());
            }
            17..19 => {
                let state: Vec<_> = node.state.deltas().collect();
                sent.extend(sample(&state, MAX_BATCH, rng));
            }
            _ => {
                let restarted = Incarnation::new(Replica::new(node.replica.node(), step));
                sequences.push(mem::replace(node, restarted).log);
            }
        }
    }

    sequences.extend(nodes.map(|node| node.log));
    sequences.push(sample(&sent, MAX_STEPS / 2, rng));
    sequences
}

impl<T: Merge> Incarnation<T> {
    fn new(replica: Replica) -> Self {
        Self { replica, state: T::default(), log: Vec::new() }
    }

    fn receive(&mut self, deltas: Vec<T::Delta>) {
        for delta in deltas {
            self.log.push(delta.clone());
            self.state.merge(delta);
        }
    }
}

/// Draws some deltas, in any order, and some of them twice.
fn sample<D: Clone>(deltas: &[D], limit: usize, rng: &mut ChaCha8Rng) -> Vec<D> {
    let count = rng.random_range(0..=deltas.len().min(limit));
    (0..count).map(|_| deltas[rng.random_range(0..deltas.len())].clone()).collect()
}
