//! Generates reports for runs that have none: those that are still running, were aborted, or were made by
//! `demo`.

use std::{
    fmt::Display,
    io::{self, BufReader, ErrorKind, Read},
    path::Path,
};

use maelstrom_workbench::{
    __private::{
        html::LogFiles,
        http::{HTML, Response},
        input::{in_file, open_regular},
        results::{RunHeader, is_running},
    },
    history::History,
    run_report::ReportData,
};

use super::{file, wait_for_turn};
use crate::{
    check::report_of_stored,
    stored::{Stored, results},
};

/// The file that is generated here.
pub(super) const REPORT: &str = "report.html";

/// Generates the report for a path such as `/broadcast/latest/report.html`. Fails if there is no such run, or if it never
/// began.
pub(super) fn report(store: &Path, path: &str) -> io::Result<Response> {
    let run = path.strip_suffix(REPORT).ok_or(ErrorKind::NotFound)?;
    let find = |name: &str| file::find(store, &format!("{run}{name}"));
    let _turn = wait_for_turn();

    // This comes first: if the run ends meanwhile, the page shows it when it reloads.
    let folder = find("")?;
    let is_running = folder.is_dir() && is_running(&folder);
    if !is_running && let Ok(results) = find("results.json") {
        // Links could lead out of the store.
        for name in ["run.json", "history.jsonl", "journal.jsonl", "schedule.json", "node-logs"] {
            find(name)?;
        }
        return deferred(store, &folder, &results);
    }

    let header = find("run.json")?;
    let data = results::read(&header).and_then(|value| {
        let header = value.to_string().parse().map_err(|error| malformed(&header, error))?;
        data(header, &find("history.jsonl")?, &find("journal.jsonl")?, is_running)
    });

    let logs = find("node-logs").map_or_default(|logs| LogFiles::read(&logs, &folder.join(REPORT)));

    match data {
        Ok(data) => Ok(Response::text(HTML, logs.page_with(data).html())),
        Err(error) if error.kind() == ErrorKind::NotFound => Err(error),
        Err(error) if error.kind() == ErrorKind::Unsupported => Ok(Response::failure(
            "501 Not Implemented",
            format!("this run has a newer format: {}", in_store(&error, store)),
        )),
        Err(error) => Ok(Response::failure("500 Internal Server Error", in_store(&error, store))),
    }
}

/// Generates the report of a finished run, if its results say that it was left for later.
fn deferred(store: &Path, folder: &Path, results: &Path) -> io::Result<Response> {
    if results::read(results)?.get("report-on-demand").is_none() {
        return Err(ErrorKind::NotFound.into());
    }

    match Stored::read(folder).and_then(|stored| report_of_stored(&stored, &folder.join(REPORT))) {
        Ok(page) => Ok(Response::text(HTML, page.html())),
        Err(error) => Ok(Response::failure("500 Internal Server Error", in_store(&error, store))),
    }
}

fn data(header: RunHeader, history: &Path, journal: &Path, is_running: bool) -> io::Result<ReportData> {
    // The journal up to its current length has messages of operations that are in the history already.
    let events = open_regular(journal)?;
    let length = events.metadata()?.len();
    let events = BufReader::with_capacity(1 << 16, events.take(length));

    let operations = BufReader::new(open_regular(history)?);
    let (operations, _) = History::read_whole_lines(operations).map_err(|error| malformed(history, error))?;

    header.report_data(operations, events, is_running).map_err(|error| malformed(journal, error))
}

fn malformed(file: &Path, error: impl Display) -> io::Error {
    in_file(file, ErrorKind::InvalidData, error)
}

/// Describes an error by the path below the store, which is all that a visitor knows.
fn in_store(error: &dyn Display, store: &Path) -> String {
    error.to_string().replacen(&store.display().to_string(), "", 1)
}
