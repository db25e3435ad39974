//! The host's side of the activity file, in which a node reports what it is running, which of its timers
//! fail, and how much it stores.
//!
//! The file has no name, so nothing is left behind. A node on another runtime leaves it empty.

use std::{
    collections::BTreeSet,
    fs::File,
    io,
    ops::Range,
    os::{
        fd::AsRawFd,
        unix::{fs::FileExt, process::ExitStatusExt},
    },
    process::{Command, ExitStatus},
};

use maelstrom::driver_api::{
    activity_file::{ACTIVITY, FAILING_TIMERS, QUARANTINE, SIGNATURE, STORAGE, UNWRITABLE, VARIABLE},
    steps::Unwritable,
};
use rustix::{
    io::{FdFlags, fcntl_setfd},
    process::{Resource, Signal, getrlimit},
};
use serde::{Deserialize, de::DeserializeOwned};

use crate::rules::{
    crashes::{Ending, Work},
    disk::StorageState,
    failing_timers::FailingTimers,
};

/// The number of host ticks (10 s in all) after which an unchanged activity counts as blocking its node. A clock would also count
/// a suspension of the machine.
const TICKS_UNTIL_BLOCKED: u64 = 100;
/// The signals that a process causes itself, by an abort or a fault.
const FAULTS: [Signal; 7] =
    [Signal::ABORT, Signal::BUS, Signal::FPE, Signal::ILL, Signal::SEGV, Signal::SYS, Signal::TRAP];

#[derive(PartialEq, Deserialize)]
pub(in crate::host) struct Activity {
    pub(in crate::host) work: Work,
    pub(in crate::host) sender: Option<String>,
}

pub(in crate::host) struct ActivityFile {
    file: File,
    latest: Option<Activity>,
    /// The number of ticks for which the latest activity has not changed.
    ticks: u64,
    pub(in crate::host) failing_timers: Vec<FailingTimers>,
    pub(in crate::host) storage: Option<StorageState>,
}

impl ActivityFile {
    pub(in crate::host) fn create(quarantine: &BTreeSet<&Work>) -> io::Result<Self> {
        let list: Vec<_> = quarantine.iter().map(|work| (work.kind, &work.name, &work.key)).collect();
        let text = format!("{SIGNATURE}{}", serde_json::to_string(&list)?);

        // A write beyond `ulimit -f` would end the host.
        if getrlimit(Resource::Fsize).current.is_some_and(|limit| limit < (QUARANTINE + text.len()) as u64) {
            return Err(io::ErrorKind::FileTooLarge.into());
        }

        let file = unnamed_file()?;
        file.write_all_at(text.as_bytes(), QUARANTINE as u64)?;

        // The host's only child is its node.
        fcntl_setfd(&file, FdFlags::empty())?;
        Ok(Self { file, latest: None, ticks: 0, failing_timers: Vec::new(), storage: None })
    }

    pub(super) fn pass_to(&self, command: &mut Command) {
        command.env(VARIABLE, format!("/dev/fd/{}", self.file.as_raw_fd()));
    }

    /// Reads the activity file. Returns the work that blocks the node, but only at the tick at which it first counts as blocking.
    pub(in crate::host) fn tick(&mut self) -> Option<&Work> {
        // The node may be in the middle of a write.
        if let Some(timers) = self.read(FAILING_TIMERS) {
            self.failing_timers = timers;
        }
        if let Some(storage) = self.read(STORAGE) {
            self.storage = Some(storage);
        }

        self.read_activity();
        self.latest.as_ref().filter(|_| self.ticks == TICKS_UNTIL_BLOCKED).map(|activity| &activity.work)
    }

    /// Returns the fields with entries that the node's program can't change. It reads them from the file again, since `status`
    /// asks for them right after a member has checked the data.
    pub(in crate::host) fn unwritable(&self) -> Vec<Unwritable> {
        self.read(UNWRITABLE).unwrap_or_default()
    }

    /// Returns what the process was running when it ended with this status.
    pub(in crate::host) fn into_last(mut self, status: ExitStatus) -> Option<(Activity, Ending)> {
        self.read_activity();

        // A shell around the program reports a signal as 128 plus its number.
        let signal =
            status.signal().or(status.code().filter(|code| (129..160).contains(code)).map(|code| code - 128));
        let ending = if signal.is_none_or(|signal| FAULTS.map(Signal::as_raw).contains(&signal)) {
            Ending::Own
        } else if self.ticks >= TICKS_UNTIL_BLOCKED {
            Ending::KilledWhileBlocked
        } else {
            Ending::Killed
        };
        Some((self.latest?, ending))
    }

    fn read_activity(&mut self) {
        let activity = self.read(ACTIVITY);

        self.ticks = if activity == self.latest { self.ticks + 1 } else { 0 };
        self.latest = activity;
    }

    fn read<T: DeserializeOwned>(&self, slot: Range<usize>) -> Option<T> {
        let mut bytes = vec![0; slot.len()];
        self.file.read_exact_at(&mut bytes, slot.start as u64).ok()?;

        let line = bytes.split(|byte| matches!(byte, b'\n' | 0)).next()?;
        serde_json::from_slice(line).ok()
    }
}

/// Creates an anonymous file in memory, so that no handler waits for a disk when it writes to the file.
#[cfg(target_os = "linux")]
fn unnamed_file() -> io::Result<File> {
    use rustix::fs::{MemfdFlags, memfd_create};

    Ok(memfd_create("activity", MemfdFlags::CLOEXEC)?.into())
}

#[cfg(not(target_os = "linux"))]
fn unnamed_file() -> io::Result<File> {
    tempfile::tempfile()
}
