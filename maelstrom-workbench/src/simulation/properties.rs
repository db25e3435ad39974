//! Properties of the states of all nodes, which are checked after each step of a node.

use std::{any::Any, time::Duration};

use crate::{
    Run,
    cluster::Problem,
    model_check::{Property, When},
    panics,
};

/// The properties of a test during a run.
pub(super) struct PropertyChecks<'p> {
    properties: Vec<(&'p Property, Status)>,
}

#[derive(Default)]
struct Status {
    holds: bool,
    /// The last step after which it no longer held.
    broken_by: Option<(Duration, String)>,
}

impl<'p> PropertyChecks<'p> {
    pub(super) fn new(properties: &'p [Property]) -> Self {
        Self { properties: properties.iter().map(|property| (property, Status::default())).collect() }
    }

    /// Checks the states after a step, which `step` describes. Returns a problem if one had to hold and does not.
    pub(super) fn check(
        &mut self,
        nodes: &[&dyn Any],
        now: Duration,
        step: &dyn Fn() -> String,
    ) -> Option<String> {
        for (property, status) in &mut self.properties {
            if property.when == When::Sometimes && status.holds {
                continue;
            }
            let holds = match panics::catch(|| (property.holds)(nodes)) {
                Ok(holds) => holds,
                Err((location, message)) => {
                    let name = &property.name;
                    return Some(format!("\"{name}\" panicked at {location}, after {}: {message}", step()));
                }
            };
            if property.when == When::Always && !holds {
                return Some(format!(
                    "\"{}\" always has to hold, but does not since {}",
                    property.name,
                    step()
                ));
            }
            if status.holds && !holds {
                status.broken_by = Some((now, step()));
            }
            status.holds = holds;
        }
        None
    }

    /// Adds to a run what its end shows.
    pub(super) fn conclude(&self, run: &mut Run) {
        let is_complete = run.problems.is_empty();
        for (Property { when, name, .. }, Status { holds, broken_by }) in &self.properties {
            match when {
                When::Sometimes if *holds => run.reached.push(name.to_string()),
                When::Eventually if !holds && is_complete => {
                    let since = match broken_by {
                        Some((time, step)) => format!("since {:.3} s, after {step}", time.as_secs_f64()),
                        None => "and never did".to_owned(),
                    };
                    let text = format!("\"{name}\" eventually has to hold, but does not at the end, {since}");
                    run.problems.push(Problem { time: run.duration, text });
                }
                _ => {}
            }
        }
    }
}
