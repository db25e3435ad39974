//! Counts requests in an `async` handler with a `Handle`. The mistake is only in a local of a handler that waits.

use std::time::Duration;

use maelstrom::{Context, Handle};
use maelstrom_workbench::{Simulation, with_values};

use crate::verdicts::{
    coverage::using,
    draw::Draw,
    limits::Limits,
    protocol::{Clients, Facts, Planted, Protocol, Role, Tolerated},
};

pub(super) const PLANTED: &[Planted] =
    &[Planted { mistake: "a count is read before an await", draw: protocol }];

/// Long enough for the requests of a light load to overlap.
const DELAY: Duration = Duration::from_millis(400);

#[derive(Clone, Debug, Hash)]
struct Tally {
    is_wrong: bool,
    /// Whether its own invariant checks it, in place of a property.
    checks_itself: bool,
    counted: u64,
    served: u64,
}

#[maelstrom::node]
impl Tally {
    #[init]
    fn new((is_wrong, checks_itself): (bool, bool)) -> Self {
        Self { is_wrong, checks_itself, counted: 0, served: 0 }
    }

    #[invariant]
    fn counts_what_it_serves(&self, before: &Self) -> bool {
        let has_counted = self.counted + before.served == before.counted + self.served;
        !self.checks_itself || with_values(has_counted, (before, self))
    }

    #[rpc]
    fn count(&mut self, ctx: &Context<Self>) {
        ctx.after(Duration::ZERO, TallyEvent::Record);
    }

    #[event]
    async fn record(node: &Handle<Self>, ctx: &Context<Self>) {
        let before = node.with(|tally| tally.counted);
        ctx.sleep(DELAY).await;

        node.with(|tally| {
            tally.counted = 1 + if tally.is_wrong { before } else { tally.counted };
            tally.served += 1;
        });
    }
}

fn protocol(draw: &mut Draw) -> Protocol {
    let facts = Facts {
        tolerates: Tolerated::all(&[&["kill", "pause", "clock", "time-jump"]]),
        shown_within: Some(Limits::new(2, &[]).timers(2)),
        ..Facts::new(Role::new("n", draw.one_of(&[1, 2])), Clients::Load)
    };

    let checks_itself = draw.one_of(&[false, true]);

    Protocol::new(facts, |is_wrong| {
        using!(
            Simulation::<Tally>::without_model()
                .config(move |_| (is_wrong, checks_itself))
                .load(|node, _| node.count().into())
                .always("no count is lost", |nodes| nodes.iter().all(|node| node.checks_itself
                    || with_values(node.counted == node.served, (node.counted, node.served))))
        )
    })
}
