//! The first node that is alive leads. A node takes over when it has heard no earlier one for some time.

use std::time::Duration;

use maelstrom::Context;
use maelstrom_workbench::Simulation;

use crate::verdicts::{
    coverage::using,
    draw::Draw,
    limits::Limits,
    protocol::{Clients, Facts, LOSSES, Planted, Protocol, Role, Tolerated},
};

pub(super) const PLANTED: &[Planted] =
    &[Planted { mistake: "nobody follows a leader that leaves", draw: protocol }];

const TICK: Duration = Duration::from_millis(200);
const ELECTION_TIMEOUT_TICKS: u8 = 3;

#[derive(Debug, Hash)]
struct Candidate {
    is_leader: bool,
    silent_ticks: u8,
}

#[maelstrom::node]
impl Candidate {
    /// The wrong node has no timer, so no step follows the last operation.
    #[init]
    fn new(ctx: &Context<Self>, takes_over: bool) -> Self {
        if takes_over {
            ctx.after(TICK, CandidateEvent::Tick);
        }
        Self { is_leader: ctx.id() == &ctx.node_ids()[0], silent_ticks: 0 }
    }

    #[event]
    fn tick(&mut self, ctx: &Context<Self>) {
        self.silent_ticks = (self.silent_ticks + 1).min(ELECTION_TIMEOUT_TICKS);
        self.is_leader |= self.silent_ticks == ELECTION_TIMEOUT_TICKS;

        if self.is_leader {
            ctx.peers(ctx.others().filter(|other| *other > ctx.id())).beat();
        }
        ctx.after(TICK, CandidateEvent::Tick);
    }

    #[message]
    fn beat(&mut self) {
        self.is_leader = false;
        self.silent_ticks = 0;
    }

    #[rpc]
    fn ping(&self) {}
}

fn protocol(_: &mut Draw) -> Protocol {
    let facts = Facts {
        tolerates: Tolerated::all(&[LOSSES, &["hold", "reorder", "duplicate", "kill", "pause", "leave"]]),
        shown_by: &["leave"],
        shown_within: Some(Limits::new(1, &["leave"])),
        ..Facts::new(Role::new("n", 3), Clients::Load)
    };

    Protocol::new(facts, |is_wrong| {
        using!(
            Simulation::<Candidate>::without_model()
                .config(move |_| !is_wrong)
                .load(|node, _| node.ping().into())
                .eventually_across("one node leads", |nodes| {
                    nodes.of::<Candidate>().iter().filter(|node| node.is_leader).count() == 1
                })
        )
    })
}
