//! Reads arbitrary bytes as a storage file, and appends to valid files.

#![no_main]

use std::io::Cursor;

use libfuzzer_sys::fuzz_target;
use maelstrom::storage::{Batch, Snapshot};

// The format is private to the crate.
#[expect(dead_code, reason = "only the runtime checks which node wrote a file")]
#[path = "../../maelstrom-node/src/storage/wal_format.rs"]
mod wal_format;

#[expect(dead_code, reason = "only the runtime lets a file grow")]
#[path = "../../maelstrom-node/src/storage/unused_space.rs"]
mod unused_space;

fuzz_target!(|input: &[u8]| {
    open(input.to_vec());
    open(with_checksums(input));
});

fn open(mut bytes: Vec<u8>) {
    let Ok(found) = wal_format::read(Cursor::new(&bytes), |_, _, _| {}) else { return };
    let batch: Batch = r#"[["append","more"]]"#.parse().expect("this is a batch");
    let written = unused_space::find_start(&mut Cursor::new(&bytes)).expect("a vector can be read");
    assert_eq!(
        (found.end + found.incomplete, found.has_unused_space),
        (written, written < bytes.len() as u64)
    );

    bytes.truncate(found.end as usize);
    wal_format::write_line(&mut bytes, found.lines, &batch.to_string());

    let again = wal_format::read(Cursor::new(&bytes), |_, _, _| {})
        .expect("without an incomplete last line the file is valid");
    let mut snapshot: Snapshot = found.snapshot;
    snapshot.apply(&batch);
    assert_eq!((again.snapshot, again.lines, again.end), (snapshot, found.lines + 1, bytes.len() as u64));
}

/// Prepends the correct checksum to each line, because a fuzzer is unlikely to find one.
fn with_checksums(input: &[u8]) -> Vec<u8> {
    let mut bytes = wal_format::header("n1").into_bytes();
    for line in input.split_inclusive(|byte| *byte == b'\n').skip(1) {
        match line.get(9..) {
            Some(rest) => {
                let checked = rest.strip_suffix(b"\n").unwrap_or(rest);
                bytes.extend_from_slice(format!("{:08x} ", crc32fast::hash(checked)).as_bytes());
                bytes.extend_from_slice(rest);
            }
            None => bytes.extend_from_slice(line),
        }
    }
    bytes
}
