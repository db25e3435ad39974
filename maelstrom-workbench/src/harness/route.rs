//! Describes the message types and the route of a message loop, in the same way for every mode.

use std::{
    cmp::Reverse,
    collections::{BTreeMap, BTreeSet},
    fmt,
};

use crate::harness::checker::format;

/// The maximum number of names that a route shows.
const MAX_SHOWN_STOPS: usize = 12;

/// Where messages go. Displayed as `` `rumor` on the route n0 → n1 → n0``.
#[derive(Clone, Debug)]
pub(crate) struct Route {
    kinds: Vec<String>,
    /// The first sender, and all receivers.
    stops: Vec<String>,
}

/// The type, the sender and the receiver of a message.
pub(crate) type Leg<'m> = [&'m str; 3];

impl Route {
    /// Returns the route of messages of which each has caused the next.
    pub(crate) fn along(legs: &[Leg<'_>]) -> Self {
        let mut kinds: Vec<String> = Vec::new();
        for [kind, ..] in legs {
            if !kinds.iter().any(|known| known == kind) {
                kinds.push((*kind).to_owned());
            }
        }

        let start = legs.first().map(|[_, src, _]| *src);
        let stops = start.into_iter().chain(legs.iter().map(|[.., dest]| *dest));
        Self { kinds, stops: stops.map(str::to_owned).collect() }
    }

    /// Returns the route of messages whose causes are unknown: a cycle of busy links, or else the busiest link.
    pub(crate) fn busiest<'m>(messages: impl IntoIterator<Item = Leg<'m>>) -> Option<Self> {
        let mut counts: BTreeMap<Leg<'_>, usize> = BTreeMap::new();
        for leg in messages {
            *counts.entry(leg).or_default() += 1;
        }

        // A link with few messages has other traffic.
        let most = *counts.values().max()?;
        let mut busy: Vec<Leg<'_>> = counts.keys().copied().filter(|leg| counts[leg] * 10 >= most).collect();
        busy.sort_by_key(|leg| Reverse(counts[leg]));

        let busiest = busy[0];
        Some(Self::along(&cycle_among(busy).unwrap_or_else(|| vec![busiest])))
    }
}

impl fmt::Display for Route {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        let kinds: Vec<String> = self.kinds.iter().map(|kind| format!("`{kind}`")).collect();

        let mut stops: Vec<&str> = self.stops.iter().map(String::as_str).collect();
        if stops.len() > MAX_SHOWN_STOPS {
            stops.drain(MAX_SHOWN_STOPS - 2..stops.len() - 1);
            stops.insert(MAX_SHOWN_STOPS - 2, "…");
        }

        write!(out, "{} on the route {}", format::list(&kinds, "and"), stops.join(" → "))
    }
}

/// Returns a cycle, if these legs have one. It prefers earlier legs.
fn cycle_among(mut legs: Vec<Leg<'_>>) -> Option<Vec<Leg<'_>>> {
    // Without dead ends, every walk returns to a node that it has left.
    loop {
        let senders: BTreeSet<&str> = legs.iter().map(|[_, src, _]| *src).collect();
        let before = legs.len();

        legs.retain(|[.., dest]| senders.contains(dest));
        if legs.len() == before {
            break;
        }
    }

    let mut walk = vec![*legs.first()?];
    loop {
        let [.., here] = *walk.last()?;
        let leaves_here = |[_, src, _]: &Leg<'_>| *src == here;

        if let Some(start) = walk.iter().position(leaves_here) {
            return Some(walk.split_off(start));
        }
        walk.push(legs.iter().copied().find(leaves_here)?);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn busiest(links: &[(&'static str, &'static str, usize)]) -> String {
        let messages = links.iter().flat_map(|(src, dest, count)| vec![["rumor", *src, *dest]; *count]);
        Route::busiest(messages).unwrap().to_string()
    }

    #[test]
    fn a_cycle_is_preferred_to_a_busier_dead_end() {
        let links = [("n1", "n2", 90), ("n0", "n1", 50), ("n1", "n3", 40), ("n3", "n0", 40)];
        assert_eq!(busiest(&links), "`rumor` on the route n0 → n1 → n3 → n0");
    }

    #[test]
    fn a_quiet_link_closes_no_cycle() {
        assert_eq!(busiest(&[("n0", "n1", 90), ("n1", "n0", 1)]), "`rumor` on the route n0 → n1");
    }
}
