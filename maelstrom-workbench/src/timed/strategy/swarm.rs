//! Swarm testing: A. Groce et al., "Swarm Testing", 2012.

use super::{Conditions, Named, Strategy, Test};
use crate::{base::random::Stream, harness::nemesis::Nemesis};

pub(crate) const SWARM: &Named = &Named { name: "swarm", lack: |_| None, draw: |_| Box::new(Swarm) };

/// Draws the faults and the load of each run. Some bugs need several faults at once, others many operations at once, and
/// others a cluster that makes progress. No single mix finds all.
struct Swarm;

impl Strategy for Swarm {
    fn conditions(&self, test: &Test, random: &mut Stream) -> Conditions {
        let all = test.tolerance.faults().iter().copied();

        // Some bugs need several faults at once, but one fault can also hide what another causes.
        let faults: Vec<Nemesis> = match random.below(4) {
            0 => test.given.nemeses.clone(),
            1 => all.filter(|_| random.coin()).collect(),
            _ => all.collect(),
        };

        let interval = test.scaled_ms(random.one_of(&[30, 150, 600, 2_500]));
        let mut conditions = Conditions { nemeses: Vec::new(), steering: None, ..test.given };
        for fault in faults {
            conditions.set(fault.interval_at_most(interval));
        }

        if test.has_free_load() {
            conditions.vary_load(&test.tolerance, random);
        }
        conditions
    }
}
