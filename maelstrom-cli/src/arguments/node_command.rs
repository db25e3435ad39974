//! A node program with its arguments, as the command line names it.

use std::{
    env, fmt, io,
    path::{Path, PathBuf},
};

use maelstrom_workbench::{__private::input::excerpt, process::NodeProgram};

use super::{command_line::quoted, program};

/// A program as it was typed.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct NodeCommand {
    /// The option that names it.
    option: &'static str,
    pub(crate) path: PathBuf,
    pub(crate) arguments: Vec<String>,
}

impl NodeCommand {
    pub(crate) fn of_bin(path: &Path, arguments: &[String]) -> Self {
        Self { option: "--bin", path: path.to_owned(), arguments: arguments.to_vec() }
    }

    /// Parses `./store --sync`. Words are split as a shell does, unless the whole text is the path of a file.
    pub(super) fn parse(option: &'static str, text: &str) -> Result<Self, String> {
        if in_home(text).is_file() {
            return Ok(Self { option, path: in_home(text), arguments: Vec::new() });
        }

        let words = shlex::split(text).ok_or_else(|| format!("`{}` has an unclosed quote", excerpt(text)))?;
        let (path, arguments) = words.split_first().ok_or("the path of the program is missing")?;
        Ok(Self { option, path: in_home(path), arguments: arguments.to_vec() })
    }

    /// Returns the program's absolute path. The error says how to correct the path.
    pub(crate) fn find(&self) -> io::Result<PathBuf> {
        program::find_for(self.option, &self.path)
    }

    /// Returns the command as the library's `NodeProgram`, to be started from this path.
    pub(super) fn at(&self, path: PathBuf) -> NodeProgram {
        NodeProgram::new(path).arguments(&self.arguments).named(self.to_string())
    }
}

impl fmt::Display for NodeCommand {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}", self.path.display())?;
        self.arguments.iter().try_for_each(|argument| write!(f, " {}", quoted(argument)))
    }
}

/// Expands `~/`, which a shell does not do within a word.
fn in_home(path: &str) -> PathBuf {
    let expanded = path.strip_prefix("~/").zip(env::home_dir()).map(|(rest, home)| home.join(rest));
    expanded.unwrap_or_else(|| path.into())
}
