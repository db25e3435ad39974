//! The transactions of a history, with numbers for keys and values.

use std::slice;

use crate::{
    Value,
    checker::{CheckError, format, numbering::Numbering},
    history::{History, Kind, Moment, Operation, Process},
};

/// Marks a number that is missing.
pub(super) const NONE: u32 = u32::MAX;

/// The maximum number of reads and writes in a transaction. It is limited because they are compared pairwise.
const MAX_MOPS: usize = 10_000;

/// Converts an index to a number.
///
/// # Panics
/// If it does not fit. Then the history would not fit into memory.
pub(super) fn number(place: usize) -> u32 {
    u32::try_from(place).ok().filter(|number| *number != NONE).expect("memory has no room for so many")
}

/// The format of the transactions of a workload.
#[derive(Clone, Copy, Debug)]
pub(super) struct Shape {
    /// The name of a write: `append` or `w`.
    pub(super) write: &'static str,
    /// Whether a read returns a list, or null. Otherwise it returns a value.
    pub(super) has_lists: bool,
}

/// An invocation, or a completion.
#[derive(Clone, Copy, Debug)]
pub(super) struct Entry {
    pub(super) kind: Kind,
    pub(super) process: u64,
    /// The other half of the operation: the completion of an invocation, or the reverse. [`NONE`] if the operation was never
    /// completed.
    pub(super) other: u32,
    from: u32,
    to: u32,
}

impl Entry {
    /// Whether its transaction happened, or may have.
    pub(super) fn is_possible(&self) -> bool {
        matches!(self.kind, Kind::Ok | Kind::Info)
    }

    /// Whether it is an invocation without a completion.
    pub(super) fn is_open(&self) -> bool {
        self.other == NONE
    }

    /// Whether it is a completion.
    pub(super) fn is_completion(&self) -> bool {
        self.kind != Kind::Invoke && !self.is_open()
    }
}

/// One operation of a transaction.
#[derive(Clone, Copy, Debug, PartialEq)]
pub(super) enum Mop {
    Write { key: u32, element: u32 },
    Read { key: u32, seen: Seen },
}

impl Mop {
    pub(super) fn key(self) -> u32 {
        let (Self::Write { key, .. } | Self::Read { key, .. }) = self;
        key
    }
}

/// The result of a read.
#[derive(Clone, Copy, Debug, PartialEq)]
pub(super) enum Seen {
    /// A list that does not exist, or an unknown result.
    Null,
    /// A list, as the range of its elements in `Transactions::lists`.
    List { from: u32, len: u32 },
    /// The value of a register, which can be null.
    Value(u32),
}

/// A value that was written to a key, or read from it.
#[derive(Clone, Copy, Debug)]
pub(super) struct Element<'h> {
    pub(super) key: u32,
    pub(super) value: &'h Value,
}

/// The transactions of a history.
#[derive(Debug)]
pub(super) struct Transactions<'h> {
    pub(super) history: &'h History,
    pub(super) shape: Shape,
    /// Whether to judge them as Elle does.
    pub(super) compat: bool,
    /// The entries of the history, by position. A transaction is identified by its completion, or by its invocation if it has
    /// none. Entries of the nemesis are stored as failed transactions without operations.
    pub(super) entries: Vec<Entry>,
    pub(super) keys: Vec<&'h Value>,
    pub(super) elements: Vec<Element<'h>>,
    mops: Vec<Mop>,
    lists: Vec<u32>,
}

impl<'h> Transactions<'h> {
    /// Reads a history. Fails if an operation is not a transaction of this shape.
    ///
    /// An invocation without a completion gets the kind `info`, a transaction of unknown outcome. With `compat` it does
    /// not, as Elle ignores these.
    pub(super) fn read(history: &'h History, shape: Shape, compat: bool) -> Result<Self, CheckError> {
        let read = Self {
            history,
            shape,
            compat,
            entries: Vec::with_capacity(history.len()),
            keys: Vec::new(),
            elements: Vec::new(),
            mops: Vec::new(),
            lists: Vec::new(),
        };
        let mut reader = Reader { keys: Numbering::default(), elements: Vec::new(), read };
        for (position, operation) in history.operations().iter().enumerate() {
            reader.entry(position, operation)?;
        }
        Ok(reader.read)
    }

    /// Returns all entries with their numbers.
    pub(super) fn entries(&self) -> impl Iterator<Item = (u32, &Entry)> {
        (0..).zip(&self.entries)
    }

    /// Returns the entries of one kind.
    pub(super) fn of_kind(&self, kind: Kind) -> impl Iterator<Item = (u32, &Entry)> {
        self.entries().filter(move |(_, entry)| entry.kind == kind)
    }

    /// Returns the entries of transactions that happened, or may have.
    pub(super) fn possible(&self) -> impl Iterator<Item = (u32, &Entry)> {
        self.entries().filter(|(_, entry)| entry.is_possible())
    }

    /// Returns the reads of transactions with these outcomes, each with its entry and its result.
    pub(super) fn reads(&self, kinds: &[Kind]) -> impl Iterator<Item = (u32, Mop, &Seen)> {
        let entries = self.entries().filter(move |(_, entry)| kinds.contains(&entry.kind));
        let mops = entries.flat_map(move |(entry, _)| self.mops(entry).iter().map(move |mop| (entry, mop)));
        mops.filter_map(|(entry, mop)| match mop {
            Mop::Read { seen, .. } => Some((entry, *mop, seen)),
            Mop::Write { .. } => None,
        })
    }

    pub(super) fn entry(&self, entry: u32) -> &Entry {
        &self.entries[entry as usize]
    }

    /// Returns the entry of a transaction's invocation.
    pub(super) fn began(&self, entry: u32) -> u32 {
        let of = self.entry(entry);
        if of.is_open() { entry } else { of.other }
    }

    /// Returns the operations of an entry.
    pub(super) fn mops(&self, entry: u32) -> &[Mop] {
        let Entry { from, to, .. } = *self.entry(entry);
        &self.mops[from as usize..to as usize]
    }

    /// Returns the elements of a list that was read, or the value of a register. Null has none.
    pub(super) fn elements_of<'a>(&'a self, seen: &'a Seen) -> &'a [u32] {
        match seen {
            Seen::Null => &[],
            Seen::List { from, len } => &self.lists[*from as usize..(from + len) as usize],
            Seen::Value(element) => slice::from_ref(element),
        }
    }

    pub(super) fn value(&self, element: u32) -> &'h Value {
        self.elements[element as usize].value
    }

    pub(super) fn key(&self, key: u32) -> &'h Value {
        self.keys[key as usize]
    }

    /// Returns the values of some elements, as a list.
    pub(super) fn values(&self, elements: &[u32]) -> Value {
        elements.iter().map(|element| self.value(*element).clone()).collect()
    }

    /// Returns the result of a read, as in the history.
    pub(super) fn seen(&self, seen: Seen) -> Value {
        match seen {
            Seen::Null => Value::Null,
            Seen::List { .. } => self.values(self.elements_of(&seen)),
            Seen::Value(element) => self.value(element).clone(),
        }
    }

    /// Returns an operation, as in the history.
    pub(super) fn mop(&self, mop: Mop) -> Value {
        match mop {
            Mop::Write { key, element } => {
                Value::List(vec![self.shape.write.into(), self.key(key).clone(), self.value(element).clone()])
            }
            Mop::Read { key, seen } => Value::List(vec!["r".into(), self.key(key).clone(), self.seen(seen)]),
        }
    }

    /// Returns a reference such as `; see line 3 and line 9` to the first few of these transactions. The text is empty unless the
    /// history is from a file.
    pub(super) fn see(&self, entries: impl IntoIterator<Item = u32>) -> String {
        const MAX_NAMED: usize = 3;

        if !self.history.is_of_file() {
            return String::new();
        }

        let places: Vec<_> = entries.into_iter().take(MAX_NAMED).map(|entry| self.moment(entry)).collect();
        format!("; see {}", format::list(&places, "and"))
    }

    pub(super) fn moment(&self, entry: u32) -> Moment {
        self.history.moment(self.operation(entry))
    }

    /// Returns the operation of an entry.
    pub(super) fn operation(&self, entry: u32) -> &'h Operation {
        &self.history.operations()[entry as usize]
    }

    /// Returns the process of an entry, as explanations name it.
    pub(super) fn process(&self, entry: u32) -> String {
        self.history.describe_process(self.operation(entry).process)
    }

    /// Returns the index of an entry in the history.
    pub(super) fn index(&self, entry: u32) -> Value {
        self.operation(entry).index.into()
    }
}

struct Reader<'h> {
    keys: Numbering<'h>,
    /// The numbers of the values of each key, and their elements.
    elements: Vec<(Numbering<'h>, Vec<u32>)>,
    read: Transactions<'h>,
}

impl<'h> Reader<'h> {
    fn entry(&mut self, position: usize, operation: &'h Operation) -> Result<(), CheckError> {
        let from = number(self.read.mops.len());
        let other = self.read.history.other_half(position).map_or(NONE, number);
        let (process, kind) = match operation.process {
            Process::Nemesis => (0, Kind::Fail),
            Process::Client(process) => {
                if operation.value.as_list().is_some_and(|mops| mops.len() > MAX_MOPS) {
                    let subject = self.read.history.subject(operation);
                    let text =
                        format!("{subject} has more than {MAX_MOPS} reads and writes, which is the limit");
                    return Err(CheckError::malformed(operation.index, text));
                }

                self.mops(&operation.value).ok_or_else(|| {
                    let Shape { write, .. } = self.read.shape;
                    let Operation { index, ref value, .. } = *operation;
                    let (subject, value) = (self.read.history.subject(operation), format::value(value));
                    let text = format!("{subject} is not a transaction of `r` and `{write}`: {value}");
                    CheckError::malformed(index, text)
                })?;
                (process, if other == NONE && !self.read.compat { Kind::Info } else { operation.kind })
            }
        };
        let to = number(self.read.mops.len());
        self.read.entries.push(Entry { kind, process, other, from, to });
        Ok(())
    }

    /// Reads the operations of a transaction. Returns `None` if one is malformed.
    fn mops(&mut self, mops: &'h Value) -> Option<()> {
        for mop in mops.as_list()? {
            let [f, key, value] = mop.as_list()? else { return None };
            let f = f.as_str()?;
            let key_number = self.key(key);
            let mop = if f == self.read.shape.write {
                Mop::Write { key: key_number, element: self.element(key_number, value) }
            } else if f == "r" {
                Mop::Read { key: key_number, seen: self.seen(key_number, value)? }
            } else {
                return None;
            };
            self.read.mops.push(mop);
        }
        Some(())
    }

    fn seen(&mut self, key: u32, value: &'h Value) -> Option<Seen> {
        if !self.read.shape.has_lists {
            return Some(Seen::Value(self.element(key, value)));
        }
        if value.is_null() {
            return Some(Seen::Null);
        }
        let from = number(self.read.lists.len());
        for value in value.as_list()? {
            let element = self.element(key, value);
            self.read.lists.push(element);
        }
        Some(Seen::List { from, len: number(self.read.lists.len()) - from })
    }

    fn key(&mut self, key: &'h Value) -> u32 {
        let place = self.keys.number(key);
        if place == self.elements.len() {
            self.elements.push((Numbering::default(), Vec::new()));
            self.read.keys.push(key);
        }
        number(place)
    }

    fn element(&mut self, key: u32, value: &'h Value) -> u32 {
        let (numbering, elements) = &mut self.elements[key as usize];
        let place = numbering.number(value);
        if place == elements.len() {
            elements.push(number(self.read.elements.len()));
            self.read.elements.push(Element { key, value });
        }
        elements[place]
    }
}
