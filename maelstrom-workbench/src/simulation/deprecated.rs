//! Names of release bb78a97, forwarded to what replaced them.
//!
//! Those that belong to a public module are at the end of that module, which must not depend on this one.

use std::{fs, io, path::Path, time::Duration};

use maelstrom::Node;

use crate::{
    UnknownName,
    base::journal::EventKind,
    harness::{
        nemesis::{Fault, FaultKind},
        record::Run,
        workload::{Op, Workload},
    },
    programs::process::conformance::{self, Conformance, Finding},
    report::html::{ReportData, RunInfo},
    simulation::Simulation,
    timed::cluster::Cluster,
};

// A trait has no alias that could be deprecated.
#[doc(hidden)]
pub use crate::harness::observer::RunObserver as Watch;

#[doc(hidden)]
#[deprecated(note = "use `UnknownName`")]
pub type UnknownWorkload = UnknownName;

#[doc(hidden)]
#[deprecated(note = "use `run_report`")]
pub mod visual {
    pub use crate::report::html::{
        Charts, FaultWindow as Window, MAX_MESSAGES as MOST_MESSAGES, MAX_OPERATIONS as MOST_OPERATIONS,
        MAX_PAGE_SIZE as MOST_BYTES, Messages, MissingValues as Shortfall, Operation,
        PropagatedValue as Spreading, Propagation as Spread, Quantile, Rate, ReportData as Data,
        RunInfo as About, StoppedMessages as Stops, TypeCounts as OfType, ValueTrace as Trail,
    };
}

impl<N: Node> Simulation<N> {
    #[doc(hidden)]
    #[deprecated(note = "use `Simulation::new(workload).config(config)`")]
    pub fn with_config(
        workload: impl Workload + Send + Sync + 'static,
        config: impl Fn(usize) -> N::Config + Send + Sync + 'static,
    ) -> Self {
        Self::new(workload).config(config)
    }

    #[doc(hidden)]
    #[deprecated(note = "use `message_limit`")]
    #[must_use]
    pub fn budget(self, messages: u64) -> Self {
        self.message_limit(messages)
    }

    #[doc(hidden)]
    #[deprecated(note = "use `memory_limit`")]
    #[must_use]
    pub fn memory(self, bytes: u64) -> Self {
        self.memory_limit(bytes)
    }
}

impl Run {
    #[doc(hidden)]
    #[deprecated(note = "use `ReportData::new(run, info).page()`")]
    pub fn report(&self, info: RunInfo) -> String {
        ReportData::new(self, info).page()
    }

    #[doc(hidden)]
    #[deprecated(note = "use `ReportData::new(run, info).page()`")]
    pub fn write_report(&self, info: RunInfo, path: &Path) -> io::Result<()> {
        fs::write(path, ReportData::new(self, info).page())
    }
}

impl Conformance<'_> {
    #[doc(hidden)]
    #[deprecated(note = "use `timeout`")]
    #[must_use]
    pub fn patience(self, timeout: Duration) -> Self {
        self.timeout(timeout)
    }

    #[doc(hidden)]
    #[deprecated(note = "use `run_with`")]
    pub fn run_and_tell(&self, report: impl FnMut(&Finding)) -> io::Result<conformance::Report> {
        self.run_with(report)
    }
}

impl Cluster<'_> {
    #[doc(hidden)]
    #[deprecated(note = "use `spoofed_source`")]
    pub fn forged(&mut self, node: usize, src: &str) -> bool {
        self.spoofed_source(node, src)
    }
}

impl Op {
    #[doc(hidden)]
    #[deprecated(note = "use `as_final`")]
    #[must_use]
    pub fn last(self) -> Self {
        self.as_final()
    }
}

#[expect(non_upper_case_globals, reason = "constants stand in for variants, also in patterns")]
impl EventKind {
    #[doc(hidden)]
    #[deprecated(note = "use `ReceiverDown`")]
    pub const Gone: Self = Self::ReceiverDown;
}

#[expect(non_upper_case_globals, reason = "constants stand in for variants, also in patterns")]
impl Fault {
    #[doc(hidden)]
    #[deprecated(note = "use `Fault::End(FaultKind::Partition)`")]
    pub const StopPartition: Self = Self::End(FaultKind::Partition);

    #[doc(hidden)]
    #[deprecated(note = "use `Fault::End(FaultKind::OneWay)`")]
    pub const StopOneWay: Self = Self::End(FaultKind::OneWay);

    #[doc(hidden)]
    #[deprecated(note = "use `Fault::End(FaultKind::Kill)`")]
    pub const Start: Self = Self::End(FaultKind::Kill);

    #[doc(hidden)]
    #[deprecated(note = "use `Fault::End(FaultKind::Pause)`")]
    pub const Resume: Self = Self::End(FaultKind::Pause);

    #[doc(hidden)]
    #[deprecated(note = "use `Fault::End(FaultKind::Clock)`")]
    pub const ResetClocks: Self = Self::End(FaultKind::Clock);

    #[doc(hidden)]
    #[deprecated(note = "use `Fault::End`")]
    pub fn end_of(kind: FaultKind) -> Self {
        Self::End(kind)
    }
}
