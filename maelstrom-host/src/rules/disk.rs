//! Decides whether a node's disk has enough free space for its storage.
//!
//! The file grows to twice the stored size, and by half that size during a compaction, whose copy takes up to
//! 1.5 times that size. So a node needs four times its stored size, and space for its largest batches. A
//! member's stored size can double while a member catches up.
//!
//! `status`, the log and the alerts take their figures from this file, and a test compares the manual with it.

use std::fmt;

use maelstrom_admin::TooOld;
use serde::{Deserialize, Serialize};

use super::{
    Reports,
    findings::Note,
    report::{NodeState, Report},
};

/// The minimum space, below which a disk counts as running out. It is the same for a member, whose stored
/// size may have doubled already.
const LEAST: RequiredSpace = RequiredSpace { halves_of_stored: 9, further_bytes: 10_000_000 };
/// The disk space that is advised for a node. A member counts as a node with twice the stored size.
const ADVISED: RequiredSpace = RequiredSpace { halves_of_stored: 10, further_bytes: 20_000_000 };
/// A file's usual size, and its size together with the copy of a compaction, as multiples of the stored size.
const FILE_TIMES_STORED: u64 = 2;
const COMPACTION_TIMES_STORED: u64 = 4;

/// What a host sees of its disk.
#[derive(Clone, Copy, Debug, Serialize, Deserialize)]
pub(crate) struct Space {
    pub(crate) free_bytes: u64,
    /// The size of the storage's file, and of its copy during a compaction.
    pub(crate) file_bytes: u64,
}

/// What a node says of its storage.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(crate) struct StorageState {
    /// The size of its file right after a compaction.
    pub(crate) stored_bytes: u64,
    pub(crate) compaction_error: Option<String>,
    /// Whether it compacts as the figures of this file assume. Only a program that is too old does not.
    #[serde(default)]
    pub(crate) compacts_early: bool,
}

/// The disk space that is available to a node's storage, and how much the node stores.
#[derive(Clone, Copy, Debug)]
pub(crate) struct DiskUse {
    available_bytes: u64,
    stored_bytes: u64,
    is_member: bool,
}

/// A number of bytes, as people read it.
pub(crate) struct Size(pub(crate) u64);

/// The disk space that a node needs.
#[derive(Clone, Copy, Debug)]
struct RequiredSpace {
    halves_of_stored: u64,
    further_bytes: u64,
}

impl StorageState {
    pub(crate) fn check_release(&self) -> Result<(), TooOld> {
        if self.compacts_early { Ok(()) } else { Err(TooOld::new("its storage lacks `compacts_early`")) }
    }
}

impl DiskUse {
    /// Returns `None` for a node that has stored nothing, and while its host can't measure the disk.
    pub(crate) fn of(report: &Report) -> Option<Self> {
        let space = report.space?;
        let available_bytes = space.free_bytes.saturating_add(space.file_bytes);

        // A node does not tell while it is down, or if a wrapper keeps the host's activity file from it.
        let stored_bytes = match &report.storage {
            Some(state) => state.stored_bytes,
            None if report.state == NodeState::Running => space.file_bytes / FILE_TIMES_STORED,
            // A higher guess would be a false alarm at each restart during a compaction.
            None => space.file_bytes / COMPACTION_TIMES_STORED,
        };

        (space.file_bytes > 0).then_some(Self {
            available_bytes,
            stored_bytes,
            is_member: report.is_replicated(),
        })
    }

    /// Returns the space beyond the minimum that the node needs, which is negative if the disk is running
    /// out. The value does not change while the storage file grows and is compacted.
    pub(crate) fn spare_bytes(self) -> i64 {
        let signed = |bytes: u64| i64::try_from(bytes).unwrap_or(i64::MAX);

        signed(self.available_bytes) - signed(LEAST.bytes(self.stored_bytes))
    }

    pub(crate) fn is_running_out(self) -> bool {
        self.spare_bytes() < 0
    }
}

impl RequiredSpace {
    fn doubled(self) -> Self {
        Self { halves_of_stored: 2 * self.halves_of_stored, ..self }
    }

    fn bytes(self, stored_bytes: u64) -> u64 {
        stored_bytes.div_ceil(2).saturating_mul(self.halves_of_stored).saturating_add(self.further_bytes)
    }
}

pub(super) fn notes(reports: &Reports) -> Vec<Note> {
    let mut notes = Vec::new();

    for report in &reports.0 {
        if let Some(disk) = DiskUse::of(report).filter(|disk| disk.is_running_out()) {
            notes.push(Note::DiskRunningOut(report.node.clone(), disk));
        }
        if let Some(error) = report.storage.as_ref().and_then(|state| state.compaction_error.clone()) {
            notes.push(Note::FailingCompaction { node: report.node.clone(), error });
        }
    }
    notes
}

/// Describes the lack of space in a sentence whose subject, the node, is left out.
impl fmt::Display for DiskUse {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let advice = if self.is_member { ADVISED.doubled() } else { ADVISED };
        let (room, advised) = (Size(self.available_bytes), Size(advice.bytes(self.stored_bytes)));

        write!(
            f,
            "is running out of disk space: its storage has room for {room}, and should have {advised}: free some space, or \
             enlarge the disk"
        )
    }
}

impl fmt::Display for Size {
    #[expect(clippy::cast_precision_loss, reason = "it is rounded anyway")]
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.0 {
            bytes @ 0..1_000 => write!(f, "{bytes} B"),
            bytes @ 1_000..1_000_000 => write!(f, "{:.1} kB", bytes as f64 / 1e3),
            bytes @ 1_000_000..10_000_000_000 => write!(f, "{:.1} MB", bytes as f64 / 1e6),
            bytes => write!(f, "{:.1} GB", bytes as f64 / 1e9),
        }
    }
}

#[cfg(test)]
mod tests {
    use std::{fs, path::Path};

    use serde_json::json;

    use super::*;

    const MB: u64 = 1_000_000;

    fn disk(free_bytes: u64, file_bytes: u64, stored_bytes: Option<u64>) -> Option<DiskUse> {
        disk_of(false, Space { free_bytes, file_bytes }, stored_bytes)
    }

    fn disk_of(is_member: bool, space: Space, stored_bytes: Option<u64>) -> Option<DiskUse> {
        let cluster = is_member.then(|| json!({"id": 1, "generation": 1, "is_restored": false}));
        let storage = stored_bytes.map(|stored_bytes| StorageState {
            stored_bytes,
            compaction_error: None,
            compacts_early: true,
        });

        let report = json!({
            "node": "n1", "node_ids": ["n1"], "host": "1", "started": 0, "state": "running", "restarts": 0,
            "disk_bytes": space.file_bytes, "takes_requests": true, "space": space, "storage": storage,
            "claim": {"cluster": cluster, "is_verified": true, "has_served": true}, "failing_timers": [], "suspects": [],
            "has_lost_directory": false, "awaits_probe": false, "keeps_crashing": false,
        });
        DiskUse::of(&serde_json::from_str(&report.to_string()).unwrap())
    }

    #[test]
    fn the_warning_comes_before_a_compaction_can_fail_however_long_the_file_is_now() {
        for file in [100 * MB, 250 * MB, 400 * MB] {
            let is_running_out =
                |room: u64| disk(room - file, file, Some(100 * MB)).unwrap().is_running_out();

            assert!(is_running_out(460 * MB - 1) && !is_running_out(460 * MB), "{file}");
        }
    }

    #[test]
    fn the_warning_names_the_size_for_a_node_or_for_a_member() {
        let space = Space { free_bytes: 50 * MB, file_bytes: 150 * MB };

        for (is_member, size) in [(false, "520.0 MB"), (true, "1020.0 MB")] {
            let text = disk_of(is_member, space, Some(100 * MB)).unwrap().to_string();
            assert!(text.contains(&format!("has room for 200.0 MB, and should have {size}")), "{text}");
        }
    }

    #[test]
    fn a_member_with_the_advised_disk_gets_no_warning_during_a_catch_up() {
        for stored in [1, MB, 100 * MB, 10_000 * MB] {
            let space = Space { free_bytes: ADVISED.doubled().bytes(stored) - stored, file_bytes: stored };
            assert!(!disk_of(true, space, Some(2 * stored)).unwrap().is_running_out(), "{stored}");
        }
    }

    #[test]
    fn the_manual_has_the_same_figures() {
        let [node, member, least] = [ADVISED, ADVISED.doubled(), LEAST].map(|room| {
            let half = if room.halves_of_stored % 2 == 1 { ".5" } else { "" };
            format!(
                "{}{half} times its stored size, plus {} MB",
                room.halves_of_stored / 2,
                room.further_bytes / MB
            )
        });

        for (page, phrase) in [
            ("docs/guide/storage.md", format!("a node disk space for {node}")),
            ("docs/guide/storage.md", format!("member disk space for {member}")),
            ("docs/guide/storage.md", format!("less than {least}")),
            ("maelstrom-node/docs/storage.md", format!("a node disk space for {node}")),
        ] {
            let text =
                fs::read_to_string(Path::new(env!("CARGO_MANIFEST_DIR")).join("..").join(page)).unwrap();
            let text = text.split_whitespace().collect::<Vec<_>>().join(" ");

            assert!(text.contains(&phrase), "{page} lacks `{phrase}`");
        }
    }

    #[test]
    fn a_node_that_does_not_tell_is_judged_by_its_file() {
        assert_eq!(disk(0, 400 * MB, None).unwrap().spare_bytes(), -510_000_000);
        assert!(disk(0, 0, None).is_none());
    }

    #[test]
    fn no_report_causes_an_overflow() {
        assert_eq!(disk(u64::MAX, u64::MAX, Some(u64::MAX)).unwrap().spare_bytes(), 0);
    }
}
