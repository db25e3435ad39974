//! A log of transactions in the service `lin-kv`, whose nodes are upgraded to another type.

use std::time::Duration;

use maelstrom::{Context, Error, Result};
use maelstrom_workbench::{Simulation, workload::TxnListAppend};
use serde_json::{Value, json};

use crate::verdicts::{
    coverage::using,
    draw::Draw,
    limits::Limits,
    protocol::{Clients, DELAYS, Facts, Planted, Protocol, Role, Tolerated},
};

pub(super) const PLANTED: &[Planted] = &[
    Planted { mistake: "a new version never starts", draw: |draw| protocol(Mistake::NeverStarts, draw) },
    Planted { mistake: "a new version serves nothing", draw: |draw| protocol(Mistake::ServesNothing, draw) },
];

/// A function, a key and a value.
type Step = (String, u64, Value);

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
enum Mistake {
    NeverStarts,
    ServesNothing,
}

#[derive(Debug, Default, Hash)]
struct Old;

#[derive(Debug, Hash)]
struct New {
    mistake: Option<Mistake>,
}

#[maelstrom::node]
impl Old {
    #[rpc(reply(txn))]
    async fn txn(&self, ctx: &Context<Self>, txn: Vec<Step>) -> Result<Vec<Step>> {
        perform(ctx, txn).await
    }
}

#[maelstrom::node]
impl New {
    #[init]
    async fn new(ctx: &Context<Self>, mistake: Option<Mistake>) -> Self {
        // Nobody writes this key.
        while mistake == Some(Mistake::NeverStarts) && ctx.lin_kv().read::<u64>("schema").await.is_err() {
            ctx.sleep(Duration::from_secs(4)).await;
        }
        Self { mistake }
    }

    #[rpc(reply(txn))]
    async fn txn(&self, ctx: &Context<Self>, txn: Vec<Step>) -> Result<Vec<Step>> {
        if self.mistake == Some(Mistake::ServesNothing) {
            return Err(Error::crash("it is not written yet"));
        }
        perform(ctx, txn).await
    }
}

/// Performs a transaction on one value, which has every append so far.
async fn perform<N: maelstrom::Node>(ctx: &Context<N>, mut txn: Vec<Step>) -> Result<Vec<Step>> {
    let before: Vec<(u64, Value)> = ctx.lin_kv().read_or("appends", Vec::new()).await?;
    let mut appends = before.clone();

    for (f, key, value) in &mut txn {
        if f == "append" {
            appends.push((*key, value.clone()));
        } else {
            let list: Vec<_> =
                appends.iter().filter(|(other, _)| other == key).map(|(_, value)| value).collect();
            *value = json!(list);
        }
    }

    if appends != before {
        ctx.lin_kv().cas_or_create("appends", before, appends).await.map_err(|error| {
            if error.is_definite() { Error::txn_conflict("another was first") } else { error }
        })?;
    }
    Ok(txn)
}

fn protocol(mistake: Mistake, draw: &mut Draw) -> Protocol {
    let nodes = Role { versions: 2, ..Role::new("n", draw.one_of(&[1, 2])) };
    let models = draw.one_of(&["strict-serializable", "read-committed"]);

    let facts = Facts {
        tolerates: Tolerated::all(&[DELAYS, &["loss", "kill", "pause", "disk-loss", "upgrade", "downgrade"]]),
        shown_by: &["upgrade"],
        shown_within: Some(Limits::new(1, &["upgrade"])),
        is_hollow: true,
        ..Facts::new(nodes, Clients::Workload)
    };

    Protocol::new(facts, |is_wrong| {
        let mistake = is_wrong.then_some(mistake);
        using!(
            Simulation::<Old>::new(TxnListAppend::default())
                .upgrade_with::<Old, New>(move |_| mistake)
                .consistency_models(models)
        )
    })
}
