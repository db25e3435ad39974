//! Unique ids on tokio: a task fetches blocks of them from the first node, ahead of the requests.

use std::time::Duration;

use maelstrom::{Context, Error, Result};
use maelstrom_tokio::Remote;
use tokio::sync::{Mutex, mpsc};

const BLOCK: u64 = 10;

struct Ids {
    fresh: Mutex<mpsc::Receiver<u64>>,
}

#[maelstrom::node(tokio)]
impl Ids {
    #[init]
    fn new(ctx: &Context<Self>) -> Self {
        let (sender, receiver) = mpsc::channel(5);
        tokio::spawn(fetch_ids(Remote::new(ctx), sender));

        Self { fresh: Mutex::new(receiver) }
    }

    #[rpc(reply(id))]
    async fn generate(&self) -> Result<u64> {
        let next = async { self.fresh.lock().await.recv().await };
        let id = tokio::time::timeout(Duration::from_millis(500), next).await;

        id.ok().flatten().ok_or_else(|| Error::temporarily_unavailable("no id is left"))
    }

    #[rpc(reply(first))]
    fn next_block(&self, ctx: &Context<Self>) -> Result<u64> {
        let first = ctx.storage().get("next")?.unwrap_or(0);
        ctx.storage().put("next", &(first + BLOCK))?;
        Ok(first)
    }
}

async fn fetch_ids(node: Remote<Ids>, fresh: mpsc::Sender<u64>) -> Result<()> {
    loop {
        let Ok(first) = node.call(|ctx| ctx.peer("n0").next_block()).await else {
            tokio::time::sleep(Duration::from_millis(50)).await;
            continue;
        };

        for id in first..first + BLOCK {
            fresh.send(id).await.map_err(Error::crash)?;
        }
    }
}

fn main() -> Result<()> {
    maelstrom_deterministic::run::<Ids>()
}

#[cfg(test)]
mod tests {
    use maelstrom_deterministic::ClocksAndEntropy;
    use maelstrom_workbench::{Simulation, nemesis::Nemesis, workload::UniqueIds};

    use super::Ids;

    #[test]
    fn ids_are_unique() {
        Simulation::<Ids>::new(UniqueIds)
            .intercept(ClocksAndEntropy)
            .nemeses([Nemesis::partitions(), Nemesis::kills()])
            .check_determinism()
            .find(20)
            .assert_valid();
    }
}
