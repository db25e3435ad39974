//! The samples of a load that are worth a search of their own.

use std::collections::{BTreeMap, BTreeSet};

use super::{TestDefinition, load};
use crate::model_check::trace::Origin;

/// A number with this many digits is likely meant to be unique.
const DIGITS_OF_AN_ID: usize = 7;
/// Of scripts that differ only in their ids, this many are searched. A node may choose a shard by an id.
const SAMPLES_PER_SHAPE: usize = 3;

impl TestDefinition {
    /// Leaves out the samples that repeat earlier ones.
    pub(super) fn distinct_origins(&self, mut origins: Vec<Origin>) -> Vec<Origin> {
        let Some(mut draw) = load::mixed(&self.loads).map(load::drawing) else { return origins };
        let nodes = self.test_spec().nodes_with_clients();
        let mut by_shape: BTreeMap<Vec<String>, BTreeSet<Vec<String>>> = BTreeMap::new();

        origins.retain(|origin| {
            let Origin::Sample(sample) = origin else { return true };

            let mut scripts = Vec::new();
            for (client, nodes) in sample.nodes_of_clients(&nodes).into_iter().enumerate() {
                let mut random = sample.stream(client);
                let calls: Vec<_> = nodes.iter().map(|node| (node.index(), draw(&mut random))).collect();
                scripts.push(format!("{calls:?}"));
            }

            // It makes no difference which client has which script.
            let mut shape: Vec<String> = scripts.iter().map(|script| without_ids(script)).collect();
            shape.sort();
            scripts.sort();

            let alike = by_shape.entry(shape).or_default();
            alike.len() < SAMPLES_PER_SHAPE && alike.insert(scripts)
        });
        origins
    }
}

fn without_ids(script: &str) -> String {
    let parts = script.split_inclusive(|letter: char| !letter.is_ascii_digit());
    parts.filter(|part| part.len() <= DIGITS_OF_AN_ID).collect()
}
