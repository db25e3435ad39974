//! A run without faults, in which all clients read after a long quiet time.
//!
//! fly.io's own runs can't show whether nodes agree in the end: they lack such reads, and a solution need not resend what a partition drops.

use std::{collections::BTreeMap, io, process::Stdio, sync::Arc, time::Duration};

use maelstrom_workbench::{
    __private::{Interrupt, Transcriber, lockstep},
    Run, Value,
    checker::{CheckResult, Options, Verdict},
    history::History,
    process::Processes,
    random::Stream,
    workload::{FinalGenerator, Generator, Op, RequestBody, Session, Workload},
};

use crate::arguments::Plan;

/// The quiet time between the load and the final reads in a simulation. It is more than even a slow solution needs.
pub(super) const LONG_QUIET: Duration = Duration::from_secs(120);
/// The quiet time before the final reads in real time. It is what Maelstrom allows for a broadcast.
const SHORT_QUIET: Duration = Duration::from_secs(10);

#[derive(Clone, Copy)]
pub(super) struct Load {
    pub(super) seconds: u32,
    pub(super) rate: u32,
    /// The mean latency of messages, which is exponentially distributed.
    pub(super) latency_ms: u32,
}

/// Why there is no run.
pub(super) enum Unfinished {
    Signal(i32),
    Error(io::Error),
}

/// Returns the operations that each client makes at the end.
type FinalReads = fn(&History) -> Vec<Op>;

/// The challenge's workload, with other final operations and without its checker.
struct WithFinalReads {
    workload: Arc<dyn Workload + Send + Sync>,
    final_reads: FinalReads,
}

/// Returns the quiet time for a first look. In real time, the user has to wait for it.
pub(super) fn usual_quiet(plan: &Plan) -> Duration {
    if plan.test.simulate { LONG_QUIET } else { SHORT_QUIET }
}

/// Runs the nodes of a test with its seed, and stores nothing.
pub(super) fn run(
    plan: &Plan,
    load: Load,
    quiet: Duration,
    final_reads: FinalReads,
) -> Result<Run, Unfinished> {
    let mut test = plan.test.clone();
    test.options.nemesis.clear();
    test.options.checks.availability = None;
    test.options.seed = Some(plan.cluster.seed.to_string());
    test.options.time_limit = load.seconds.to_string();
    test.options.rate = load.rate.to_string();
    test.options.latency = load.latency_ms.to_string();
    "exponential".clone_into(&mut test.options.latency_dist);
    test.options.recovery_time = Some(quiet.as_secs().to_string());

    let Plan { workload, cluster, roles, checks, .. } =
        Plan::new(&test).expect("the options of a challenge are valid");
    let workload = WithFinalReads { workload, final_reads };
    let programs = roles.programs()?;

    let (run, signal) = if test.simulate {
        let interrupt = Interrupt::new()?;
        let run = lockstep::simulate_transcribed(
            &programs,
            Stdio::null,
            cluster,
            &workload,
            &checks,
            &mut Transcriber::default(),
        );
        (run, interrupt.signal())
    } else {
        eprintln!("a further run of {} s compares the nodes", u64::from(load.seconds) + quiet.as_secs());
        let record = Processes::of(programs, cluster, &workload).run()?;
        (Ok(record.run), record.interrupted)
    };

    match signal {
        Some(signal) => Err(Unfinished::Signal(signal)),
        None => Ok(run?),
    }
}

impl From<io::Error> for Unfinished {
    fn from(error: io::Error) -> Self {
        Self::Error(error)
    }
}

impl Workload for WithFinalReads {
    fn name(&self) -> &'static str {
        self.workload.name()
    }

    fn generator(&self) -> Box<dyn Generator> {
        self.workload.generator()
    }

    fn request(&self, op: &Op) -> RequestBody {
        self.workload.request(op)
    }

    fn response(&self, op: &Op, reply: &Value) -> Result<Value, String> {
        self.workload.response(op, reply)
    }

    fn session(&self) -> Option<Box<dyn Session>> {
        self.workload.session()
    }

    fn has_reusable_clients(&self) -> bool {
        self.workload.has_reusable_clients()
    }

    fn has_many_final_operations(&self) -> bool {
        self.workload.has_many_final_operations()
    }

    fn check(&self, _: &History, _: &Options) -> CheckResult {
        CheckResult::new(Verdict::Unknown, [("model", Value::Null)])
    }

    fn final_generator(&self, history: &History) -> Option<Box<dyn FinalGenerator>> {
        let reads = (self.final_reads)(history);
        let mut remaining = BTreeMap::new();

        Some(Box::new(move |_: &mut Stream, worker: usize| {
            let read = remaining.entry(worker).or_insert_with(|| reads.clone().into_iter()).next()?;
            Some((Duration::ZERO, read))
        }))
    }
}
