//! The file of `check --report`.

use std::{
    fs::{self, File},
    io::Read,
    path::Path,
};

use maelstrom_workbench::run_report::ReportPage;

use crate::Failure;

const BEGINNING: &str = "<!doctype html>";

/// Refuses to replace a file that is not a web page. In `check --report history.edn`, that would be the
/// history.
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

pub(super) fn write(path: &Path, page: ReportPage) -> Result<(), String> {
    fs::write(path, page.html())
        .map_err(|error| format!("{}: the report can't be written ({error})", path.display()))?;

    eprintln!("report: {}", path.display());
    Ok(())
}
