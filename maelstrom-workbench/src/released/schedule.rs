//! Schedules with released faults.

use std::{fmt, io, str::FromStr, time::Duration};

use super::fault::{Fault, MessageFault, Setting};
use crate::{
    base::{input::InputError, layout::Layout},
    harness::{
        schedule::{self as inner, ParseScheduleError, ScheduleReplay},
        workload::Op,
    },
};

/// The operations and faults of a run's main phase, with their times. The set-up and the final operations follow from
/// the workload, and the latencies of messages from the seed.
///
/// In JSON each step has its own line, so that it can be removed by deleting the line:
///
/// ```
/// use maelstrom_workbench::Schedule;
///
/// let text = r#"{
///   "seed": 7,
///   "nodes": ["n0", "n1"],
///   "concurrency": 2,
///   "steps": [
///     {"time": 0, "fault": "kill", "value": ["n1"]},
///     {"time": 250000000, "worker": 0, "f": "broadcast", "value": 0},
///     {"time": 900000000, "fault": "start", "value": null}
///   ]
/// }
/// "#;
/// let mut schedule: Schedule = text.parse()?;
/// assert_eq!(schedule.to_string(), text);
/// schedule.steps.retain(|step| !step.is_fault());
/// assert_eq!(schedule.steps.len(), 1);
/// # Ok::<(), Box<dyn std::error::Error>>(())
/// ```
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Schedule {
    /// The seed of the run, which determines latencies.
    pub seed: u64,
    /// The nodes.
    pub nodes: Vec<String>,
    /// The number of workers. Worker k talks to node k modulo the number of nodes: see [`node_of`](Self::node_of).
    pub concurrency: usize,
    /// The steps, in the order of their times. The `latency` and the `end` of a file, which few have, are faults with these
    /// [names](Fault::name) here.
    pub steps: Vec<Step>,
}

/// One entry of a [`Schedule`].
#[derive(Clone, Debug, PartialEq)]
pub struct Step {
    /// The time since the beginning of the main phase.
    pub time: Duration,
    /// The operation or fault.
    pub action: Scheduled,
}

/// The action of a [`Step`].
#[derive(Clone, Debug, PartialEq)]
pub enum Scheduled {
    /// A worker begins an operation, as soon as it is free.
    Op {
        /// The worker.
        worker: usize,
        /// The operation.
        op: Op,
    },
    /// The nemesis begins or ends a fault.
    Fault(Fault),
}

impl Step {
    /// Whether it is a step of the nemesis.
    pub fn is_fault(&self) -> bool {
        matches!(self.action, Scheduled::Fault(_))
    }

    /// Returns its fault, if that is of a single message.
    pub fn message_fault(&self) -> Option<MessageFault> {
        match &self.action {
            Scheduled::Fault(fault) => fault.message_fault(),
            Scheduled::Op { .. } => None,
        }
    }
}

impl Schedule {
    /// Returns the worker of a process. When its process ends, a worker continues with a new one, whose number is
    /// greater by the number of workers.
    ///
    /// ```
    /// use maelstrom_workbench::Schedule;
    ///
    /// let nodes = ["n0", "n1", "n2"].map(str::to_owned).to_vec();
    /// let schedule = Schedule { nodes, concurrency: 6, ..Schedule::default() };
    /// assert_eq!((schedule.worker_of(17), schedule.node_of(17)), (Some(5), Some(2)));
    /// ```
    pub fn worker_of(&self, process: u64) -> Option<usize> {
        inner::worker_of(process, self.concurrency)
    }

    /// Returns the index of the node that a process talks to.
    pub fn node_of(&self, process: u64) -> Option<usize> {
        self.worker_of(process)?.checked_rem(self.nodes.len())
    }

    /// Returns the name of the node that a process talks to.
    pub fn node_name_of(&self, process: u64) -> Option<&str> {
        self.node_of(process).map(|node| &*self.nodes[node])
    }

    /// The names of the nodes that the workers talk to, one for each worker.
    pub fn nodes_of_workers(&self) -> impl Iterator<Item = String> {
        self.nodes.iter().cycle().take(self.concurrency).cloned()
    }

    /// Writes it as a file: its [`Display`](fmt::Display) form, with the version of the format.
    ///
    /// # Errors
    /// If writing to `output` fails.
    pub fn write(&self, output: impl io::Write) -> io::Result<()> {
        inner::Schedule::from(self.clone()).write(output)
    }
}

impl ScheduleReplay<'_> {
    /// Parses a schedule. Also returns warnings about the parts of it that have no effect.
    ///
    /// # Errors
    /// If it is malformed, contradicts itself, or is for another test.
    pub fn read(&self, text: &str) -> Result<(Schedule, Vec<InputError>), InputError> {
        self.read_for(text, &Layout::default())
    }

    /// Like [`read`](Self::read), for nodes that are not all alike.
    ///
    /// # Errors
    /// Like `read`.
    pub fn read_for(&self, text: &str, layout: &Layout) -> Result<(Schedule, Vec<InputError>), InputError> {
        let (schedule, warnings) = inner::Schedule::read_for(text, *self, layout)?;
        Ok((schedule.into(), warnings))
    }
}

impl fmt::Display for Schedule {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        inner::Schedule::from(self.clone()).fmt(f)
    }
}

impl FromStr for Schedule {
    type Err = ParseScheduleError;

    fn from_str(text: &str) -> Result<Self, ParseScheduleError> {
        text.parse::<inner::Schedule>().map(Self::from)
    }
}

impl From<inner::Schedule> for Schedule {
    fn from(
        inner::Schedule { seed, nodes, concurrency, steps, latency, end, final_jumps }: inner::Schedule,
    ) -> Self {
        let step = |inner::Step { time, action }| {
            let action = match action {
                inner::Scheduled::Op { worker, op } => Scheduled::Op { worker, op },
                inner::Scheduled::Fault(step) => Scheduled::Fault(step.into()),
            };
            Step { time, action }
        };
        let setting = |time, setting| Step { time, action: Scheduled::Fault(Fault::of_setting(setting)) };

        let latency = latency.map(|latency| setting(Duration::ZERO, Setting::Latency(latency)));
        let mut steps: Vec<Step> = latency.into_iter().chain(steps.into_iter().map(step)).collect();
        if let Some(end) = end {
            steps.insert(steps.partition_point(|step| step.time <= end), setting(end, Setting::End));
        }

        let last = steps.last().map_or(Duration::ZERO, |step| step.time);
        steps.extend(final_jumps.into_iter().map(|length| setting(last, Setting::FinalJump(length))));

        Self { seed, nodes, concurrency, steps }
    }
}

impl From<Schedule> for inner::Schedule {
    fn from(Schedule { seed, nodes, concurrency, steps }: Schedule) -> Self {
        let mut schedule = Self { seed, nodes, concurrency, ..Self::default() };

        for Step { time, action } in steps {
            let action = match action {
                Scheduled::Op { worker, op } => inner::Scheduled::Op { worker, op },
                Scheduled::Fault(fault) => match fault.setting() {
                    None => inner::Scheduled::Fault(fault.into()),
                    Some(Setting::Latency(latency)) => {
                        schedule.latency = Some(latency);
                        continue;
                    }
                    Some(Setting::FinalJump(length)) => {
                        schedule.final_jumps.push(length);
                        continue;
                    }
                    Some(Setting::End) => {
                        schedule.end = Some(time);
                        continue;
                    }
                },
            };
            schedule.steps.push(inner::Step { time, action });
        }
        schedule
    }
}
