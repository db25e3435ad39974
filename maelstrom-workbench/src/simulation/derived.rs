//! Tests that are derived from a node's declaration: the load, and the preset around it.

use std::{
    sync::{Arc, OnceLock},
    time::Duration,
};

use maelstrom::Node;
use serde::Serialize;

use super::{Simulation, TestDefinition, roles::Role};
use crate::{
    Value,
    base::random::Stream,
    harness::{
        derived::{Allowance, Assessment, Caller, DerivedCalls, DerivedLoad, Hints, Outcomes, ReadParameter},
        nemesis::{FaultKind, Nemesis},
        record::{Diagnostic, DiagnosticKind, Run},
        workload::{Generator, GeneratorContext},
    },
};

const CLIENTS: usize = 6;
const CLIENT_TIMEOUT: Duration = Duration::from_millis(300);
/// The length of a run of one node, and that of a cluster, which needs time for elections.
const SHORT_RUN: Duration = Duration::from_secs(4);
const LONG_RUN: Duration = Duration::from_secs(10);
/// The number of calls per handler in a run, within `MIN_CALLS` and `MAX_CALLS`. A call often needs others before it.
const CALLS_PER_HANDLER: u32 = 20;
const MIN_CALLS: u32 = 120;
const MAX_CALLS: u32 = 480;

/// The settings of a test's derived load.
#[derive(Clone, Default)]
pub(super) struct Derivation {
    /// The parameter reader of the node's first version, if the test has a derived load.
    first: Option<ReadParameter>,
    /// The parameter readers of the later versions, which may be declared before the load.
    later: Vec<ReadParameter>,
    hints: Hints,
    /// The faults that the preset has added, if the test began with it.
    preset_faults: Option<Vec<Nemesis>>,
    load: OnceLock<Result<Arc<DerivedLoad>, String>>,
}

impl<N: Node> Simulation<N> {
    /// Creates a test from the node's declaration alone. Clients call all its handlers under faults, and the test checks that
    /// nothing panics and that each `#[invariant]` holds.
    ///
    /// ```
    /// use maelstrom::{DurableMap, Error, Result};
    /// use maelstrom_workbench::Simulation;
    ///
    /// #[derive(Default)]
    /// struct Shop { stock: DurableMap<String, u64> }
    ///
    /// #[maelstrom::node(atomic, durable(stock))]
    /// impl Shop {
    ///     #[rpc]
    ///     fn restock(&mut self, item: String, count: u64) -> Result<()> {
    ///         let left = self.stock.entry(item).or_default();
    ///         *left = left.saturating_add(count);
    ///         if *left > 100 { Err(Error::precondition_failed("the shelf is full")) } else { Ok(()) }
    ///     }
    ///
    ///     #[invariant]
    ///     fn everything_fits(&self) -> bool { self.stock.values().all(|left| *left <= 100) }
    /// }
    ///
    /// Simulation::<Shop>::derived().find(20).assert_valid();
    /// ```
    ///
    #[doc = include_str!("../../docs/derived.md")]
    pub fn derived() -> Self {
        let mut simulation = Self::without_model().derived_load();
        simulation.test.apply_preset();
        simulation
    }

    /// Adds the load of [`derived`](Self::derived), without its cluster and its faults. It combines with a
    /// [model](Self::model), properties, scenarios and other [loads](Self::load).
    ///
    #[doc = include_str!("../../docs/derived_load.md")]
    #[must_use]
    #[track_caller]
    pub fn derived_load(mut self) -> Self {
        self.test.add_derived_load(reader_of::<N>());
        self
    }

    /// Lists the values that a [derived load](Self::derived_load) gives to a parameter, or to a field within one.
    ///
    /// A bare name, such as `"path"`, applies to each parameter or field of that name, in all handlers. `"HANDLER.FIELD"`,
    /// such as `"hand_in.coat"`, applies to one handler, and takes precedence over the bare name. For a handler of a part,
    /// put the part's prefix before the handler's name. A second call with the same name replaces the list.
    ///
    /// # Panics
    /// If the list is empty. The test panics when it begins if there is no such field, or if the field can't read a value.
    #[must_use]
    #[track_caller]
    pub fn values(mut self, field: &str, values: impl IntoIterator<Item: Serialize>) -> Self {
        self.test.set_values(field, values.into_iter().map(|value| serde_json::to_string(&value)).collect());
        self
    }

    /// Leaves a handler out of a [derived load](Self::derived_load). A [`load`](Self::load) can call it instead, and derived
    /// calls then use the values of those calls too.
    ///
    /// # Panics
    /// When the test begins, if clients can call no such handler.
    #[must_use]
    pub fn skip(mut self, handler: &str) -> Self {
        self.test.derivation.hints.skipped.insert(handler.to_owned());
        self.test.derive_again();
        self
    }

    /// Accepts that a handler never runs, succeeds or writes under a [derived load](Self::derived_load). Unlike with [`skip`](Self::skip),
    /// the load still calls it.
    ///
    /// # Panics
    /// When the test begins, if the node has no such handler.
    #[must_use]
    pub fn allow_untested(mut self, handler: &str) -> Self {
        self.test.add_allowance(Allowance::Untested, handler);
        self
    }

    /// Accepts that a handler returns the error `crash` under a [derived load](Self::derived_load). A panic still fails the test.
    ///
    /// # Panics
    /// When the test begins, if the node has no such handler.
    #[must_use]
    pub fn allow_crash(mut self, handler: &str) -> Self {
        self.test.add_allowance(Allowance::Crash, handler);
        self
    }

    /// Accepts that requests of this type wait without a limit, as a long poll does, or that the nodes refuse them for good.
    ///
    /// The cluster then need not [serve this type again](Self#the-cluster-has-to-serve-again) after a run. Under a
    /// [derived load](Self::derived_load), its handler may wait even while it holds a lock.
    ///
    /// # Panics
    /// When a test with a derived load begins, if the node has no such handler.
    #[must_use]
    pub fn allow_unanswered(mut self, handler: &str) -> Self {
        self.test.config.allowed_unanswered.insert(handler.to_owned());
        self.test.add_allowance(Allowance::Unanswered, handler);
        self
    }

    /// Accepts that handlers change a durable field and then return a definite error, as when they spend an id or count refusals.
    /// Otherwise a [derived load](Self::derived_load) fails a node that is not `atomic` for that. A part's field is `part.field`.
    ///
    /// # Panics
    /// When the test begins, if the node has no such field.
    #[must_use]
    pub fn allow_change_on_error(mut self, field: &str) -> Self {
        self.test.add_allowance(Allowance::ChangeOnError, field);
        self
    }
}

pub(super) fn reader_of<N: Node>() -> ReadParameter {
    |parameter, input| N::__read_parameter(parameter, input)
}

impl TestDefinition {
    pub(super) fn has_derived_load(&self) -> bool {
        self.derivation.first.is_some()
    }

    /// Whether the test has a fault of this kind from the preset, and has not asked for it itself.
    pub(super) fn has_preset_fault(&self, kind: FaultKind) -> bool {
        let is_of_kind = |fault: &Nemesis| fault.kind == kind;
        self.derivation.preset_faults.iter().flatten().any(is_of_kind)
            && !self.search.survives.iter().any(is_of_kind)
    }

    /// Returns the test's derived load, if it has one.
    ///
    /// # Panics
    /// If the test has a mistake that concerns this load.
    #[track_caller]
    pub(super) fn derived_load(&self) -> Option<Arc<DerivedLoad>> {
        let Derivation { first, later, hints, load, .. } = &self.derivation;
        let Some(first) = first else {
            assert!(
                hints.values.is_empty() && hints.skipped.is_empty(),
                "`values` and `skip` need a derived load: begin with `Simulation::derived`, or add `.derived_load()`"
            );
            if let Some((allowance, _)) = hints.allowed.iter().find(|(it, _)| *it != Allowance::Unanswered) {
                panic!("`{}` needs a derived load: begin with `Simulation::derived`", allowance.method());
            }
            return None;
        };

        let own = self.roles.own();
        if let Some(role) = self.config.layout.client_roles.iter().find(|role| **role != own.name) {
            panic!(
                "a derived load calls only the test's own type, so `clients_at` can't name the role `{role}`"
            );
        }

        let derive = || {
            let readers = [first].into_iter().chain(later).copied();
            let versions: Vec<_> = own.versions.iter().map(|version| version.messages).zip(readers).collect();
            DerivedLoad::new(&versions, hints, &self.config.nodes, self.loads.len()).map(Arc::new)
        };
        match load.get_or_init(derive) {
            Ok(load) => Some(Arc::clone(load)),
            Err(mistake) => panic!("{mistake}"),
        }
    }

    /// Returns the calls that the step debugger offers, which use no replies.
    pub(super) fn derived_generator(&self) -> Option<Arc<dyn Fn() -> Box<dyn Generator> + Send + Sync>> {
        let load = self.derived_load()?;

        Some(Arc::new(move || {
            let mut calls = DerivedCalls::new(Arc::clone(&load));
            Box::new(move |random: &mut Stream, _: &GeneratorContext| calls.draw(Caller::default(), random))
        }))
    }

    pub(super) fn assess(&self, outcomes: &Outcomes) -> Assessment {
        let is_replay = self.config.schedule.is_some();
        self.derived_load().map_or_default(|load| Assessment::of(outcomes, &load, is_replay))
    }

    /// Warns of each part of the test's saved schedule that does not fit the node any more, including the mismatches that the run
    /// itself has found.
    pub(super) fn report_mismatches(&self, run: &mut Run) {
        let is_mismatch = |note: &mut Diagnostic| note.kind == DiagnosticKind::OutdatedSchedule;
        let of_links: Vec<String> = run.remarks.extract_if(.., is_mismatch).map(|it| it.text).collect();
        let (Some(load), Some(schedule)) = (self.derived_load(), &self.config.schedule) else { return };

        for mismatch in load.mismatches(schedule).into_iter().chain(of_links) {
            let text = format!(
                "the schedule no longer fits the node: {mismatch}. Edit the schedule, or search again"
            );
            run.warn([Diagnostic::new(DiagnosticKind::OutdatedSchedule, text)]);
        }
    }

    fn add_allowance(&mut self, allowance: Allowance, name: &str) {
        self.derivation.hints.allowed.insert((allowance, name.to_owned()));
        self.derive_again();
    }

    /// Records the parameter reader of a version that was just added. It is ignored unless the version belongs to the test's own
    /// role.
    pub(super) fn add_reader(&mut self, reader: ReadParameter) {
        self.derivation.later.resize(self.roles.own().versions.len() - 1, reader);
        self.derive_again();
    }

    /// Discards the cached derived load and recomputes the preset's faults, after the test's nodes, loads or faults have changed.
    pub(super) fn derive_again(&mut self) {
        self.derivation.load = OnceLock::new();
        let Some(former) = self.derivation.preset_faults.take() else { return };

        // The preset's faults come first. One of the test's own replaces that of its kind.
        let own = self.config.nemeses.split_off(former.len());
        let mut preset = self.preset_faults();
        preset.retain(|fault| own.iter().all(|other| other.kind != fault.kind));

        self.config.nemeses = [&preset[..], &own].concat();
        self.derivation.preset_faults = Some(preset);
    }

    #[track_caller]
    fn add_derived_load(&mut self, reader: ReadParameter) {
        // `typed_mut` panics if the test has a workload, which has operations of its own.
        self.typed_mut();

        self.derivation.first = Some(reader);
    }

    #[track_caller]
    fn set_values(&mut self, field: &str, texts: Vec<serde_json::Result<String>>) {
        assert!(!texts.is_empty(), "`values({field:?}, …)` needs at least one value");

        let values = match texts.into_iter().map(|text| text?.parse::<Value>()).collect() {
            Ok(values) => values,
            Err(error) => panic!("`values({field:?}, …)`: a value can't be written as JSON: {error}"),
        };
        self.derivation.hints.values.insert(field.to_owned(), values);
        self.derive_again();
    }

    fn apply_preset(&mut self) {
        let handlers = self.roles.own().versions[0].messages.declared().of_clients().len();
        let calls = u32::try_from(handlers).map_or(MAX_CALLS, |count| count * CALLS_PER_HANDLER);
        let (nodes, time_limit) = if self.is_for_cluster() { (3, LONG_RUN) } else { (1, SHORT_RUN) };

        self.config.time_limit = time_limit;
        self.config.rate = f64::from(calls.clamp(MIN_CALLS, MAX_CALLS)) / SHORT_RUN.as_secs_f64();
        self.config.client_timeout = Some(CLIENT_TIMEOUT);
        self.config.concurrency = CLIENTS;
        self.clients_per_node = None;

        self.derivation.preset_faults = Some(Vec::new());
        self.set_nodes(nodes);
    }

    fn is_for_cluster(&self) -> bool {
        let messages = self.roles.own().versions[0].messages;
        messages.wrapped.is_some() || messages.has_gossip_anywhere()
    }

    fn preset_faults(&self) -> Vec<Nemesis> {
        let messages = self.roles.own().versions[0].messages;
        let is_replicated = messages.wrapped.is_some();
        let is_alone = self.config.nodes.len() == 1;

        let survives_kills = |role: &Role| {
            role.versions.iter().all(|it| it.messages.wrapped.is_some() || it.messages.declares_stored_data())
        };
        let has_versions = self.roles.iter().any(|role| role.versions.len() > 1);
        // Between peers, a jump would end each call and each lease at once.
        let allows_jumps = (is_alone || is_replicated) && self.roles.embedded().is_none();

        let millis = Duration::from_millis;
        let (interval, recovery) = if self.is_for_cluster() { (2_000, 1_000) } else { (200, 500) };

        let faults = [
            (
                Nemesis::kills().interval(millis(interval)).recovery(millis(recovery)),
                self.roles.iter().all(survives_kills),
            ),
            (Nemesis::partitions().interval(millis(interval)), self.is_for_cluster() && !is_alone),
            (Nemesis::time_jumps().interval(millis(200)), allows_jumps),
            // With the same recovery, a kill would always come first.
            (Nemesis::upgrades().interval(millis(1_000)).recovery(millis(recovery / 2)), has_versions),
            // Rollbacks are rarer than upgrades, so that a cluster still gets upgraded as a whole.
            (
                Nemesis::downgrades().interval(millis(1_000 + interval)).recovery(millis(recovery / 2)),
                has_versions && !self.roles.iter().any(Role::raises_version),
            ),
        ];
        faults.into_iter().filter_map(|(fault, applies)| applies.then_some(fault)).collect()
    }
}
