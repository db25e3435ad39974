//! Command-line parsing that the programs of all transports share.

use std::{
    any::TypeId,
    env,
    ffi::{OsStr, OsString},
};

use clap::{Arg, ArgMatches, Command, Parser, parser::ValueSource};
use maelstrom::{NodeId, Result};
use tracing::warn;

use crate::cli::{environment::variable, listen_address::ListenAddress};

/// Parses the command line. Unlike [`Parser::parse_from`], this treats a blank environment variable as unset, and its help shows
/// no variable's value, which may be secret.
///
/// A variable that should hold an address but does not only causes a warning. The node inherits the environment, and may use that
/// variable for another purpose.
pub fn parse<P: Parser>(arguments: impl Iterator<Item = OsString>) -> P {
    let is_blank = |name: &OsStr| env::var_os(name).is_some() && variable(name).is_none();
    let adjust = |flag: Arg| match flag.get_env() {
        Some(name) if is_blank(name) || has_variable_without_address(&flag) => flag.env(None),
        Some(_) => flag.hide_env_values(true),
        None => flag,
    };

    let command = P::command().mut_args(adjust).mut_subcommands(|command| command.mut_args(adjust));
    let matches = command.get_matches_from(arguments);

    warn_of_variables_without_address(&P::command(), &matches);
    P::from_arg_matches(&matches).unwrap_or_else(|error| error.exit())
}

pub fn block_on<T>(work: impl Future<Output = Result<T>>) -> Result<T> {
    let runtime = crate::event_loop::runtime()?;
    let result = runtime.block_on(work);

    // A look-up of a server's name may hang.
    runtime.shutdown_background();
    result
}

/// Splits a list of node ids at its commas, or at whitespace if it has no comma. An empty entry between two commas is kept so that
/// it is refused later, since an id may be missing there.
pub fn split(node_ids: &str) -> Vec<NodeId> {
    let list = trim(node_ids);

    if list.contains(',') {
        list.split_terminator(',').map(|id| trim(id).into()).collect()
    } else {
        list.split_whitespace().map(NodeId::from).collect()
    }
}

/// Trims whitespace and a leading byte-order mark. `$(cat FILE)` passes that mark on to an argument, where it
/// would become an invisible part of an id.
pub fn trim(text: &str) -> &str {
    text.trim_start_matches('\u{feff}').trim()
}

fn has_variable_without_address(flag: &Arg) -> bool {
    let takes_address = flag.get_value_parser().type_id() == TypeId::of::<ListenAddress>();
    let is_address = |value: OsString| value.to_string_lossy().parse::<ListenAddress>().is_ok();

    takes_address && flag.get_env().and_then(variable).is_some_and(|value| !is_address(value))
}

/// Warns about environment variables that should hold a listen address but don't. Variables that the given
/// command would not have used are skipped.
fn warn_of_variables_without_address(program: &Command, matches: &ArgMatches) {
    let Some((name, given)) = matches.subcommand() else { return };
    let flags = program.find_subcommand(name).into_iter().flat_map(Command::get_arguments);
    let is_given = |flag: &Arg| given.value_source(flag.get_id().as_str()) == Some(ValueSource::CommandLine);

    let ignored = flags.filter(|flag| has_variable_without_address(flag) && !is_given(flag));
    for name in ignored.filter_map(Arg::get_env) {
        warn!("{} is ignored, because its value is no address such as 127.0.0.1:8080", name.display());
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_list_of_ids_is_read_as_people_type_and_save_it() {
        let ids = ["n1", "db.example.org", "n3"];

        for start in ["", " ", "\u{feff}", "\r\n"] {
            for separator in [",", ", ", " , ", ",\r\n", " ", "\t", "\r\n", ",\u{a0}"] {
                for end in ["", " ", "\r", "\r\n\r\n", separator] {
                    let list = format!("{start}{}{end}", ids.join(separator));
                    assert_eq!(split(&list), ids.map(NodeId::from), "{list:?}");
                }
            }
        }
    }
}
