//! [`Simulation::explore`]: a randomized search that takes turns with model checks.
//!
//! | module | job |
//! | --- | --- |
//! | [`ladder`] | the bounds of the checks |
//! | [`turns`] | which check goes next, and for how long |
//! | [`objection`] | whether a failing order counts |
//! | [`checks`] | their results, and the lines of a pass |

mod checks;
mod ladder;
mod objection;
mod turns;

use maelstrom::Node;

pub(super) use self::checks::{Check, ModelChecks};
use self::turns::Checker;
use super::{Report, Simulation, TestDefinition};

impl<N: Node> Simulation<N> {
    /// Tests a protocol in both ways: makes up to `runs` runs as [`find`](Self::find) does, and between them model checks
    /// as [`every_order`](Self::every_order) does. The two take turns, and each finds bugs that the other misses.
    ///
    /// ```
    #[doc = include_str!("../gossip.txt")]
    /// use maelstrom_workbench::nemesis::Nemesis;
    ///
    /// let test = Simulation::<Replica>::new(Broadcast).nodes(3).time_limit(Duration::from_secs(5));
    /// test.nemesis(Nemesis::partitions()).survives([Nemesis::loss()]).explore(30).assert_valid();
    /// ```
    ///
    /// A pass prints what was tried, and what was not. A failure prints the call of `find` or `every_order` that repeats it. The result
    /// depends on the test and its first [seed](Self::seeds), and not on the machine, unless [`search_time`](Self::search_time) ends it.
    ///
    /// # The model checks
    /// Their bounds rise by a fixed ladder, up to three operations, six timers and one fault. A check begins after a
    /// [warm-up](crate::Bounds::after), which lasts until the first run has served an operation: at least 0.7 s, and at most 5 s.
    ///
    /// A check lets messages arrive in any order, also those of services. Unless the test bounds its delays, any message may take any time. A node may have
    /// two clients at once. Otherwise a check does only what the test has declared:
    ///
    /// - Its faults are those of [`nemesis`](Self::nemesis) and [`survives`](Self::survives), at their roles. A partition loses one
    ///   message. Only kills, disk losses and leaves can be aimed at a role, so other faults with a role are left to the runs.
    /// - It obeys each [assumption](Self::assume).
    /// - All nodes share [one clock](crate::Bounds::synchronized_clocks). Wrong clocks, pauses and jumps of time are left to the runs.
    ///
    /// # What is left to the runs
    /// A check knows orders, and only a run knows times. The pass says when one of these rules applies:
    ///
    /// - A test gets no checks if it has a scenario, or if it declares so few clients that a node has only one.
    /// - No timer fires in a check if the test bounds its delays, as with [`max_delay`](Self::max_delay).
    ///
    /// A failing order is only a warning, with the call that repeats it, if a run may not be able to have it:
    ///
    /// - It has no steps, or it passes when the cluster has the whole time of a run to recover.
    /// - A node reads its clock.
    /// - The test has a constant [`latency`](Self::latency). With that, a timer would fall due before the order's messages have arrived.
    /// - A message would exceed the bound on delays.
    ///
    /// # Panics
    /// Like [`find`](Self::find).
    #[track_caller]
    pub fn explore(&self, runs: u64) -> Report {
        self.test.watching_activity().explore(runs)
    }
}

impl TestDefinition {
    #[track_caller]
    fn explore(&self, runs: u64) -> Report {
        self.check_setup();

        let mut checker = Checker::new(self);
        let report = self.find_beside(runs, Some(&mut |turn| checker.take_turn(turn)));
        report.with_model_checks(checker.conclude())
    }

    /// Says why the checks could not keep to the test, or not be made at all.
    fn obstacle_to_exploring(&self) -> Option<String> {
        if self.config.schedule.is_some() {
            return Some("a schedule fixes the operations and the faults".to_owned());
        }
        if let Some(obstacle) = self.obstacle_to_model_check() {
            return Some(obstacle);
        }

        let cause = if !self.scripts.is_empty() {
            "a scenario says when its calls are made, and a model check knows no times"
        } else if self.declares_single_client() {
            "the test gives a node a single client, and a model check would give it two"
        } else {
            return None;
        };
        Some(format!("{cause}. `every_order` checks the test all the same"))
    }

    fn declares_single_client(&self) -> bool {
        let is_declared =
            ["concurrency", "clients_per_node"].iter().any(|name| self.given.contains_key(name));
        let clients = self.layout().clients(&self.config.nodes, self.client_count());

        is_declared && (1..2 * self.test_spec().nodes_with_clients().len()).contains(&clients)
    }
}
