//! The list of nodes with their statuses, and the partition.

use maelstrom_workbench::__private::{harmless_line, input::read_regular, live::NodeState};

use super::gateway::Gateway;

/// Returns a line for each node, and one for a partition.
pub(super) fn describe(gateway: &Gateway) -> String {
    let states = gateway.remote.states().unwrap_or_default();

    let nodes = gateway.nodes.iter().zip(&states).map(|(node, state)| describe_node(node, state, gateway));
    nodes.chain(describe_partition(&gateway.nodes, &states)).collect()
}

fn describe_node(node: &str, state: &NodeState, gateway: &Gateway) -> String {
    match (state.process, read_status(node, gateway)) {
        (Some(id), Some(status)) => format!("{node} is up, as process {id}: {status}\n"),
        (Some(id), None) => format!("{node} is up, as process {id}\n"),
        (None, _) if state.has_crashed => format!("{node} is down: it has crashed\n"),
        (None, _) => format!("{node} is down\n"),
    }
}

fn read_status(node: &str, gateway: &Gateway) -> Option<String> {
    let text = read_regular(&gateway.statuses.join(node), 1).ok()?;
    let status = text.lines().next().filter(|status| !status.is_empty())?;

    Some(harmless_line(status))
}

fn describe_partition(nodes: &[String], states: &[NodeState]) -> Option<String> {
    let mut sides = [Vec::new(), Vec::new()];
    for (node, state) in nodes.iter().zip(states) {
        sides[usize::from(state.is_cut_off_from_first)].push(node.as_str());
    }
    sides.sort_by_key(Vec::len);

    let [fewer, more] = sides.map(|side| side.join(", "));
    (!fewer.is_empty()).then(|| format!("a partition cuts {fewer} off from {more}\n"))
}
