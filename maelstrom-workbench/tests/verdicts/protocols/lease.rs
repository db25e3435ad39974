//! A lease that its holder renews with jitter. A timer causes the failure, perhaps after the last operation.

use std::time::Duration;

use maelstrom::{Context, Timer};
use maelstrom_workbench::Simulation;

use crate::verdicts::{
    coverage::using,
    draw::Draw,
    limits::Limits,
    protocol::{Clients, Facts, Planted, Protocol, Role, Tolerated},
};

pub(super) const PLANTED: &[Planted] = &[Planted { mistake: "a lease forgets the jitter", draw: protocol }];

#[derive(Debug)]
struct Holder {
    lease: Duration,
    expiry: Timer,
    has_lapsed: bool,
}

#[maelstrom::node]
impl Holder {
    #[init]
    fn new(ctx: &Context<Self>, lease: Duration) -> Self {
        Self { lease, expiry: ctx.after(lease, HolderEvent::Expire), has_lapsed: false }
    }

    #[every(200ms, jitter = 100ms)]
    fn renew(&self) {
        self.expiry.reset(self.lease);
    }

    #[event]
    fn expire(&mut self) {
        self.has_lapsed = true;
    }

    #[rpc]
    fn ping(&self) {}
}

fn protocol(draw: &mut Draw) -> Protocol {
    let too_short = draw.millis(&[260, 290]);

    let facts = Facts {
        tolerates: Tolerated::all(&[&["kill", "clock", "disk-loss"]]),
        shown_within: Some(Limits::new(1, &[]).timers(2).outcomes(2)),
        excuse: Some("jitter"),
        ..Facts::new(Role::new("n", draw.one_of(&[1, 2])), Clients::Load)
    };

    Protocol::new(facts, |is_wrong| {
        let lease = if is_wrong { too_short } else { Duration::from_millis(310) };
        using!(
            Simulation::<Holder>::without_model()
                .config(move |_| lease)
                .fingerprint(|holder| holder.has_lapsed)
                .load(|node, _| node.ping().into())
                .always("no lease lapses", |nodes| nodes.iter().all(|node| !node.has_lapsed))
        )
    })
}
