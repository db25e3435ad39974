//! Size limits for reading a history. A history that exceeds them is refused before it can exhaust the
//! memory.

use std::{collections::BTreeMap, fs, path::Path, sync::LazyLock};

use crate::{Value, history::Operation};

const MB: usize = 1 << 20;

/// The maximum size of one entry's text, including the blanks, comments and log lines before it.
pub(crate) const MAX_ENTRY_BYTES: usize = 64 * MB;

/// The maximum memory that a history may take, however much the machine has.
const MAX_MEMORY: u64 = 8 << 30;

/// The memory that a history may take on any machine. Smaller histories are read without querying the available memory.
const MIN_MEMORY: usize = 16 * MB;

/// What the allocator adds to a block, at most.
const ALLOCATION: usize = 32;

/// The bytes that a value takes in a list whose capacity may have just doubled.
pub(crate) const GROWING_VALUE: usize = 2 * size_of::<Value>();

/// The bytes that the first node of a map takes. It has capacity for eleven fields.
pub(crate) const MAP: usize = 11 * (size_of::<String>() + size_of::<Value>()) + ALLOCATION;

/// The bytes that a field of a map takes, assuming that the map's nodes are half full.
pub(crate) const FIELD: usize = 2 * (size_of::<String>() + size_of::<Value>()) + ALLOCATION;

/// The bytes that an entry takes with its pairing and its line number, in lists that grow by a quarter.
pub(crate) const ENTRY: usize = (size_of::<Operation>() + 32) * 5 / 4;

/// The memory that a byte of JSON can take once it is parsed. The worst text is `{"":{"":…`.
const MAX_EXPANSION: usize = (MAP + FIELD) / 4;

/// An estimate of the memory that the entries of a history have taken so far.
#[derive(Debug, Default)]
pub(crate) struct Budget {
    spent: usize,
}

impl Budget {
    /// Fails unless `bytes` more bytes fit within the limit.
    pub(crate) fn check(&self, bytes: usize) -> Result<(), String> {
        if fits_into_memory(self.spent.saturating_add(bytes)) {
            return Ok(());
        }
        Err(format!(
            "the history needs more than {} MB of memory, which is the limit here; check a part of it",
            *MEMORY / MB
        ))
    }

    /// Fails unless there is enough memory to parse this JSON.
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

    /// Adds an entry. Fails if there is not enough memory for it and a few copies.
    pub(crate) fn spend_on(&mut self, operation: &Operation) -> Result<(), String> {
        let Operation { f, value, error, further, .. } = operation;
        let bytes = ENTRY + f.len() + heap(value) + error.as_ref().map_or(0, heap) + heap_of_fields(further);

        // A result may quote the value, and is then printed.
        self.check(bytes.saturating_mul(4))?;
        self.spent += bytes;
        Ok(())
    }

    /// Returns the bytes that the values of this number of entries have taken.
    #[cfg(feature = "edn")]
    pub(crate) fn spent_on_values(&self, entries: usize) -> usize {
        self.spent.saturating_sub(entries * ENTRY)
    }

    /// Accounts for a value that was copied into an entry after the entry was added. If that exceeds the limit, the next entry is
    /// refused.
    #[cfg(feature = "edn")]
    pub(crate) fn spend_on_copy(&mut self, value: &Value) {
        self.spent += heap(value);
    }
}

/// Whether a history, or what a checker derives from it, may take this number of bytes.
pub(crate) fn fits_into_memory(bytes: usize) -> bool {
    bytes <= MIN_MEMORY || bytes <= *MEMORY
}

/// Fails unless a checker can allocate `bytes` more bytes at the moment.
#[cfg(feature = "edn")]
pub(crate) fn check_free_memory(bytes: usize) -> Result<(), String> {
    if bytes <= MIN_MEMORY {
        return Ok(());
    }

    let left = free_memory();
    if bytes <= left {
        return Ok(());
    }
    Err(format!(
        "checking the history may need {} MB of memory, but {} MB are left of the limit here; check a part of it",
        bytes.div_ceil(MB),
        left / MB
    ))
}

/// Returns the bytes that one search may take.
pub(crate) fn of_search() -> usize {
    (*MEMORY / 2).min(1 << 30)
}

/// Returns how many searches fit at a time, each with a thread and its part of the heap.
pub(crate) fn parallel_searches() -> usize {
    (free_memory() / (of_search() + 256 * MB)).max(1)
}

pub(crate) fn entry_too_long() -> String {
    format!("no entry ends within {} MB, which is the limit for one", MAX_ENTRY_BYTES / MB)
}

/// The memory limit of a history on this machine. It leaves memory for the checkers.
static MEMORY: LazyLock<usize> = LazyLock::new(|| {
    let shares = [address_space().map(|bytes| bytes / 3), physical_memory().map(|bytes| bytes / 2)];

    let least = shares.into_iter().flatten().fold(MAX_MEMORY, u64::min);
    usize::try_from(least).unwrap_or(usize::MAX / 3).max(MIN_MEMORY)
});

/// Returns how many more bytes the process can allocate within its limits.
fn free_memory() -> usize {
    let left = |limit: Option<u64>, label| {
        Some(limit?.saturating_sub(number_after("/proc/self/status", label)? * 1024))
    };

    let least =
        [left(address_space(), "VmSize:"), left(physical_memory(), "VmRSS:")].into_iter().flatten().min();
    least.and_then(|bytes| bytes.try_into().ok()).unwrap_or(usize::MAX)
}

/// Returns the process's limit on address space (`ulimit -v`), in bytes. Only Linux has the file that is read, and only Linux
/// enforces that limit.
fn address_space() -> Option<u64> {
    number_after("/proc/self/limits", "Max address space")
}

/// Returns the memory of the machine in bytes, or the limit of the container if that is lower.
fn physical_memory() -> Option<u64> {
    let machine = number_after("/proc/meminfo", "MemTotal:").map(|kilobytes| kilobytes * 1024);
    let groups = read_lossy("/proc/self/cgroup").unwrap_or_default();

    machine.into_iter().chain(limit_of_groups(Path::new("/sys/fs/cgroup"), &groups)).min()
}

/// Returns the lowest limit of memory among a process's control groups and those above them. Slurm and systemd set theirs far
/// below the root. `groups` has lines such as `0::/path` in version 2, and `4:memory:/path` in version 1.
fn limit_of_groups(root: &Path, groups: &str) -> Option<u64> {
    let of_group = |line: &str| {
        let (controllers, path) = line.split_once(':')?.1.split_once(':')?;
        let file = if controllers.is_empty() { "memory.max" } else { "memory.limit_in_bytes" };

        let folders = Path::new(path.trim_start_matches('/')).ancestors();
        folders.filter_map(|folder| number_after(root.join(controllers).join(folder).join(file), "")).min()
    };
    groups.lines().filter_map(of_group).min()
}

fn number_after(file: impl AsRef<Path>, label: &str) -> Option<u64> {
    let text = read_lossy(file)?;
    let rest = text.lines().find_map(|line| line.strip_prefix(label))?;
    rest.split_whitespace().next()?.parse().ok()
}

/// Reads a file that need not be valid UTF-8. `status` has the program's name, which Linux may truncate within a character.
fn read_lossy(file: impl AsRef<Path>) -> Option<String> {
    fs::read(file).ok().map(String::from_utf8_lossy_owned)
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

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_lowest_limit_of_all_control_groups_above_a_process_counts() {
        let root = tempfile::tempdir().unwrap();
        for (folder, file, limit) in [
            ("", "memory.max", "900"),
            ("slurm", "memory.max", "500"),
            ("slurm/step", "memory.max", "max"),
            ("other", "memory.max", "1"),
            ("memory/job", "memory.limit_in_bytes", "300"),
        ] {
            fs::create_dir_all(root.path().join(folder)).unwrap();
            fs::write(root.path().join(folder).join(file), format!("{limit}\n")).unwrap();
        }

        assert_eq!(limit_of_groups(root.path(), "0::/slurm/step\n"), Some(500));
        assert_eq!(limit_of_groups(root.path(), "0::/not/mounted\n"), Some(900));
        assert_eq!(limit_of_groups(root.path(), "5:pids:/other\n4:memory:/job\n"), Some(300));
        assert_eq!(limit_of_groups(root.path(), ""), None);
    }
}
