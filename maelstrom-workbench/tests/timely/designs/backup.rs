//! A primary drops a backup that does not reply in time. A backup sleeps before it replies.

use std::time::Duration;

use maelstrom::{Context, Handle, Result};
use maelstrom_workbench::Simulation;

use crate::timely::{protocol::Test, setting::Setting};

#[derive(Clone, Copy, Debug, Hash)]
struct Times {
    sleep: Duration,
    timeout: Duration,
}

#[derive(Debug, Hash)]
struct Replica {
    times: Times,
    has_dropped_backup: bool,
}

#[maelstrom::node]
impl Replica {
    #[init]
    fn new(times: Times) -> Self {
        Self { times, has_dropped_backup: false }
    }

    #[rpc]
    async fn write(node: &Handle<Self>, ctx: &Context<Self>) -> Result<()> {
        let timeout = node.with(|replica| replica.times.timeout);
        let copies = ctx.peers(ctx.nodes_of("n")).copy().timeout(timeout).all().await;

        node.with(|replica| replica.has_dropped_backup |= copies.is_err());
        Ok(())
    }

    #[rpc]
    async fn copy(node: &Handle<Self>, ctx: &Context<Self>) -> Result<()> {
        let sleep = node.with(|replica| replica.times.sleep);
        ctx.sleep(sleep).await;
        Ok(())
    }
}

pub(super) fn test(setting: &Setting) -> Box<dyn Test> {
    let timeout = 2 * setting.max_transit() + setting.period + setting.margin;
    let times = Times { sleep: setting.period, timeout };

    let test = Simulation::<Replica>::without_model()
        .nodes(setting.nodes)
        .config(move |_| times)
        .always("each backup is kept", |nodes| nodes.iter().all(|node| !node.has_dropped_backup));

    setting.complete(test, |replica, _| replica.write())
}
