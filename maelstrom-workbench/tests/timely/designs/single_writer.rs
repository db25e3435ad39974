//! A counter is read and written back without a lock. That is safe with one client, whose calls don't time out.

use maelstrom::{Context, Result};
use maelstrom_workbench::Simulation;

use crate::timely::{protocol::Test, setting::Setting};

#[derive(Debug, Default, Hash)]
struct Dispenser;

#[maelstrom::node]
impl Dispenser {
    #[rpc(reply(ticket))]
    async fn take(ctx: &Context<Self>) -> Result<u64> {
        let ticket = ctx.lin_kv().read_or("next", 0_u64).await?;
        ctx.lin_kv().write("next", ticket + 1).await?;
        Ok(ticket)
    }
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
struct Tickets {
    next: u64,
}

#[maelstrom::node]
impl Tickets {
    #[rpc(reply(ticket))]
    fn take(&mut self) -> u64 {
        self.next += 1;
        self.next - 1
    }
}

pub(super) fn test(setting: &Setting) -> Box<dyn Test> {
    let test = Simulation::<Dispenser>::model::<Tickets>().nodes(setting.nodes - 1).concurrency(1);
    setting.without_rival_scenario().complete(test, |dispenser, _| dispenser.take())
}
