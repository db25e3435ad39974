//! Seeds a new crate's build directory with the libraries that `cargo workbench` has compiled.
//!
//! They are copied, not shared, so cleaning, moving or committing the crate affects nothing else. Cargo checks the copy like
//! any build of its own, and compiles again what does not fit.
//!
//! A shared build directory would also need an absolute path in a committed file.
//!
//! Cargo's folders are private, and differ between its releases. So all are copied, and none has to exist.

use std::{
    fs::{self, File, Metadata},
    io,
    path::{Path, PathBuf},
};

use maelstrom_workbench::__private::cargo::{CACHE_TAG, Workspace};

use crate::origin::launched_manifest;

/// The files that cargo locks while it writes, in older and in newer releases.
const LOCKS: [&str; 2] = [".cargo-lock", ".cargo-build-lock"];
/// The minimum size, in bytes, of a file that counts as a program. Cargo's metadata files are smaller.
const MIN_PROGRAM_SIZE: u64 = 1 << 20;

/// A build of `cargo workbench` with the profile of a new crate.
pub(super) struct Build {
    /// The directory of the workspace that the launcher has written.
    workspace: PathBuf,
}

impl Build {
    /// Returns the build to which the running program belongs, if it is such a build.
    pub(super) fn of(program: &Path) -> Option<Self> {
        let workspace = launched_manifest()?.parent()?.to_owned();
        program.parent()?.ends_with("debug").then_some(Self { workspace })
    }

    /// Copies the libraries to where cargo will build a new crate, if there is anything to copy.
    pub(super) fn copy_to(&self, new_crate: &Path) -> io::Result<()> {
        let (Ok(own), Ok(new)) = (Workspace::load(&self.workspace), Workspace::load(new_crate)) else {
            return Ok(());
        };
        let from = own.build_directory().join("debug");
        let to = new.build_directory().join("debug");

        // With one directory for all crates, the new one finds the libraries where they are.
        if to.exists() || !from.exists() {
            return Ok(());
        }

        let locks: Vec<File> = LOCKS.iter().filter_map(|name| File::open(from.join(name)).ok()).collect();
        for lock in &locks {
            // Cargo, too, does without locks where the file system has none.
            let _ = lock.lock_shared();
        }

        // Cargo must not trust a copy that was cut short, so that has another name.
        let unfinished = to.with_extension("unfinished");
        copy_folder(&from, &unfinished).inspect_err(|_| drop(fs::remove_dir_all(&unfinished)))?;
        fs::rename(unfinished, &to)?;

        // Backups skip a directory with this file, which cargo writes only into one that it creates itself.
        let _ = fs::copy(from.with_file_name(CACHE_TAG), to.with_file_name(CACHE_TAG));
        Ok(())
    }
}

/// Copies the useful entries of a folder with their times, which cargo compares.
fn copy_folder(from: &Path, to: &Path) -> io::Result<()> {
    fs::create_dir_all(to)?;

    for entry in fs::read_dir(from)? {
        let entry = entry?;
        let metadata = entry.metadata()?;
        if is_useless(&entry.file_name().to_string_lossy(), &metadata) {
            continue;
        }

        let copy = to.join(entry.file_name());
        if metadata.is_dir() {
            copy_folder(&entry.path(), &copy)?;
        } else if metadata.is_file() {
            fs::copy(entry.path(), &copy)?;
            File::open(&copy)?.set_modified(metadata.modified()?)?;
        }
    }
    Ok(())
}

/// Whether an entry is large and of no use to another crate, like any program but a build script. A wrong guess costs only time.
fn is_useless(name: &str, metadata: &Metadata) -> bool {
    let is_program = metadata.is_file() && metadata.len() >= MIN_PROGRAM_SIZE && !name.contains('.');
    name == "incremental" || (is_program && !name.starts_with("build"))
}
