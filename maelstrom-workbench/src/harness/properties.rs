//! Invariants, liveness and reachability properties over the states of all nodes that are up.

use std::{any::Any, error::Error, fmt, sync::Arc, time::Duration};

use crate::harness::{panics, record::ProblemKind};

/// When a property has to hold.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum When {
    /// An invariant: after each step.
    Always,
    /// A liveness property: once the cluster has recovered.
    Eventually,
    /// A reachability property: after some step of some run.
    Sometimes,
}

type Predicate = Arc<dyn Fn(&[&dyn Any]) -> bool + Send + Sync>;

#[derive(Clone)]
pub(crate) struct Property {
    pub(crate) when: When,
    pub(crate) name: Arc<str>,
    pub(crate) holds: Predicate,
}

/// The step after which properties are evaluated.
#[derive(Clone, Debug)]
pub(crate) enum Moment {
    /// A step of a timed run: "n1 handled `vote` from n2".
    Timed { time: Duration, step: String },
    /// The last step of a trace, which is printed with the violation.
    EndOfTrace,
}

/// A property that does not hold when it has to.
#[derive(Clone, Debug)]
pub(crate) struct PropertyViolation {
    name: Arc<str>,
    kind: ViolationKind,
}

#[derive(Clone, Debug)]
enum ViolationKind {
    Invariant {
        after: Moment,
    },
    /// `since` is `None` if it never held.
    Liveness {
        since: Option<Moment>,
    },
    Panic {
        after: Moment,
        location: String,
        message: String,
    },
}

/// Evaluates the properties of a test in the states that a scheduler shows it.
pub(crate) struct Monitor {
    watched: Vec<Watched>,
}

struct Watched {
    property: Property,
    /// Whether it held when it was last evaluated.
    holds: bool,
    /// The last step after which it no longer held.
    lapsed: Option<Moment>,
}

impl Monitor {
    pub(crate) fn new(properties: &[Property]) -> Self {
        let watch = |property| Watched { property, holds: false, lapsed: None };
        Self { watched: properties.iter().cloned().map(watch).collect() }
    }

    /// Whether there is an invariant, or a reachability property that has not held yet.
    pub(crate) fn needs_every_state(&self) -> bool {
        self.watched.iter().any(|watched| match watched.property.when {
            When::Always => true,
            When::Sometimes => !watched.holds,
            When::Eventually => false,
        })
    }

    pub(crate) fn has_liveness(&self) -> bool {
        self.of_kind(When::Eventually).next().is_some()
    }

    /// Evaluates the properties after a step. Fails if an invariant does not hold, or if a property panics.
    pub(crate) fn observe(
        &mut self,
        nodes: &[&dyn Any],
        moment: &dyn Fn() -> Moment,
    ) -> Result<(), PropertyViolation> {
        for watched in &mut self.watched {
            let property = &watched.property;
            if property.when == When::Sometimes && watched.holds {
                continue;
            }

            let holds = property.evaluate(nodes, moment)?;
            if property.when == When::Always && !holds {
                return Err(property.violation(ViolationKind::Invariant { after: moment() }));
            }

            if watched.holds && !holds {
                watched.lapsed = Some(moment());
            }
            watched.holds = holds;
        }
        Ok(())
    }

    /// Returns the liveness properties that do not hold after the last observed step.
    pub(crate) fn unmet_liveness(&self) -> impl Iterator<Item = PropertyViolation> {
        let unmet = self.of_kind(When::Eventually).filter(|watched| !watched.holds);
        unmet.map(|watched| {
            watched.property.violation(ViolationKind::Liveness { since: watched.lapsed.clone() })
        })
    }

    /// Evaluates the liveness properties alone, for a scheduler whose observations are not those of one run.
    pub(crate) fn check_liveness(&self, nodes: &[&dyn Any]) -> Result<(), PropertyViolation> {
        for Watched { property, .. } in self.of_kind(When::Eventually) {
            if !property.evaluate(nodes, &|| Moment::EndOfTrace)? {
                return Err(property.violation(ViolationKind::Liveness { since: Some(Moment::EndOfTrace) }));
            }
        }
        Ok(())
    }

    /// Returns the names of the reachability properties that have held.
    pub(crate) fn reached(&self) -> impl Iterator<Item = &str> {
        self.of_kind(When::Sometimes).filter(|watched| watched.holds).map(|watched| &*watched.property.name)
    }

    /// Returns the names of those that have not.
    pub(crate) fn unreached(&self) -> impl Iterator<Item = &str> {
        self.of_kind(When::Sometimes).filter(|watched| !watched.holds).map(|watched| &*watched.property.name)
    }

    fn of_kind(&self, when: When) -> impl Iterator<Item = &Watched> {
        self.watched.iter().filter(move |watched| watched.property.when == when)
    }
}

impl Property {
    fn evaluate(&self, nodes: &[&dyn Any], moment: &dyn Fn() -> Moment) -> Result<bool, PropertyViolation> {
        panics::catch(|| (self.holds)(nodes)).map_err(|(location, message)| {
            self.violation(ViolationKind::Panic { after: moment(), location, message })
        })
    }

    fn violation(&self, kind: ViolationKind) -> PropertyViolation {
        PropertyViolation { name: Arc::clone(&self.name), kind }
    }
}

impl PropertyViolation {
    pub(crate) fn kind(&self) -> ProblemKind {
        let name = Arc::clone(&self.name);

        match self.kind {
            ViolationKind::Liveness { .. } => ProblemKind::Liveness(name),
            _ => ProblemKind::Property(name),
        }
    }
}

impl fmt::Display for Moment {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Timed { step, .. } => f.write_str(step),
            Self::EndOfTrace => f.write_str("the last step"),
        }
    }
}

impl fmt::Display for PropertyViolation {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let name = &self.name;

        match &self.kind {
            ViolationKind::Invariant { after } => {
                write!(f, "the invariant \"{name}\" is violated after {after}")
            }
            ViolationKind::Panic { after, location, message } => {
                write!(f, "\"{name}\" panicked at {location}, after {after}: {message}")
            }
            ViolationKind::Liveness { since } => {
                write!(f, "the liveness property \"{name}\" does not hold at the end, ")?;
                match since {
                    None => f.write_str("and never did"),
                    Some(Moment::EndOfTrace) => f.write_str("although there were no more faults"),
                    Some(Moment::Timed { time, step }) => {
                        write!(f, "since {:.3} s, after {step}", time.as_secs_f64())
                    }
                }
            }
        }
    }
}

impl Error for PropertyViolation {}
