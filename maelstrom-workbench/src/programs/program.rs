//! Model checking of a program in lock step: searches it, replays a trace, or opens it in the step debugger.
//!
//! Each restored state of a node gets its own process. Running many nodes in one process would be faster, but they
//! would share statics, and a node's configuration need not be `Clone`.

use std::{
    io,
    path::{Path, PathBuf},
    process::Stdio,
    sync::Arc,
};

use super::lockstep::{CutOff, Mode, Timed, start_node, try_each};
use crate::{
    base::signals::is_interrupted,
    diagnosis::{Diagnosis, repeat::FirstRun},
    harness::{checker::Options, record::Run, workload::Workload},
    model_check::{
        self, Bounds, Exploration, Oracle, Plan, Scripts, Setup, TestSpec,
        debugger::{self, ByHand, FailingSimulation, replay_or_debug},
        trace::{Origin, ScheduledRun, Trace},
    },
    programs::process::Programs,
    report::findings::TurningPoint,
    timed::{
        backend::SimulatedBackend,
        config::{ClusterOptions, Variation},
        transcript::Transcriber,
    },
};

/// The maximum number of processes that are kept running for each node, each in another state.
const MAX_PROCESSES: usize = 8;
/// The number of steps in each optional part of the audit. A new process has to be started every few steps.
const AUDIT_STEPS: usize = 1_500;

/// A program that is built on [`maelstrom::run`], or [several](Self::of), and their test.
///
/// It needs the feature `programs`, which is on by default.
#[derive(Debug)]
pub struct Program {
    programs: Programs,
    /// Creates the standard error of the nodes whose logs are shown.
    stderr: fn() -> Stdio,
    test: TestSpec,
    cut_off: CutOff,
}

impl Program {
    /// Creates a test in which the program is each node.
    ///
    /// # Errors
    /// If the program can't be started, or does not support lock step.
    pub fn new(
        path: PathBuf,
        args: Vec<String>,
        options: ClusterOptions,
        workload: Arc<dyn Workload + Send + Sync>,
        checks: Options,
    ) -> io::Result<Self> {
        Self::of(Programs::only(path, args), options, workload, checks)
    }

    /// Like [`new`](Self::new), for a cluster with roles, versions, spare nodes or ordered links.
    ///
    /// # Errors
    /// If any of the programs can't be started or does not support lock step, or if a role has no node.
    pub fn of(
        programs: Programs,
        options: ClusterOptions,
        workload: Arc<dyn Workload + Send + Sync>,
        checks: Options,
    ) -> io::Result<Self> {
        Self::with_stderr(programs, Stdio::inherit, options, workload, checks)
    }

    /// Like [`of`](Self::of). `stderr` creates the standard error of the nodes whose logs are shown.
    ///
    /// # Errors
    /// Like `of`.
    #[doc(hidden)]
    pub fn with_stderr(
        programs: Programs,
        stderr: fn() -> Stdio,
        config: ClusterOptions,
        workload: Arc<dyn Workload + Send + Sync>,
        checks: Options,
    ) -> io::Result<Self> {
        // A search has the faults of its bounds.
        let faultless =
            ClusterOptions { nemeses: Vec::new(), variation: Variation::default(), ..config.clone() };
        programs.check(&faultless)?;
        try_each(&programs, stderr, &config, Mode::Timed(Timed::default()))?;

        let config = ClusterOptions { layout: programs.layout(), ..config };
        Ok(Self {
            programs,
            stderr,
            test: TestSpec::new(workload, config, checks),
            cut_off: CutOff::default(),
        })
    }

    /// Checks that the programs take steps without a common clock, as in a search, a replay or the step debugger.
    ///
    /// # Errors
    /// If one refuses, as a node that runs tokio does.
    #[doc(hidden)]
    pub fn check_untimed(&self) -> io::Result<()> {
        try_each(&self.programs, self.stderr, &self.test.config, Mode::Untimed(Bounds::default()))
    }

    /// Like [`Simulation::every_order`](crate::Simulation::every_order), but slower: most new steps of a node
    /// need a new process.
    ///
    /// # Errors
    /// If the bounds allow no operations, or name a role that no node has, or if a program refuses.
    #[doc(alias = "model_check")]
    pub fn every_order(&self, bounds: Bounds) -> io::Result<Exploration> {
        self.check_untimed()?;
        self.search(bounds).map(|result| self.open_counterexample(result))
    }

    /// The search of [`every_order`](Self::every_order), for programs that were [checked](Self::check_untimed). While an
    /// [`Interrupt`](super::process::Interrupt) exists, a signal ends it with what it has found.
    ///
    /// # Errors
    /// If the bounds allow no operations, or name a role that no node has.
    #[doc(hidden)]
    pub fn search(&self, bounds: Bounds) -> io::Result<Exploration> {
        let origins = self.test.origins(Oracle::EveryHistory, bounds).map_err(io::Error::other)?;

        let create_setup =
            &|bounds, origins: &[Origin]| self.setup(Mode::Untimed(bounds), Stdio::null, origins);
        let result = model_check::check(Plan { create_setup, origins: &origins, bounds, cutoff: None });

        Ok(if is_interrupted() { result.interrupted(self.cut_off.has_happened()) } else { result })
    }

    /// Opens the counterexample of a search in the step debugger, if `MAELSTROM_STEP` is set.
    #[doc(hidden)]
    pub fn open_counterexample(&self, result: Exploration) -> Exploration {
        match &result.failure {
            Some(failure) if debugger::is_requested() => self.replay(&failure.trace()),
            _ => result,
        }
    }

    /// Like [`Simulation::in_order`](crate::Simulation::in_order).
    #[doc(alias = "replay")]
    pub fn in_order(&self, order: &str) -> Exploration {
        if let Err(refusal) = self.check_untimed() {
            return Exploration::unsupported(self.test.workload.name(), refusal);
        }

        match order.parse() {
            Ok(trace) => self.replay(&trace),
            Err(error) => Exploration::unsupported(self.test.workload.name(), error),
        }
    }

    /// Returns the step debugger, with the clients that a trace needs.
    #[doc(alias = "debugger")]
    pub fn by_hand(&self, order: &str) -> ByHand {
        // `ByHand::serve` reports a trace that can't be read.
        let trace: Trace = order.parse().unwrap_or_default();
        ByHand::new(self.setup_of_trace(&trace, Bounds::for_trace(&trace.settings)))
    }

    /// Opens a failing run that was [simulated](crate::lockstep::simulate) in the step debugger, shortly before its
    /// failure, if `MAELSTROM_STEP` is set. Then it does not return, and saves steps in the folder.
    ///
    /// # Errors
    /// If the program can't be started.
    pub fn open_by_hand(
        &self,
        run: &Run,
        turning_point: Option<&TurningPoint>,
        folder: &Path,
    ) -> io::Result<()> {
        if !debugger::is_requested() {
            return Ok(());
        }

        let leave = |until| {
            let trace = Trace::leaving(
                ScheduledRun::of(run, self.test.config.time_limit, until, false),
                until,
                false,
            );
            self.setup_after_prefix(&trace, &mut Transcriber::default()).map(|setup| (setup, trace))
        };
        let (debugger, trace) = match debugger::time_of_saved_steps(run, turning_point) {
            Some(until) => {
                leave(until).map(|(setup, trace)| (ByHand::new(setup).before_failure_of(run), trace))?
            }
            None => debugger::open_before_failure(run.clone(), false, turning_point, leave)?,
        };
        debugger.open(&trace, Some(folder))
    }

    /// Like [`open_by_hand`](Self::open_by_hand), and prefers the shrunk run of a diagnosis.
    ///
    /// # Errors
    /// If the program can't be started, if the steps differ, or if saved steps are for other nodes.
    #[doc(hidden)]
    pub fn open_diagnosed(
        &self,
        first: &FirstRun<'_>,
        diagnosis: &Diagnosis,
        folder: &Path,
    ) -> io::Result<()> {
        if !debugger::is_requested() {
            return Ok(());
        }

        let simulation = FailingSimulation {
            first,
            diagnosis,
            has_own_clients: false,
            setup: &|trace, transcriber| self.setup_after_prefix(trace, transcriber),
        };

        let (debugger, trace) = simulation.debugger()?;
        debugger.open(&trace, Some(folder))
    }

    /// Runs the timed prefix of a trace, and returns the setup that continues it.
    fn setup_after_prefix(&self, trace: &Trace, transcriber: &mut Transcriber) -> io::Result<Setup> {
        let Some(Origin::TimedRun { until, .. }) = trace.origin else {
            unreachable!("the debugger leaves a failing simulation at some time");
        };

        let own = &self.test.config;
        let config =
            trace.settings.scheduled.as_ref().map_or_else(|| own.clone(), |scheduled| scheduled.config(own));
        if let Some(node) = config.nodes.iter().find(|node| !own.nodes.contains(node)) {
            return Err(io::Error::other(format!(
                "its steps are for the node {node}, which this test lacks"
            )));
        }

        let test = TestSpec { config: config.clone(), ..self.test.clone() };
        let setup = self.setup_of(test, Mode::Timed(Timed::default()), Stdio::null, &[]);

        let config = config.with_journal(true);
        let backend = SimulatedBackend::new(config, &*self.test.workload, Box::new(&*setup.start_node))?;
        let prefix = Some(backend.run_until(until, transcriber));

        let scripts = vec![Scripts { clients: Vec::new(), origin: trace.origin }];
        Ok(Setup { prefix, scripts, ..setup })
    }

    fn replay(&self, trace: &Trace) -> Exploration {
        replay_or_debug(&|bounds| self.setup_of_trace(trace, bounds), trace)
    }

    fn setup_of_trace(&self, trace: &Trace, bounds: Bounds) -> Setup {
        self.setup(Mode::Untimed(bounds), self.stderr, trace.origin_of_scripts().as_slice())
    }

    fn setup(&self, mode: Mode, stderr: fn() -> Stdio, origins: &[Origin]) -> Setup {
        self.setup_of(self.test.clone(), mode, stderr, origins)
    }

    fn setup_of(&self, test: TestSpec, mode: Mode, stderr: fn() -> Stdio, origins: &[Origin]) -> Setup {
        let bounds = match mode {
            Mode::Untimed(bounds) => bounds,
            Mode::Timed(_) => Bounds::default().without_limits(),
        };
        let start = start_node(&self.programs, stderr, &test.config, mode, None, self.cut_off.clone());

        Setup {
            max_running: MAX_PROCESSES,
            audit_steps: AUDIT_STEPS,
            ..Setup::of_workload(test, start, bounds, origins)
        }
    }
}
