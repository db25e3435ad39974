//! The folder of a run of Maelstrom or Jepsen: `store/WORKLOAD/TIME`.

use std::{
    fs::File,
    io::Read,
    path::{Path, PathBuf},
};

use crate::{
    decoding::decoded,
    history::{History, Operation},
    registry::Workload,
};

/// The files that have the history, the most complete first. A run that was interrupted has only its log.
pub(super) const HISTORY_FILES: [&str; 5] =
    ["history.edn", "history.jsonl", "history.json", "history.txt", "jepsen.log"];

/// Returns the file with the history of a folder.
pub(super) fn history_file(folder: &Path) -> Option<PathBuf> {
    HISTORY_FILES.iter().find_map(|name| find(folder, name))
}

/// Returns the file of this name, which may be compressed.
pub(super) fn find(folder: &Path, name: &str) -> Option<PathBuf> {
    [folder.join(name), folder.join(format!("{name}.gz"))].into_iter().find(|file| file.is_file())
}

/// What is known of a run besides its history.
#[derive(Clone, Debug, Default)]
pub(super) struct Run {
    pub(super) workload: Option<&'static str>,
    /// The words of its command line.
    arguments: Vec<String>,
}

impl Run {
    /// Reads the workload and the command line of a run from the folder of its history file. Returns `None` if the file does not
    /// have one of the standard names.
    pub(super) fn of(file: &Path) -> Option<Self> {
        let name = file.file_name()?.to_str()?;
        if !HISTORY_FILES.contains(&name.strip_suffix(".gz").unwrap_or(name)) {
            return None;
        }

        // `latest` is a link.
        let file = file.canonicalize().ok()?;
        let folder = file.parent()?;
        let run = Self { workload: None, arguments: command_line(folder).unwrap_or_default() };

        let of_path = folder.parent().and_then(Path::file_name).and_then(|name| name.to_str());
        let names = [run.option("-w"), run.option("--workload"), of_path];
        let workload = names.into_iter().flatten().find_map(Workload::find_recorded).map(Workload::name);
        Some(Self { workload, ..run })
    }

    /// Returns the value of an option. The last one counts, as in Maelstrom.
    pub(super) fn option(&self, name: &str) -> Option<&str> {
        let mut words = self.arguments.iter().enumerate().rev();

        words.find_map(|(place, word)| match word.strip_prefix(name)? {
            "" => self.arguments.get(place + 1).map(String::as_str),
            rest => rest.strip_prefix('='),
        })
    }
}

/// Returns the words of the command line, which is among the first lines of the log.
fn command_line(folder: &Path) -> Option<Vec<String>> {
    const MAX_BYTES: u64 = 1 << 16;

    let log = Some(folder.join("jepsen.log")).filter(|log| log.is_file())?;
    let mut start = Vec::new();
    decoded(File::open(log).ok()?).take(MAX_BYTES).read_to_end(&mut start).ok()?;

    let start = String::from_utf8_lossy(&start);
    let line = start.lines().skip_while(|line| !line.ends_with("Command line:")).nth(1)?;

    // Every other part is within quotes.
    let mut words = Vec::new();
    for (place, part) in line.split('"').enumerate() {
        if place % 2 == 1 {
            words.push(part.to_owned());
        } else {
            words.extend(part.split_whitespace().map(str::to_owned));
        }
    }
    Some(words)
}

/// Replaces the values of a history by those of the same entries in `text`. Returns whether it has the same entries.
pub(super) fn take_values(history: &mut History, text: History) -> bool {
    let is_same = |(a, b): (&Operation, &Operation)| (a.process, a.kind, &a.f) == (b.process, b.kind, &b.f);
    if history.len() != text.len() || !history.operations().iter().zip(text.operations()).all(is_same) {
        return false;
    }

    for (operation, complete) in history.operations_mut().iter_mut().zip(text.into_operations()) {
        operation.value = complete.value;
    }
    true
}
