//! [`Simulation::check_restarts`], which checks that a restart does not change a node's behaviour, and the
//! tests that support it.

use std::sync::Arc;

use maelstrom::Node;

use super::{Simulation, definition::TestDefinition, runner::engine};
use crate::{harness::restarted_copy::CreateEngine, timed::config::ClusterOptions};

impl<N: Node> Simulation<N> {
    /// Checks that a restart of a single node makes no difference. That finds a field or a timer that should be durable, without a model.
    ///
    /// Before each request, a copy of the node is started from its storage, and has to give the same reply. After the last request before
    /// each restart, and before the end of the run, a year passes for the node and for a copy. Both must then have the same durable fields.
    /// The copies get the node's wall clock and random numbers, and don't affect the run. The test also fails if, at a restart within the
    /// run, `#[loaded]` breaks an `#[invariant]` that takes `before`.
    ///
    /// ```
    /// use maelstrom_workbench::Simulation;
    ///
    /// #[derive(Default)]
    /// struct Tickets { last: u64 }
    ///
    /// #[maelstrom::node]
    /// impl Tickets {
    ///     #[rpc(reply(number))]
    ///     fn draw(&mut self) -> u64 { self.last += 1; self.last }
    /// }
    ///
    /// let test = Simulation::<Tickets>::without_model().load(|node, _| node.draw().into()).nodes(1);
    /// assert!(test.check_restarts().run_seed(0).explanations()[0].contains("answers `draw` differently"));
    /// ```
    ///
    /// Don't use it for a node that shows its restarts on purpose, as by replying with a volatile statistic, its uptime or a count of its
    /// starts. Nor may results depend on the order of a `HashMap`, or on which of two sleeping loops wakes first.
    ///
    /// It does not compare the reply of a handler that has to wait, or the reply to a request that arrives during that wait. It ignores the
    /// order of lists, and the text of errors. A test warns if it could compare no reply at all, or could never compare the data.
    ///
    /// # Panics
    /// When the test runs, if it has several nodes, a replicated node or [interception](Self::intercept), and in the model checker.
    #[must_use]
    pub fn check_restarts(mut self) -> Self {
        self.test.checks_restarts = true;
        self
    }

    /// Accepts that `#[loaded]` breaks an `#[invariant]` that takes `before`, as when it puts interrupted jobs back. Otherwise the test
    /// warns of that. A part's invariant is `part.invariant`.
    ///
    /// Handlers still have to keep the invariant, and so does `#[loaded]` under [`check_restarts`](Self::check_restarts).
    #[must_use]
    pub fn allow_loaded_to_break(mut self, invariant: &str) -> Self {
        Arc::make_mut(&mut self.test.waived_for_loaded).insert(invariant.to_owned());
        self
    }
}

impl TestDefinition {
    #[track_caller]
    pub(super) fn check_node_can_be_copied(&self) {
        if !self.checks_restarts {
            return;
        }

        if let Some(service) = self.roles.own().versions.iter().find_map(|version| version.messages.wrapped) {
            let name = service.name;
            panic!(
                "`check_restarts` does not take `Replicated<{name}>`: test a bare `{name}`, whose restart is like a failover"
            );
        }

        let nodes = self.config.schedule.as_ref().map_or(&self.config.nodes, |schedule| &schedule.nodes);
        assert!(
            nodes.len() == 1,
            "`check_restarts` needs a single node, since one of several may recover from the others: use `.nodes(1)`, without other roles"
        );
        assert!(
            self.roles.interception.is_none(),
            "`check_restarts` can't give a copy the entropy of a node with `intercept`: use a model and `Nemesis::kills()`"
        );
    }

    /// Returns a factory for the engines of restarted copies. They are like those of the run, but do not count towards any report
    /// or coverage.
    pub(super) fn engines_of_copies(&self, config: &ClusterOptions) -> CreateEngine<'_> {
        let (names, seed) = (config.nodes.clone(), config.seed);
        let delays_first_messages = config.rules().delays_first_messages;

        Box::new(move |start, handlers| {
            let node = engine(&self.roles, start, &names, seed, delays_first_messages, |options| {
                options.after_handler(move |_| handlers.set(handlers.get() + 1))
            });
            node.into_engine().expect("the nodes of a `Simulation` are engines")
        })
    }
}
