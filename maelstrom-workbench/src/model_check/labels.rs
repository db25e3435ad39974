//! Choices as the lines of an order of events, and back.

use serde_json::Map;

use super::{
    messages::Messages,
    state_space::{Choice, StateSpace, World},
};

impl Choice {
    /// Returns the line for it in an order of events, given all that is possible. Messages that differ only in their ids are counted
    /// in the order of their sending.
    pub(super) fn line(self, choices: &[Self], messages: &Messages) -> String {
        let label = self.label(messages);
        let mut alike = choices.iter().filter(|other| other.label(messages) == label);
        match alike.position(|other| *other == self) {
            None | Some(0) => label,
            Some(earlier) => format!("{label} (number {} of those in flight)", earlier + 1),
        }
    }

    fn label(self, messages: &Messages) -> String {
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
    let mut alike = choices.iter().filter(|choice| line.starts_with(&choice.label(&space.messages)));
    if let Some(known) = alike.find(|choice| choice.line(&choices, &space.messages) == line) {
        return Some(*known);
    }
    let (addresses, body) = line.split_once(": ")?;
    let (client, node) = addresses.split_once(" → ")?;
    let (kind, fields) = body.split_once(' ').unwrap_or((body, "{}"));
    let mut body: Map<_, _> = serde_json::from_str(fields).ok()?;
    body.insert("type".to_owned(), kind.into());
    // A message from node to node that is not in flight is no request.
    client.starts_with('c').then(|| space.request(world, node, body).map(Choice::Request))?
}
