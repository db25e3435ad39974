//! The nodes that have crashed or stopped answering. The ends of their logs tell why.

use crate::harness::record::{Problem, ProblemKind, RunRecord};

/// Returns the nodes in the order in which they failed.
pub(super) fn failed_nodes(run: &RunRecord) -> Vec<String> {
    let mut nodes = Vec::new();

    for node in run.problems.iter().filter_map(|problem| failed_node(run, problem)) {
        if !nodes.contains(node) {
            nodes.push(node.clone());
        }
    }
    nodes
}

/// Returns the node whose failure a problem is, if it is that of one.
pub(super) fn failed_node<'r>(run: &'r RunRecord, problem: &Problem) -> Option<&'r String> {
    // A stored problem has only its text, so the node is found by that.
    let is_of_node = matches!(
        problem.kind,
        ProblemKind::Crash
            | ProblemKind::NodeFailure(_)
            | ProblemKind::Silence
            | ProblemKind::Handshake { .. }
            | ProblemKind::Untyped(_)
    );

    let headline = problem.text.lines().next().filter(|_| is_of_node)?;
    first_named(&run.schedule.nodes, headline)
}

/// Returns the name that comes first in a text, as a word of its own.
fn first_named<'n>(names: &'n [String], text: &str) -> Option<&'n String> {
    let is_in_word = |letter: char| letter.is_alphanumeric() || "-_".contains(letter);
    let position = |name: &str| {
        let mut starts = text.match_indices(name).map(|(at, _)| at);
        starts
            .find(|at| !text[..*at].ends_with(is_in_word) && !text[at + name.len()..].starts_with(is_in_word))
    };

    let found = names.iter().filter_map(|name| Some((position(name)?, name)));
    found.min_by_key(|(at, _)| *at).map(|(_, name)| name)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_name_counts_as_a_whole_word_and_the_first_one_wins() {
        let names = ["n1", "n10", "n1-b", "e"].map(str::to_owned);
        let first = |text| first_named(&names, text).map(String::as_str);

        assert_eq!(first("Node n10 crashed: no reply from n1"), Some("n10"));
        assert_eq!(first("Node n1-b crashed"), Some("n1-b"));
        assert_eq!(first("n11 and n1: both"), Some("n1"));
        assert_eq!(first("all nodes have crashed"), None);
    }
}
