//! The runs that Maelstrom itself has stored. It has the same folders, with other files.

use std::{
    fs::File,
    io::{Read, Seek, SeekFrom},
};

/// The files that are linked, if a run has them. The first stands for the report.
pub(super) const FILES: [&str; 7] =
    [RESULTS, "timeline.html", "messages.svg", "latency-raw.png", "rate.png", "history.edn", "jepsen.log"];

pub(super) const RESULTS: &str = "results.edn";

/// The end of the results that is read, in bytes.
const TAIL: i64 = 256;

/// Returns the verdict in `results.edn`. That of the whole run is the last member; others are those of checkers.
pub(super) fn verdict(mut results: File) -> &'static str {
    // A shorter file is read from the beginning.
    let _ = results.seek(SeekFrom::End(-TAIL));
    let mut tail = Vec::new();
    // What can't be read has no verdict.
    let _ = results.take(TAIL.unsigned_abs()).read_to_end(&mut tail);

    let tail = String::from_utf8_lossy(&tail);
    match tail.rsplit_once(":valid?").map(|(_, value)| value.trim()) {
        Some("true}") => "valid",
        Some("false}") => "invalid",
        _ => "unknown",
    }
}
