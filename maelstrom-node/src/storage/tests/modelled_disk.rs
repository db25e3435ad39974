//! A model of a directory with a page cache, in which any operation can fail.
//!
//! A change is visible at once, and *dirty* until a sync. A failed sync stores any part of what is dirty and marks all of
//! it clean, so no later sync stores the rest. That holds for pages, for the length of a file, and for each name.

use std::{
    cell::RefCell,
    collections::{BTreeMap, BTreeSet},
    io,
    path::Path,
    rc::Rc,
};

use super::FILE;
use crate::storage::directory::{DataFile, Directory};

/// The size of a page. It is so small that a line spans several pages, and shares some with its neighbours.
const PAGE_BYTES: usize = 16;

/// The directory, in the cache and on the device.
#[derive(Clone, Default, PartialEq, Eq, Hash)]
pub(super) struct Disk {
    files: Vec<File>,
    /// The directory entries in the cache: for each name, an index into `files`.
    cached_names: BTreeMap<String, usize>,
    stored_names: BTreeMap<String, usize>,
    dirty_names: BTreeSet<String>,
    /// Whether the creation of the directory is durable.
    is_directory_stored: bool,
}

#[derive(Clone, Default, PartialEq, Eq, Hash)]
struct File {
    cached: Vec<u8>,
    /// The bytes on the device, including those beyond `stored_length`. All further bytes are zeros.
    stored: Vec<u8>,
    stored_length: usize,
    dirty_pages: BTreeSet<usize>,
    is_length_dirty: bool,
}

/// The part of the dirty state that reaches the device in a failed sync, or before a power loss.
#[derive(Clone, Copy, Debug)]
#[expect(clippy::struct_excessive_bools, reason = "they are independent")]
pub(super) struct Survivors {
    first_pages: bool,
    last_pages: bool,
    length: bool,
    log_name: bool,
    other_names: bool,
}

#[derive(Clone, Copy, Debug)]
pub(super) enum Operation {
    Write,
    SyncFile,
    SyncNames,
    Rename,
    Other,
}

/// What goes wrong in an operation.
#[derive(Clone, Copy, Debug)]
pub(super) enum Fault {
    /// The process is killed before the operation.
    Kill,
    /// The operation fails, and has no effect.
    Error,
    /// The operation fails after half of a write, or after all of a rename.
    Torn,
    FailedSync(Survivors),
    /// The operation succeeds, but clean pages are evicted from the page cache before it.
    Eviction,
}

/// The disk as one process uses it. Clones are the same process.
#[derive(Clone)]
pub(super) struct Process(Rc<RefCell<ProcessState>>);

struct ProcessState {
    disk: Disk,
    operations: Vec<Operation>,
    /// The fault to inject, with the number of the operation in which it happens.
    fault: Option<(usize, Fault)>,
}

pub(super) struct OpenFile {
    process: Process,
    file: usize,
}

impl Survivors {
    const ALL: Self = Self::from_bits(0b1_1111);

    /// Returns every combination of the parts of the dirty state that may survive.
    pub(super) fn each() -> impl Iterator<Item = Self> {
        (0..=0b1_1111).map(Self::from_bits)
    }

    const fn from_bits(bits: u8) -> Self {
        Self {
            first_pages: bits & 1 != 0,
            last_pages: bits & 2 != 0,
            length: bits & 4 != 0,
            log_name: bits & 8 != 0,
            other_names: bits & 16 != 0,
        }
    }
}

impl Operation {
    /// Returns all faults that can happen in this operation.
    pub(super) fn faults(self) -> Vec<Fault> {
        let failed_syncs = |is_distinct: fn(&Survivors) -> bool| {
            Survivors::each().filter(is_distinct).map(Fault::FailedSync).collect()
        };

        let mut faults = match self {
            Self::Write | Self::Rename => vec![Fault::Torn],
            Self::SyncFile => failed_syncs(|it| !it.log_name && !it.other_names),
            Self::SyncNames => failed_syncs(|it| !it.first_pages && !it.last_pages && !it.length),
            Self::Other => Vec::new(),
        };
        faults.extend([Fault::Kill, Fault::Error, Fault::Eviction]);
        faults
    }
}

impl Disk {
    /// Returns a disk on which the log has these bytes, durably.
    pub(super) fn with_log(bytes: Vec<u8>) -> Self {
        let mut disk = Self { is_directory_stored: true, ..Self::default() };
        disk.add_stored(FILE, bytes);
        disk
    }

    pub(super) fn after_power_loss(&self, survivors: Survivors) -> Self {
        if !self.is_directory_stored {
            return Self::default();
        }

        let mut before = self.clone();
        before.sync_names(survivors);

        let mut after = Self { is_directory_stored: true, ..Self::default() };
        for (name, file) in &before.stored_names {
            let mut file = before.files[*file].clone();
            file.sync(survivors);
            file.stored.resize(file.stored_length, 0);
            after.add_stored(name, file.stored);
        }
        after
    }

    fn add_stored(&mut self, name: &str, bytes: Vec<u8>) {
        self.cached_names.insert(name.to_owned(), self.files.len());
        self.stored_names.insert(name.to_owned(), self.files.len());

        let stored_length = bytes.len();
        self.files.push(File { cached: bytes.clone(), stored: bytes, stored_length, ..File::default() });
    }

    fn set_name(&mut self, name: &str, file: Option<usize>) -> Option<usize> {
        self.dirty_names.insert(name.to_owned());
        match file {
            Some(file) => self.cached_names.insert(name.to_owned(), file),
            None => self.cached_names.remove(name),
        }
    }

    fn sync_names(&mut self, survivors: Survivors) {
        for name in std::mem::take(&mut self.dirty_names) {
            let survives = if name == FILE { survivors.log_name } else { survivors.other_names };
            if !survives {
                continue;
            }

            match self.cached_names.get(&name) {
                Some(file) => self.stored_names.insert(name, *file),
                None => self.stored_names.remove(&name),
            };
        }
    }
}

impl File {
    fn write_at(&mut self, start: usize, bytes: &[u8]) {
        let end = start + bytes.len();
        if end > self.cached.len() {
            self.set_length(end);
        }

        self.cached[start..end].copy_from_slice(bytes);
        self.dirty_pages.extend(start / PAGE_BYTES..end.div_ceil(PAGE_BYTES));
    }

    fn set_length(&mut self, length: usize) {
        self.cached.resize(length, 0);
        self.dirty_pages.retain(|page| page * PAGE_BYTES < length);
        self.is_length_dirty = true;
    }

    fn sync(&mut self, survivors: Survivors) {
        let pages = std::mem::take(&mut self.dirty_pages);
        for (position, page) in pages.iter().enumerate() {
            let is_first = position < pages.len().div_ceil(2);
            let survives = if is_first { survivors.first_pages } else { survivors.last_pages };
            if survives {
                self.store_page(*page);
            }
        }

        if std::mem::take(&mut self.is_length_dirty) && survivors.length {
            self.stored_length = self.cached.len();
            self.stored.truncate(self.stored_length);
        }
    }

    fn store_page(&mut self, page: usize) {
        let bytes = page * PAGE_BYTES..(page + 1) * PAGE_BYTES;
        self.stored.resize(self.stored.len().max(bytes.end), 0);

        for position in bytes {
            self.stored[position] = self.cached.get(position).copied().unwrap_or(0);
        }
    }

    fn evict_clean_pages(&mut self) {
        for (position, byte) in self.cached.iter_mut().enumerate() {
            if !self.dirty_pages.contains(&(position / PAGE_BYTES)) {
                *byte = self.stored.get(position).copied().unwrap_or(0);
            }
        }
    }
}

impl Process {
    /// Starts a process, in whose operation of this number the fault happens.
    pub(super) fn new(disk: Disk, fault: Option<(usize, Fault)>) -> Self {
        Self(Rc::new(RefCell::new(ProcessState { disk, operations: Vec::new(), fault })))
    }

    pub(super) fn disk(&self) -> Disk {
        self.0.borrow().disk.clone()
    }

    pub(super) fn operations(&self) -> Vec<Operation> {
        self.0.borrow().operations.clone()
    }

    /// Performs an operation. `effect` gets the fault if the operation fails with an effect.
    fn perform<T>(
        &self,
        operation: Operation,
        effect: impl FnOnce(&mut Disk, Option<Fault>) -> T,
    ) -> io::Result<T> {
        let ProcessState { disk, operations, fault } = &mut *self.0.borrow_mut();
        let number = operations.len();
        operations.push(operation);

        let fault = match *fault {
            Some((at, Fault::Kill)) if at <= number => Some(Fault::Kill),
            Some((at, fault)) if at == number => Some(fault),
            _ => None,
        };

        match fault {
            None => return Ok(effect(disk, None)),
            Some(Fault::Eviction) => {
                disk.files.iter_mut().for_each(File::evict_clean_pages);
                return Ok(effect(disk, None));
            }
            Some(Fault::Torn | Fault::FailedSync(_)) => drop(effect(disk, fault)),
            Some(Fault::Kill | Fault::Error) => {}
        }
        Err(io::Error::other("an injected fault"))
    }
}

/// Returns which dirty state a sync makes durable under this fault.
fn survivors_of(fault: Option<Fault>) -> Survivors {
    match fault {
        Some(Fault::FailedSync(survivors)) => survivors,
        _ => Survivors::ALL,
    }
}

impl Directory for Process {
    type File = OpenFile;

    fn path(&self) -> &Path {
        Path::new("data")
    }

    fn read(&self, name: &str) -> io::Result<Option<impl io::BufRead + io::Seek>> {
        self.perform(Operation::Other, |disk, _| {
            disk.cached_names.get(name).map(|file| io::Cursor::new(disk.files[*file].cached.clone()))
        })
    }

    fn open(&self, name: &str) -> io::Result<OpenFile> {
        let file = self.perform(Operation::Other, |disk, _| disk.cached_names.get(name).copied())?;
        Ok(OpenFile { process: self.clone(), file: file.ok_or(io::ErrorKind::NotFound)? })
    }

    fn create(&self, name: &str, _original: &str) -> io::Result<OpenFile> {
        let file = self.perform(Operation::Other, |disk, _| {
            if let Some(&file) = disk.cached_names.get(name) {
                disk.files[file].set_length(0);
                return file;
            }

            let file = disk.files.len();
            disk.files.push(File::default());
            disk.set_name(name, Some(file));
            file
        })?;
        Ok(OpenFile { process: self.clone(), file })
    }

    fn rename(&self, from: &str, to: &str) -> io::Result<()> {
        self.perform(Operation::Rename, |disk, _| {
            let file = disk.set_name(from, None).unwrap();
            disk.set_name(to, Some(file));
        })
    }

    fn remove(&self, name: &str) -> io::Result<()> {
        self.perform(Operation::Other, |disk, _| {
            if disk.cached_names.contains_key(name) {
                disk.set_name(name, None);
            }
        })
    }

    fn sync(&self) -> io::Result<()> {
        self.perform(Operation::SyncNames, |disk, fault| disk.sync_names(survivors_of(fault)))
    }

    /// Makes the creation of the directory durable. Unlike the other syncs, this one is modelled as safe to repeat: a node could
    /// not create its user's directory a second time.
    fn sync_ancestors(&self) -> io::Result<()> {
        self.perform(Operation::Other, |disk, _| disk.is_directory_stored = true)
    }
}

impl DataFile for OpenFile {
    fn write_at(&mut self, position: u64, bytes: &[u8]) -> io::Result<()> {
        self.process.perform(Operation::Write, |disk, fault| {
            let length = if fault.is_some() { bytes.len() / 2 } else { bytes.len() };
            disk.files[self.file].write_at(usize::try_from(position).unwrap(), &bytes[..length]);
        })
    }

    fn truncate(&mut self, length: u64) -> io::Result<()> {
        let length = usize::try_from(length).unwrap();
        self.process.perform(Operation::Other, |disk, _| disk.files[self.file].set_length(length))
    }

    fn sync(&mut self) -> io::Result<()> {
        self.process
            .perform(Operation::SyncFile, |disk, fault| disk.files[self.file].sync(survivors_of(fault)))
    }
}
