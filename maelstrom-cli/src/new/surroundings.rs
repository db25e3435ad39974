//! Checks the workspaces around a new crate. Each one that cargo could load before must still load
//! afterwards.
//!
//! Cargo is asked, since its rules for members have globs, exclusions and implicit members.

use std::{
    fs, io,
    path::{self, Path, PathBuf},
};

use maelstrom_workbench::__private::cargo::Workspace;

/// The state of the surrounding directories and workspaces before the crate was created.
pub(super) struct Surroundings {
    /// Whether a directory above the crate has a manifest.
    pub(super) has_manifest: bool,
    /// The directories with a manifest in which cargo worked.
    working: Vec<PathBuf>,
    /// The directories on the crate's path that did not exist, the deepest first.
    missing: Vec<PathBuf>,
}

impl Surroundings {
    pub(super) fn survey(new_crate: &Path) -> io::Result<Self> {
        let path = path::absolute(new_crate)?;
        let missing =
            path.ancestors().take_while(|directory| !directory.exists()).map(Path::to_owned).collect();

        // Cargo looks above the real directory, and not along `..` or a link.
        let nearest =
            path.ancestors().find_map(|directory| directory.canonicalize().ok()).unwrap_or_default();
        let mut packages =
            nearest.ancestors().filter(|directory| directory.join("Cargo.toml").is_file()).peekable();

        let has_manifest = packages.peek().is_some();
        let working =
            packages.filter(|directory| Workspace::load(directory).is_ok()).map(Path::to_owned).collect();
        Ok(Self { has_manifest, working, missing })
    }

    /// Says which workspace no longer loads, if there is one.
    pub(super) fn check(&self) -> Result<(), String> {
        for directory in &self.working {
            Workspace::load(directory).map_err(|error| {
                format!(
                    "a crate there would break the workspace at {}; choose another path or name. Cargo says:\n{error}",
                    directory.display()
                )
            })?;
        }
        Ok(())
    }

    /// Removes the directories that were made for the crate. Even an empty one can match a glob of members.
    pub(super) fn restore(&self) {
        for directory in &self.missing {
            let _ = fs::remove_dir(directory);
        }
    }
}

/// Returns the workspace above a crate that has taken it as a member.
pub(super) fn outer_workspace(new_crate: &Path) -> Option<Workspace> {
    let directory = new_crate.canonicalize().ok()?;
    Workspace::load(&directory).ok().filter(|workspace| workspace.root != directory)
}
