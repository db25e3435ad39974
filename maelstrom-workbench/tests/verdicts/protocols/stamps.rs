//! Nodes that measure how long their messages take, and rely on a bound for that.

use std::time::Duration;

use maelstrom::Context;
use maelstrom_workbench::Simulation;

use crate::verdicts::{
    coverage::using,
    declared::LONGEST_HOP,
    draw::Draw,
    limits::Limits,
    protocol::{Clients, Facts, Planted, Protocol, Role, Tolerated},
    test::BOUNDED_LATENCY,
};

pub(super) const PLANTED: &[Planted] =
    &[Planted { mistake: "a bound on delays forgets holds", draw: protocol }];

const HOLD_INTERVAL: Duration = Duration::from_millis(15);

#[derive(Debug, Default, Hash)]
struct Stamps {
    longest_delay: Duration,
}

#[maelstrom::node]
impl Stamps {
    #[rpc]
    fn ping(&self, ctx: &Context<Self>) {
        ctx.peers(ctx.others()).stamp(ctx.unix_time());
    }

    #[message]
    fn stamp(&mut self, ctx: &Context<Self>, sent: Duration) {
        self.longest_delay = self.longest_delay.max(ctx.unix_time().saturating_sub(sent));
    }
}

fn protocol(draw: &mut Draw) -> Protocol {
    let mut facts = Facts {
        tolerates: Tolerated::all(&[&["partition", "loss"]]),
        needs_bounded_delays: true,
        shown_by: &["hold"],
        shown_within: Some(Limits::new(1, &[])),
        excuse: Some("time that passes"),
        ..Facts::new(Role::new("n", draw.one_of(&[2, 3])), Clients::Load)
    };
    facts.tolerates.push(Tolerated { longest_interval: HOLD_INTERVAL, ..Tolerated::any("hold") });

    Protocol::new(facts, |is_wrong| {
        let held = if is_wrong { Duration::ZERO } else { 2 * HOLD_INTERVAL };
        let bound = 2 * BOUNDED_LATENCY + LONGEST_HOP + held;

        using!(
            Simulation::<Stamps>::without_model()
                .load(|node, _| node.ping().into())
                .always("no message is late", move |nodes| nodes
                    .iter()
                    .all(|node| node.longest_delay <= bound))
        )
    })
}
