//! The interactive prompt, at which a person types requests and faults.

use std::{
    collections::BTreeSet,
    fs,
    io::{self, BufRead, IsTerminal, Write},
    os::unix::fs::MetadataExt,
};

use maelstrom::driver_api::proc_fs;
use maelstrom_workbench::__private::{input::excerpt, live::Intervention};

use super::{gateway::Gateway, status};
use crate::style::say;

const HELP: &str = "\
NODE TYPE [JSON]   send a request
kill NODE…         kill nodes, which keep only what they have stored
restart [NODE…]    restart nodes; without names, those that are down
partition NODE…    cut nodes off from the others
heal               end the partition
status             show the nodes, their statuses, and the partition
quit               stop, and write the report; so do Ctrl-C and Ctrl-D
";

/// Whether a person can type. A job in the background would be stopped if it read its terminal.
pub(super) fn has_keyboard() -> bool {
    io::stdin().is_terminal() && is_in_background() != Some(true)
}

/// Obeys lines until the input ends, and then stops the cluster.
pub(super) fn run(gateway: &Gateway) {
    let node = &gateway.nodes[0];
    println!("Or type here: {}", example(node, gateway));
    println!("Other commands: kill {node}, restart, partition {node}, heal, status, help, quit");

    while let Some(line) = read_line().filter(|line| !matches!(line.trim(), "quit" | "exit")) {
        match obey(&line, gateway) {
            Ok(lines) => print!("{lines}"),
            Err(mistake) => say(mistake),
        }
    }
    gateway.remote.stop();
}

fn read_line() -> Option<String> {
    print!("> ");
    io::stdout().flush().ok()?;

    let line = io::stdin().lock().split(b'\n').next()?.ok()?;
    Some(String::from_utf8_lossy(&line).into_owned())
}

/// Returns the lines that answer a command.
fn obey(line: &str, gateway: &Gateway) -> Result<String, String> {
    let intervention = match first_word(line) {
        ("", _) => return Ok(String::new()),
        ("help" | "?", _) => return Ok(format!("{HELP}{}", gateway.requests.list(&gateway.nodes))),
        ("status", _) => return Ok(status::describe(gateway)),
        ("kill", names) => Intervention::Kill(named(names, gateway)?),
        ("restart", "") => Intervention::Restart(down(gateway)?),
        ("restart", names) => Intervention::Restart(named(names, gateway)?),
        ("partition", names) => Intervention::Partition(one_side(names, gateway)?),
        ("heal", "") => Intervention::Heal,
        ("heal", _) => return Err("`heal` ends the whole partition, and takes no names".to_owned()),
        (node, rest) => return call(node, rest, gateway),
    };

    let done = describe(&intervention, &gateway.nodes);
    let restarted = if let Intervention::Restart(nodes) = &intervention { nodes.clone() } else { Vec::new() };
    gateway.remote.intervene(intervention).ok_or("the cluster has stopped")?;

    if let Some(node) = down(gateway).unwrap_or_default().into_iter().find(|node| restarted.contains(node)) {
        return Err(format!("{} has not started", gateway.nodes[node]));
    }
    Ok(done)
}

fn call(node: &str, rest: &str, gateway: &Gateway) -> Result<String, String> {
    if gateway.node(node).is_err() {
        let nodes = gateway.nodes.join(", ");
        return Err(format!("`{}` is no command, and none of the nodes {nodes}; see `help`", excerpt(node)));
    }

    let (kind, fields) = rest.split_at(rest.find([' ', '\t', '{']).unwrap_or(rest.len()));
    if kind.is_empty() {
        return Err(format!("the type is missing, as in `{}`", example(node, gateway)));
    }
    Ok(gateway.call(node, kind, fields.as_bytes(), None).json + "\n")
}

fn example(node: &str, gateway: &Gateway) -> String {
    match gateway.requests.example(node) {
        Some(example) => format!("{node} {} {}", example.kind, example.fields),
        None => format!("{node} <TYPE> {{<FIELDS>}}"),
    }
}

fn named(names: &str, gateway: &Gateway) -> Result<Vec<usize>, String> {
    let names = names.split([' ', '\t', ',']).filter(|name| !name.is_empty());
    let nodes: BTreeSet<usize> = names.map(|name| gateway.node(name)).collect::<Result<_, _>>()?;

    if nodes.is_empty() {
        return Err(format!("name one or more of {}", gateway.nodes.join(", ")));
    }
    Ok(nodes.into_iter().collect())
}

fn one_side(names: &str, gateway: &Gateway) -> Result<Vec<usize>, String> {
    if names.contains(['|', '/']) || named(names, gateway)?.len() == gateway.nodes.len() {
        return Err("name the nodes of one side only; the rest are the other side".to_owned());
    }
    named(names, gateway)
}

fn down(gateway: &Gateway) -> Result<Vec<usize>, String> {
    let states = gateway.remote.states().unwrap_or_default();
    let nodes: Vec<usize> = (0..states.len()).filter(|node| states[*node].process.is_none()).collect();

    if nodes.is_empty() {
        return Err("no node is down; name those to kill and restart".to_owned());
    }
    Ok(nodes)
}

fn describe(intervention: &Intervention, names: &[String]) -> String {
    let list = |nodes: &[usize]| nodes.iter().map(|node| &*names[*node]).collect::<Vec<_>>().join(", ");

    match intervention {
        Intervention::Kill(nodes) => format!("killed {}\n", list(nodes)),
        Intervention::Restart(nodes) => format!("restarted {}\n", list(nodes)),
        Intervention::Partition(nodes) => format!("cut {} off from the other nodes\n", list(nodes)),
        Intervention::Heal => "healed the network\n".to_owned(),
    }
}

fn first_word(line: &str) -> (&str, &str) {
    let line = line.trim();
    line.split_once(char::is_whitespace).map_or((line, ""), |(word, rest)| (word, rest.trim_start()))
}

/// Whether stdin is this program's controlling terminal, and another job has it. Only Linux tells.
fn is_in_background() -> Option<bool> {
    let stat = proc_fs::stat_fields("/proc/self")?;
    let fields: Vec<&str> = stat.split_whitespace().collect();
    let [_state, _parent, group, _session, terminal, foreground, ..] = fields[..] else { return None };

    let stdin = fs::metadata("/proc/self/fd/0").ok()?.rdev();
    Some(terminal.parse() == Ok(stdin) && group != foreground)
}
