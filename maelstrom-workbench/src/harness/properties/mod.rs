//! Invariants, liveness and reachability properties of a cluster.
//!
//! A scheduler passes the [`Monitor`] a [`ClusterSnapshot`] at the start, and after everything that can
//! change the cluster. The scheduler keeps the [`Memory`] of each property, since only it knows which
//! snapshots belong to one run.
//!
//! Two properties come ready: [`convergence`], which explains a failure with a [`difference`], and that
//! [`traffic`] stops, which sees messages instead of snapshots.
//!
//! After each event that can change a snapshot, the scheduler evaluates the properties before anything else
//! happens. A liveness property that can't remember anything is evaluated only at the end, unless the run is
//! to explain its failure.

mod abridgement;
mod assumptions;
mod convergence;
mod difference;
mod memory;
mod snapshot;
mod states;
mod traffic;
mod values;
mod violation;

use std::sync::{
    Arc,
    atomic::{AtomicBool, Ordering::Relaxed},
};

pub use self::values::with_values;
pub(crate) use self::{
    assumptions::{BrokenAssumption, EarlyEnds, Reach},
    convergence::Replicas,
    memory::Memory,
    snapshot::{ClusterSnapshot, Condition, Member},
    traffic::{QuietTime, SentMessage, TrafficWatch},
    violation::{Moment, NodeFault, PropertyViolation},
};
use self::{convergence::Convergence, violation::ViolationKind};
use crate::harness::panics;

/// When a property has to hold.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum When {
    /// An invariant: at each moment.
    Always,
    /// A liveness property: once the cluster has recovered.
    Eventually,
    /// A reachability property: at some moment of some run.
    Sometimes,
    /// An assumption: nothing is judged from the first moment on at which it does not hold.
    Assumed,
}

type OfSnapshot<T> = Arc<dyn Fn(&ClusterSnapshot<'_>, &Memory) -> T + Send + Sync>;

/// What a property demands.
#[derive(Clone)]
pub(crate) enum Rule {
    Holds(OfSnapshot<bool>),
    /// These replicas are equal. Only a liveness property has this rule.
    Converges(OfSnapshot<Replicas>),
}

#[derive(Clone)]
pub(crate) struct Property {
    pub(crate) when: When,
    pub(crate) name: Arc<str>,
    pub(crate) rule: Rule,
    /// Whether it uses more than the states of the nodes that are up.
    pub(crate) sees_cluster: bool,
    /// Whether it has used its memory in any run of its test.
    pub(crate) remembers: Arc<AtomicBool>,
}

/// Selects the properties that a [`Monitor`] evaluates in a snapshot. Only a search that branches uses other
/// modes than the first.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Evaluation {
    /// Evaluates a reachability property until it has held once.
    UntilReached,
    /// Evaluates reachability properties in each snapshot, so that [`Monitor::holding`] is current.
    Continuous,
    /// Evaluates only the properties that have a memory to fill, since an earlier run has passed the same
    /// snapshots.
    MemoriesOnly,
}

/// Evaluates the properties of a test in the snapshots that a scheduler shows it.
pub(crate) struct Monitor {
    watched: Vec<Watched>,
    /// Whether a violation that [`observe`](Self::observe) finds shows the states of the nodes.
    pub(crate) describes_states: bool,
    pub(crate) evaluation: Evaluation,
}

#[expect(clippy::struct_excessive_bools, reason = "they are independent")]
struct Watched {
    property: Property,
    /// Whether the property held when it was last evaluated. For a reachability property, this stays true once it has held.
    holds: bool,
    /// Whether a reachability property has held, and was false when it was last evaluated.
    has_lapsed: bool,
    /// The values that the property [reported](with_values) when it was last evaluated, or else the states of the nodes.
    values: Option<String>,
    /// The violation to report if this liveness property, which has stopped holding, does not hold again.
    lapse: Option<PropertyViolation>,
    /// Whether it has asked for the time in a snapshot that has none.
    lacks_time: bool,
    has_used_memory: bool,
    /// Whether it is evaluated only at the end.
    is_deferred: bool,
    convergence: Convergence,
}

impl Monitor {
    pub(crate) fn new(properties: &[Property]) -> Self {
        let watch = |property: Property| Watched {
            is_deferred: property.needs_only_end(),
            property,
            holds: false,
            has_lapsed: false,
            values: None,
            lapse: None,
            lacks_time: false,
            has_used_memory: false,
            convergence: Convergence::default(),
        };

        // No property may fail in a snapshot that an assumption rules out.
        let (assumed, others): (Vec<_>, Vec<_>) = properties.iter().partition(|it| it.when == When::Assumed);
        Self {
            watched: assumed.into_iter().chain(others).cloned().map(watch).collect(),
            describes_states: true,
            evaluation: Evaluation::UntilReached,
        }
    }

    /// Evaluates all liveness properties in each snapshot, so that a violation can say when its property
    /// stopped holding.
    pub(crate) fn follow_liveness(&mut self) {
        for watched in &mut self.watched {
            watched.is_deferred = false;
        }
    }

    /// From now on, evaluates the liveness properties that have never used their memories only at the end.
    pub(crate) fn defer_liveness_without_memory(&mut self) {
        for watched in self.watched.iter_mut().filter(|watched| !watched.is_convergence()) {
            let Property { when, remembers, .. } = &watched.property;
            watched.is_deferred |= *when == When::Eventually && !remembers.load(Relaxed);
        }
    }

    /// Whether a deferred property has used its memory after all, which then lacked the earlier snapshots.
    pub(crate) fn has_deferred_wrongly(&self) -> bool {
        self.watched.iter().any(|watched| watched.is_deferred && watched.has_used_memory)
    }

    /// Returns the memories with which a run begins.
    pub(crate) fn empty_memories(&self) -> Vec<Memory> {
        vec![Memory::default(); self.watched.len()]
    }

    pub(crate) fn has_assumptions(&self) -> bool {
        self.watched.iter().any(|watched| watched.property.when == When::Assumed)
    }

    /// Whether any property uses more than the states of the nodes that are up.
    pub(crate) fn sees_cluster(&self) -> bool {
        self.watched.iter().any(|watched| watched.property.sees_cluster)
    }

    /// Whether each state has to be observed: there is an invariant or an assumption, a reachability property that has not held
    /// yet, or replicas that have not differed yet.
    pub(crate) fn needs_every_state(&self) -> bool {
        self.watched.iter().any(|watched| match watched.property.when {
            When::Always | When::Assumed => true,
            When::Sometimes => !watched.holds,
            When::Eventually => watched.is_convergence() && !watched.convergence.has_differed,
        })
    }

    /// Whether no snapshot matters any more, except for that at the end.
    pub(crate) fn waits_for_end(&self) -> bool {
        let waits = |it: &Watched| it.is_deferred || it.is_convergence() && it.convergence.has_differed;
        self.watched.iter().all(waits)
    }

    /// Whether a liveness property has shown that it depends on the snapshots before the end.
    pub(crate) fn has_liveness_with_memory(&self) -> bool {
        self.of_kind(When::Eventually).any(|watched| watched.has_used_memory)
    }

    /// Whether the property with this name has used its memory in this run.
    pub(crate) fn has_used_memory(&self, name: &str) -> bool {
        self.watched.iter().any(|watched| watched.has_used_memory && *watched.property.name == *name)
    }

    pub(crate) fn has_liveness(&self) -> bool {
        self.of_kind(When::Eventually).next().is_some()
    }

    /// Evaluates the properties. Fails if an assumption or an invariant does not hold, or if a property panics. Before the end, a
    /// liveness property that panics just does not hold yet.
    pub(crate) fn observe(
        &mut self,
        snapshot: &ClusterSnapshot<'_>,
        memories: &mut [Memory],
        moment: Moment<'_>,
    ) -> Result<(), PropertyViolation> {
        for (watched, memory) in self.watched.iter_mut().zip(memories) {
            if self.evaluation == Evaluation::MemoriesOnly && watched.may_skip_known_snapshots() {
                continue;
            }
            if watched.property.when == When::Sometimes && watched.holds {
                if self.evaluation == Evaluation::UntilReached {
                    // The property's past would keep states of the model checker apart for nothing.
                    *memory = Memory::default();
                } else {
                    watched.follow(snapshot, memory, moment);
                }
                continue;
            }

            let is_end = matches!(moment, Moment::End);
            if watched.is_deferred {
                if !is_end {
                    continue;
                }
                // Nobody knows whether it has held before, so its violation must not say that it never did.
                watched.holds = true;
            }

            let result = if watched.is_convergence() {
                watched.compare(snapshot, memory, moment, is_end).map(|()| None)
            } else {
                watched.evaluate(snapshot, memory, moment)
            };

            let holds = match result {
                // An assumption that can't be evaluated may be false.
                Ok(None) if watched.property.when == When::Assumed => false,
                Ok(None) => continue,
                Ok(Some(holds)) => holds,
                Err(_) if watched.property.when == When::Eventually && !is_end => false,
                Err(panic) if !self.describes_states => return Err(panic),
                Err(panic) => return Err(panic.showing(states::describe(snapshot))),
            };
            if !holds && watched.property.when == When::Assumed {
                return Err(watched.property.violation(ViolationKind::Assumption, moment));
            }
            if !holds && self.describes_states && (is_end || watched.property.when == When::Always) {
                watched.explain(snapshot);
            }

            let property = &watched.property;
            if property.when == When::Always && !holds {
                return Err(property
                    .violation(ViolationKind::Invariant, moment)
                    .showing(watched.values.take()));
            }

            if watched.holds && !holds {
                let since = snapshot.time.filter(|_| !watched.is_deferred);
                watched.lapse = Some(property.violation(ViolationKind::Liveness { since }, moment));
            }
            watched.holds = holds;
        }
        Ok(())
    }

    /// Like [`observe`](Self::observe), for a snapshot that no other property sees.
    pub(crate) fn observe_assumptions(
        &mut self,
        snapshot: &ClusterSnapshot<'_>,
        memories: &mut [Memory],
    ) -> Result<(), PropertyViolation> {
        let assumptions = self.of_kind(When::Assumed).count();
        self.observe(snapshot, &mut memories[..assumptions], Moment::EndOfTrace)
    }

    /// Returns the liveness properties that do not hold in the last observed snapshot.
    pub(crate) fn unmet_liveness(&self) -> impl Iterator<Item = PropertyViolation> {
        let unmet = self.of_kind(When::Eventually).filter(|watched| !watched.holds);

        unmet.map(|Watched { property, lapse, values, .. }| {
            let kind = ViolationKind::Liveness { since: None };
            let never_held =
                PropertyViolation { name: Arc::clone(&property.name), kind, after: None, values: None };
            lapse.clone().unwrap_or(never_held).showing(values.clone())
        })
    }

    /// Evaluates the liveness properties alone, for a scheduler whose observations are not those of one run.
    ///
    /// If a scenario was cut short, a property may be waiting for the rest of it. Then its name is returned, and is no violation.
    /// Replicas have to converge after any operations.
    pub(crate) fn check_liveness(
        &mut self,
        snapshot: &ClusterSnapshot<'_>,
        memories: &[Memory],
        is_scenario_cut_short: bool,
    ) -> Result<Option<Arc<str>>, PropertyViolation> {
        let mut unjudged = None;

        for (watched, memory) in self.watched.iter_mut().zip(memories) {
            if watched.is_convergence() {
                watched.compare(snapshot, memory, Moment::EndOfTrace, true)?;
                watched.lapse.take().map_or(Ok(()), Err)?;
            } else if watched.property.when == When::Eventually {
                match watched.evaluate(snapshot, &memory.clone(), Moment::EndOfTrace) {
                    Ok(Some(true) | None) => {}
                    _ if is_scenario_cut_short => unjudged = Some(Arc::clone(&watched.property.name)),
                    Err(panic) => return Err(panic.showing(states::describe(snapshot))),
                    Ok(Some(false)) => {
                        watched.explain(snapshot);
                        let kind = ViolationKind::Liveness { since: None };
                        let violation = watched.property.violation(kind, Moment::EndOfTrace);
                        return Err(violation.showing(watched.values.take()));
                    }
                }
            }
        }
        Ok(unjudged)
    }

    /// Returns the names of the reachability properties that have held.
    pub(crate) fn reached(&self) -> impl Iterator<Item = &str> {
        self.of_kind(When::Sometimes).filter(|watched| watched.holds).map(|watched| &*watched.property.name)
    }

    /// Returns one bit for each of the first 64 reachability properties, which is set if that property holds now.
    pub(crate) fn holding(&self) -> u64 {
        let bits = self.of_kind(When::Sometimes).zip(0..u64::BITS);
        bits.map(|(watched, bit)| u64::from(watched.holds && !watched.has_lapsed) << bit).sum()
    }

    /// Returns the names of the reachability properties that have never held.
    pub(crate) fn unreached(&self) -> impl Iterator<Item = &str> {
        self.of_kind(When::Sometimes).filter(|watched| !watched.holds).map(|watched| &*watched.property.name)
    }

    /// Returns a warning for each comparison of replicas that had nothing to compare.
    pub(crate) fn hollow_warnings(&self) -> impl Iterator<Item = String> {
        self.watched.iter().filter(|watched| watched.is_convergence()).filter_map(|watched| {
            let reason = watched.convergence.hollowness()?;
            Some(format!("\"{}\" shows nothing: {reason}", watched.property.name))
        })
    }

    /// Returns the name of a property that was left unchecked, since it needs the time.
    pub(crate) fn lacking_time(&self) -> Option<&str> {
        self.watched.iter().find(|watched| watched.lacks_time).map(|watched| &*watched.property.name)
    }

    fn of_kind(&self, when: When) -> impl Iterator<Item = &Watched> {
        self.watched.iter().filter(move |watched| watched.property.when == when)
    }
}

impl Watched {
    fn is_convergence(&self) -> bool {
        matches!(self.property.rule, Rule::Converges(_))
    }

    /// Adds the states of the nodes to a failure that has no values of its own.
    fn explain(&mut self, snapshot: &ClusterSnapshot<'_>) {
        if self.values.is_none() && self.property.when != When::Sometimes {
            self.values = states::describe(snapshot);
        }
    }

    /// Evaluates the property. Returns whether it holds, or `None` if that can't be decided from this snapshot.
    fn evaluate(
        &mut self,
        snapshot: &ClusterSnapshot<'_>,
        memory: &Memory,
        moment: Moment<'_>,
    ) -> Result<Option<bool>, PropertyViolation> {
        let Rule::Holds(holds) = &self.property.rule else { return Ok(None) };
        let (result, values) =
            values::collect(|| self.property.guarded(snapshot, moment, || holds(snapshot, memory)));
        self.values = values;

        if memory.is_used() && !self.has_used_memory {
            self.has_used_memory = true;
            self.property.remembers.store(true, Relaxed);
        }

        // All that it remembers from then on may rest on a time that is none.
        if snapshot.time.is_none() && memory.has_read_time.get() {
            self.lacks_time = true;
            return Ok(None);
        }
        result
    }

    /// Whether the property needs no snapshot that an earlier run of the test has had.
    fn may_skip_known_snapshots(&self) -> bool {
        match self.property.when {
            // The earlier run has evaluated these in each snapshot, so it has shown whether they remember
            // anything.
            When::Always | When::Assumed => !self.property.remembers.load(Relaxed),
            When::Sometimes => !self.has_used_memory,
            When::Eventually => false,
        }
    }

    /// Evaluates a reachability property that has held already. Only searches do that, so it must not change
    /// the run: a panic counts as false, and reading the time causes no further snapshots.
    fn follow(&mut self, snapshot: &ClusterSnapshot<'_>, memory: &Memory, moment: Moment<'_>) {
        self.has_lapsed = !matches!(self.evaluate(snapshot, memory, moment), Ok(Some(true)));
        memory.has_read_time.set(false);
    }

    /// Compares the replicas. Before the end, they are only compared until they have differed once, so that copying them costs
    /// little.
    fn compare(
        &mut self,
        snapshot: &ClusterSnapshot<'_>,
        memory: &Memory,
        moment: Moment<'_>,
        is_end: bool,
    ) -> Result<(), PropertyViolation> {
        let Self { property, convergence, .. } = self;
        let Rule::Converges(replicas) = &property.rule else { return Ok(()) };

        if is_end {
            let difference =
                property.guarded(snapshot, moment, || convergence.observe_end(replicas(snapshot, memory)))?;

            self.lapse =
                difference.flatten().map(|text| property.violation(ViolationKind::Divergence(text), moment));
            self.holds = self.lapse.is_none();
        } else if !convergence.has_differed {
            property.guarded(snapshot, moment, || convergence.observe(&replicas(snapshot, memory)))?;
        }
        Ok(())
    }
}

impl Property {
    fn needs_only_end(&self) -> bool {
        self.when == When::Eventually && !self.sees_cluster && matches!(self.rule, Rule::Holds(_))
    }

    /// Calls the test's own code. Returns `None` if it has panicked for lack of a node that is not up.
    fn guarded<T>(
        &self,
        snapshot: &ClusterSnapshot<'_>,
        moment: Moment<'_>,
        call: impl FnOnce() -> T,
    ) -> Result<Option<T>, PropertyViolation> {
        let (location, message) = match panics::catch(call) {
            Ok(result) => return Ok(Some(result)),
            Err(panic) => panic,
        };
        let unseen: Vec<String> =
            snapshot.not_up().filter(|_| !self.sees_cluster).map(str::to_owned).collect();

        // `nodes[0]` is fine in a cluster of one node, which is up whenever it makes a step.
        if !unseen.is_empty() && (!moment.is_step() || self.when == When::Sometimes) {
            return Ok(None);
        }
        let kind = ViolationKind::Panic {
            when: self.when,
            location: location.into(),
            message: message.into(),
            unseen,
        };
        Err(self.violation(kind, moment))
    }

    fn violation(&self, kind: ViolationKind, moment: Moment<'_>) -> PropertyViolation {
        PropertyViolation { name: Arc::clone(&self.name), kind, after: Some(moment.into()), values: None }
    }
}
