//! The metrics of a node's disk.

use prometheus::{IntGaugeVec, Opts, Registry};

use super::{NO_LABELS, register};
use crate::rules::{disk::DiskUse, report::Report};

/// The gauges of disk use. A gauge has no value while the host does not know it.
pub(super) struct DiskMetrics {
    stored_bytes: IntGaugeVec,
    free_bytes: IntGaugeVec,
    spare_bytes: IntGaugeVec,
    compaction_failing: IntGaugeVec,
}

impl DiskMetrics {
    pub(super) fn new(registry: &Registry) -> Self {
        let gauge = |name, help| register(registry, IntGaugeVec::new(Opts::new(name, help), NO_LABELS));

        Self {
            stored_bytes: gauge("stored_bytes", "Size of the node's file right after a compaction."),
            free_bytes: gauge("disk_free_bytes", "Free space on the disk of the data directory."),
            spare_bytes: gauge("disk_spare_bytes", "Disk space beyond what the node's storage needs."),
            compaction_failing: gauge("compaction_failing", "Whether the node's last compaction has failed."),
        }
    }

    pub(super) fn update(&self, report: &Report) {
        let signed = |bytes: u64| i64::try_from(bytes).unwrap_or(i64::MAX);
        let storage = report.storage.as_ref();

        let values = [
            (&self.stored_bytes, storage.map(|state| signed(state.stored_bytes))),
            (&self.free_bytes, report.space.map(|space| signed(space.free_bytes))),
            (&self.spare_bytes, DiskUse::of(report).map(DiskUse::spare_bytes)),
            (&self.compaction_failing, storage.map(|state| state.compaction_error.is_some().into())),
        ];
        for (gauge, value) in values {
            match value {
                Some(value) => gauge.with_label_values(NO_LABELS).set(value),
                None => gauge.reset(),
            }
        }
    }
}
