//! Asks cargo where its directories are. Only cargo knows, since users can move its directories, and its
//! releases rearrange them.
//!
//! Only speed may depend on the layout of cargo's `target` folder, because that layout changes between releases of cargo. So directories
//! are found through `cargo metadata` and the standard file `CACHEDIR.TAG`. `cargo workbench new` copies whatever folders a build has,
//! and cargo recompiles whatever it can't reuse.

use std::{
    env,
    path::{Path, PathBuf},
    process::Command,
};

use serde::Deserialize;

/// The [standard file](https://bford.info/cachedir/) by which cargo marks a directory that it has created for builds.
pub const CACHE_TAG: &str = "CACHEDIR.TAG";

/// The directories of a workspace.
#[derive(Debug, Deserialize)]
pub struct Workspace {
    /// The directory of its root manifest.
    #[serde(rename = "workspace_root")]
    pub root: PathBuf,
    /// The directory of its programs.
    pub target_directory: PathBuf,
    build_directory: PathBuf,
}

impl Workspace {
    /// Asks cargo for the workspace that it would use in a directory. This changes no file.
    ///
    /// # Errors
    /// With cargo's words if the workspace does not load, or if there is no cargo.
    pub fn load(directory: &Path) -> Result<Self, String> {
        let mut cargo = Command::new(env::var_os("CARGO").unwrap_or_else(|| "cargo".into()));
        cargo.args(["metadata", "--no-deps", "--offline", "--color=never", "--format-version=1"]);

        let output = cargo.current_dir(directory).output().map_err(|error| error.to_string())?;
        serde_json::from_slice(&output.stdout)
            .map_err(|_| String::from_utf8_lossy(&output.stderr).trim().to_owned())
    }

    /// Returns the directory of its compiled libraries.
    pub fn build_directory(&self) -> &Path {
        &self.build_directory
    }
}

/// Returns the directory for the files of a test program. It has to be worked out, because cargo sets `CARGO_TARGET_TMPDIR` only
/// at compile time.
pub(crate) fn temporary_directory(program: &Path, package: Option<&Path>) -> PathBuf {
    // This also follows `--target-dir`, and works when a debugger starts the program.
    if let Some(build) = program.ancestors().find(|directory| directory.join(CACHE_TAG).is_file()) {
        return build.join("tmp");
    }

    // Documentation tests are built elsewhere, and cargo does not mark a directory that was there before.
    if let Some(Ok(workspace)) = package.map(Workspace::load) {
        return workspace.build_directory().join("tmp");
    }

    // The tests of two programs can have the same name.
    let name = program.file_stem().unwrap_or_default();
    env::temp_dir().join(format!("maelstrom-{}", name.display()))
}

#[cfg(test)]
mod tests {
    use std::fs;

    use super::*;

    #[test]
    fn the_files_of_a_test_are_in_its_target_directory_whatever_the_layout() {
        let target = tempfile::tempdir().unwrap();
        fs::write(target.path().join(CACHE_TAG), "").unwrap();

        for program in ["debug/deps/node-12", "debug/build/node/12/out/node-12", "debug/examples/node"] {
            assert_eq!(temporary_directory(&target.path().join(program), None), target.path().join("tmp"));
        }
    }

    #[test]
    fn for_a_program_elsewhere_cargo_is_asked() {
        let package = Path::new(env!("CARGO_MANIFEST_DIR"));
        let expected = Workspace::load(package).unwrap().build_directory().join("tmp");

        assert_eq!(temporary_directory(Path::new("/elsewhere/node"), Some(package)), expected);
    }

    #[test]
    fn without_cargo_each_program_has_its_own_directory() {
        let [one, other] =
            ["/one-12", "/other-34"].map(|program| temporary_directory(Path::new(program), None));
        assert_ne!(one, other);
    }
}
