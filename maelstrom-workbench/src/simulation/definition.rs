//! The definition of a test that the builder collects, independent of the type of its node.

use std::{
    any::TypeId,
    collections::{BTreeMap, BTreeSet},
    fmt,
    ops::Range,
    sync::Arc,
    time::Duration,
};

use maelstrom::driver_api::{CheckedRules, Messages, PanicSites};
use maelstrom_check::WORKLOAD_CHECKERS;

use super::{
    derived::Derivation,
    load::Draw,
    names::Lookups,
    node_states::DeclaredProperty,
    roles::{NodeType, Role, Roles},
};
use crate::{
    Quirk,
    base::options::{InMaelstrom, TestOption},
    harness::{
        checker::{ConsistencyModels, RequiredAvailability},
        detectors::idleness::Activity,
        nemesis::FaultKind,
        network::SIMULATED_HOP,
        record::Diagnostic,
        schedule::Schedule,
        typed::Typed,
        workload::Workload,
    },
    model_check::{HashState, Specification},
    timed::{
        backend::Scenario,
        config::ClusterOptions,
        search::Search,
        strategy::{PLAIN, StrategySpec},
    },
};

#[derive(Clone)]
pub(super) struct TestDefinition {
    pub(super) operations: Operations,
    pub(super) scripts: Vec<Scenario>,
    /// All [setups](super::Simulation::setup) of the test, combined into one script that runs them in turn.
    pub(super) setup_script: Option<Scenario>,
    /// The loads in the node's types.
    pub(super) loads: Vec<Draw>,
    pub(super) derivation: Derivation,
    pub(super) properties: Vec<DeclaredProperty>,
    /// Creates the model for the model checker.
    pub(super) specification: Option<fn() -> Specification>,
    pub(super) messages_of_model: Option<&'static Messages>,
    pub(super) fingerprint: Option<HashState>,
    /// The node types that the fingerprint covers, with their names.
    pub(super) fingerprinted: Vec<(TypeId, &'static str)>,
    pub(super) lookups: Arc<Lookups>,
    /// The record of whether any handler has run. `None` unless the test [watches](Self::watching_activity) that.
    pub(super) activity: Option<Activity>,
    pub(super) roles: Roles,
    /// The options of the cluster. The layout here lacks what follows from the roles. The seed here is the
    /// model checker's, which no schedule changes.
    pub(super) config: ClusterOptions,
    /// The number of clients per node. If it is not set, `config` has the total number of clients.
    pub(super) clients_per_node: Option<usize>,
    pub(super) seeds: Range<u64>,
    pub(super) search: Search,
    /// The strategy that makes its runs, with the time scale and the branch points that a search has chosen.
    pub(super) spec: StrategySpec,
    /// The time for the diagnosis of a failure, if not the default.
    pub(super) diagnosis_time: Option<Duration>,
    pub(super) check_determinism: bool,
    pub(super) checks_restarts: bool,
    /// The invariants that `#[loaded]` may break without a warning.
    pub(super) waived_for_loaded: Arc<BTreeSet<String>>,
    pub(super) availability: Option<RequiredAvailability>,
    pub(super) consistency_models: ConsistencyModels,
    pub(super) allowed: BTreeSet<Quirk>,
    /// The panics that its runs have printed.
    pub(super) panic_sites: PanicSites,
    /// The builder methods that were called, among those whose options do not always apply.
    pub(super) given: BTreeMap<&'static str, &'static TestOption>,
}

/// The operations of clients, and how they are checked.
#[derive(Clone)]
pub(super) enum Operations {
    Workload(Arc<dyn Workload + Send + Sync>),
    /// Operations in the node's own request and reply types.
    Typed(Typed),
}

impl TestDefinition {
    /// Maelstrom's defaults, for nodes of this type.
    pub(super) fn new(operations: Operations, node_type: NodeType) -> Self {
        let roles = Roles::new(Role::new("n", 5, node_type));
        let mut config = ClusterOptions::new(roles.node_names());
        config.latency.hop = SIMULATED_HOP;

        Self {
            operations,
            scripts: Vec::new(),
            setup_script: None,
            loads: Vec::new(),
            derivation: Derivation::default(),
            properties: Vec::new(),
            specification: None,
            messages_of_model: None,
            fingerprint: None,
            fingerprinted: Vec::new(),
            lookups: Arc::default(),
            activity: None,
            roles,
            config,
            clients_per_node: Some(1),
            seeds: 0..1,
            search: Search::default(),
            spec: PLAIN.into(),
            diagnosis_time: None,
            check_determinism: false,
            checks_restarts: false,
            waived_for_loaded: Arc::default(),
            availability: None,
            consistency_models: ConsistencyModels::default(),
            allowed: BTreeSet::new(),
            panic_sites: PanicSites::default(),
            given: BTreeMap::new(),
        }
    }

    pub(super) fn checked_rules(&self) -> CheckedRules {
        CheckedRules {
            refusals: self.has_derived_load(),
            restarts: self.checks_restarts,
            waived_for_loaded: Arc::clone(&self.waived_for_loaded),
        }
    }

    /// What clients do, and how they are checked.
    pub(super) fn workload(&self) -> &dyn Workload {
        match &self.operations {
            Operations::Workload(workload) => &**workload,
            Operations::Typed(typed) => typed,
        }
    }

    /// Whether Maelstrom supports the test's workload and options, and the faults of this run.
    pub(super) fn could_run_in_maelstrom(&self, run: &Schedule) -> bool {
        let Operations::Workload(workload) = &self.operations else { return false };

        WORKLOAD_CHECKERS.iter().any(|(name, _)| *name == workload.name())
            && self.given.values().all(|option| option.in_maelstrom != InMaelstrom::Contrary)
            && self.scripts.is_empty()
            && run.faults().all(|(_, step)| step.kind() == FaultKind::Partition)
    }

    /// Whether only scenarios have operations.
    pub(super) fn has_no_load(&self) -> bool {
        matches!(&self.operations, Operations::Typed(typed) if typed.load.is_none())
            && !self.has_derived_load()
    }

    /// Returns a copy of the test that records from now on whether its nodes do anything.
    pub(super) fn watching_activity(&self) -> Self {
        // A derived test names what it has not tested, and a schedule takes the place of any load.
        let is_watched = !self.has_derived_load() && self.config.schedule.is_none();

        let mut test = Self { activity: is_watched.then(Activity::default), ..self.clone() };
        if let Operations::Typed(typed) = &mut test.operations {
            typed.one_way = self.config.schedule.is_none().then(Arc::default);
        }
        test
    }

    /// Returns a warning if the test's nodes are known to have done nothing so far.
    pub(super) fn idleness(&self) -> Option<Diagnostic> {
        self.activity.as_ref()?.idleness(!self.has_no_load())
    }

    /// Returns what the test's runs have left untested, even if each of them is valid.
    pub(super) fn doubt(&self) -> Option<Diagnostic> {
        let one_way = match &self.operations {
            Operations::Typed(typed) => typed.one_way.as_ref(),
            Operations::Workload(_) => None,
        };
        self.idleness().or_else(|| one_way?.doubt())
    }

    /// Whether it has a scenario or a setup.
    pub(super) fn has_scripts(&self) -> bool {
        !self.scripts.is_empty() || self.setup_script.is_some()
    }

    /// Whether each node has one more worker, whose operations are the calls of the scenarios and the setup.
    pub(super) fn has_scripted_workers(&self) -> bool {
        self.has_scripts() && !self.has_administration()
    }

    /// Whether scenarios or a setup run beside a workload, whose checker would not know their calls.
    pub(super) fn has_administration(&self) -> bool {
        self.has_scripts() && matches!(self.operations, Operations::Workload(_))
    }
}

impl fmt::Debug for TestDefinition {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Simulation")
            .field("workload", &self.workload().name())
            .field("config", &self.config)
            .field("seeds", &self.seeds)
            .finish_non_exhaustive()
    }
}
