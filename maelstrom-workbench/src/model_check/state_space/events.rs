//! Converts between actions and the events by which traces name them.

use std::mem::discriminant;

use super::Action;
use crate::{
    base::journal::without_streams,
    model_check::{
        Address, NodeIndex,
        messages::Messages,
        trace::{Fate, Label, TraceEvent},
    },
};

/// Names an action so that it differs from all others that are possible.
pub(super) fn name_action(action: Action, possible: &[Action], messages: &Messages) -> TraceEvent {
    match action {
        Action::Deliver(_) | Action::Request(_) => name_fate(action, Fate::Delivered, possible, messages),
        Action::Duplicate(_) => name_fate(action, Fate::Duplicated, possible, messages),
        Action::Lose(_) => name_fate(action, Fate::Lost, possible, messages),
        Action::TimeOut(_) => name_fate(action, Fate::TimedOut, possible, messages),
        Action::DeliverAndKill(_) => name_fate(action, Fate::DeliveredBeforeKill, possible, messages),
        Action::TimerAndKill(node) => TraceEvent::TimerAndKill { node: node_name(node, messages) },
        Action::Timer(node) => TraceEvent::Timer { node: node_name(node, messages) },
        Action::NextTimer(node) => TraceEvent::NextTimer { node: node_name(node, messages) },
        Action::Kill(node) => TraceEvent::Kill { node: node_name(node, messages) },
        Action::Change(change, node) => TraceEvent::Change { node: node_name(node, messages), change },
    }
}

/// Returns `event` with the full label of the possible message that it refers to. A trace may name a message by its type without
/// its variants, or name other streams for a reliable message.
pub(super) fn with_whole_label(event: &TraceEvent, possible: &[Action], messages: &Messages) -> TraceEvent {
    let mut event = event.clone();

    if let TraceEvent::Message { label, .. } = &mut event {
        let candidates = possible.iter().filter_map(|action| Some(messages.get(action.message()?)));
        let exact = candidates.clone().find(|message| message.has_label(label));
        let similar = || candidates.clone().find(|message| differ_only_in_streams(label, message.label()));

        if let Some(meant) = exact.or_else(similar) {
            label.clone_from(meant.label());
        }
    }
    event
}

/// Whether a name in a trace refers to a client. A user may give a client any name that begins with `c`, but a role's name may
/// begin with `c` too.
pub(super) fn is_client(name: &str, messages: &Messages) -> bool {
    name.starts_with('c') && messages.address(name).is_none_or(Address::is_client)
}

/// Returns a name in an event that no participant has.
pub(super) fn unknown_name<'e>(
    event: &'e TraceEvent,
    nodes: &[String],
    messages: &Messages,
) -> Option<&'e str> {
    match event {
        TraceEvent::Message { label: Label { src, dest, .. }, .. } => [src.as_str(), dest]
            .into_iter()
            .find(|name| !name.starts_with('c') && messages.address(name).is_none()),
        TraceEvent::Timer { node }
        | TraceEvent::NextTimer { node }
        | TraceEvent::TimerAndKill { node }
        | TraceEvent::Kill { node }
        | TraceEvent::Change { node, .. } => (!nodes.contains(node)).then_some(node),
        TraceEvent::Unrecognized(_) => None,
    }
}

/// Whether two labels of reliable messages differ only in their streams. In saved steps, the sender may keep its stream when it
/// restarts.
fn differ_only_in_streams(saved: &Label, actual: &Label) -> bool {
    let content = |label: &Label| without_streams(&label.kind, label.fields.as_deref()?);
    let is_same_link = saved.src == actual.src && saved.dest == actual.dest;

    is_same_link && content(saved).is_some_and(|saved| Some(saved) == content(actual))
}

/// Names an action on a message by its label, and by its position among those with the same label.
fn name_fate(action: Action, fate: Fate, possible: &[Action], messages: &Messages) -> TraceEvent {
    let label = action.label(messages).expect("only a message has a fate");
    let mut alike = possible.iter().filter(|other| {
        discriminant(*other) == discriminant(&action) && other.label(messages) == Some(label)
    });

    let skip = alike.position(|other| *other == action).unwrap_or_default();
    TraceEvent::Message { label: label.clone(), fate, skip }
}

fn node_name(node: NodeIndex, messages: &Messages) -> String {
    messages.name(Address::Node(node)).to_owned()
}
