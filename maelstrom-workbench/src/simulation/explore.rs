//! [`Simulation::explore`]: a search that assumes less about a design than `find` does.

use maelstrom::Node;

use super::{Report, Simulation, TestDefinition};
use crate::{
    diagnosis::{
        repeat::Simulator,
        shrink::{Failure, smaller_schedules::with_clients},
    },
    harness::{record::Run, schedule::Schedule},
    timed::{
        config::{self, ClusterOptions},
        search::Search,
        strategy::OVERTAKING,
        transcript::Transcriber,
    },
};

const OVERTAKING_MESSAGES: &str = "a message that overtakes another of its link; if the nodes rely on the order of \
                                   each link, declare that with `.ordered_links()`";
const TWO_CLIENTS: &str = "two clients at one node; if the nodes rely on a single one, declare that with \
                           `.clients_per_node(1)`";

impl<N: Node> Simulation<N> {
    /// Searches for a rare bug in a protocol. It makes up to `runs` runs as [`find`](Self::find) does, with more short runs between
    /// them. Some of those change the test in two more ways, unless the test rules them out:
    ///
    /// | Change | Ruled out by |
    /// | --- | --- |
    /// | Messages of nodes and services overtake each other, within [`max_delay`](Self::max_delay). | [`ordered_links`](Self::ordered_links) |
    /// | Each node has two clients. | [`clients_per_node`](Self::clients_per_node), [`concurrency`](Self::concurrency) |
    ///
    /// If a failure needs one of them, it says so.
    ///
    /// ```
    #[doc = include_str!("gossip.txt")]
    /// use maelstrom_workbench::nemesis::Nemesis;
    ///
    /// let test = Simulation::<Replica>::new(Broadcast).nodes(3).time_limit(Duration::from_secs(5));
    /// test.nemesis(Nemesis::partitions()).survives([Nemesis::loss()]).explore(30).assert_valid();
    /// ```
    ///
    /// A pass prints what was tried. A failure prints the call that repeats it. The result depends on the test and its first
    /// [seed](Self::seeds), and not on the machine, unless [`search_time`](Self::search_time) ends it.
    ///
    /// Random runs can miss a bug that needs one exact order of many messages. [`every_order`](Self::every_order) tries all orders.
    ///
    /// # Panics
    /// Like [`find`](Self::find).
    #[track_caller]
    pub fn explore(&self, runs: u64) -> Report {
        self.test.watching_activity().find(Search { runs, is_exploring: true, ..self.test.search.clone() })
    }
}

impl TestDefinition {
    /// Returns the variations of `explore` without which a failing run passes (overtaking messages, two clients at a node), each
    /// with the declaration that turns it off. `config` has made that run.
    pub(super) fn freedoms_needed_by(&self, run: &Run, config: &ClusterOptions) -> Vec<&'static str> {
        let Some(failure) = Failure::of(run).filter(|_| self.spec.strategy == OVERTAKING) else {
            return Vec::new();
        };
        let still_fails = |config: ClusterOptions| {
            let control = self.rerun(config, &mut Transcriber::default());
            control.is_ok_and(|control| failure.is_in(&control))
        };

        // Each control run keeps what the earlier one could do without. Otherwise neither is named if either is enough.
        let mut config = config.replaying(run.schedule.clone()).with_journal(false);
        let mut needed = Vec::new();

        if self.adds_overtaking(run.seed) {
            let mut ordered = config.clone();
            ordered.layout.ordered_links = true;

            if still_fails(ordered.clone()) {
                config = ordered;
            } else {
                needed.push(OVERTAKING_MESSAGES);
            }
        }
        if let Some(schedule) = self.with_own_clients(&run.schedule)
            && !still_fails(config.replaying(schedule))
        {
            needed.push(TWO_CLIENTS);
        }
        needed
    }

    fn adds_overtaking(&self, seed: u64) -> bool {
        self.config_of(seed, false).variation.steering.is_some_and(|steering| steering.adds_overtaking)
    }

    /// Returns a schedule without the clients that a search has added, if it has any.
    fn with_own_clients(&self, schedule: &Schedule) -> Option<Schedule> {
        let nodes = schedule.nodes.len();
        let of_load = config::clients(self.workload(), nodes, nodes, self.config.compat);
        let concurrency = if self.has_scripted_workers() { of_load + nodes } else { of_load };

        (self.may_add_clients() && concurrency < schedule.concurrency)
            .then(|| Schedule { concurrency, ..with_clients(schedule, of_load) })
    }

    /// Whether the test has a load, and leaves the number of its clients open. A derived load chooses that number itself.
    pub(super) fn may_add_clients(&self) -> bool {
        let is_declared =
            ["concurrency", "clients_per_node"].iter().any(|name| self.given.contains_key(name));

        !is_declared && !self.has_no_load() && !self.has_derived_load()
    }
}
