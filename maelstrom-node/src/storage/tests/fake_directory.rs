//! A directory in memory: it records operations, can be made to fail, and loses unsynced data in a power loss.

use std::{
    cell::{Cell, RefCell},
    collections::BTreeMap,
    io,
    path::Path,
    rc::Rc,
};

use crate::storage::directory::{DataFile, Directory};

/// An in-memory directory that can inject failures. Clones share the same directory.
#[derive(Clone, Default)]
pub(crate) struct FakeDirectory(Rc<State>);

#[derive(Default)]
struct State {
    names: RefCell<Names>,
    durable_names: RefCell<Names>,
    /// The operations that change something, in order.
    operations: RefCell<Vec<&'static str>>,
    /// The number of further operations that succeed.
    operations_left: Cell<Option<usize>>,
    is_full: Cell<bool>,
    /// The limit of all files together, in bytes.
    capacity: Cell<Option<usize>>,
    written_bytes: Cell<usize>,
}

type Names = BTreeMap<String, FakeFile>;

/// A file in a `FakeDirectory`. Clones share the same file.
#[derive(Clone, Default)]
pub(crate) struct FakeFile {
    content: Rc<RefCell<Content>>,
    directory: Rc<State>,
}

#[derive(Default)]
struct Content {
    bytes: Vec<u8>,
    durable: Vec<u8>,
}

impl Content {
    fn durable(bytes: Vec<u8>) -> Self {
        Self { durable: bytes.clone(), bytes }
    }

    fn after_power_loss(&self, left: Unsynced) -> Vec<u8> {
        let Some(unsynced) = self.bytes.strip_prefix(&*self.durable) else {
            // A truncation either happened or not.
            return if matches!(left, Unsynced::Nothing) { &self.durable } else { &self.bytes }.clone();
        };
        let part = |part: usize| self.durable.len() + unsynced.len() * part / 1000;
        match left {
            Unsynced::Nothing => self.durable.clone(),
            Unsynced::All => self.bytes.clone(),
            Unsynced::Part(thousandths) => self.bytes[..part(thousandths)].to_vec(),
            Unsynced::Zeros(thousandths) => {
                let mut bytes = self.bytes.clone();
                bytes[part(thousandths)..].fill(0);
                bytes
            }
        }
    }
}

/// How much unsynced data survives a power loss.
#[derive(Clone, Copy, Debug)]
pub(crate) enum Unsynced {
    Nothing,
    All,
    /// This many thousandths of the unsynced bytes survive.
    Part(usize),
    /// The whole length survives, but all bytes after this many thousandths are zeros.
    Zeros(usize),
}

impl FakeDirectory {
    pub(crate) const PATH: &'static str = "/data/n1";

    /// Returns a directory with one durable file.
    pub(crate) fn with_file(name: &str, bytes: Vec<u8>) -> Self {
        let fake = Self::default();
        fake.set_bytes(name, bytes);
        fake.0.durable_names.replace(fake.0.names.borrow().clone());
        fake
    }

    /// Returns the content of a file.
    pub(crate) fn bytes(&self, name: &str) -> Option<Vec<u8>> {
        self.0.names.borrow().get(name).map(|file| file.content.borrow().bytes.clone())
    }

    /// Returns the operations since the last call.
    pub(crate) fn take_operations(&self) -> Vec<&'static str> {
        self.0.operations.take()
    }

    /// Makes all operations fail after this many more. A write that fails writes the first half.
    pub(crate) fn fail_after(&self, operations: usize) {
        self.0.operations_left.set(Some(operations));
    }

    /// Makes all writes at the end of a file fail, or not. A write that fails writes the first half.
    pub(crate) fn set_full(&self, is_full: bool) {
        self.0.is_full.set(is_full);
    }

    /// Limits the size of all files together. A write that exceeds it writes what fits.
    pub(crate) fn set_capacity(&self, bytes: usize) {
        self.0.capacity.set(Some(bytes));
    }

    pub(crate) fn written_bytes(&self) -> usize {
        self.0.written_bytes.get()
    }

    /// Replaces the content of a file, or creates the file.
    pub(crate) fn set_bytes(&self, name: &str, bytes: Vec<u8>) {
        let content = Rc::new(RefCell::new(Content::durable(bytes)));
        self.0
            .names
            .borrow_mut()
            .insert(name.to_owned(), FakeFile { content, directory: Rc::clone(&self.0) });
    }

    /// Returns the directory after a power loss, with the new file names or the last synced ones.
    pub(crate) fn after_power_loss(&self, new_names: bool, left: Unsynced) -> Self {
        let names = if new_names { &self.0.names } else { &self.0.durable_names };
        let after = Self::default();
        for (name, file) in &*names.borrow() {
            let content = Content::durable(file.content.borrow().after_power_loss(left));
            let file = FakeFile { content: Rc::new(RefCell::new(content)), directory: Rc::clone(&after.0) };
            after.0.names.borrow_mut().insert(name.clone(), file);
        }
        after.0.durable_names.replace(after.0.names.borrow().clone());
        after
    }
}

impl State {
    fn free_bytes(&self) -> usize {
        let used = self.names.borrow().values().map(|file| file.content.borrow().bytes.len()).sum();
        self.capacity.get().unwrap_or(usize::MAX).saturating_sub(used)
    }

    /// Records an operation, and returns whether it succeeds.
    fn begin(&self, operation: &'static str) -> io::Result<()> {
        self.operations.borrow_mut().push(operation);
        match self.operations_left.get() {
            _ if self.is_full.get() && operation == "write" => full(),
            Some(0) => full(),
            left => {
                self.operations_left.set(left.map(|left| left - 1));
                Ok(())
            }
        }
    }
}

fn full() -> io::Result<()> {
    Err(io::Error::new(io::ErrorKind::StorageFull, "the fake disk is full"))
}

impl Directory for FakeDirectory {
    type File = FakeFile;

    fn path(&self) -> &Path {
        Path::new(Self::PATH)
    }

    fn read(&self, name: &str) -> io::Result<Option<impl io::BufRead + io::Seek>> {
        Ok(self.bytes(name).map(io::Cursor::new))
    }

    fn open(&self, name: &str) -> io::Result<FakeFile> {
        self.0.names.borrow().get(name).cloned().ok_or_else(|| io::ErrorKind::NotFound.into())
    }

    fn create(&self, name: &str, _original: &str) -> io::Result<FakeFile> {
        self.0.begin("create")?;
        let file = FakeFile { content: Rc::default(), directory: Rc::clone(&self.0) };
        self.0.names.borrow_mut().insert(name.to_owned(), file.clone());
        Ok(file)
    }

    fn rename(&self, from: &str, to: &str) -> io::Result<()> {
        self.0.begin("rename")?;
        let mut names = self.0.names.borrow_mut();
        let file = names.remove(from).ok_or(io::ErrorKind::NotFound)?;
        names.insert(to.to_owned(), file);
        Ok(())
    }

    fn remove(&self, name: &str) -> io::Result<()> {
        if self.0.names.borrow().contains_key(name) {
            self.0.begin("remove")?;
            self.0.names.borrow_mut().remove(name);
        }
        Ok(())
    }

    fn sync(&self) -> io::Result<()> {
        self.0.begin("sync names")?;
        self.0.durable_names.replace(self.0.names.borrow().clone());
        Ok(())
    }

    fn sync_ancestors(&self) -> io::Result<()> {
        self.0.begin("sync ancestors")
    }
}

impl DataFile for FakeFile {
    fn write_at(&mut self, position: u64, bytes: &[u8]) -> io::Result<()> {
        let free_bytes = self.directory.free_bytes();
        let content = &mut self.content.borrow_mut().bytes;
        let start = usize::try_from(position).unwrap();

        let result = self.directory.begin(if start < content.len() { "overwrite" } else { "write" });
        let written = if result.is_ok() { bytes } else { &bytes[..bytes.len() / 2] };

        let writable_bytes = free_bytes.saturating_add(content.len() - start);
        let (written, result) = if written.len() > writable_bytes {
            (&written[..writable_bytes], full())
        } else {
            (written, result)
        };
        self.directory.written_bytes.update(|bytes| bytes + written.len());

        let replaced = start..content.len().min(start + written.len());
        content.splice(replaced, written.iter().copied());
        result
    }

    fn truncate(&mut self, length: u64) -> io::Result<()> {
        self.directory.begin("truncate")?;
        self.content.borrow_mut().bytes.truncate(usize::try_from(length).unwrap());
        Ok(())
    }

    fn sync(&mut self) -> io::Result<()> {
        self.directory.begin("sync")?;
        let content = &mut *self.content.borrow_mut();
        content.durable.clone_from(&content.bytes);
        Ok(())
    }
}
