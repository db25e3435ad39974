//! A program's side of its [activity file](crate::drivers::program::activity_file).

use std::{cell::Cell, env, fs::File, ops::Range, os::unix::fs::FileExt, rc::Rc, time::Instant};

use crate::{
    drivers::program::activity_file::{
        ACTIVITY, FAILING_TIMERS, QUARANTINE, QUARANTINE_TIME, SIGNATURE, STORAGE, UNWRITABLE, VARIABLE,
    },
    shared_state::supervision::{Supervisor, Work},
};

/// A program's handle to its activity file. Write errors are ignored, since the node works without the file.
struct ActivityFile {
    file: File,
    has_activity: Cell<bool>,
    /// The kind, name and key of each entry. One without a key stands for all keys.
    quarantine: Vec<(String, String, Option<String>)>,
    opened: Instant,
}

/// Opens the activity file, through which the program reports to its host, and reads the quarantine list from it. Returns `None`
/// unless the host has provided such a file.
pub(in crate::drivers::program) fn supervisor() -> Option<Rc<dyn Supervisor>> {
    let file = File::options().read(true).write(true).open(env::var_os(VARIABLE)?).ok()?;

    // The path names a descriptor, which a script around the program may have given to another file.
    let mut signature = [0; SIGNATURE.len()];
    file.read_exact_at(&mut signature, QUARANTINE as u64).ok()?;
    if signature != SIGNATURE.as_bytes() {
        return None;
    }

    let start = (QUARANTINE + SIGNATURE.len()) as u64;
    let length = file.metadata().ok()?.len().checked_sub(start)?;
    let mut list = vec![0; length.try_into().ok()?];
    file.read_exact_at(&mut list, start).ok()?;

    let quarantine = serde_json::from_slice(&list).ok()?;
    Some(Rc::new(ActivityFile { file, has_activity: Cell::new(false), quarantine, opened: Instant::now() }))
}

impl ActivityFile {
    /// Writes a line into its slot of the file. No fsync is needed: the line has to survive the end of the
    /// process, but not a power loss.
    fn write(&self, slot: Range<usize>, line: &[u8]) {
        let line = if line.len() <= slot.len() { line } else { b"\n" };
        let _ = self.file.write_all_at(line, slot.start as u64);
    }
}

impl Supervisor for ActivityFile {
    fn note_activity(&self, json: &[u8]) {
        self.has_activity.set(true);
        self.write(ACTIVITY, json);
    }

    fn clear_activity(&self) {
        if self.has_activity.take() {
            self.write(ACTIVITY, b"\n");
        }
    }

    fn note_failing_timers(&self, json: &[u8]) {
        self.write(FAILING_TIMERS, json);
    }

    fn note_unwritable(&self, json: &[u8]) {
        self.write(UNWRITABLE, json);
    }

    fn note_storage(&self, json: &[u8]) {
        self.write(STORAGE, json);
    }

    fn is_quarantined(&self, work: Work<'_>) -> bool {
        let is_listed = self.quarantine.iter().any(|(kind, name, key)| {
            kind == work.kind && name == work.name && (key.is_none() || key.as_deref() == work.key)
        });
        is_listed && (work.kind != Work::REQUEST || self.has_crashed_lately())
    }

    fn has_crashed_lately(&self) -> bool {
        !self.quarantine.is_empty() && self.opened.elapsed() < QUARANTINE_TIME
    }
}
