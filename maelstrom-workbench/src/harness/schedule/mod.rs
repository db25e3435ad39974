//! Schedules: the operations and faults of a run as data, which can be saved, edited and replayed.

mod read;
mod replay;

use std::{fmt, io, str::FromStr, time::Duration};

use maelstrom_check::__private::decoded;

use self::read::Parsed;
pub use self::replay::ScheduleReplay;
use crate::{
    Value,
    base::format_version::{self, Format},
    harness::{
        nemesis::{Fault, MessageFault},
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
///
/// More fields may come, so take those that you don't set from [`default`](Self::default).
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Schedule {
    /// The seed of the run, which determines latencies.
    pub seed: u64,
    /// The nodes.
    pub nodes: Vec<String>,
    /// The number of workers. Worker k talks to node k modulo the number of nodes: see [`node_of`](Self::node_of).
    pub concurrency: usize,
    /// The steps, in the order of their times.
    pub steps: Vec<Step>,
    /// The mean latency, if a search has chosen another than the test's.
    pub latency: Option<Duration>,
    /// The time at which the main phase ends, if that is not with its last step: a timer may cause a failure after that.
    pub end: Option<Duration>,
    /// The jumps of time that follow the recovery, in whole seconds.
    pub final_jumps: Vec<Duration>,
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
    /// The nemesis makes a step.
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
    /// Returns the steps of the nemesis, with their times.
    pub(crate) fn faults(&self) -> impl Iterator<Item = (Duration, &Fault)> {
        self.steps.iter().filter_map(|step| match &step.action {
            Scheduled::Fault(fault) => Some((step.time, fault)),
            Scheduled::Op { .. } => None,
        })
    }

    /// Returns the lengths of all its jumps of time, in order.
    pub(crate) fn jumps(&self) -> impl Iterator<Item = Duration> {
        let of_main_phase = self.faults().filter_map(|(_, step)| match step {
            Fault::TimeJump(length) => Some(*length),
            _ => None,
        });
        of_main_phase.chain(self.final_jumps.iter().copied())
    }

    /// Returns the time of its last step, or of its end.
    pub(crate) fn length(&self) -> Duration {
        self.steps.last().map(|step| step.time).max(self.end).unwrap_or_default()
    }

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
        let workers = u64::try_from(self.concurrency).ok()?;
        usize::try_from(process.checked_rem(workers)?).ok()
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
    pub fn write(&self, mut output: impl io::Write) -> io::Result<()> {
        let opening = format!("{{\n  \"{}\": {},", format_version::KEY, Format::Schedule.version());
        output.write_all(self.to_string().replacen('{', &opening, 1).as_bytes())
    }
}

impl fmt::Display for Schedule {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let nodes: Vec<String> =
            self.nodes.iter().map(|name| Value::from(name.as_str()).to_string()).collect();
        writeln!(f, "{{\n  \"seed\": {},\n  \"nodes\": [{}],", self.seed, nodes.join(", "))?;
        writeln!(f, "  \"concurrency\": {},", self.concurrency)?;
        for (name, time) in [("latency", self.latency), ("end", self.end)] {
            if let Some(time) = time {
                writeln!(f, "  \"{name}\": {},", time.as_nanos())?;
            }
        }
        if !self.final_jumps.is_empty() {
            let seconds: Vec<u64> = self.final_jumps.iter().map(Duration::as_secs).collect();
            writeln!(f, "  \"final-jumps\": {seconds:?},")?;
        }

        f.write_str("  \"steps\": [")?;
        let mut before = "";
        for Step { time, action } in &self.steps {
            write!(f, "{before}\n    {{\"time\": {}, ", time.as_nanos())?;
            match action {
                Scheduled::Op { worker, op } => {
                    let name = Value::from(&*op.f);
                    write!(f, r#""worker": {worker}, "f": {name}, "value": {}}}"#, op.value)?;
                }
                Scheduled::Fault(fault) => {
                    let value = fault.details(&self.nodes);
                    write!(f, r#""fault": "{}", "value": {value}}}"#, fault.name())?;
                }
            }
            before = ",";
        }
        f.write_str(if self.steps.is_empty() { "]\n}\n" } else { "\n  ]\n}\n" })
    }
}

impl FromStr for Schedule {
    type Err = ParseScheduleError;

    fn from_str(text: &str) -> Result<Self, ParseScheduleError> {
        // `include_str!` keeps a byte-order mark.
        let text = io::read_to_string(decoded(text.as_bytes())).expect("a string is UTF-8");

        let parsed = Parsed::new(&text, usize::MAX).map_err(|error| ParseScheduleError(error.to_string()))?;
        Ok(parsed.schedule)
    }
}

/// The text is not a schedule. The message has the line and the cause.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ParseScheduleError(String);

impl fmt::Display for ParseScheduleError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.0)
    }
}

impl std::error::Error for ParseScheduleError {}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_schedule_without_steps_is_read_back() {
        let empty = Schedule { nodes: vec!["a\"b".to_owned()], concurrency: 3, ..Schedule::default() };
        assert_eq!(empty.to_string().parse(), Ok(empty));
    }
}
