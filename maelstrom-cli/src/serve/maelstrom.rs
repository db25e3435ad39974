//! Serves the runs that Maelstrom itself has stored. It uses the same folders, with different files.

use std::{
    fs::File,
    io::{self, ErrorKind, Read, Seek, SeekFrom},
    path::Path,
};

use maelstrom_workbench::__private::http::{HTML, Response};

use super::{file, live::REPORT, wait_for_turn};
use crate::{
    Failure,
    check::{HistoryOptions, OpenHistory},
};

/// The files that are linked, if a run has them. Without a history, the first stands for the report.
pub(super) const FILES: [&str; 7] =
    [RESULTS, "timeline.html", "messages.svg", "latency-raw.png", "rate.png", HISTORY, "jepsen.log"];

pub(super) const HISTORY: &str = "history.edn";
pub(super) const RESULTS: &str = "results.edn";

/// The number of bytes that are read from the end of the results.
const TAIL: i64 = 256;

/// Checks the run of a path such as `/broadcast/latest/report.html`, and returns its report. Fails if there is no such run.
pub(super) fn report(store: &Path, path: &str, options: &HistoryOptions) -> io::Result<Response> {
    let run = path.strip_suffix(REPORT).filter(|run| run.ends_with('/')).ok_or(ErrorKind::NotFound)?;
    let find = |name: &str| file::find(store, &format!("{run}{name}"));

    // A run of this program has a report of its own, or none.
    if !find(HISTORY)?.is_file() || find("results.json").is_ok() {
        return Err(ErrorKind::NotFound.into());
    }

    let (folder, _turn) = (find("")?, wait_for_turn());
    let checked =
        OpenHistory::read(&folder, options).and_then(|it| it.check_with_report(&folder.join(REPORT)));

    let error = match checked {
        Ok((_, page)) => return Ok(Response::text(HTML, page.html())),
        Err(Failure::BadArguments(errors)) => errors.join("\n"),
        Err(Failure::Other(error)) => error,
    };
    // A visitor knows only the path below the store.
    Ok(Response::failure("500 Internal Server Error", error.replace(&store.display().to_string(), "")))
}

/// Returns the verdict in `results.edn`. The verdict of the whole run is the last field; the others belong to
/// single checkers.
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
