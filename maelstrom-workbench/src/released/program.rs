//! A program in the model checker, with released options and results.

use std::{
    io,
    path::{Path, PathBuf},
    sync::Arc,
};

use super::{Exploration, options::ClusterOptions, repeat::FirstRun, run::Run};
use crate::{
    harness::{checker::Options, workload::Workload},
    model_check::{Bounds, debugger::ByHand},
    programs::{process::Programs, program as inner},
    report::findings::TurningPoint,
};

/// A program that is built on [`maelstrom::run`], or [several](Self::of), and their test.
///
/// It needs the feature `programs`, which is on by default.
#[derive(Debug)]
pub struct Program(inner::Program);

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
        inner::Program::new(programs, std::process::Stdio::inherit, options.into(), workload, checks)
            .map(Self)
    }

    /// Like [`Simulation::every_order`](crate::Simulation::every_order), but slower: most new steps of a node
    /// need a new process.
    ///
    /// # Errors
    /// If the bounds allow no operations, or name a role that no node has, or if a program refuses.
    #[doc(alias = "model_check")]
    pub fn every_order(&self, bounds: Bounds) -> io::Result<Exploration> {
        self.0.every_order(bounds).map(Exploration::from)
    }

    /// Like [`Simulation::in_order`](crate::Simulation::in_order).
    #[doc(alias = "replay")]
    pub fn in_order(&self, order: &str) -> Exploration {
        self.0.in_order(order).into()
    }

    /// Returns the step debugger, with the clients that a trace needs.
    #[doc(alias = "debugger")]
    pub fn by_hand(&self, order: &str) -> ByHand {
        self.0.by_hand(order)
    }

    /// Opens a failing run that was [simulated](crate::lockstep::simulate) in the step debugger, at its last
    /// good step, if `MAELSTROM_STEP` is set. Then it does not return, and saves steps in the folder.
    ///
    /// # Errors
    /// If the program can't be started.
    pub fn open_by_hand(
        &self,
        run: &Run,
        turning_point: Option<&TurningPoint>,
        folder: &Path,
    ) -> io::Result<()> {
        self.0.open_by_hand(&run.outline(), None, turning_point, folder)
    }

    /// Like [`open_by_hand`](Self::open_by_hand), and compares the steps that it repeats.
    ///
    /// # Errors
    /// If the program can't be started, or if the steps differ.
    #[doc(hidden)]
    pub fn open_first_run(
        &self,
        first: &FirstRun<'_>,
        turning_point: Option<&TurningPoint>,
        folder: &Path,
    ) -> io::Result<()> {
        first.inside(|first| self.0.open_by_hand(first.run, Some(first), turning_point, folder))
    }
}
