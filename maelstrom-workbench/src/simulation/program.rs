//! A program in lock step as the nodes of an untimed cluster: searched in every order, or driven by hand.

use std::{
    io,
    path::{Path, PathBuf},
    process::Stdio,
    rc::Rc,
    sync::Arc,
};

use super::{
    every_order::{last_good_time, replay_or_open},
    host::Host,
    lockstep::{Mode, start_node},
    workload_orders::Orders,
};
use crate::{
    Run,
    checker::Options,
    cluster::ClusterOptions,
    format_version::Format,
    harness::node::NodeStart,
    model_check::{Bounds, ByHand, Draw, Exploration, Setup, explore, is_by_hand, lines_of},
    turning_point::TurningPoint,
    workload::Workload,
};

/// The maximum number of processes that are kept running for each node, each in another state.
const MAX_PROCESSES: usize = 8;

/// A program that is built on [`maelstrom::run`], and the test of it.
#[derive(Debug)]
pub struct Program {
    path: PathBuf,
    args: Vec<String>,
    orders: Orders,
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
        // Otherwise a program that can't be started would be a node that has failed.
        start_node(&path, &args, Stdio::inherit, &options, Mode::Timed(Rc::default()))(NodeStart::first(0))?;
        Ok(Self { path, args, orders: Orders { workload, options, checks } })
    }

    /// Like [`Simulation::every_order`](crate::Simulation::every_order), but slower: most new steps of a node need a new process.
    ///
    /// # Errors
    /// If the workload can't be searched, or the bounds allow no operations.
    pub fn every_order(&self, bounds: Bounds) -> io::Result<Exploration> {
        self.orders.check(bounds).map_err(io::Error::other)?;
        let draws: Vec<Draw> = Draw::all(bounds.operations).collect();
        let result = explore(&|| self.setup(Mode::Untimed(bounds), Stdio::null, &draws));
        Ok(match &result.failure {
            Some(failure) if is_by_hand() => self.in_order(&failure.steps.join("\n")),
            _ => result,
        })
    }

    /// Like [`Simulation::in_order`](crate::Simulation::in_order).
    pub fn in_order(&self, order: &str) -> Exploration {
        if let Err(error) = Format::Steps.check_text(order) {
            return Exploration::unsupported(self.orders.workload.name(), &error);
        }

        replay_or_open(
            &|bounds| self.cluster(order, bounds),
            Bounds::default(),
            &lines_of(order).collect::<Vec<_>>(),
        )
    }

    /// Returns a cluster that is driven by hand, with the clients that an order of events needs.
    pub fn by_hand(&self, order: &str) -> ByHand {
        self.cluster(order, Bounds::default().without_limits())
    }

    fn cluster(&self, order: &str, bounds: Bounds) -> ByHand {
        let draw = Draw::of_order(&lines_of(order).collect::<Vec<_>>());
        ByHand::new(self.setup(Mode::Untimed(bounds), Stdio::inherit, draw.as_slice()))
    }

    /// Opens the page of a failing run that was [simulated](super::lockstep::simulate), at its last good step, if `MAELSTROM_STEP`
    /// is set. Then it does not return, and saves steps in the folder.
    ///
    /// # Errors
    /// If the program can't be started.
    pub fn open_by_hand(
        &self,
        run: &Run,
        turning_point: Option<&TurningPoint>,
        folder: &Path,
    ) -> io::Result<()> {
        if !is_by_hand() {
            return Ok(());
        }
        let mut setup = self.setup(Mode::Timed(Rc::default()), Stdio::null, &[]);
        let (start, options) =
            (Rc::clone(&setup.create), ClusterOptions { journal: true, ..self.orders.options.clone() });
        let host = Host::new(options, &*self.orders.workload, Box::new(move |node| start(node)))?;
        setup.beginning = Some(Rc::new(host.run_until(last_good_time(run, turning_point))));
        ByHand::new(setup).open(&[], Some(folder))
    }

    fn setup(&self, mode: Mode, stderr: fn() -> Stdio, draws: &[Draw]) -> Setup {
        let bounds =
            if let Mode::Untimed(bounds) = mode { bounds } else { Bounds::default().without_limits() };
        let create = start_node(&self.path, &self.args, stderr, &self.orders.options, mode);
        Setup { max_running: MAX_PROCESSES, ..self.orders.setup(create, bounds, draws) }
    }
}
