//! Validates a history file, so that no checker sees one that it may misunderstand: all operations must match
//! one *shape* of the workload, which is a set of functions with the forms of their arguments and results.
//!
//! `table` declares the shapes with the forms of `form`. `mismatch` compares each operation with a shape, and
//! `agreement` the operations with each other. `translation` rewrites what fits, and `foreign` names the
//! tests that don't. `odd_results` lets the rest of a history be checked if only a few results don't fit.
//!
//! With `Options::compat`, a file of one of Maelstrom's workloads is exempt from this rule.

mod agreement;
mod foreign;
mod form;
mod mismatch;
mod odd_results;
mod table;
mod translation;

use std::cmp::Reverse;

pub(super) use self::{
    form::pair,
    table::{Object, Shape},
};
use self::{
    mismatch::{Mismatch, invocations},
    odd_results::OddResults,
};
use super::HistoryFile;
use crate::{
    checker::{CheckError, Options, format},
    registry::Workload,
};

/// The interpretation of a file: its workload, the shape of its operations, and the assumptions that were made.
pub(super) struct Reading {
    pub(super) workload: &'static Workload,
    pub(super) shape: Shape,
    pub(super) assumptions: Vec<String>,
    /// The error for results that did not match the shape and were set aside. It is reported unless the history is invalid
    /// without them.
    pub(super) odd_result: Option<CheckError>,
    /// The options with which to check the history.
    pub(super) options: Options,
}

impl HistoryFile {
    /// Finds the shape of the history among those of a workload, and translates the history for the checker.
    ///
    /// Fails if no shape matches, unless Maelstrom's verdict is asked for: its checkers do not validate their input.
    pub(super) fn understand(
        &mut self,
        workload: &'static Workload,
        options: &Options,
    ) -> Result<Reading, CheckError> {
        let name = workload.name();
        let found = self.shape(name);

        let shape = Shape::all_of(name)[0];
        let mut reading =
            Reading { workload, shape, assumptions: Vec::new(), odd_result: None, options: *options };

        if options.compat && !workload.is_only_of_jepsen() {
            let Some(shape) = found.filter(|shape| !shape.is_split()) else { return Ok(reading) };
            reading.shape = shape;
        } else {
            match found {
                Some(shape) => reading.shape = shape,
                None => self.set_aside_odd_results(&mut reading)?,
            }

            if let Some(sign) = reading.shape.disagreement(&self.history, &self.setup) {
                let of_sign = || error(sign.index, &sign.describe(name), self.hint_at_workloads());
                return Err(reading.odd_result.unwrap_or_else(of_sign));
            }
        }

        reading.assumptions.extend(reading.shape.translate(&mut self.history, options));
        Ok(reading)
    }

    /// Picks the nearest shape for a history that matches none, and gives the operations whose results don't match it an unknown
    /// outcome. Fails if more than a few results don't match, or if the history is from another test.
    fn set_aside_odd_results(&mut self, reading: &mut Reading) -> Result<(), CheckError> {
        let name = reading.workload.name();
        let shape = self.nearest_shape(name);
        let refusal = self.refusal(name, shape);

        let is_own = || {
            !self.fitting_workloads().iter().any(|other| self.has_write_of(other))
                && foreign::test_of(&self.history).is_none()
        };
        let Some(odd) = OddResults::find(shape, &self.history).filter(|_| is_own()) else {
            return Err(refusal);
        };

        reading.shape = shape;
        reading.options.interrupted |= odd.may_have_missing_values(&self.history);
        reading.assumptions.push(refusal.as_assumption(&self.history));
        reading.odd_result = Some(refusal);

        odd.set_aside(&mut self.history);
        Ok(())
    }

    /// Whether [`understand`](Self::understand) would succeed.
    pub(super) fn fits(&self, workload: &str) -> bool {
        self.shape(workload).is_some_and(|shape| shape.disagreement(&self.history, &self.setup).is_none())
    }

    /// Whether the history has an operation that changes the object of a workload.
    pub(super) fn has_write_of(&self, workload: &str) -> bool {
        Shape::all_of(workload)
            .into_iter()
            .any(|shape| invocations(&self.history).any(|(_, invocation)| shape.is_write(invocation)))
    }

    /// Returns a score for how well the history matches the best-matching shape of a workload.
    pub(super) fn nearness(&self, workload: &str) -> usize {
        Shape::all_of(workload).into_iter().map(|shape| self.nearness_to(shape)).max().unwrap_or(0)
    }

    /// Returns the shape that all operations have.
    fn shape(&self, workload: &str) -> Option<Shape> {
        let mut shapes = Shape::all_of(workload);

        // Keys come first, as `[7 nil]` would also pass for the result of a read. A history without operations has none.
        let is_empty = invocations(&self.history).next().is_none();
        shapes.sort_by_key(|shape| !shape.has_keys && !is_empty);

        shapes.into_iter().find(|shape| shape.mismatches(&self.history).next().is_none())
    }

    /// Returns a score for how well the history matches a shape. Each operation gets a point for a known function, a second if
    /// its arguments match, and a third if its result does too.
    fn nearness_to(&self, shape: Shape) -> usize {
        let points = invocations(&self.history).map(|(position, invocation)| {
            match shape.mismatch(&self.history, position) {
                None => 3,
                Some(mismatch) if mismatch.position != position => 2,
                Some(_) => usize::from(shape.knows(&invocation.f)),
            }
        });
        points.sum()
    }

    fn nearest_shape(&self, workload: &str) -> Shape {
        let nearest =
            Shape::all_of(workload).into_iter().min_by_key(|shape| Reverse(self.nearness_to(*shape)));
        nearest.expect("each workload has a shape")
    }

    /// Returns the error for a history that matches no shape. It names the first entry that does not match the nearest `shape`,
    /// as the rarer form is the likely mistake.
    fn refusal(&self, workload: &str, shape: Shape) -> CheckError {
        let mismatch = shape.mismatches(&self.history).next().expect("the history has no shape");

        let text = shape.describe(mismatch, workload, &self.history, |position| self.place(position));
        let of_test = || {
            foreign::test_of(&self.history)
                .map(|test| format!("the history seems to be from {test}, which is not checked"))
        };
        let hint = self
            .hint_at_workloads()
            .or_else(of_test)
            .or_else(|| self.hint_at_entry(workload, shape, mismatch));

        error(self.history.outline().operations()[mismatch.position].index, &text, hint)
    }

    /// Names the workloads that the history fits, if there are any.
    fn hint_at_workloads(&self) -> Option<String> {
        match &self.fitting_workloads()[..] {
            [] => None,
            [only] => Some(format!("the history fits the workload {only}: name it with -w")),
            several => Some(format!(
                "the history fits the workloads {}: name one with -w",
                format::list(several, "and")
            )),
        }
    }

    /// Returns a hint that says where else the mismatching operation would belong.
    fn hint_at_entry(&self, workload: &str, shape: Shape, mismatch: Mismatch) -> Option<String> {
        let other_half = self.history.other_half(mismatch.position);
        let invoked = other_half.map_or(mismatch.position, |other| other.min(mismatch.position));
        let f = &self.history.outline().operations()[invoked].f;

        let nearest = self.candidate_workloads();
        if !shape.knows(f) && !nearest.is_empty() && !nearest.contains(&workload) {
            return Some(format!(
                "the history is nearest to {}: name its workload with -w",
                format::list(&nearest, "or")
            ));
        }
        if !shape.knows(f) {
            let has_it = |name: &&str| Shape::all_of(name).iter().any(|shape| shape.knows(f));
            let owners: Vec<_> = Workload::recorded().map(Workload::name).filter(has_it).collect();

            return Some(match &owners[..] {
                [] => "no other workload has that function either".to_owned(),
                [only] if *only == workload => "a file has registers or locks, but not both".to_owned(),
                owners => {
                    format!("it belongs to {}, but a file has one workload", format::list(owners, "or"))
                }
            });
        }

        let has_it =
            |other: &Shape| other.object == shape.object && other.mismatch(&self.history, invoked).is_none();
        Shape::all_of(workload).iter().any(has_it).then(|| "give all entries a key, or none".to_owned())
    }
}

fn error(index: usize, text: &str, hint: Option<String>) -> CheckError {
    CheckError::malformed(index, hint.map_or_else(|| text.to_owned(), |hint| format!("{text}; {hint}")))
}
