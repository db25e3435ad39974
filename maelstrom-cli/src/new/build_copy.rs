//! Gives a new crate the libraries that `cargo workbench` has compiled.
//!
//! They are copied, not shared, so cleaning, moving or committing the crate affects nothing else. Cargo checks the copy like
//! any build of its own, and compiles again what does not fit.
//!
//! A shared build directory would also need an absolute path in a committed file.

use std::{
    fs::{self, File},
    io,
    path::{Path, PathBuf},
};

use crate::origin::launched_manifest;

/// A build of `cargo workbench` with the profile of a new crate.
pub(super) struct Build {
    /// Its folder `debug`.
    folder: PathBuf,
    /// Whether it lies in the target directory of its own workspace. If not, the user has set one for all crates.
    is_private: bool,
}

impl Build {
    /// Returns the build to which the running program belongs, if it is such a build.
    pub(super) fn of(program: &Path) -> Option<Self> {
        let own_folder = launched_manifest()?.with_file_name("target/debug");
        let folder = program.parent().filter(|folder| folder.ends_with("debug"))?;

        let is_private = own_folder.canonicalize().is_ok_and(|own| own == folder);
        Some(Self { folder: folder.to_owned(), is_private })
    }

    /// Copies the libraries into the target directory of a new crate.
    pub(super) fn copy_to(&self, new_crate: &Path) -> io::Result<()> {
        // Otherwise the crate finds them where they are.
        if !self.is_private {
            return Ok(());
        }

        // Cargo holds this lock while it writes.
        let lock = File::open(self.folder.join(".cargo-lock"))?;
        lock.lock_shared()?;

        let target = new_crate.join("target/debug");
        let copy =
            |folder: &str, is_wanted| copy_folder(&self.folder.join(folder), &target.join(folder), is_wanted);

        // Programs are large, and of no use to the crate.
        copy("deps", |name| name.starts_with("lib"))?;
        copy("build", |_| true)?;
        // These come last, so that cargo trusts nothing of a copy that was cut short.
        copy(".fingerprint", |_| true)
    }
}

/// Copies the wanted entries of a folder with their times, which cargo compares.
fn copy_folder(from: &Path, to: &Path, is_wanted: fn(&str) -> bool) -> io::Result<()> {
    fs::create_dir_all(to)?;

    for entry in fs::read_dir(from)? {
        let entry = entry?;
        if !is_wanted(&entry.file_name().to_string_lossy()) {
            continue;
        }

        let (copy, metadata) = (to.join(entry.file_name()), entry.metadata()?);
        if metadata.is_dir() {
            copy_folder(&entry.path(), &copy, |_| true)?;
        } else {
            fs::copy(entry.path(), &copy)?;
            File::open(&copy)?.set_modified(metadata.modified()?)?;
        }
    }
    Ok(())
}
