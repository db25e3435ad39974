//! What a search covered: exhaustively, by samples, or not at all.

use std::fmt;

use super::{Address, Exploration, StateSpace, doubt::Doubt};
use crate::checker::format::count;

/// The services that choose among several legal answers.
const CHOOSING_SERVICES: [&str; 2] = ["seq-kv", "lww-kv"];

#[derive(Clone, Debug, Default)]
pub(super) struct Coverage {
    exhaustive: Vec<String>,
    sampled: Vec<String>,
    not_checked: Vec<String>,
}

impl Coverage {
    pub(super) fn of(space: &StateSpace, result: &Exploration) -> Self {
        let mut coverage = Self::default();
        let bounds = space.setup.bounds;

        let mut searched = vec!["the order of message deliveries".to_owned()];
        let mut excluded = Vec::new();
        for (bound, noun) in [
            (bounds.timers, "timer"),
            (bounds.kills, "kill"),
            (bounds.losses, "lost message"),
            (bounds.duplicates, "duplicated message"),
        ] {
            match bound {
                0 => excluded.push(format!("{noun}s")),
                _ => searched.push(format!("up to {}", count(usize::from(bound), noun))),
            }
        }

        if result.is_complete && !result.doubt.as_ref().is_some_and(Doubt::is_about_merging) {
            coverage.exhaustive = searched;
        } else {
            coverage.sampled = searched;
        }
        coverage.add_samples(space, result);

        let recoveries = &space.recoveries;
        if recoveries.cut_short > 0 {
            coverage.not_checked.push(format!(
                "late failures in {} of {} recoveries, which were cut short (allow more `time`)",
                recoveries.cut_short, recoveries.all
            ));
        }
        if !excluded.is_empty() {
            coverage.not_checked.push(format!("{} (bound 0)", excluded.join(", ")));
        }
        coverage.not_checked.push("partitions, pauses and clock jumps as such".to_owned());
        coverage
    }

    fn add_samples(&mut self, space: &StateSpace, result: &Exploration) {
        if let Some(samples) = result.samples {
            let operations = count(space.setup.bounds.operations, "operation");
            self.sampled.push(format!("{} of up to {operations}", count(samples.begun, "client script")));
        }

        for service in CHOOSING_SERVICES {
            let mut requests = space.messages.iter().filter(|message| message.dest == Address::Services);
            if requests.any(|request| request.label().dest == service) {
                self.sampled.push(format!("one answer per {service} request"));
            }
        }

        self.sampled.push("one outcome of any ctx.rng() call".to_owned());
        if space.has_end_checks() {
            self.sampled.push("one schedule per recovery".to_owned());
        }
    }
}

impl fmt::Display for Coverage {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let rows = [
            ("exhaustive", &self.exhaustive),
            ("sampled", &self.sampled),
            ("not checked", &self.not_checked),
        ];

        for (heading, items) in rows {
            let text = if items.is_empty() { "nothing".to_owned() } else { items.join("; ") };
            write!(f, "\n  {heading:<12} {text}")?;
        }
        Ok(())
    }
}
