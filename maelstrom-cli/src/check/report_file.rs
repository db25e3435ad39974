//! The file of `check --report`.

use std::{
    fs::{self, File},
    io::Read,
    path::Path,
};

use maelstrom_workbench::{__private::html::LogFiles, run_report::ReportPage};

use crate::Failure;

const BEGINNING: &str = "<!doctype html>";

/// Refuses to replace a file that is no web page. In `check --report history.edn`, that would be the history.
pub(super) fn check_path(path: &Path) -> Result<(), Failure> {
    if !path.is_file() {
        return Ok(());
    }

    let mut beginning = Vec::new();
    let read =
        File::open(path).and_then(|file| file.take(BEGINNING.len() as u64).read_to_end(&mut beginning));
    read.map_err(|error| format!("{}: {error}", path.display()))?;

    if beginning.is_empty() || beginning.eq_ignore_ascii_case(BEGINNING.as_bytes()) {
        return Ok(());
    }
    Err(Failure::bad_argument(format!(
        "--report: {} exists and is not a report, so it is not replaced; name a new file, such as report.html",
        path.display()
    )))
}

/// Writes the report of what was `checked`: the folder of a run, or a history. It has the logs of the run, if there are any.
pub(super) fn write(path: &Path, page: ReportPage, checked: &Path) -> Result<(), String> {
    let is_of_run = ["history.edn", "history.jsonl"].iter().any(|name| checked.ends_with(name));
    let logs = if is_of_run { checked.with_file_name("node-logs") } else { checked.join("node-logs") };
    let page = LogFiles::read(&logs, path).add_to(page);

    fs::write(path, page.html())
        .map_err(|error| format!("{}: the report can't be written ({error})", path.display()))?;

    eprintln!("report: {}", path.display());
    Ok(())
}
