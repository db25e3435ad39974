//! The nodes, clients, properties and bounds of one model check.

use std::{any::Any, collections::BTreeSet, error::Error, fmt, rc::Rc, sync::Arc, time::Duration};

use super::{
    bounds::{Bounds, ClientPlacement},
    domain::{Domains, Earlier, LoadDomains},
    ids::NodeIndex,
    scripts::Scripts,
    specification::Specification,
};
use crate::{
    base::{
        input::listed,
        layout::{Roster, role_of},
    },
    harness::{
        checker::Options,
        nemesis::Nemesis,
        node::StartNode,
        properties::Property,
        workload::{Domain, Workload},
    },
    model_check::trace::{Origin, Sample, WarmUp},
    timed::{
        backend::{HandlerNames, Prefix, Scenario},
        config::ClusterOptions,
    },
};

/// The default of [`Setup::max_running`].
pub(super) const MAX_RUNNING: usize = 2_000;

/// The name of the client that runs a test's setup. The other clients have the same names as without a setup.
pub(super) const SETUP_CLIENT: &str = "c1000";

/// The default of [`Setup::audit_steps`].
const AUDIT_STEPS: usize = 30_000;

/// A user's exact hash of a node's state. `None` for a type that it does not cover.
pub(crate) type HashState = Arc<dyn Fn(&dyn Any) -> Option<u64> + Send + Sync>;

/// The workload and the options of a test, without its nodes. Timed runs use the same ones.
#[derive(Clone, Debug)]
pub(crate) struct TestSpec {
    pub(crate) workload: Arc<dyn Workload + Send + Sync>,
    pub(crate) config: ClusterOptions,
    pub(crate) checks: Options,
    pub(crate) load_domains: Arc<LoadDomains>,
    /// The longest time that a message takes, if that is bounded.
    pub(crate) max_transit: Option<Duration>,
    /// The faults that the test has passed to `nemesis` and `survives`.
    pub(crate) declared_faults: Vec<Nemesis>,
}

pub(crate) struct Setup {
    pub(crate) test: TestSpec,
    pub(crate) start_node: StartNode,
    /// The shared list in which the nodes record which handlers they run.
    pub(crate) handlers: Rc<HandlerNames>,
    /// The name of the node's type in messages to the user, if the cluster has only one type.
    pub(crate) node_type: String,
    /// The maximum number of copies of each node that are kept running, each in another state.
    pub(crate) max_running: usize,
    /// The number of steps that nodes execute in each optional part of the audit.
    pub(crate) audit_steps: usize,
    pub(crate) fingerprint: Option<HashState>,
    pub(crate) prefix: Option<Prefix>,
    /// The sets of client scripts. There is at least one, and each is searched separately.
    pub(crate) scripts: Vec<Scripts>,
    pub(crate) oracle: Oracle,
    /// The request field that partitions the model: each of its values has a separate model state.
    pub(crate) independent_by: Option<String>,
    /// The types of the calls that are not passed to the model.
    pub(crate) outside_model: Vec<String>,
    /// The test's setup script, with which the warm-up begins. If there is one, the first client script is a placeholder for its
    /// client.
    pub(crate) warm_up_script: Option<Scenario>,
    pub(crate) properties: Vec<Property>,
    pub(crate) bounds: Bounds,
}

/// What decides whether a history is valid.
#[derive(Clone, Copy)]
pub(crate) enum Oracle {
    /// Operations are calls in the node's own types. A model, if there is one, checks each reply.
    Calls { model: Option<fn() -> Specification>, has_load: bool },
    /// Operations come from the workload. Its checker judges every history as if the run had been interrupted
    /// there. Final operations follow each trace.
    EveryHistory,
    /// A person chooses the operations. The workload's checker gets them as a whole run.
    WholeRun,
}

/// Why a test can't be searched within some bounds.
#[derive(Debug)]
pub(crate) enum UnfitBounds {
    NoOperations { workload: &'static str },
    UnknownRole { role: &'static str, known: Vec<String> },
}

impl TestSpec {
    pub(crate) fn new(
        workload: Arc<dyn Workload + Send + Sync>,
        config: ClusterOptions,
        checks: Options,
    ) -> Self {
        Self {
            workload,
            config,
            checks,
            load_domains: Arc::default(),
            max_transit: None,
            declared_faults: Vec::new(),
        }
    }

    /// Checks that the cluster has the role that the bounds name.
    pub(crate) fn check_role(&self, bounds: Bounds) -> Result<(), UnfitBounds> {
        let known: BTreeSet<String> = self.config.nodes.iter().map(|node| role_of(node)).collect();

        match bounds.faults_at.filter(|role| !known.contains(*role)) {
            Some(role) => Err(UnfitBounds::UnknownRole { role, known: known.into_iter().collect() }),
            None => Ok(()),
        }
    }

    /// Returns the nodes that have clients from the beginning.
    pub(crate) fn nodes_with_clients(&self) -> Vec<NodeIndex> {
        let roster = Roster::new(&self.config.nodes, &self.config.layout);
        (0..roster.len()).filter(|node| roster.has_clients(*node)).map(NodeIndex::new).collect()
    }

    /// Returns the domain of the first operation, or `None` if operations can only be sampled.
    pub(super) fn first_domain(&self, oracle: Oracle) -> Option<Rc<Domain>> {
        let earlier =
            if let Oracle::Calls { .. } = oracle { Earlier::Calls(0) } else { Earlier::Operations(&[]) };
        let (_, domain) = Domains::default().after(&*self.workload, &self.load_domains, earlier);

        (!domain.operations.is_empty()).then_some(domain)
    }

    /// Returns where the operations of each search come from: samples of scripts, unless the enumeration
    /// covers all of them, and then the enumeration, if there is one.
    pub(crate) fn origins(&self, oracle: Oracle, bounds: Bounds) -> Result<Vec<Origin>, UnfitBounds> {
        self.check_role(bounds)?;
        if bounds.operations == 0 {
            return Err(UnfitBounds::NoOperations { workload: self.workload.name() });
        }

        let domain = self.first_domain(oracle);
        let samples = if domain.as_ref().is_some_and(|domain| domain.is_whole) {
            Vec::new()
        } else if self.workload.session().is_some() {
            Sample::for_sessions(bounds.operations)
        } else {
            Sample::up_to(bounds.operations)
        };

        Ok(samples.into_iter().map(Origin::Sample).chain(domain.map(|_| Origin::Enumerated)).collect())
    }
}

impl Setup {
    /// Returns a setup without clients and properties.
    pub(crate) fn new(test: TestSpec, start_node: StartNode, oracle: Oracle, bounds: Bounds) -> Self {
        // A node that joins without the administration that goes with it would fail for no fault of its own.
        let bounds =
            if test.config.layout.has_administration { bounds.without_default_changes() } else { bounds };

        Self {
            test,
            start_node,
            handlers: Rc::default(),
            node_type: "the node".to_owned(),
            max_running: MAX_RUNNING,
            audit_steps: AUDIT_STEPS,
            fingerprint: None,
            prefix: None,
            scripts: vec![Scripts::default()],
            oracle,
            independent_by: None,
            outside_model: Vec::new(),
            warm_up_script: None,
            properties: Vec::new(),
            bounds,
        }
    }

    /// Returns a setup whose clients perform the workload with scripts from these `origins`. Without any origins, the user
    /// chooses the operations.
    pub(crate) fn of_workload(
        test: TestSpec,
        start_node: StartNode,
        bounds: Bounds,
        origins: &[Origin],
    ) -> Self {
        let bounds = Bounds { clients: ClientPlacement::Local, ..bounds };
        if origins.is_empty() {
            return Self::new(test, start_node, Oracle::WholeRun, bounds);
        }

        let scripts = Scripts::of_workload(&*test.workload, &test.nodes_with_clients(), origins);
        Self { scripts, ..Self::new(test, start_node, Oracle::EveryHistory, bounds) }
    }

    pub(crate) fn name(&self) -> &'static str {
        self.test.workload.name()
    }

    pub(crate) fn nodes(&self) -> &[String] {
        &self.test.config.nodes
    }

    /// Returns the longest time that a message takes, if that is bounded and a timer could overtake it.
    pub(super) fn max_transit(&self) -> Option<Duration> {
        self.test.max_transit.filter(|_| self.bounds.timers > 0)
    }

    /// Returns the roster before the first step.
    pub(super) fn roster(&self) -> Roster {
        match &self.prefix {
            Some(prefix) => prefix.roster.clone(),
            None => Roster::new(self.nodes(), &self.test.config.layout),
        }
    }

    /// Returns the names of the types or programs of all roles and versions. A plain cluster may have none.
    pub(super) fn node_types(&self) -> BTreeSet<&str> {
        self.test.config.layout.versions.values().flatten().map(String::as_str).collect()
    }

    /// Names some of the [node types](Self::node_types) in a message to the user.
    pub(super) fn describe_types(&self, types: &BTreeSet<&str>, separator: &str) -> String {
        if self.node_types().len() <= 1 {
            return self.node_type.clone();
        }
        types.iter().map(|name| format!("`{name}`")).collect::<Vec<_>>().join(separator)
    }

    pub(super) fn workload(&self) -> &dyn Workload {
        &*self.test.workload
    }

    /// Returns the warm-up of a search. A trace names its own.
    pub(super) fn warm_up(&self) -> Option<WarmUp> {
        let time = self.bounds.after;
        (!time.is_zero() || self.warm_up_script.is_some())
            .then_some(WarmUp { time, seed: self.test.config.seed })
    }

    /// Whether clients keep state between the requests of a workload.
    pub(super) fn has_sessions(&self) -> bool {
        matches!(self.oracle, Oracle::EveryHistory) && self.workload().session().is_some()
    }

    /// Returns the number of clients that choose their operations at each node. Even one operation at a time can come from two.
    pub(super) fn clients_per_node(&self) -> usize {
        self.bounds.concurrency.max(2)
    }

    /// Returns the number of clients without a script that these scripts need: at each node, one for each
    /// operation that can wait, and one for final operations.
    pub(super) fn spare_clients(&self, scripts: &Scripts) -> usize {
        let is_needed =
            scripts.origin == Some(Origin::Enumerated) || !matches!(self.oracle, Oracle::Calls { .. });
        if is_needed { (self.bounds.concurrency + 1) * self.nodes().len() } else { 0 }
    }

    /// Returns names for this many clients. After a prefix, those that wait for a reply keep theirs.
    pub(super) fn client_names(&self, count: usize) -> Vec<String> {
        let waiting = self.prefix.iter().flat_map(Prefix::waiting_clients);
        let first_unused = self.prefix.as_ref().map_or(0, |prefix| prefix.clients);

        let of_setup = self.warm_up_script.as_ref().map(|_| SETUP_CLIENT.to_owned());
        let names =
            of_setup.into_iter().chain(waiting).chain((first_unused..).map(|number| format!("c{number}")));

        // The senders of `init` come last, so that no request is sent in their names before all others are busy.
        let starting: Vec<String> = self.prefix.iter().flat_map(Prefix::senders_of_inits).collect();
        names.take(count.saturating_sub(starting.len())).chain(starting).take(count).collect()
    }
}

impl fmt::Display for UnfitBounds {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::NoOperations { workload } => {
                write!(f, "the {workload} workload can't be model checked: the bounds allow no operations")
            }
            Self::UnknownRole { role, known } => {
                write!(
                    f,
                    "the bounds aim faults at `{role}`, but no node has that role; there are {}",
                    listed(known)
                )
            }
        }
    }
}

impl Error for UnfitBounds {}
