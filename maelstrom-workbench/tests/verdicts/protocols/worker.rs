//! A worker that keeps up with its test's rate, but has a backlog in the varied runs of a search.

use maelstrom_workbench::Simulation;

use crate::verdicts::{
    coverage::using,
    draw::Draw,
    limits::Limits,
    protocol::{Clients, Facts, Planted, Protocol, Role},
};

pub(super) const PLANTED: &[Planted] = &[Planted { mistake: "a worker jams with two jobs", draw: protocol }];

/// The number of jobs done in each tick, which amounts to 50 jobs a second.
const JOBS_PER_TICK: u64 = 5;
/// Long enough that a search can pack the same jobs into less time than they take.
const SECONDS: u64 = 6;

#[derive(Debug, Hash)]
struct Worker {
    is_wrong: bool,
    is_jammed: bool,
    jobs: u64,
}

#[maelstrom::node]
impl Worker {
    #[init]
    fn new(is_wrong: bool) -> Self {
        Self { is_wrong, is_jammed: false, jobs: 0 }
    }

    #[rpc]
    fn submit(&mut self) {
        self.jobs += 1;
        self.is_jammed |= self.is_wrong && self.jobs > 1;
    }

    #[every(100ms)]
    fn work(&mut self) {
        if !self.is_jammed {
            self.jobs = self.jobs.saturating_sub(JOBS_PER_TICK);
        }
    }
}

fn protocol(_: &mut Draw) -> Protocol {
    let facts = Facts {
        rates: &[25, 35],
        seconds: SECONDS,
        shown_within: Some(Limits::new(2, &[])),
        ..Facts::new(Role::new("n", 1), Clients::Load)
    };

    Protocol::new(facts, |is_wrong| {
        using!(
            Simulation::<Worker>::without_model()
                .config(move |_| is_wrong)
                .load(|node, _| node.submit().into())
                .eventually("all jobs are done", |nodes| nodes.iter().all(|node| node.jobs == 0))
        )
    })
}
