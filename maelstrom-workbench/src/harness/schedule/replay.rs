//! Checks that a test can replay a schedule as it is written.

use std::{
    collections::{BTreeMap, BTreeSet},
    time::Duration,
};

use maelstrom_check::__private::{CompactSort, format::count};

use super::{
    Schedule, Scheduled, Step,
    read::{Parsed, in_step},
};
use crate::{
    Value,
    base::{
        input::{InputError, Json, Writes, check_operation, excerpt, listed},
        layout::{Layout, Roster},
    },
    harness::{
        nemesis::{Fault, FaultKind, MessageFault, TimeJump},
        service,
    },
};

const MAX_STEPS: usize = 1_000_000;
/// A time that almost no operation exceeds, since hardly any client waits that long.
const LONG_OPERATION: Duration = Duration::from_secs(60);
/// The maximum offset of a wall clock in a schedule: ten years.
const MAX_CLOCK_OFFSET_MS: u64 = 10 * 365 * 24 * 60 * 60 * 1000;

/// The options of a test that is to replay a schedule.
#[derive(Clone, Copy, Debug)]
pub struct ScheduleReplay<'a> {
    /// The workload's name.
    pub workload: &'a str,
    /// The nodes' names.
    pub nodes: &'a [String],
    /// The number of clients.
    pub concurrency: usize,
    /// The length of the main phase.
    pub time_limit: Duration,
    /// Whether the test runs in virtual time.
    pub is_simulated: bool,
}

/// The faults that have begun and not ended, with the nodes that are killed or paused.
#[derive(Default)]
struct ActiveFaults(BTreeMap<&'static str, BTreeSet<usize>>);

impl Schedule {
    /// Parses a schedule for a test. Also returns warnings about the parts of it that have no effect.
    ///
    /// # Errors
    /// If it is malformed, contradicts itself, or is for another test.
    #[doc(hidden)]
    pub fn read_for(
        text: &str,
        replay: ScheduleReplay<'_>,
        layout: &Layout,
    ) -> Result<(Self, Vec<InputError>), InputError> {
        replay.parse(text, layout)
    }
}

impl ScheduleReplay<'_> {
    fn parse(&self, text: &str, layout: &Layout) -> Result<(Schedule, Vec<InputError>), InputError> {
        let Parsed { schedule, nodes, concurrency, steps, mut warnings } = Parsed::new(text, MAX_STEPS)?;

        if schedule.nodes != self.nodes {
            let (theirs, ours) = (listed(&schedule.nodes), listed(self.nodes));
            return Err(nodes.error(format_args!("it is for the nodes {theirs}, but the test has {ours}")));
        }

        let [theirs, ours] =
            [schedule.concurrency, self.concurrency].map(|workers| layout.clients(self.nodes, workers));
        if theirs != ours {
            return Err(
                concurrency.error(format_args!("it is for --concurrency {theirs}, but the test has {ours}"))
            );
        }

        if !self.is_simulated && schedule.jumps().next().is_some() {
            return Err(nodes.error(TimeJump::NOT_FOR_PROGRAMS));
        }

        // A run sorts the steps, too.
        let mut order: Vec<usize> = (0..steps.len()).collect();
        order.compact_sort_by_key(|index| schedule.steps[*index].time);

        let mut faults = ActiveFaults::default();
        let mut writes = Writes::default();
        let mut roster = Roster::new(self.nodes, layout);
        for &index in &order {
            let impossible = self.follow(&schedule.steps[index].action, &mut roster);
            warnings.extend(impossible.map(|cause| in_step(index, steps[index].error(cause))));

            let checked = match &schedule.steps[index].action {
                Scheduled::Op { op, .. } => check_operation(self.workload, &op.f, &op.value)
                    .and_then(|()| writes.add(self.workload, &op.value)),
                Scheduled::Fault(fault) => {
                    let idle = self.why_idle(fault, &faults);
                    warnings.extend(idle.map(|cause| in_step(index, steps[index].error(cause))));
                    self.check_fault(fault, steps[index], &mut faults)
                }
            };
            checked.map_err(|cause| in_step(index, steps[index].error(cause)))?;
        }

        // A fault also ends while the last operations complete.
        let is_left_out = |step: &Step| {
            let is_end = matches!(step.action, Scheduled::Fault(Fault::End(_)));
            step.time >= self.time_limit.saturating_add(if is_end { LONG_OPERATION } else { Duration::ZERO })
        };
        let late: Vec<usize> =
            order.into_iter().filter(|index| is_left_out(&schedule.steps[*index])).collect();
        if let Some(first) = late.first() {
            warnings.push(steps[*first].error(format_args!(
                "the time limit of {} s leaves out {}, beginning with this one; times are in nanoseconds",
                self.time_limit.as_secs(),
                count(late.len(), "step")
            )));
        }
        if late.is_empty() && schedule.end.is_some_and(|end| end > self.time_limit) {
            let limit = self.time_limit.as_secs();
            warnings.push(nodes.error(format_args!("the time limit of {limit} s comes before its `end`")));
        }
        Ok((schedule, warnings))
    }

    /// Applies a step to the roster of members and versions. Returns a description of why the step does not fit the roster, if it
    /// doesn't.
    fn follow(&self, action: &Scheduled, roster: &mut Roster) -> Option<String> {
        let fault = match action {
            Scheduled::Fault(fault) => fault,
            Scheduled::Op { worker, .. } => {
                let node = worker.checked_rem(self.nodes.len()).filter(|node| !roster.has_clients(*node))?;
                return Some(format!(
                    "worker {worker} belongs to {}, which has no clients then",
                    self.nodes[node]
                ));
            }
        };

        if let Fault::Kill { nodes } | Fault::Pause { nodes } = fault {
            let node = nodes.iter().find(|node| !roster.is_member(**node))?;
            return Some(format!(
                "`{}` has no effect on {}, which is no member then",
                fault.name(),
                self.nodes[*node]
            ));
        }

        let Fault::Node(change, node) = *fault else { return None };
        let obstacle = roster.obstacle(change, node);
        roster.apply(change, node);
        Some(format!("`{}` has no effect: {} {}", change.name(), self.nodes[node], obstacle?))
    }

    /// Returns why a fault has no effect. That is no error, since people delete lines of a schedule to experiment.
    fn why_idle(&self, fault: &Fault, active: &ActiveFaults) -> Option<String> {
        let kind = fault.kind();

        match (fault, active.0.get(kind.name())) {
            (Fault::End(_), None) => {
                Some(format!("`{}` has no effect without a `{}` before it", fault.name(), kind.names().begin))
            }
            (Fault::Kill { nodes }, Some(killed)) => {
                let node = nodes.iter().find(|node| killed.contains(node))?;
                Some(format!(
                    "killing {} again has no effect without a `start` in between",
                    self.nodes[*node]
                ))
            }
            _ => None,
        }
    }

    fn check_fault(&self, fault: &Fault, step: Json<'_>, active: &mut ActiveFaults) -> Result<(), String> {
        match fault {
            Fault::End(kind) => {
                let affected = active.0.remove(kind.name());
                affected.map_or(Ok(()), |affected| self.check_end(fault, step, &affected))
            }
            Fault::Node(..) | Fault::TimeJump(_) => Ok(()),
            Fault::Message(fault) => self.check_link(fault),
            beginning => self.check_beginning(beginning, active),
        }
    }

    fn check_beginning(&self, fault: &Fault, active: &mut ActiveFaults) -> Result<(), String> {
        let affected = active.0.entry(fault.kind().name()).or_default();

        match fault {
            Fault::Kill { nodes } | Fault::Pause { nodes } => {
                affected.extend(nodes);
                Ok(())
            }
            Fault::SetClocks { .. } if !self.is_simulated => Err("clock skew needs --simulate".to_owned()),
            Fault::SetClocks { ahead_ms }
                if ahead_ms.iter().any(|(_, ms)| ms.unsigned_abs() > MAX_CLOCK_OFFSET_MS) =>
            {
                Err("a clock is off by more than the limit of ten years; offsets are in milliseconds"
                    .to_owned())
            }
            _ => Ok(()),
        }
    }

    /// Checks that the sender and the receiver of a message fault are nodes or services. Messages of clients have no faults.
    fn check_link(&self, fault: &MessageFault) -> Result<(), String> {
        let services = service::all(false);
        let exists = |name: &&str| {
            self.nodes.iter().any(|node| node == name) || services.iter().any(|it| it.name() == *name)
        };

        match [&*fault.from, &*fault.to].into_iter().find(|name| !exists(name)) {
            Some(name) => Err(format!(
                "there is no node or service `{}`; the nodes are {}",
                excerpt(name),
                listed(self.nodes)
            )),
            None => Ok(()),
        }
    }

    /// Checks that a step that ends a kill or a pause names either no nodes or exactly the `affected` ones, since it applies to
    /// all of them.
    fn check_end(&self, end: &Fault, step: Json<'_>, affected: &BTreeSet<usize>) -> Result<(), String> {
        if !matches!(end.kind(), FaultKind::Kill | FaultKind::Pause) {
            return Ok(());
        }

        let value = step.members().ok().and_then(|step| step.get("value")?.value().ok()).unwrap_or_default();
        let named = value
            .as_list()
            .and_then(|names| names.iter().map(Value::as_str).collect::<Option<BTreeSet<_>>>());
        let affected: Vec<&str> = affected.iter().map(|node| &*self.nodes[*node]).collect();

        if value.is_null() || named == Some(affected.iter().copied().collect()) {
            return Ok(());
        }
        Err(format!(
            "`{}` is for all affected nodes, here {}, not for {}; its value should be null",
            end.name(),
            listed(&affected),
            excerpt(&value.to_string())
        ))
    }
}
