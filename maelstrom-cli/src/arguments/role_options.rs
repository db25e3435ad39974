//! The options for clusters whose nodes are not all alike, and the forms of their values.

use clap::Args;
use maelstrom_workbench::__private::input::excerpt;
use serde::Serialize;

use super::{
    NodeCommand,
    nodes::{MAX_NAME, MAX_NODES},
};
use crate::help;

/// The options as they were typed. [`Roles`](super::Roles) checks them.
#[derive(Clone, Debug, Default, Args, Serialize)]
#[serde(rename_all = "kebab-case")]
pub(crate) struct RoleOptions {
    /// Add N nodes of another program, named ROLE0, ROLE1, …, as in `store:3='./store --sync'`; may be repeated
    #[arg(long, value_name = "ROLE:N=PROGRAM", help_heading = help::ROLES)]
    pub(super) role: Vec<String>,

    /// Roles whose nodes get the operations of clients [default: the nodes of --bin, or else the first role]
    #[arg(long, value_name = "R1,R2", value_delimiter = ',', help_heading = help::ROLES)]
    pub(super) clients_at: Vec<String>,

    /// Program to which the fault `upgrade` switches nodes. Write `ROLE=PROGRAM` for a role; may be repeated
    #[arg(long, value_name = "PROGRAM", help_heading = help::ROLES)]
    pub(super) upgrade_to: Vec<String>,

    /// Number of further nodes, which the fault `join` adds. Write `ROLE=N` for a role; may be repeated
    #[arg(long, value_name = "N", help_heading = help::ROLES)]
    pub(super) spare_nodes: Vec<String>,

    /// Deliver the messages of each link in the order in which they were sent, as over TCP
    #[arg(long, aliases = ["fifo", "tcp"], help_heading = help::ROLES)]
    pub(super) ordered_links: bool,
}

/// A value of `--role`.
pub(super) struct NewRole<'t> {
    pub(super) name: &'t str,
    pub(super) count: usize,
    pub(super) command: NodeCommand,
}

/// A value with an optional `ROLE=` before it.
pub(super) struct ForRole<'t, T> {
    pub(super) role: Option<&'t str>,
    pub(super) value: T,
}

impl RoleOptions {
    /// Returns the options of a command that has only `--role`.
    pub(crate) fn of_roles(role: &[String]) -> Self {
        Self { role: role.to_vec(), ..Self::default() }
    }

    /// Returns the name and the values of each option that has values.
    pub(crate) fn lists(&self) -> impl Iterator<Item = (&'static str, &[String])> {
        let lists: [(_, &[String]); 4] = [
            ("--role", &self.role),
            ("--clients-at", &self.clients_at),
            ("--upgrade-to", &self.upgrade_to),
            ("--spare-nodes", &self.spare_nodes),
        ];
        lists.into_iter().filter(|(_, values)| !values.is_empty())
    }

    /// Whether any of the options is given.
    pub(crate) fn is_given(&self) -> bool {
        self.ordered_links || self.lists().next().is_some()
    }

    pub(crate) fn has_roles(&self) -> bool {
        !self.role.is_empty()
    }

    /// Returns the programs of the values that are well-formed.
    pub(crate) fn commands(&self) -> impl Iterator<Item = NodeCommand> {
        let first = self.role.iter().filter_map(|text| Some(parse_role(text).ok()?.command));
        first.chain(self.upgrade_to.iter().filter_map(|text| Some(parse_upgrade(text).ok()?.value)))
    }
}

/// Parses `store:3=./store --sync`. Without a number there is one node.
pub(super) fn parse_role(text: &str) -> Result<NewRole<'_>, String> {
    let Some((head, command)) = text.split_once('=').filter(|(head, _)| !head.contains(['/', ' '])) else {
        return Err(format!("`{}` is not ROLE:N=PROGRAM, such as `store:3=./store`", excerpt(text)));
    };
    let (name, count) = head.split_once(':').unwrap_or((head, "1"));

    if let Some(reason) = invalid_role(name) {
        return Err(format!("`{}` can't be a role: {reason}", excerpt(name)));
    }
    Ok(NewRole { name, count: parse_count(count)?, command: NodeCommand::parse("--role", command)? })
}

/// Parses `./node-2` or `store=./store-2`.
pub(super) fn parse_upgrade(text: &str) -> Result<ForRole<'_, NodeCommand>, String> {
    let ForRole { role, value } = split_role(text);
    Ok(ForRole { role, value: NodeCommand::parse("--upgrade-to", value)? })
}

/// Parses `2` or `store=2`.
pub(super) fn parse_spares(text: &str) -> Result<ForRole<'_, usize>, String> {
    let ForRole { role, value } = split_role(text);
    let count = parse_count(value).map_err(|error| format!("{error}; for a role write `ROLE=N`"))?;
    Ok(ForRole { role, value: count })
}

/// Splits an optional `ROLE=` from a value. An `=` after a slash or a space, as in `./node --mode=new`, does not end a role.
fn split_role(text: &str) -> ForRole<'_, &str> {
    match text.split_once('=') {
        Some((role, value)) if !role.contains(['/', ' ']) => ForRole { role: Some(role), value },
        _ => ForRole { role: None, value: text },
    }
}

fn parse_count(text: &str) -> Result<usize, String> {
    let count = text.parse().ok().filter(|count| (1..=MAX_NODES).contains(count));
    count.ok_or_else(|| format!("`{}` is not a number of nodes from 1 to {MAX_NODES}", excerpt(text)))
}

fn invalid_role(name: &str) -> Option<String> {
    let is_word = name.chars().all(|letter| letter.is_alphanumeric() || "-_".contains(letter));

    Some(if name.len() > MAX_NAME {
        format!("it is longer than the limit of {MAX_NAME} bytes")
    } else if name.is_empty() || !is_word {
        "use letters, digits, `-` and `_`".to_owned()
    } else if name.ends_with(|letter: char| letter.is_ascii_digit()) {
        "it ends in a digit, and its nodes get their numbers there".to_owned()
    } else if name == "c" {
        "c0, c1, … are clients".to_owned()
    } else {
        return None;
    })
}
