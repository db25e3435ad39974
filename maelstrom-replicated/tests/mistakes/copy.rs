//! The copy of the crate, and its switches.

use std::cell::{Cell, RefCell};

use maelstrom::storage::Batch;

pub(crate) use self::source::{lib, stored};
use crate::mistakes::{Mistake, edits};

#[allow(warnings, clippy::all, clippy::pedantic, clippy::unwrap_used, reason = "it is a copy with mistakes")]
mod source {
    include!(concat!(env!("OUT_DIR"), "/replicated.rs"));
}

thread_local! {
    /// Whether each edit is in force. A rig runs all its members on the thread of its test.
    static SWITCHES: RefCell<Vec<bool>> = const { RefCell::new(Vec::new()) };
    /// Whether a failed assertion panics, as it does in the crate itself.
    pub(crate) static ARE_ASSERTIONS_ENABLED: Cell<bool> = const { Cell::new(false) };
    pub(crate) static FIRST_FAILED_ASSERTION: Cell<Option<&'static str>> = const { Cell::new(None) };
}

macro_rules! assert_if_enabled {
    ($condition:expr, $text:literal $(,)?) => {
        if !$condition {
            let first = crate::copy::FIRST_FAILED_ASSERTION.get().unwrap_or($text);
            crate::copy::FIRST_FAILED_ASSERTION.set(Some(first));

            assert!(!crate::copy::ARE_ASSERTIONS_ENABLED.get(), $text);
        }
    };
}
use assert_if_enabled;

/// Lets the copy make these mistakes, and no others.
pub(crate) fn plant(mistakes: &[Mistake]) {
    FIRST_FAILED_ASSERTION.set(None);
    SWITCHES.set(edits().map(|(mistake, _)| mistakes.contains(&mistake)).collect());
}

fn is_planted(index: usize) -> bool {
    SWITCHES.with_borrow(|switches| switches[index])
}

/// Returns the records whose text does not have this word.
fn without(word: &str, batch: &Batch) -> Batch {
    let mut rest = Batch::default();

    for record in batch.records().iter().filter(|record| !record.to_string().contains(word)) {
        rest.push(record.clone());
    }
    rest
}
