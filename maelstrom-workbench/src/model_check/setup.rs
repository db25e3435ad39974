//! The nodes, clients, properties and bounds of one model check.

use std::{error::Error, fmt, sync::Arc};

use super::{
    bounds::{Bounds, ClientPlacement},
    histories::Specification,
    prefix::Prefix,
    scripts::Scripts,
};
use crate::{
    checker::Options,
    cluster::ClusterOptions,
    harness::{node::StartNode, properties::Property},
    trace::Sample,
    workload::Workload,
};

/// The default of [`Setup::max_running`].
pub(super) const MAX_RUNNING: usize = 2_000;

/// A test without its nodes, as a timed run gets it too.
#[derive(Clone, Debug)]
pub(crate) struct TestSpec {
    pub(crate) workload: Arc<dyn Workload + Send + Sync>,
    pub(crate) options: ClusterOptions,
    pub(crate) checks: Options,
}

pub(crate) struct Setup {
    pub(crate) test: TestSpec,
    pub(crate) start_node: StartNode,
    /// The node's type, as messages to the user name it.
    pub(crate) node_type: String,
    /// The maximum number of copies of each node that are kept running, each in another state.
    pub(crate) max_running: usize,
    pub(crate) prefix: Option<Prefix>,
    /// At least one. Each is searched by itself.
    pub(crate) scripts: Vec<Scripts>,
    pub(crate) oracle: Oracle,
    /// The field of calls for each of whose values the model has a state of its own.
    pub(crate) independent_by: Option<String>,
    pub(crate) properties: Vec<Property>,
    pub(crate) bounds: Bounds,
}

/// What decides whether a history is valid.
#[derive(Clone, Copy)]
pub(crate) enum Oracle {
    /// Operations are calls in the node's own types. A model, if there is one, checks each reply.
    Calls { model: Option<fn() -> Specification>, has_load: bool },
    /// Operations are sampled from the workload. Its checker gets every history, as that of an interrupted
    /// run, and final operations follow each trace.
    EveryHistory,
    /// A person chooses the operations. The workload's checker gets them as a whole run.
    WholeRun,
}

/// Why a workload can't be model checked.
#[derive(Debug)]
pub(crate) enum Unsupported {
    Sessions { workload: &'static str },
    NoOperations { workload: &'static str },
}

impl TestSpec {
    pub(crate) fn check_support(&self, bounds: Bounds) -> Result<(), Unsupported> {
        let workload = self.workload.name();

        if self.workload.session().is_some() {
            Err(Unsupported::Sessions { workload })
        } else if bounds.operations == 0 {
            Err(Unsupported::NoOperations { workload })
        } else {
            Ok(())
        }
    }
}

impl Setup {
    /// Returns a setup without clients and properties.
    pub(crate) fn new(test: TestSpec, start_node: StartNode, oracle: Oracle, bounds: Bounds) -> Self {
        Self {
            test,
            start_node,
            node_type: "the node".to_owned(),
            max_running: MAX_RUNNING,
            prefix: None,
            scripts: vec![Scripts::default()],
            oracle,
            independent_by: None,
            properties: Vec::new(),
            bounds,
        }
    }

    /// Returns a setup whose clients perform these samples of the workload. Without any, a person does.
    pub(crate) fn of_workload(
        test: TestSpec,
        start_node: StartNode,
        bounds: Bounds,
        samples: &[Sample],
    ) -> Self {
        let bounds = Bounds { clients: ClientPlacement::Local, ..bounds };
        if samples.is_empty() {
            return Self::new(test, start_node, Oracle::WholeRun, bounds);
        }

        let scripts = Scripts::of_workload(&*test.workload, test.options.nodes.len(), samples);
        Self { scripts, ..Self::new(test, start_node, Oracle::EveryHistory, bounds) }
    }

    pub(crate) fn name(&self) -> &'static str {
        self.test.workload.name()
    }

    pub(crate) fn nodes(&self) -> &[String] {
        &self.test.options.nodes
    }

    pub(super) fn workload(&self) -> &dyn Workload {
        &*self.test.workload
    }

    /// Returns a name for each client. After a prefix, those that wait for a reply keep theirs.
    pub(super) fn client_names(&self) -> Vec<String> {
        let count = self.scripts.iter().map(|scripts| scripts.clients.len()).max().unwrap_or_default();
        let waiting = self.prefix.iter().flat_map(Prefix::waiting_clients);
        let first_unused = self.prefix.as_ref().map_or(0, |prefix| prefix.clients);

        waiting.chain((first_unused..).map(|number| format!("c{number}"))).take(count).collect()
    }
}

impl fmt::Display for Unsupported {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let (Self::Sessions { workload } | Self::NoOperations { workload }) = self;
        let reason = match self {
            Self::Sessions { .. } => {
                "its operations have several requests. Use a test with `Simulation::model`"
            }
            Self::NoOperations { .. } => "the bounds allow no operations",
        };

        write!(f, "the {workload} workload can't be model checked: {reason}")
    }
}

impl Error for Unsupported {}
