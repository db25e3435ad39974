//! The command that runs the workbench in a new crate.

use std::{
    env,
    path::{Path, PathBuf},
};

use crate::{
    arguments::command_line::quoted,
    origin::{self, Origin},
};

const PROGRAM_NAME: &str = "maelstrom-workbench";

/// How a new crate runs this program, without compiling it again.
pub(super) enum Launcher {
    /// By the alias `cargo workbench`, from the target directory of a clone.
    Alias { clone: PathBuf, profile: String },
    /// As the program that is installed at this path.
    Installed(PathBuf),
}

impl Launcher {
    pub(super) fn new(program: &Path, origin: &Origin) -> Self {
        match (origin, origin::build_profile(program)) {
            (Origin::Clone(clone), Some(profile)) => {
                Self::Alias { clone: clone.clone(), profile: profile.to_owned() }
            }
            _ => Self::Installed(program.to_owned()),
        }
    }

    /// Returns the command as it is typed in a shell.
    pub(super) fn command(&self) -> String {
        match self {
            Self::Alias { .. } => "cargo workbench".to_owned(),
            Self::Installed(program) if is_on_path(program) => PROGRAM_NAME.to_owned(),
            Self::Installed(program) => quoted(&program.to_string_lossy()).into_owned(),
        }
    }
}

/// Whether a shell finds the program with this canonical path by its name.
fn is_on_path(program: &Path) -> bool {
    let path = env::var_os("PATH").unwrap_or_default();
    let found =
        env::split_paths(&path).find_map(|directory| directory.join(PROGRAM_NAME).canonicalize().ok());
    found.is_some_and(|found| found == program)
}
