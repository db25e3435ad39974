//! A set in memory. An element is acknowledged when all nodes have it, and a node that restarts gets it back from the others.
//! So it is right only as long as faults spare a node, wait for the recovery, and delay no message for long.

use std::{cell::RefCell, collections::BTreeSet, time::Duration};

use maelstrom::{Context, Result};
use maelstrom_workbench::{Simulation, nemesis::Targets, workload::GSet};

use crate::verdicts::{
    coverage::using,
    draw::Draw,
    evidence,
    limits::Limits,
    protocol::{Clients, Facts, Planted, Protocol, Role, Tolerated},
};

pub(super) const PLANTED: &[Planted] =
    &[Planted { mistake: "a set in memory answers early", draw: protocol }];

/// Longer than a period of the gossip and the longest delay together.
const RECOVERY: Duration = Duration::from_millis(350);
const LONGEST_HOLD_INTERVAL: Duration = Duration::from_millis(15);

#[derive(Debug)]
struct MemorySet {
    answers_early: bool,
    elements: RefCell<BTreeSet<u64>>,
}

#[maelstrom::node]
impl MemorySet {
    #[init]
    fn new(answers_early: bool) -> Self {
        Self { answers_early, elements: RefCell::default() }
    }

    #[rpc]
    async fn add(&self, ctx: &Context<Self>, element: u64) -> Result<()> {
        self.keep(element);

        if !self.answers_early {
            ctx.peers(ctx.others()).keep(element).all().await?;
        }
        Ok(())
    }

    #[rpc]
    fn keep(&self, element: u64) {
        self.elements.borrow_mut().insert(element);
    }

    #[every(250ms)]
    fn spread(&self, ctx: &Context<Self>) {
        ctx.peers(ctx.others()).merge(self.read());
    }

    #[message]
    fn merge(&self, elements: BTreeSet<u64>) {
        self.elements.borrow_mut().extend(elements);
    }

    #[rpc(reply(value))]
    fn read(&self) -> BTreeSet<u64> {
        self.elements.borrow().clone()
    }
}

fn protocol(draw: &mut Draw) -> Protocol {
    let restart = |kind| Tolerated {
        targets: &[Targets::One, Targets::One, Targets::Minority],
        least_recovery: RECOVERY,
        ..Tolerated::any(kind)
    };
    let holds = Tolerated { longest_interval: LONGEST_HOLD_INTERVAL, ..Tolerated::any("hold") };

    let facts = Facts {
        tolerates: vec![restart("kill"), restart("disk-loss"), holds, Tolerated::any("duplicate")],
        faults_in_a_trace: 1,
        needs_bounded_delays: true,
        shown_by: &["kill", "disk-loss"],
        shown_within: Some(Limits::new(1, &["kill"])),
        is_evident: evidence::has_lost_element,
        ..Facts::new(Role::new("n", draw.one_of(&[2, 2, 3])), Clients::Workload)
    };

    Protocol::new(facts, |is_wrong| {
        using!(Simulation::<MemorySet>::new(GSet).config(move |_| is_wrong).fingerprint(MemorySet::read))
    })
}
