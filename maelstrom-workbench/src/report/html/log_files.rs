//! The files of `node-logs` in a report: the tail of each, and a link to the whole file.

use std::{
    fs::{self, DirEntry, File},
    io::{self, Read, Seek, SeekFrom},
    path::Path,
};

use maelstrom_check::__private::CompactSort;
use serde::Serialize;

/// The maximum number of log files in a page.
const MAX_FILES: usize = 1_000;
/// The maximum size of the tail of one log file in a page, in bytes. `MAX_ENDS` limits the total of all tails.
const MAX_END: u64 = 16_000;
const MAX_ENDS: u64 = 400_000;

/// The logs of the nodes of a run.
#[derive(Clone, Debug, Default, Serialize)]
pub struct LogFiles(Vec<LogFile>);

#[derive(Clone, Debug, Serialize)]
struct LogFile {
    node: String,
    /// The file's path: relative to the report's folder if the file is linked, and otherwise absolute.
    path: String,
    is_linked: bool,
    bytes: u64,
    end: String,
    /// Whether the file has more text before the tail that is shown.
    is_cut: bool,
}

impl LogFiles {
    /// Reads the files `<node>.log` in `folder`, for the report that will be written to `report`.
    ///
    /// They are linked if they are below the report's folder. Only then does a link hold when the folder is moved or served.
    /// What can't be read is left out, since a report without logs is still worth having.
    pub fn read(folder: &Path, report: &Path) -> Self {
        let Ok(folder) = folder.canonicalize() else { return Self::default() };
        let of_report = Path::new(".").join(report).parent().and_then(|parent| parent.canonicalize().ok());

        let mut entries: Vec<DirEntry> =
            fs::read_dir(&folder).into_iter().flatten().flatten().filter(is_log).collect();
        // `n2` comes before `n10`.
        entries.compact_sort_by_key(|entry| (entry.file_name().len(), entry.file_name()));
        entries.truncate(MAX_FILES);

        let max_end = MAX_END.min(MAX_ENDS / entries.len().max(1) as u64);
        let read = |entry: &DirEntry| LogFile::read(&entry.path(), of_report.as_deref(), max_end).ok();
        Self(entries.iter().filter_map(read).collect())
    }
}

impl LogFile {
    fn read(path: &Path, of_report: Option<&Path>, max_end: u64) -> io::Result<Self> {
        let mut file = File::open(path)?;
        let bytes = file.metadata()?.len();
        let is_cut = bytes > max_end;

        // The node may still be writing.
        let mut end = Vec::new();
        file.seek(SeekFrom::Start(bytes.saturating_sub(max_end)))?;
        file.take(bytes.min(max_end)).read_to_end(&mut end)?;
        let end = if is_cut { without_cut_line(&end) } else { &end };

        let link = of_report.and_then(|folder| path.strip_prefix(folder).ok()?.to_str());
        Ok(Self {
            node: path.file_stem().unwrap_or_default().to_string_lossy().into_owned(),
            path: link.map_or_else(|| path.display().to_string(), str::to_owned),
            is_linked: link.is_some(),
            bytes,
            end: String::from_utf8_lossy(end).into_owned(),
            is_cut,
        })
    }
}

/// Whether an entry is a regular `.log` file. A pipe could block, and a link could bring any file of the machine into the page.
fn is_log(entry: &DirEntry) -> bool {
    entry.file_type().is_ok_and(|kind| kind.is_file())
        && entry.path().extension().is_some_and(|extension| extension == "log")
}

/// Removes the first line of a file's tail, which may be incomplete, unless it is the only line.
fn without_cut_line(text: &[u8]) -> &[u8] {
    memchr::memchr(b'\n', text.trim_ascii_end()).map_or(text, |at| &text[at + 1..])
}

#[cfg(test)]
mod tests {
    use std::os::unix::fs::symlink;

    use tempfile::TempDir;

    use super::*;

    fn run_with<T: AsRef<[u8]>>(logs: impl IntoIterator<Item = (String, T)>) -> TempDir {
        let run = tempfile::tempdir().unwrap();
        fs::create_dir(run.path().join("node-logs")).unwrap();

        for (name, text) in logs {
            fs::write(run.path().join("node-logs").join(name), text).unwrap();
        }
        run
    }

    fn read(run: &TempDir, report: &str) -> Vec<LogFile> {
        LogFiles::read(&run.path().join("node-logs"), &run.path().join(report)).0
    }

    #[test]
    fn a_log_is_linked_only_from_a_folder_above_it() {
        let run = run_with([("n0.log".to_owned(), "a")]);
        fs::create_dir(run.path().join("other")).unwrap();

        for report in ["report.html", "other/../report.html"] {
            let file = &read(&run, report)[0];
            assert_eq!((&*file.path, file.is_linked), ("node-logs/n0.log", true));
        }
        for report in ["other/report.html", "missing/report.html"] {
            let file = &read(&run, report)[0];
            assert_eq!((fs::read(&file.path).unwrap(), file.is_linked), (b"a".to_vec(), false));
        }
    }

    #[test]
    fn only_regular_logs_are_read_in_the_order_of_their_nodes() {
        let run = run_with(["n10.log", "n2.log", "notes.txt"].map(|name| (name.to_owned(), b"\xff")));
        symlink("notes.txt", run.path().join("node-logs/n3.log")).unwrap();
        fs::create_dir(run.path().join("node-logs/n4.log")).unwrap();

        let nodes: Vec<String> = read(&run, "report.html").into_iter().map(|file| file.node).collect();
        assert_eq!(nodes, ["n2", "n10"]);
        assert!(read(&tempfile::tempdir().unwrap(), "report.html").is_empty());
    }

    #[test]
    fn the_ends_of_long_logs_have_whole_lines_and_fit_together() {
        let log = "a line of a log\n".repeat(2_000) + "the last\n";

        for nodes in [1, 30, 100] {
            let files = read(&run_with((0..nodes).map(|node| (format!("n{node}.log"), &log))), "report.html");

            assert_eq!(files.len(), nodes);
            assert!(files.iter().map(|file| file.end.len() as u64).sum::<u64>() <= MAX_ENDS);
            for LogFile { end, is_cut, .. } in files {
                assert!(is_cut && end.starts_with("a line of") && log.ends_with(&end), "{end}");
            }
        }
    }

    #[test]
    fn the_end_of_one_long_line_is_kept() {
        let run = run_with([("n0.log".to_owned(), "x".repeat(100_000) + "y\n")]);
        assert!(read(&run, "report.html")[0].end.ends_with("xxy\n"));
    }
}
