//! Reads the file of `--schedule`. A schedule specifies its own nodes and clients, so a shrunk run replays
//! with the options of the original run.

use std::path::Path;

use maelstrom_workbench::{
    __private::{ScheduleReplay, input::read_file},
    Schedule,
    cluster::Layout,
};

use super::{nodes, warnings};

const MAX_SCHEDULE_MIB: u64 = 64;

/// The constraints that the other options put on a schedule.
#[derive(Clone, Copy)]
pub(super) struct Constraints {
    /// Whether no option names or counts the nodes.
    pub(super) has_any_nodes: bool,
    /// Whether `--concurrency` is given.
    pub(super) has_concurrency: bool,
    pub(super) max_workers: usize,
    pub(super) is_compat: bool,
}

/// Reads a schedule, and checks that it fits the test. It may have fewer nodes than that, and other clients.
pub(super) fn read(
    file: &Path,
    test: ScheduleReplay<'_>,
    layout: &Layout,
    constraints: Constraints,
) -> Result<Schedule, String> {
    let content = read_file(file, MAX_SCHEDULE_MIB).map_err(|error| error.to_string())?;
    let in_file = |error: &dyn std::fmt::Display| format!("{}: {error}", file.display());

    // If the schedule is malformed or its own nodes are not allowed, compare it with the test's nodes. That
    // comparison reports the error and its line.
    let own = content.parse::<Schedule>().ok().filter(|own| constraints.allows(own, test.nodes));
    let replay = match &own {
        Some(own) => ScheduleReplay { nodes: &own.nodes, concurrency: own.concurrency, ..test },
        None => test,
    };
    nodes::check_names(replay.nodes, constraints.is_compat).map_err(|error| in_file(&error))?;

    let (schedule, remarks) =
        Schedule::read_for(&content, replay, layout).map_err(|error| in_file(&error))?;
    for remark in remarks {
        warnings::add(format!("--schedule: {}", in_file(&remark)));
    }

    let [scheduled, given] = [replay, test].map(|it| layout.clients(it.nodes, it.concurrency));
    if constraints.has_concurrency && scheduled != given {
        warnings::add(format!("--concurrency: the schedule has its own number of clients, {scheduled}"));
    }
    Ok(schedule)
}

impl Constraints {
    fn allows(self, schedule: &Schedule, nodes: &[String]) -> bool {
        let is_known = |node: &String| self.has_any_nodes || nodes.contains(node);

        !schedule.nodes.is_empty()
            && schedule.nodes.iter().all(is_known)
            && (1..=self.max_workers).contains(&schedule.concurrency)
    }
}
