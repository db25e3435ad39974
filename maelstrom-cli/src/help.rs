//! The layout of help texts.
//!
//! `-h` fits on a screen: it has the options without a heading, each with the first paragraph of its doc comment. `--help` has
//! everything. So an option gets a heading from here unless most users of its command need it.

use clap::Command;
use maelstrom_workbench::__private::options::{InMaelstrom, OPTIONS};

pub(crate) const CHECKS: &str = "Checks";
pub(crate) const NODES: &str = "Names of nodes";
pub(crate) const LOAD: &str = "Clients and workloads";
pub(crate) const FAULTS: &str = "Network and faults";
pub(crate) const OUTPUT: &str = "Output";
pub(crate) const MANY_RUNS: &str = "Many runs";
pub(crate) const REPLAY: &str = "Replaying and shrinking";
pub(crate) const ROLES: &str = "Roles, upgrades and membership";
pub(crate) const SEARCH: &str = "Searches";
pub(crate) const IGNORED: &str = "Accepted for compatibility, without effect";

/// The length of a line, in characters.
const WIDTH: usize = 80;

/// Leaves the options under headings to `--help`.
pub(crate) fn shorten(command: Command) -> Command {
    command.mut_args(|option| {
        let has_heading = option.get_help_heading().is_some();
        option.hide_short_help(has_heading)
    })
}

/// Returns the section that ends a command's help.
pub(crate) fn example(arguments: &str) -> String {
    format!("Example:\n  maelstrom-workbench {arguments}")
}

/// Returns a sentence that names the options of `test` which Maelstrom has as well.
pub(crate) fn maelstrom_options() -> String {
    let shared = OPTIONS.iter().filter(|option| option.in_maelstrom == InMaelstrom::Present);
    let flags: Vec<String> = shared.flat_map(|option| option.flags).map(|flag| format!("`{flag}`")).collect();

    format!("These options come from Maelstrom: {}.", flags.join(", "))
}

/// Breaks the long lines of a help text.
///
/// Clap's feature `wrap_help` would do that, but adds a crate and features of `rustix` to every build.
pub(crate) fn wrap(help: &str) -> String {
    help.lines().map(|line| wrap_line(line.trim_end()) + "\n").collect()
}

fn wrap_line(line: &str) -> String {
    // Clap sets a description off by at least two spaces. Its further lines begin in the same column.
    let (label, description) = line.split_at(line.rfind("  ").map_or(0, |gap| gap + 2));
    let indent = label.chars().count();

    let mut wrapped = label.to_owned();
    let mut column = indent;
    for word in description.split(' ') {
        let length = word.chars().count();

        if column > indent && column + 1 + length > WIDTH {
            wrapped.extend(["\n", &" ".repeat(indent)]);
            column = indent;
        } else if column > indent {
            wrapped.push(' ');
            column += 1;
        }

        wrapped.push_str(word);
        column += length;
    }
    wrapped
}
