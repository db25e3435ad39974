//! Reports of runs without results: still running, or aborted.

use std::{
    fs::File,
    io::{self, BufReader, Read},
    path::Path,
};

use maelstrom_workbench::{
    format_version::Format,
    history::History,
    http::{HTML, Response},
    results::{RunHeader, is_running},
};

use super::file;

/// The file that is generated here.
pub(super) const REPORT: &str = "report.html";

/// Generates the report for a path such as `/broadcast/latest/report.html`. Fails if there is no such run, or if it never
/// began.
pub(super) fn report(store: &Path, path: &str) -> io::Result<Response> {
    let run = path.strip_suffix(REPORT).ok_or(io::ErrorKind::NotFound)?;
    let open = |name: &str| File::open(file::find(store, &format!("{run}{name}"))?);
    // This comes first: if the run ends meanwhile, the page shows it when it reloads.
    let is_running = is_running(&file::find(store, run)?);
    if !is_running && open("results.json").is_ok() {
        return Err(io::ErrorKind::NotFound.into());
    }
    let version = Format::Run.check_json(&io::read_to_string(open("run.json")?)?);
    if version.is_err_and(|error| error.is_newer()) {
        let text = "this run has a newer format than this release supports; upgrade maelstrom-workbench";
        return Ok(Response::error("501 Not Implemented", text));
    }

    // The journal up to its current length has messages of operations that are in the history already.
    let journal = open("journal.jsonl")?;
    let length = journal.metadata()?.len();
    let journal = BufReader::with_capacity(1 << 16, journal.take(length));
    let history = BufReader::new(open("history.jsonl")?);
    let (history, _) = History::read_whole_lines(history).map_err(io::Error::other)?;
    let header: RunHeader = io::read_to_string(open("run.json")?)?.parse().map_err(io::Error::other)?;
    Ok(Response::text(HTML, header.report_data(history, journal, is_running)?.page()))
}
