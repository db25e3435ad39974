//! Nodes that migrate their storage when they are upgraded. All have migrated only after the test's upgrades.

use maelstrom::{Context, Result};
use maelstrom_workbench::Simulation;

use crate::verdicts::{
    coverage::using,
    draw::Draw,
    protocol::{Clients, Facts, Planted, Protocol, Role, Tolerated},
};

pub(super) const PLANTED: &[Planted] = &[Planted { mistake: "an upgrade converts nothing", draw: protocol }];

#[derive(Debug)]
struct Converter {
    is_converted: bool,
}

#[maelstrom::node]
impl Converter {
    #[init]
    fn new(ctx: &Context<Self>, converts: bool) -> Result<Self> {
        if converts {
            ctx.storage().put("format", &2)?;
        }
        Ok(Self { is_converted: ctx.storage().contains("format") })
    }

    #[rpc]
    fn ping(&self) {}
}

fn protocol(draw: &mut Draw) -> Protocol {
    let facts = Facts {
        tolerates: Tolerated::all(&[&["upgrade", "pause", "clock"]]),
        ..Facts::new(Role { versions: 2, ..Role::new("n", draw.one_of(&[1, 2])) }, Clients::WholeLoad)
    };

    Protocol::new(facts, |is_wrong| {
        using!(
            Simulation::<Converter>::without_model()
                .config(|_| false)
                .upgrade_with::<Converter, Converter>(move |_| !is_wrong)
                .load(|node, _| node.ping().into())
                .eventually("all are converted", |nodes| nodes.iter().all(|node| node.is_converted))
        )
    })
}
