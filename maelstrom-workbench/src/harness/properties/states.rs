//! The states of the nodes, abridged, for a property that has failed without saying why.

use super::{Condition, Scene, abridgement::abridged};
use crate::harness::{checker::format, panics};

/// The number of different states that are shown.
const MAX_STATES: usize = 7;

/// Returns a line for each different state, with the nodes that have it. `None` if no node that is up has `Debug`.
pub(super) fn describe(scene: &Scene<'_>) -> Option<String> {
    let mut groups: Vec<(String, Vec<&str>)> = Vec::new();

    for member in scene.members {
        let Condition::Up(node) = member.condition else { continue };
        let Ok(Some(state)) = panics::catch(|| node.own_debug_state()) else { continue };

        match groups.iter_mut().find(|(known, _)| *known == state) {
            Some((_, names)) => names.push(member.name),
            None => groups.push((state, vec![member.name])),
        }
    }

    let line = |(state, names): &(String, Vec<&str>)| {
        let others: Vec<&str> =
            groups.iter().map(|(other, _)| &**other).filter(|other| other != state).collect();
        format!("{}: {}", names.join(", "), abridged(state, &others))
    };
    let mut lines: Vec<String> = groups.iter().take(MAX_STATES).map(line).collect();
    if groups.len() > lines.len() {
        lines.push(format!("… and {}", format::count(groups.len() - lines.len(), "more state")));
    }

    (!lines.is_empty()).then(|| lines.join("\n"))
}
