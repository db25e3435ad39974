//! The types and the route of messages that don't stop, as every mode names them.

use std::{collections::BTreeMap, fmt};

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

    /// Returns the route of messages whose causes are unknown. It follows the busiest link from each node, until it returns or ends.
    pub(crate) fn busiest<'m>(messages: impl IntoIterator<Item = Leg<'m>>) -> Option<Self> {
        let mut counts: BTreeMap<Leg<'_>, usize> = BTreeMap::new();
        for leg in messages {
            *counts.entry(leg).or_default() += 1;
        }

        let (first, most) = counts.iter().rev().max_by_key(|(_, count)| **count)?;
        let mut legs = vec![*first];

        loop {
            let [.., here] = legs[legs.len() - 1];
            if let Some(start) = legs.iter().position(|[_, src, _]| *src == here) {
                return Some(Self::along(&legs[start..]));
            }

            // A link with few messages has other traffic.
            let onward =
                counts.iter().rev().filter(|([_, src, _], count)| *src == here && **count * 10 >= *most);
            match onward.max_by_key(|(_, count)| **count) {
                Some((leg, _)) => legs.push(*leg),
                None => return Some(Self::along(&legs)),
            }
        }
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
