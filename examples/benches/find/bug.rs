//! A planted bug, with its test.

use std::time::Duration;

use maelstrom::Node;
use maelstrom_workbench::{
    __private::SingleStrategy, Report, Run, Simulation, nemesis::Nemesis, turning_point::TurningPoint,
};

/// A planted bug: the test of a node with it, and of the same node without.
pub(crate) struct Bug {
    pub(crate) name: &'static str,
    pub(crate) run_seed: Box<dyn Fn(u64) -> Run>,
    /// Searches from a seed on, with at most this number of runs, for at most this time.
    pub(crate) find: Box<dyn Fn(u64, u64, Duration) -> Report>,
    pub(crate) find_in_right_node: Box<dyn Fn(u64, u64) -> Report>,
    pub(crate) strategies: Vec<SingleStrategy>,
    pub(crate) turning_point: Box<dyn Fn(u64) -> Option<TurningPoint>>,
    /// What the event at which a run is lost can be: one of these is in its description.
    pub(crate) causes: &'static [&'static str],
}

impl Bug {
    pub(crate) fn caused_by(self, causes: &'static [&'static str]) -> Self {
        Self { causes, ..self }
    }
}

/// The test has `faults`, every two seconds, and the right node also tolerates `survives`.
pub(crate) fn bug<N: Node>(
    name: &'static str,
    faults: &[Nemesis],
    survives: &[Nemesis],
    test: impl Fn(bool) -> Simulation<N>,
) -> Bug {
    bug_of_types(name, faults, survives, test(true), test(false))
}

pub(crate) fn bug_of_types<W: Node, R: Node>(
    name: &'static str,
    faults: &[Nemesis],
    survives: &[Nemesis],
    wrong: Simulation<W>,
    right: Simulation<R>,
) -> Bug {
    let faults = || faults.iter().map(|fault| fault.interval(Duration::from_secs(2)));
    let wrong = wrong.nemeses(faults()).survives(survives.iter().copied());
    let right = right.nemeses(faults()).survives(survives.iter().copied());
    let (plain, failing) = (wrong.clone(), wrong.clone());
    Bug {
        name,
        strategies: SingleStrategy::all(&wrong),
        run_seed: Box::new(move |seed| plain.run_seed(seed)),
        find: Box::new(move |seed, runs, time| {
            wrong.clone().seeds(seed..seed + 1).search_time(time).find(runs)
        }),
        find_in_right_node: Box::new(move |seed, runs| right.clone().seeds(seed..seed + 1).find(runs)),
        turning_point: Box::new(move |seed| failing.turning_point(seed)),
        causes: &[],
    }
}
