//! Choices as the lines of an order of events, and back.

use serde_json::Map;

use super::{
    messages::Messages,
    state_space::{Choice, StateSpace, World},
};

impl Choice {
    /// Returns the line for it in an order of events.
    pub(super) fn label(self, messages: &Messages) -> String {
        match self {
            Self::Deliver(message) | Self::Request(message) => messages.label(message).to_owned(),
            Self::Duplicate(message) => format!("{} (and it stays in flight)", messages.label(message)),
            Self::Lose(message) => format!("{} is lost", messages.label(message)),
            Self::Timer(index) => format!("a timer of {} fires", messages.name(index)),
            Self::Kill(index) => format!("{} is killed, and restarts", messages.name(index)),
        }
    }
}

/// Returns the choice that a line of an order of events stands for, if it is possible: one of those in this state, or a new request
/// of a client, such as `c0 → n1: write {"value":1}`. Any client that does not wait for a reply sends that.
pub(super) fn choice_of_line(space: &mut StateSpace, world: &World, line: &str) -> Option<Choice> {
    let mut choices = Vec::new();
    space.choices(world, &mut choices);
    if let Some(known) = choices.into_iter().find(|choice| choice.label(&space.messages) == line) {
        return Some(known);
    }
    let (addresses, body) = line.split_once(": ")?;
    let (client, node) = addresses.split_once(" → ")?;
    let (kind, fields) = body.split_once(' ').unwrap_or((body, "{}"));
    let mut body: Map<_, _> = serde_json::from_str(fields).ok()?;
    body.insert("type".to_owned(), kind.into());
    // A message from node to node that is not in flight is no request.
    client.starts_with('c').then(|| space.request(world, node, body).map(Choice::Request))?
}
