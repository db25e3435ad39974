//! What the programs of all transports do with their arguments.

use std::{
    env,
    ffi::{OsStr, OsString},
};

use clap::{Arg, Parser};
use maelstrom::{NodeId, Result};

use crate::cli::environment::variable;

/// Unlike [`Parser::parse_from`], it takes a blank variable for unset, and its help shows no variable's value, which may be secret.
pub fn parse<P: Parser>(arguments: impl Iterator<Item = OsString>) -> P {
    let is_blank = |name: &OsStr| env::var_os(name).is_some() && variable(name).is_none();
    let adjust = |flag: Arg| match flag.get_env() {
        Some(name) if is_blank(name) => flag.env(None),
        Some(_) => flag.hide_env_values(true),
        None => flag,
    };

    let command = P::command().mut_args(adjust).mut_subcommands(|command| command.mut_args(adjust));
    P::from_arg_matches(&command.get_matches_from(arguments)).unwrap_or_else(|error| error.exit())
}

pub fn block_on<T>(work: impl Future<Output = Result<T>>) -> Result<T> {
    let runtime = crate::event_loop::runtime()?;
    let result = runtime.block_on(work);

    // A look-up of a server's name may hang.
    runtime.shutdown_background();
    result
}

/// Commas separate the ids, or else blanks and line breaks do. A gap between commas stays and is refused, since an id may be missing.
pub fn split(node_ids: &str) -> Vec<NodeId> {
    let list = trim(node_ids);

    if list.contains(',') {
        list.split_terminator(',').map(|id| trim(id).into()).collect()
    } else {
        list.split_whitespace().map(NodeId::from).collect()
    }
}

/// Also removes the byte order mark of a file.
pub fn trim(text: &str) -> &str {
    text.trim_start_matches('\u{feff}').trim()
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
