//! Routes each URL path, for a store with its runs, or for one run or history.

use std::{
    io::{self, ErrorKind},
    path::{Path, PathBuf},
};

use maelstrom_workbench::__private::{
    html::runs_page,
    http::{HTML, JSON, Response},
};

use super::{
    file,
    live::{self, REPORT},
    maelstrom, runs,
};
use crate::{
    Failure,
    check::{HistoryOptions, OpenHistory, Source, folder_of_run},
};

/// What the server serves. All folders are canonical paths.
pub(super) enum Site<'o> {
    /// A whole store, with the options for checking the runs that Maelstrom has stored.
    Store(PathBuf, &'o HistoryOptions),
    Run(PathBuf),
    /// The report of one history. A file that belongs to no run has no `folder`, and the files beside it are not served.
    History {
        report: String,
        folder: Option<PathBuf>,
    },
}

impl<'o> Site<'o> {
    pub(super) fn of_store(store: &Path, options: &'o HistoryOptions) -> Result<Self, Failure> {
        let hint = "run a test first, or name the folder of stored runs with `--store`";
        options.validate()?;

        match store.canonicalize() {
            Ok(found) if found.is_dir() => Ok(Self::Store(found, options)),
            Ok(_) => Err(format!("{}: it is not a folder; {hint}", store.display()).into()),
            Err(error) => Err(format!("{}: {error}; {hint}", store.display()).into()),
        }
    }

    pub(super) fn of_source(source: Source, options: &HistoryOptions) -> Result<Self, Failure> {
        let path = match source {
            Source::Stored(folder) => return Ok(Self::Run(folder.canonicalize()?)),
            Source::History(path) => path,
        };

        // A lone `history.edn` may be among any other files.
        let folder = folder_of_run(&path).filter(|folder| folder.join("node-logs").is_dir());
        let folder = folder.map(|folder| folder.canonicalize()).transpose()?;

        let report = folder.clone().unwrap_or_default().join(REPORT);
        let (_, page) = OpenHistory::read(&path, options)?.check_with_report(&report)?;
        Ok(Self::History { report: page.html(), folder })
    }

    /// Returns the response for a path, without its query.
    pub(super) fn get(&self, path: &str) -> io::Result<Response> {
        match (self, path) {
            (Self::Store(..), "/") => Ok(Response::text(HTML, runs_page())),
            (Self::Store(store, _), "/runs.json") => Ok(Response::text(JSON, runs::json(store))),
            (Self::Store(store, options), _) => {
                of_run(store, path).or_else(|_| maelstrom::report(store, path, options))
            }
            (Self::Run(folder), "/") => of_run(folder, &format!("/{REPORT}")),
            (Self::Run(folder), _) => of_run(folder, path),
            (Self::History { report, .. }, "/") => Ok(Response::text(HTML, report.clone())),
            (Self::History { folder, .. }, _) => {
                file::response(folder.as_ref().ok_or(ErrorKind::NotFound)?, path)
            }
        }
    }
}

/// Returns a file of a run below `root`, or its live report.
fn of_run(root: &Path, path: &str) -> io::Result<Response> {
    // A run may end and write its report meanwhile, so the file is looked up again.
    file::response(root, path).or_else(|_| live::report(root, path)).or_else(|_| file::response(root, path))
}
