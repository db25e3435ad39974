//! Resolves a name on the command line to a history or a stored run. `check`, `explain` and `serve` accept
//! the same names.

use std::path::{Path, PathBuf};

use maelstrom_check::HistoryFile;

use super::HistoryOptions;
use crate::{Failure, stored::folder};

pub(crate) enum Source {
    /// A file, standard input, or the folder of a run of another program.
    History(PathBuf),
    /// The folder of a run of this program.
    Stored(PathBuf),
}

impl Source {
    /// Finds what a name refers to: first as a path from the current directory, and then below the store.
    pub(crate) fn find(name: &Path, store: &Path, options: &HistoryOptions) -> Result<Self, Failure> {
        // A pipe is neither a file nor a folder.
        if name == Path::new("-") || name.exists() && !name.is_dir() {
            return Ok(Self::History(name.to_owned()));
        }
        if let Some(folder) = folder_of_maelstrom(name, store) {
            return Ok(Self::History(folder));
        }

        // A name that is neither a file nor a run is reported as that, whatever the options.
        let hint = if name.is_dir() { "; the folder has no results.json and no history.edn" } else { "" };
        let run = folder(name, store).map_err(|error| error + hint)?;

        if options.are_given() {
            let text = "a stored run is checked with the options that it was made with; for others, name its history.jsonl";
            return Err(Failure::bad_argument(text));
        }
        Ok(Self::Stored(run))
    }
}

/// Returns the folder that is meant, if it has a history, but is not a stored run of this program.
fn folder_of_maelstrom(name: &Path, store: &Path) -> Option<PathBuf> {
    let is_stored = |path: &Path| folder(path, Path::new("")).is_ok();

    let candidates = [name.to_owned(), store.join(name)];
    let meant = candidates.into_iter().find(|path| is_stored(path) || HistoryFile::is_in(path))?;
    (!is_stored(&meant)).then_some(meant)
}
