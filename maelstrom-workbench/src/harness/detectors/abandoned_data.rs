//! Detects stored data that the new version of a node no longer uses after an upgrade.
//!
//! A version *abandons* the data of a field or a part that an earlier version declares, if it does not declare it, and its start neither
//! reads nor removes it. So a rollback abandons nothing, and neither does a node that only uses `ctx.storage()`.

use std::collections::{BTreeMap, BTreeSet};

use maelstrom::{
    driver_api::notice::{DataName, Notice, Ownership},
    engine::{Failure, Output},
};

/// What the versions of one role have said about their data.
#[derive(Default)]
pub(crate) struct DataOwners {
    /// For each name of stored data, the first version that declares it.
    declared: BTreeMap<DataName, usize>,
    /// The data that has been claimed. A migration reads the data only once, so its claim is kept.
    claimed: BTreeSet<DataName>,
}

impl DataOwners {
    /// Adds a failure to the output of this version for the stored data that an upgrade to it abandons. Returns warnings about
    /// the data that it may abandon.
    pub(crate) fn check(&mut self, version: usize, output: &mut Output) -> Vec<String> {
        let (mut failures, mut warnings) = (Vec::new(), Vec::new());

        for notice in Notice::in_output(output).iter() {
            let Notice::Data(name, ownership) = notice else { continue };

            match ownership {
                Ownership::Declared => {
                    let first = self.declared.entry(name.clone()).or_insert(version);
                    *first = version.min(*first);
                }
                Ownership::Claimed => _ = self.claimed.insert(name.clone()),
                _ if !self.is_inherited(name, version) => {}
                Ownership::Unclaimed => failures.push(failure(name)),
                Ownership::Unknown => warnings.push(format!(
                    "an upgrade may abandon the stored data of {name}: the new version has no durable fields. {}",
                    name.remedy()
                )),
            }
        }

        output.failures.append(&mut failures);
        warnings
    }

    /// Whether an earlier version has left the data, and none has claimed it.
    fn is_inherited(&self, name: &DataName, version: usize) -> bool {
        self.declared.get(name).is_some_and(|first| *first < version) && !self.claimed.contains(name)
    }
}

fn failure(name: &DataName) -> Failure {
    let text = format!("the new version abandons the stored data of {name}. {}", name.remedy());
    Failure::new("starting after an upgrade", text)
}
