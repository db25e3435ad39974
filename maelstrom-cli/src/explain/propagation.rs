//! The propagation of the value that an operation added.

use std::collections::BTreeMap;

use maelstrom_workbench::{
    __private::html::{Delivery, Messages},
    journal::Cause,
    run_report::ReportData,
};

use super::{super::summary::count, ms_of_us};

/// The number of stopped messages that are listed for each node.
const MAX_LISTED_STOPPED: usize = 4;

/// Describes how the traced value reached each node, and which messages did not bring it. Empty if no value is traced.
pub(super) fn describe(data: &ReportData) -> String {
    let (nodes, messages) = (data.nodes.len(), &data.messages);
    let Some(propagation) = &data.propagation else { return String::new() };
    let Some((value, trace)) = propagation.traced() else { return String::new() };
    let mut stopped: BTreeMap<usize, Vec<String>> = BTreeMap::new();
    for (id, participant) in &trace.stopped {
        stopped.entry(*participant).or_default().extend(stopped_message(messages, *id));
    }
    let reached = value.reached.iter().filter(|(participant, ..)| *participant < nodes).count();
    let mut lines =
        vec![format!("{} reached {reached} of {}, by messages and reads", value.value, count(nodes, "node"))];
    for (participant, time, id) in &value.reached {
        let (name, time) = (&propagation.participants[*participant], ms_of_us(*time));
        let after = match stopped.get(participant).map_or(0, Vec::len) {
            0 => String::new(),
            others => format!(", after {} to it that did not arrive", count(others, "message")),
        };
        lines.push(match message(messages, *id) {
            Some(message) => format!("{name} received it at {time} with {message}{after}"),
            None => format!("{name} had it by {time}, as a read shows; no known message brought it{after}"),
        });
    }
    for node in (0..nodes).filter(|node| value.reached.iter().all(|(reached, ..)| reached != node)) {
        let name = &propagation.participants[node];
        let Some(stopped) = stopped.get(&node) else {
            lines.push(format!("{name} never received it, and no message to it had the value"));
            continue;
        };
        lines.push(format!("{name} never received it:"));
        lines.extend(stopped.iter().take(MAX_LISTED_STOPPED).map(|message| format!("  {message}")));
        let more = stopped.len().saturating_sub(MAX_LISTED_STOPPED);
        lines.extend((more > 0).then(|| format!("  and {more} more")));
    }
    lines.join("\n")
}

/// Describes a message as `gossip from n0, sent by a timer`.
fn message(messages: &Messages, id: i64) -> Option<String> {
    let message = messages.row_with_id(id)?;
    let timer = if message.cause() == Some(Cause::Timer) { ", sent by a timer" } else { "" };
    Some(format!("{} from {}{timer}", message.kind(), message.src()))
}

/// Describes an undelivered message as `gossip from n0 at 201.0 ms was stopped by a partition`.
fn stopped_message(messages: &Messages, id: i64) -> Option<String> {
    let message = messages.row_with_id(id)?;
    let outcome = match message.delivery() {
        Delivery::Partitioned => "was stopped by a partition",
        Delivery::ReceiverDown => "arrived when its receiver was down",
        _ => "was lost",
    };
    Some(format!("{} from {} at {} {outcome}", message.kind(), message.src(), ms_of_us(message.sent())))
}
