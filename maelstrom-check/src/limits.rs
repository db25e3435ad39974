//! The limits of a history that is read: beyond them it is refused before it can exhaust the memory.

use std::{collections::BTreeMap, fs, sync::LazyLock};

use crate::{Value, history::Operation};

const MB: usize = 1 << 20;

/// The text of one entry, with the blanks, comments and log lines before it.
pub(crate) const MAX_ENTRY_BYTES: usize = 64 * MB;

/// The memory of a history, however much the machine has.
const MAX_MEMORY: u64 = 8 << 30;

/// The memory that a history may take on any machine. Smaller ones are read without asking how much there is.
const MIN_MEMORY: usize = 16 * MB;

/// What the allocator adds to a block, at most.
const ALLOCATION: usize = 32;

/// A value in a list, which may have doubled just before.
pub(crate) const GROWING_VALUE: usize = 2 * size_of::<Value>();

/// The first node of a map, which has room for eleven fields.
pub(crate) const MAP: usize = 11 * (size_of::<String>() + size_of::<Value>()) + ALLOCATION;

/// A field, in nodes that are half full.
pub(crate) const FIELD: usize = 2 * (size_of::<String>() + size_of::<Value>()) + ALLOCATION;

/// An entry with its pairing and its line, in lists that grow by a quarter.
const ENTRY: usize = (size_of::<Operation>() + 32) * 5 / 4;

/// The memory that a byte of JSON can take once it is parsed. The worst text is `{"":{"":…`.
const MAX_EXPANSION: usize = (MAP + FIELD) / 4;

/// An estimate of the memory that the entries of a history have taken so far.
#[derive(Debug, Default)]
pub(crate) struct Budget {
    spent: usize,
}

impl Budget {
    /// Fails unless there is room for so many more bytes.
    pub(crate) fn check(&self, bytes: usize) -> Result<(), String> {
        if fits_into_memory(self.spent.saturating_add(bytes)) {
            return Ok(());
        }
        Err(format!(
            "the history needs more than {} MB of memory, which is the limit here; check a part of it",
            *MEMORY / MB
        ))
    }

    /// Fails unless there is room to parse this JSON.
    pub(crate) fn check_json(&self, text: &[u8]) -> Result<(), String> {
        if self.check(text.len().saturating_mul(MAX_EXPANSION)).is_ok() {
            return Ok(());
        }

        let cost = |byte: &u8| match byte {
            b',' => GROWING_VALUE,
            b'[' => GROWING_VALUE + ALLOCATION,
            b'"' => ALLOCATION / 2,
            b'{' => MAP,
            b':' => FIELD,
            // Once in the text, and once in a string.
            _ => 2,
        };
        self.check(text.iter().map(cost).fold(0, usize::saturating_add))
    }

    /// Adds an entry. Fails if there is no room for it, and for a few copies.
    pub(crate) fn spend_on(&mut self, operation: &Operation) -> Result<(), String> {
        let Operation { f, value, error, further, .. } = operation;
        let bytes = ENTRY + f.len() + heap(value) + error.as_ref().map_or(0, heap) + heap_of_fields(further);

        // A result may quote the value, and is then printed.
        self.check(bytes.saturating_mul(4))?;
        self.spent += bytes;
        Ok(())
    }

    /// Adds a value that an entry got afterwards. If there was no room for it, the next entry is refused.
    #[cfg(feature = "edn")]
    pub(crate) fn spend_on_copy(&mut self, value: &Value) {
        self.spent += heap(value);
    }
}

/// Whether a history, or what a checker derives from it, may take so many bytes.
pub(crate) fn fits_into_memory(bytes: usize) -> bool {
    bytes <= MIN_MEMORY || bytes <= *MEMORY
}

pub(crate) fn entry_too_long() -> String {
    format!("no entry ends within {} MB, which is the limit for one", MAX_ENTRY_BYTES / MB)
}

/// The limit on this machine. It leaves room for the checkers. Only Linux has these files, and only it enforces `ulimit -v`.
static MEMORY: LazyLock<usize> = LazyLock::new(|| {
    let address_space = number_after("/proc/self/limits", "Max address space").map(|bytes| bytes / 3);
    let machine = number_after("/proc/meminfo", "MemTotal:").map(|kilobytes| kilobytes * 1024 / 2);
    let container = number_after("/sys/fs/cgroup/memory.max", "").map(|bytes| bytes / 2);

    let least = [address_space, machine, container].into_iter().flatten().fold(MAX_MEMORY, u64::min);
    usize::try_from(least).unwrap_or(usize::MAX / 3).max(MIN_MEMORY)
});

fn number_after(file: &str, label: &str) -> Option<u64> {
    let text = fs::read_to_string(file).ok()?;
    let rest = text.lines().find_map(|line| line.strip_prefix(label))?;
    rest.split_whitespace().next()?.parse().ok()
}

/// Estimates the memory that a value takes outside of itself.
#[inline]
fn heap(value: &Value) -> usize {
    match value {
        Value::Null | Value::Bool(_) | Value::Float(_) => 0,
        Value::Integer(integer) => integer.big_digits().map_or(0, |digits| ALLOCATION + digits.len()),
        Value::String(text) => ALLOCATION + text.len(),
        Value::List(values) => heap_of_list(values),
        Value::Object(fields) => heap_of_fields(fields),
    }
}

fn heap_of_list(values: &[Value]) -> usize {
    // Long reads are nearly all small integers, and these need no call.
    let others = values.iter().filter(|value| value.as_i64().is_none());
    ALLOCATION + size_of_val(values) + others.map(heap).sum::<usize>()
}

fn heap_of_fields(fields: &BTreeMap<String, Value>) -> usize {
    if fields.is_empty() {
        return 0;
    }

    let contents: usize = fields.iter().map(|(name, value)| ALLOCATION + name.len() + heap(value)).sum();
    MAP.max(fields.len() * FIELD) + contents
}
