//! The valid runs of a demo, which the next demo replaces: together they take hundreds of megabytes.
//!
//! Such a run has a file that describes its folder and the other files there. A run is removed only while that file is true. So a run
//! stays if the user has made it, renamed it, copied it, or changed any file in it.

use std::{
    fs, io,
    path::{Path, PathBuf},
    time::UNIX_EPOCH,
};

const MARK: &str = "demo.txt";

/// Lets the next demo remove this run, as it is now.
pub(super) fn mark(run: &Path) -> io::Result<()> {
    fs::write(run.join(MARK), description(run)?)
}

/// Removes the marked runs of a store, and the links to them.
pub(super) fn remove_marked(store: &Path) -> io::Result<()> {
    for workload in folders_in(store) {
        for run in folders_in(&workload).filter(|run| is_marked(run)) {
            remove_links_to(&run, [store.join("latest"), store.join("current"), workload.join("latest")])?;
            fs::remove_dir_all(&run)?;
        }
    }
    Ok(())
}

fn is_marked(run: &Path) -> bool {
    let Ok(mark) = fs::read_to_string(run.join(MARK)) else { return false };
    description(run).is_ok_and(|description| description == mark)
}

fn description(run: &Path) -> io::Result<String> {
    let mut files = describe_files(run, Path::new(""))?;
    files.sort();

    Ok(format!(
        "The next `demo` removes the run {}. To keep it, delete this file.\n\n{}\n",
        run.canonicalize()?.display(),
        files.join("\n")
    ))
}

/// Returns a line for each file below a folder of the run, with its size and the time of its last change.
fn describe_files(run: &Path, folder: &Path) -> io::Result<Vec<String>> {
    let mut lines = Vec::new();

    for entry in fs::read_dir(run.join(folder))? {
        let entry = entry?;
        let path = folder.join(entry.file_name());
        let metadata = entry.metadata()?;

        // Finder leaves a file in any folder that it shows.
        if path == Path::new(MARK) || path.ends_with(".DS_Store") {
            continue;
        }

        if metadata.is_dir() {
            lines.extend(describe_files(run, &path)?);
        } else {
            let changed = metadata.modified()?.duration_since(UNIX_EPOCH).unwrap_or_default();
            lines.push(format!("{} {} {}", path.display(), metadata.len(), changed.as_nanos()));
        }
    }
    Ok(lines)
}

fn remove_links_to(run: &Path, links: [PathBuf; 3]) -> io::Result<()> {
    let run = run.canonicalize()?;

    for link in links {
        if link.is_symlink() && link.canonicalize().is_ok_and(|target| target == run) {
            fs::remove_file(link)?;
        }
    }
    Ok(())
}

/// Returns the subfolders of a folder. Leaves out symbolic links, which could lead out of the store.
fn folders_in(folder: &Path) -> impl Iterator<Item = PathBuf> + use<> {
    let entries = fs::read_dir(folder).into_iter().flatten().flatten();
    entries.filter(|entry| entry.file_type().is_ok_and(|kind| kind.is_dir())).map(|entry| entry.path())
}

#[cfg(test)]
mod tests {
    use std::{fs::File, time::Duration};

    use super::*;

    #[test]
    fn a_run_with_a_stored_mark_is_removed() {
        let data = Path::new(env!("CARGO_MANIFEST_DIR")).join("../tests/compatibility/data");
        let mark = fs::read_to_string(data.join("4d3c36ea/challenge/demo.txt")).unwrap();

        let folder = tempfile::tempdir().unwrap();
        let store = folder.path().canonicalize().unwrap();
        let run = store.join("echo/20270104T133257.837Z");
        fs::create_dir_all(run.join("node-logs")).unwrap();

        // Git keeps no times, so the files are made as the mark describes them.
        for line in mark.lines().skip(2) {
            let words: Vec<&str> = line.split(' ').collect();
            let file = File::create(run.join(words[0])).unwrap();

            file.set_len(words[1].parse().unwrap()).unwrap();
            file.set_modified(UNIX_EPOCH + Duration::from_nanos(words[2].parse().unwrap())).unwrap();
        }
        fs::write(run.join("demo.txt"), mark.replace("STORE", store.to_str().unwrap())).unwrap();

        remove_marked(&store).unwrap();
        assert!(!run.exists());
    }
}
