//! Deduplicates the samples of a load, so that the model checker searches only those that differ.

use std::collections::{BTreeMap, BTreeSet};

use super::{TestDefinition, load};
use crate::model_check::trace::Origin;

/// The smallest number that is treated as a unique id, unless several seeds draw it.
const LEAST_ID: u128 = 1_000_000;
/// The maximum number of samples that are searched among those that differ only in their ids. More than one is needed, since a
/// node may choose a shard by an id.
const SAMPLES_PER_SHAPE: usize = 3;

impl TestDefinition {
    /// Leaves out the samples that repeat earlier ones.
    pub(super) fn distinct_origins(&self, origins: Vec<Origin>) -> Vec<Origin> {
        let Some(mut draw) = load::mixed(&self.loads).map(load::drawing) else { return origins };
        let nodes = self.test_spec().nodes_with_clients();

        let mut seeds_of_numbers: BTreeMap<u128, BTreeSet<u64>> = BTreeMap::new();
        let mut all_scripts = vec![Vec::new(); origins.len()];
        for (origin, scripts) in origins.iter().zip(&mut all_scripts) {
            let Origin::Sample(sample) = origin else { continue };

            for (client, nodes) in sample.nodes_of_clients(&nodes).into_iter().enumerate() {
                let mut random = sample.stream(client);
                let calls: Vec<_> = nodes.iter().map(|node| (node.index(), draw(&mut random))).collect();
                scripts.push(format!("{calls:?}"));
            }
            for number in large_numbers(scripts) {
                seeds_of_numbers.entry(number).or_default().insert(sample.seed);
            }

            // The scripts are sorted, since it does not matter which client has which script.
            scripts.sort();
        }

        let mut by_shape: BTreeMap<Vec<String>, BTreeSet<Vec<String>>> = BTreeMap::new();
        let mut distinct = Vec::new();
        for (origin, scripts) in origins.into_iter().zip(all_scripts) {
            let mut ids = large_numbers(&scripts);
            ids.retain(|number| seeds_of_numbers[number].len() == 1);

            let alike = by_shape.entry(with_ranks(scripts.clone(), &ids)).or_default();
            if alike.len() < SAMPLES_PER_SHAPE && alike.insert(scripts) {
                distinct.push(origin);
            }
        }
        distinct
    }
}

fn large_numbers(scripts: &[String]) -> BTreeSet<u128> {
    let digits = scripts.iter().flat_map(|script| script.split(|letter: char| !letter.is_ascii_digit()));
    digits.filter_map(|digits| digits.parse().ok()).filter(|number| *number >= LEAST_ID).collect()
}

/// Replaces each id by its rank, since nodes may compare ids.
fn with_ranks(mut scripts: Vec<String>, ids: &BTreeSet<u128>) -> Vec<String> {
    for script in &mut scripts {
        for (rank, id) in ids.iter().rev().enumerate() {
            *script = script.replace(&id.to_string(), &format!("#{rank}"));
        }
    }

    scripts.sort();
    scripts
}
