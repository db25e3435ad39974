//! The second start of a node that has converted its data. Only that start shows a conversion that runs again.
//!
//! The second start belongs to the step of the first, so no schedule, trace or bound knows of it. Usually it changes no data, and is
//! dropped: the life that has converted has to be tested too. Otherwise the run goes on with the second life, as if the first had been
//! killed before its messages left. The test then judges the data, since a change need not be a bug: a node may count its starts.
//!
//! Only a node's output is used here, so programs are treated alike.

use std::{io, mem, time::Duration};

use maelstrom::{
    driver_api::{
        notice::{Notice, unversioned_conversion},
        stored_versions,
    },
    engine::Output,
    storage::Snapshot,
};

use super::{
    node::{NodeInput, NodeStart, SimulatedNode},
    panics::without_messages,
};
use crate::base::journal::message_type;

/// Returns the data after the step of an `init`, if that has converted the data `before`.
pub(crate) fn converted_data(before: &Snapshot, first: &Output) -> Option<Snapshot> {
    if before.is_empty() || first.writes.is_empty() || !has_started(first) {
        return None;
    }

    Some(data_after(before, first)).filter(|after| stored_versions(after) != stored_versions(before))
}

/// Whether the run goes on with the second life.
pub(crate) fn replaces_first(converted: &Snapshot, second: &Output) -> bool {
    !has_started(second) || data_after(converted, second) != *converted
}

/// Replaces the output of the first start by that of the second. The records and log lines of both remain.
pub(crate) fn replace_output(output: &mut Output, second: Output) {
    let mut first = mem::replace(output, second);
    Notice::in_output(output).splice(..0, Notice::in_output(&mut first).drain(..));
    let later_writes = mem::replace(&mut output.writes, first.writes);

    for record in later_writes.records() {
        output.writes.push(record.clone());
    }
    output.logs.splice(..0, first.logs);
}

/// Adds a failure to the output of an upgraded node's `init`, if that converts the data without raising a version.
pub(crate) fn check_conversion(
    start: &NodeStart,
    init: &NodeInput,
    start_node: &mut dyn FnMut(NodeStart) -> io::Result<Box<dyn SimulatedNode>>,
    output: &mut Output,
) -> io::Result<()> {
    if !has_started(output) || !Notice::in_output(output).contains(&Notice::MayHaveConverted) {
        return Ok(());
    }

    let mut start_on = |stored| {
        let mut node = start_node(NodeStart { stored, ..start.clone() })?;
        let mut output = Output::default();

        node.give(Duration::ZERO, init)?;
        node.take_output(&mut output);
        Ok(output)
    };

    // A trial may leave out the conversion, so a broken invariant does not count.
    let mut result = Ok(());
    let mut trial = |stored| start_on(stored).map_err(|error| result = Err(error)).ok().filter(has_answered);
    let failure = without_messages(|| unversioned_conversion(&start.stored, &mut trial));

    result.map(|()| output.failures.extend(failure))
}

fn has_started(output: &Output) -> bool {
    output.failures.is_empty() && has_answered(output)
}

fn has_answered(output: &Output) -> bool {
    output.messages().any(|(_, line)| message_type(line) == "init_ok")
}

fn data_after(before: &Snapshot, output: &Output) -> Snapshot {
    let mut data = before.clone();

    data.apply(&output.writes);
    data
}
