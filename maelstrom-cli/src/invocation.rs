//! The command by which the user runs this program.

use std::{
    env,
    path::{Path, PathBuf},
    sync::OnceLock,
};

use crate::{
    arguments::command_line::quoted,
    origin::{self, Origin},
};

const PROGRAM_NAME: &str = "maelstrom-workbench";

/// How this program is run without compiling it again, also in a new crate.
pub(crate) enum Invocation {
    /// By the alias `cargo workbench`, as in the clone at this path.
    Alias(PathBuf),
    /// As the program that is installed at this path.
    Installed(PathBuf),
}

impl Invocation {
    pub(crate) fn of(program: &Path) -> Self {
        match (Origin::of(program), origin::build_profile(program)) {
            (Ok(Origin::Clone(clone)), Some(_)) => Self::Alias(clone),
            _ => Self::Installed(program.to_owned()),
        }
    }

    /// Returns the command as it is typed in a shell.
    pub(crate) fn command(&self) -> String {
        match self {
            Self::Alias(_) => "cargo workbench".to_owned(),
            Self::Installed(program) if is_on_path(program) => PROGRAM_NAME.to_owned(),
            Self::Installed(program) => quoted(&program.to_string_lossy()).into_owned(),
        }
    }
}

/// Returns how a command begins that runs this program again, in the same directory.
pub(crate) fn own_command() -> &'static str {
    static COMMAND: OnceLock<String> = OnceLock::new();

    COMMAND.get_or_init(|| {
        let program = env::current_exe().and_then(|program| program.canonicalize());

        match program.map(|program| Invocation::of(&program)) {
            // Unless cargo has started the program, this directory may have no alias.
            Ok(Invocation::Alias(_)) if env::var_os("CARGO").is_none() => PROGRAM_NAME.to_owned(),
            Ok(invocation) => invocation.command(),
            Err(_) => PROGRAM_NAME.to_owned(),
        }
    })
}

/// Whether a shell finds the program with this canonical path by its name.
fn is_on_path(program: &Path) -> bool {
    let path = env::var_os("PATH").unwrap_or_default();
    let found =
        env::split_paths(&path).find_map(|directory| directory.join(PROGRAM_NAME).canonicalize().ok());
    found.is_some_and(|found| found == program)
}
