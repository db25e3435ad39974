//! The names of the nodes, from `--node-count`, or from `--nodes-file`, `--nodes` and `--node`.

use std::path::Path;

use maelstrom_workbench::{
    __private::input::{excerpt, numbered_lines, pasted_character, read_file},
    cluster::role_of,
    service,
};

use super::{ArgErrors, Options};

/// The maximum number of nodes. It is about what one machine can run if all nodes are neighbours.
pub(super) const MAX_NODES: usize = 1_000;
/// The maximum length of a node's name, in bytes. Names are also used for files.
pub(super) const MAX_NAME: usize = 200;
const MAX_FILE_MIB: u64 = 1;

/// Valid names, in order.
struct Names {
    valid: Vec<String>,
    is_compat: bool,
}

/// Returns the names of the nodes. With `--node-count` they are numbered from 0, else from 1.
pub(super) fn names(options: &Options, errors: &mut ArgErrors) -> Vec<String> {
    if let Some(count) = &options.node_count {
        let count = errors.number("--node-count", count, 1..=MAX_NODES, "a whole number").max(1);
        return (0..count).map(|k| format!("n{k}")).collect();
    }

    let mut names = Names { valid: Vec::new(), is_compat: options.checks.maelstrom_compat };
    if let Some(file) = &options.nodes_file {
        let is_only_source = options.nodes.is_none() && options.node.is_empty();
        errors.check("--nodes-file", names.add_file(file, is_only_source));
    }
    if let Some(list) = &options.nodes {
        let added =
            refuse_count(list).and_then(|()| list.split(',').try_for_each(|name| names.add(name.trim())));
        errors.check("--nodes", added);
    }
    errors.check("--node", options.node.iter().try_for_each(|name| names.add(name)));

    if names.valid.is_empty() { (1..=5).map(|k| format!("n{k}")).collect() } else { names.valid }
}

/// Checks the names that a file has.
pub(super) fn check_names(nodes: &[String], is_compat: bool) -> Result<(), String> {
    let mut names = Names { valid: Vec::new(), is_compat };
    nodes.iter().try_for_each(|name| names.add(name))
}

impl Names {
    fn add_file(&mut self, file: &Path, is_only_source: bool) -> Result<(), String> {
        let text = read_file(file, MAX_FILE_MIB).map_err(|error| error.to_string())?;
        let in_line = |line: usize, error: String| format!("{}: line {line}: {error}", file.display());

        let lines = numbered_lines(&text).map(|(line, name)| (line, name.trim()));
        let lines: Vec<(usize, &str)> = lines.filter(|(_, name)| !name.is_empty()).collect();
        match lines[..] {
            [] if is_only_source => {
                return Err(format!(
                    "{}: it is empty; expected the name of a node in each line",
                    file.display()
                ));
            }
            [(line, name)] if is_only_source => refuse_count(name).map_err(|error| in_line(line, error))?,
            _ => {}
        }

        lines.into_iter().try_for_each(|(line, name)| self.add(name).map_err(|error| in_line(line, error)))
    }

    fn add(&mut self, name: &str) -> Result<(), String> {
        if let Some(reason) = invalid_name(name, self.is_compat) {
            return Err(format!("`{}` is not a valid node name: {reason}", excerpt(name)));
        }
        if self.valid.iter().any(|earlier| earlier == name) {
            return Err(format!("two nodes are named {name}"));
        }
        if self.valid.len() == MAX_NODES {
            return Err(format!("there are more nodes than the limit of {MAX_NODES}"));
        }

        self.valid.push(name.to_owned());
        Ok(())
    }
}

fn refuse_count(text: &str) -> Result<(), String> {
    match text.parse::<u64>() {
        Ok(count) => Err(format!("`{count}` is the name of one node; did you mean `--node-count {count}`?")),
        Err(_) => Ok(()),
    }
}

/// Returns why this can't be the name of a node.
fn invalid_name(name: &str, is_compat: bool) -> Option<String> {
    let is_plain = |c: char| c.is_alphanumeric() || "-_.:".contains(c);

    Some(if name.len() > MAX_NAME {
        format!("it is longer than the limit of {MAX_NAME} bytes")
    } else if let Some(character) = name.chars().find_map(pasted_character) {
        format!("it has {character}")
    } else if name.is_empty() || !name.chars().all(is_plain) || name.starts_with('.') {
        "use letters, digits, `-`, `_`, `.` and `:`".to_owned()
    } else if role_of(name) == "c" {
        "c0, c1, … are clients".to_owned()
    } else if is_compat && name.starts_with('c') {
        "in Maelstrom every name that begins with `c` is that of a client".to_owned()
    } else if service::all(false).iter().any(|service| service.name() == name) {
        "it is the name of a service".to_owned()
    } else {
        return None;
    })
}
