//! The reads and writes of a transaction that others can see: the first read of a key, unless it follows a write, and the
//! last write.

use crate::{
    checker::txn::{Mop, Seen, Transactions, graph::Rows, transactions::Element},
    history::Kind,
};

/// The external read and write of a transaction on one key.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Access {
    pub(super) key: u32,
    /// The element of its first read.
    pub(super) read: Option<u32>,
    /// The element of its last write.
    pub(super) written: Option<u32>,
}

/// Returns the external reads and writes of a transaction, by the order of its first access to each key.
pub(super) fn accesses(mops: &[Mop]) -> Vec<Access> {
    let mut accesses: Vec<Access> = Vec::with_capacity(mops.len());
    for mop in mops {
        let known = accesses.iter_mut().find(|access| access.key == mop.key());
        match (*mop, known) {
            (Mop::Write { element, .. }, Some(access)) => access.written = Some(element),
            (Mop::Write { key, element }, None) => {
                accesses.push(Access { key, read: None, written: Some(element) });
            }
            (Mop::Read { key, seen: Seen::Value(element) }, None) => {
                accesses.push(Access { key, read: Some(element), written: None });
            }
            (Mop::Read { .. }, _) => {}
        }
    }
    accesses
}

/// The transactions that happened, with those that read and wrote each element.
#[derive(Debug)]
pub(in super::super) struct External {
    /// The transactions that succeeded, and those of unknown outcome of which a write was read. Elle ignores the latter
    /// (`Quirk::OpenWrites`).
    pub(in super::super) happened: Vec<u32>,
    pub(super) readers: Rows<u32>,
    pub(super) writers: Rows<u32>,
}

impl External {
    pub(super) fn new(transactions: &Transactions<'_>) -> Self {
        let is_clear = clear_elements(transactions);
        let clear = |element: &u32| is_clear[*element as usize];
        let (mut happened, mut readers, mut writers) = (Vec::new(), Vec::new(), Vec::new());
        for (entry, _) in transactions.of_kind(Kind::Ok) {
            let reads = accesses(transactions.mops(entry)).into_iter().filter_map(|access| access.read);
            readers.extend(reads.filter(clear).map(|element| (element, entry)));
        }
        let readers = Rows::new(transactions.elements.len(), &readers);
        for (entry, of) in transactions.possible() {
            let accesses = accesses(transactions.mops(entry));
            let written = || accesses.iter().filter_map(|access| access.written).filter(clear);
            let was_read =
                || !transactions.compat && written().any(|element| !readers.of(element).is_empty());
            if of.kind == Kind::Ok || was_read() {
                happened.push(entry);
                writers.extend(written().map(|element| (element, entry)));
            }
        }
        Self { happened, readers, writers: Rows::new(transactions.elements.len(), &writers) }
    }

    /// Fails if an element was read that several transactions wrote, since then the read does not show its writer.
    pub(super) fn unique_writes(&self, transactions: &Transactions<'_>) -> Result<(), String> {
        for (element, of) in (0..).zip(&transactions.elements) {
            let writers = self.writers.of(element);
            if writers.len() > 1 && !self.readers.of(element).is_empty() {
                return Err(format!(
                    "key {} was read as {}, which {} transactions wrote, so that its writer is unknown{}",
                    transactions.key(of.key),
                    of.value,
                    writers.len(),
                    transactions.see(writers.iter().copied()),
                ));
            }
        }
        Ok(())
    }
}

/// Returns for each element whether a read of it identifies its writer.
///
/// It does not if a transaction of unknown outcome wrote the same value as another one, or if null was written, which is
/// also the initial value. Elle ignores that. It is an error if two successful transactions wrote the same value.
fn clear_elements(transactions: &Transactions<'_>) -> Vec<bool> {
    let mut counts = vec![(0_u32, 0_u32); transactions.elements.len()];
    for (entry, of) in transactions.possible() {
        for access in accesses(transactions.mops(entry)) {
            if let Some(element) = access.written {
                let (possible, successful) = &mut counts[element as usize];
                *possible += 1;
                *successful += u32::from(of.kind == Kind::Ok);
            }
        }
    }
    let is_clear = |((possible, successful), of): ((u32, u32), &Element<'_>)| {
        transactions.compat || successful > 1 || possible + u32::from(of.value.is_null()) < 2
    };
    counts.into_iter().zip(&transactions.elements).map(is_clear).collect()
}
