//! The list of all workloads.

#[cfg(feature = "kafka")]
use super::Kafka;
#[cfg(feature = "lin-kv")]
use super::LinKv;
use super::{Broadcast, Echo, GCounter, GSet, PnCounter, TxnOptions, UniqueIds, Workload};
#[cfg(feature = "txn")]
use super::{TxnListAppend, TxnRwRegister};
use crate::UnknownName;

/// A workload that can be selected by name.
#[derive(Debug)]
#[non_exhaustive]
pub struct WorkloadEntry {
    /// The name on the command line.
    pub name: &'static str,
    /// What its nodes do, in a few words.
    pub about: &'static str,
    /// The source code of a small node for it, whose comments describe all requests and replies.
    pub node_template: &'static str,
    /// The options are for workloads with transactions, and for `kafka`.
    new: fn(TxnOptions) -> Box<dyn Workload + Send + Sync>,
}

impl WorkloadEntry {
    /// Creates the workload. The options are for workloads with transactions, and for `kafka`.
    pub fn create(&self, options: TxnOptions) -> Box<dyn Workload + Send + Sync> {
        (self.new)(options)
    }
}

macro_rules! workload {
    ($name:literal, $about:literal, $new:expr) => {
        WorkloadEntry {
            name: $name,
            about: $about,
            node_template: include_str!(concat!("../../../node_templates/", $name, ".rs")),
            new: $new,
        }
    };
}

/// The number of workloads, which depends on the enabled features.
const COUNT: usize = 6
    + cfg!(feature = "kafka") as usize
    + cfg!(feature = "lin-kv") as usize
    + 2 * cfg!(feature = "txn") as usize;

/// Maelstrom's workloads, by name. A new workload needs an entry here, and a node in `node_templates`.
pub static WORKLOADS: [WorkloadEntry; COUNT] = [
    workload!("broadcast", "values that reach every node", |_| Box::new(Broadcast)),
    workload!("echo", "the same text back", |_| Box::new(Echo)),
    workload!("g-counter", "a counter that only grows", |_| Box::new(GCounter)),
    workload!("g-set", "a set that only grows", |_| Box::new(GSet)),
    #[cfg(feature = "kafka")]
    workload!("kafka", "logs that are appended to and polled", |options| Box::new(Kafka(options))),
    #[cfg(feature = "lin-kv")]
    workload!("lin-kv", "a linearizable key-value store", |_| Box::new(LinKv)),
    workload!("pn-counter", "a counter that also shrinks", |_| Box::new(PnCounter)),
    #[cfg(feature = "txn")]
    workload!("txn-list-append", "transactions that append to lists", |options| {
        Box::new(TxnListAppend(options))
    }),
    #[cfg(feature = "txn")]
    workload!("txn-rw-register", "transactions on registers", |options| Box::new(TxnRwRegister(options))),
    workload!("unique-ids", "ids that no other node gives out", |_| Box::new(UniqueIds)),
];

/// Returns the workload of this name.
///
/// # Errors
/// If there is none.
///
/// ```
/// use maelstrom_workbench::workload;
///
/// assert_eq!(workload::find("echo")?.create(Default::default()).name(), "echo");
/// assert!(workload::find("ecco").unwrap_err().to_string().starts_with("there is no workload `ecco`"));
/// # Ok::<(), maelstrom_workbench::UnknownName>(())
/// ```
pub fn find(name: &str) -> Result<&'static WorkloadEntry, UnknownName> {
    let known = || WORKLOADS.iter().map(|workload| workload.name);
    WORKLOADS
        .iter()
        .find(|workload| workload.name == name)
        .ok_or_else(|| UnknownName::new("workload", name, known()))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_workload_can_be_checked_by_name() {
        let checked: Vec<_> = maelstrom_check::WORKLOAD_CHECKERS.iter().map(|(name, _)| *name).collect();
        assert_eq!(checked, WORKLOADS.each_ref().map(|entry| entry.name));
    }

    #[test]
    fn workloads_are_listed_under_their_names() {
        for entry in &WORKLOADS {
            assert_eq!(entry.create(TxnOptions::default()).name(), entry.name);
        }
    }
}
