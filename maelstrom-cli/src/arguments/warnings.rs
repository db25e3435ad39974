//! Warnings about the command line and its files. A long run pushes them off the screen, so they are shown twice.

use std::{
    fmt::Display,
    ops::RangeInclusive,
    sync::{Mutex, MutexGuard, PoisonError},
};

use crate::style::{Style, warn};

/// The maximum number of warnings that are kept. A sweep may have some for each row of its table.
const MAX_WARNINGS: usize = 8;

static WARNINGS: Mutex<Warnings> = Mutex::new(Warnings { texts: Vec::new(), are_repeated: false });

struct Warnings {
    texts: Vec<String>,
    /// Whether the warnings were shown beside a verdict.
    are_repeated: bool,
}

/// Prints a warning, unless it is known, and keeps it for the verdict.
pub(crate) fn add(text: String) {
    let texts = &mut lock().texts;

    if texts.len() < MAX_WARNINGS && !texts.contains(&text) {
        warn(&text);
        texts.push(text);
    }
}

/// Returns the nearest number that an option can have, with a warning if that is another one.
pub(crate) fn nearest<T: Copy + Ord + Display>(option: &str, number: T, range: RangeInclusive<T>) -> T {
    let (min, max) = range.into_inner();
    let nearest = number.clamp(min, max);

    if nearest != number {
        add(format!("{option}: {number} is not from {min} to {max}, so it is {nearest}"));
    }
    nearest
}

/// Returns the warnings for a summary, and marks them as shown.
pub(crate) fn for_summary() -> Vec<String> {
    let mut warnings = lock();
    warnings.are_repeated = true;
    warnings.texts.clone()
}

/// Prints the warnings again below a verdict, unless a summary has shown them.
pub(crate) fn repeat() {
    let warnings = lock();

    if !warnings.are_repeated {
        warnings.texts.iter().for_each(|text| println!("warning: {}", Style::of_stdout().prose(text)));
    }
}

fn lock() -> MutexGuard<'static, Warnings> {
    WARNINGS.lock().unwrap_or_else(PoisonError::into_inner)
}
