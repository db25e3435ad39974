//! Maelstrom's and Jepsen's workloads by name: the checker and the operations of each.

#[cfg(feature = "kafka")]
use crate::checker::check_kafka;
#[cfg(feature = "lin-kv")]
use crate::checker::check_lin_kv;
#[cfg(feature = "edn")]
use crate::checker::{check_bank, check_queue};
#[cfg(feature = "txn")]
use crate::checker::{check_txn_list_append, check_txn_rw_register};
use crate::{
    UnknownName,
    checker::{
        CheckResult, Checker, Options, check_availability, check_counter, check_echo, check_exceptions,
        check_set_full, check_stats, check_unique_ids,
    },
    history::History,
};

/// One of Maelstrom's or Jepsen's workloads, as far as verdicts depend on it.
pub(crate) struct Workload {
    name: &'static str,
    checker: Checker,
    /// The function that changes the state. Without it, the other functions have nothing to observe.
    pub(crate) write: &'static str,
    others: Functions,
    /// The function that reads what is left at the end of a run.
    pub(crate) final_read: Option<&'static str>,
    /// The functions that a correct node may refuse because of its state, such as `cas`.
    refusable: &'static [&'static str],
    /// The functions that a client performs by itself, without a request to its node.
    of_clients: &'static [&'static str],
    pub(crate) reads: Reads,
}

/// What the reads of a workload return.
#[derive(Clone, Copy)]
pub(crate) enum Reads {
    /// The workload's checker fails a read that lacks an acknowledged write, or the workload has no reads.
    Binding,
    Sums,
    #[cfg_attr(not(feature = "txn"), expect(dead_code, reason = "only these workloads have transactions"))]
    InTransactions,
}

/// The functions of a workload besides its write.
enum Functions {
    Only(&'static [&'static str]),
    /// Any function name is accepted, since Jepsen's tests name transactions freely. The checkers reject values of another shape.
    Any,
}

const WORKLOADS: &[Workload] = &[
    Workload::new("broadcast", check_broadcast, "broadcast").with(&["read"]).ending_with("read"),
    Workload::new("echo", check_echo, "echo"),
    Workload::new("g-counter", check_counter, "add").with(&["read"]).ending_with("read").reading(Reads::Sums),
    Workload::new("g-set", check_g_set, "add").with(&["read"]).ending_with("read"),
    #[cfg(feature = "kafka")]
    Workload::new("kafka", check_kafka, "send")
        .with(&["poll", "txn", "assign", "subscribe"])
        .with_acts_of_clients(&["crash", "debug-topic-partitions"])
        .ending_with("poll"),
    #[cfg(feature = "lin-kv")]
    Workload::new("lin-kv", check_lin_kv, "write").with(&["read", "cas"]).refusing(&["read", "cas"]),
    Workload::new("pn-counter", check_counter, "add")
        .with(&["read"])
        .ending_with("read")
        .reading(Reads::Sums),
    #[cfg(feature = "txn")]
    Workload::new("txn-list-append", check_txn_list_append, "txn")
        .with_any_function()
        .reading(Reads::InTransactions),
    #[cfg(feature = "txn")]
    Workload::new("txn-rw-register", check_txn_rw_register, "txn")
        .with_any_function()
        .reading(Reads::InTransactions),
    Workload::new("unique-ids", check_unique_ids, "generate"),
];

/// The workloads that only recorded histories have. A user's own workload may have one of their names.
const OF_JEPSEN: &[Workload] = &[
    #[cfg(feature = "edn")]
    Workload::new("bank", check_bank, "transfer").with(&["read"]),
    #[cfg(feature = "edn")]
    Workload::new("queue", check_queue, "enqueue").with(&["dequeue", "drain"]),
];

/// A lock, which files can have in place of the registers of `lin-kv`.
#[cfg(feature = "edn")]
pub(crate) const LOCK: Workload = Workload::new("a lock", check_lin_kv, "acquire").with(&["release"]);

/// The checkers of Maelstrom's workloads, by the names of the workloads.
pub const WORKLOAD_CHECKERS: &[(&str, Checker)] = &{
    let mut checkers = [("", check_echo as Checker); WORKLOADS.len()];

    // A constant can't use an iterator.
    let mut index = 0;
    while index < WORKLOADS.len() {
        checkers[index] = (WORKLOADS[index].name, WORKLOADS[index].checker);
        index += 1;
    }
    checkers
};

/// The checkers that every run is checked with besides its workload's own, by their names in Maelstrom's results.
pub const COMMON_CHECKERS: [(&str, Checker); 3] =
    [("stats", check_stats), ("availability", check_availability), ("exceptions", check_exceptions)];

/// Checks a history with the checker of the workload of this name, or with one of the [`COMMON_CHECKERS`].
///
/// With the feature `edn`, the workload may also be Jepsen's `bank` or `queue`.
///
/// # Errors
/// If neither a workload nor a common checker has this name.
pub fn check(name: &str, history: &History, options: &Options) -> Result<CheckResult, UnknownName> {
    Ok(checker_of(name)?(history, options))
}

/// A function that judges a history.
pub type CheckFn = Box<dyn Fn(&History, &Options) -> CheckResult>;

/// Returns the function that [`check`] calls.
///
/// # Errors
/// See [`check`].
pub fn checker_of(name: &str) -> Result<CheckFn, UnknownName> {
    let all =
        || Workload::recorded().map(|workload| (workload.name, workload.checker)).chain(COMMON_CHECKERS);

    match all().find(|(known, _)| *known == name) {
        Some((_, checker)) => Ok(Box::new(checker)),
        None => Err(UnknownName::new("workload", name, all().map(|(known, _)| known))),
    }
}

impl Workload {
    /// Returns the workload of this name, unless it is a user's own.
    pub(crate) fn find(name: &str) -> Option<&'static Self> {
        WORKLOADS.iter().find(|workload| workload.name == name)
    }

    /// Returns the workloads that a recorded history can have.
    pub(crate) fn recorded() -> impl Iterator<Item = &'static Self> {
        WORKLOADS.iter().chain(OF_JEPSEN)
    }

    /// Like [`find`](Self::find), for a recorded history.
    pub(crate) fn find_recorded(name: &str) -> Option<&'static Self> {
        Self::recorded().find(|workload| workload.name == name)
    }

    /// Whether Maelstrom has no checker for this workload, and so no verdict to compare with.
    pub(crate) fn is_only_of_jepsen(&self) -> bool {
        OF_JEPSEN.iter().any(|workload| workload.name == self.name)
    }

    pub(crate) fn name(&self) -> &'static str {
        self.name
    }

    /// Checks a history with the workload's own checker.
    #[cfg(feature = "edn")]
    pub(crate) fn check(&self, history: &History, options: &Options) -> CheckResult {
        (self.checker)(history, options)
    }

    pub(crate) fn has_function(&self, f: &str) -> bool {
        match self.others {
            Functions::Only(others) => f == self.write || others.contains(&f) || self.is_act_of_client(f),
            Functions::Any => true,
        }
    }

    pub(crate) fn is_act_of_client(&self, f: &str) -> bool {
        self.of_clients.contains(&f)
    }

    /// Whether a correct node may refuse this function because of its state. The workload's checker judges each refusal.
    pub(crate) fn may_refuse(&self, f: &str) -> bool {
        self.refusable.contains(&f)
    }

    const fn new(name: &'static str, checker: Checker, write: &'static str) -> Self {
        Self {
            name,
            checker,
            write,
            others: Functions::Only(&[]),
            final_read: None,
            refusable: &[],
            of_clients: &[],
            reads: Reads::Binding,
        }
    }

    const fn with(self, functions: &'static [&'static str]) -> Self {
        Self { others: Functions::Only(functions), ..self }
    }

    #[cfg(feature = "kafka")]
    const fn with_acts_of_clients(self, of_clients: &'static [&'static str]) -> Self {
        Self { of_clients, ..self }
    }

    const fn with_any_function(self) -> Self {
        Self { others: Functions::Any, ..self }
    }

    const fn ending_with(self, final_read: &'static str) -> Self {
        Self { final_read: Some(final_read), ..self }
    }

    const fn reading(self, reads: Reads) -> Self {
        Self { reads, ..self }
    }

    const fn refusing(self, refusable: &'static [&'static str]) -> Self {
        Self { refusable, ..self }
    }
}

fn check_broadcast(history: &History, options: &Options) -> CheckResult {
    check_set_full("broadcast", history, options)
}

fn check_g_set(history: &History, options: &Options) -> CheckResult {
    check_set_full("add", history, options)
}
