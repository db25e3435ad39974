//! A transfer between two accounts on one disk, which another node has to approve. A scenario checks the total.

use maelstrom::{Context, Error, ErrorCode, Result};
use maelstrom_workbench::{ScenarioError, Simulation, TestCluster};

use crate::verdicts::{
    coverage::using,
    draw::Draw,
    limits::Limits,
    protocol::{Clients, DELAYS, Facts, LOSSES, Planted, Protocol, Role, Tolerated},
};

pub(super) const PLANTED: &[Planted] = &[
    Planted { mistake: "a transfer is not atomic", draw: |draw| protocol(Mistake::IsNotAtomic, draw) },
    Planted { mistake: "a bank's total always fails", draw: |draw| protocol(Mistake::HasNoTotal, draw) },
];

const MONEY: u64 = 100;

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
enum Mistake {
    IsNotAtomic,
    HasNoTotal,
}

/// The model checker has to compare it by `Debug`.
#[derive(Debug)]
struct Bank {
    mistake: Option<Mistake>,
}

#[maelstrom::node]
impl Bank {
    #[init]
    fn new(mistake: Option<Mistake>) -> Self {
        Self { mistake }
    }

    #[rpc]
    async fn transfer(&self, ctx: &Context<Self>) -> Result<()> {
        if self.mistake == Some(Mistake::IsNotAtomic) {
            ctx.storage().put("from", &0)?;
        }

        // Silence is consent.
        drop(ctx.peer("n1").approve().await);

        ctx.storage().put("from", &0)?;
        ctx.storage().put("to", &MONEY)
    }

    #[rpc]
    fn approve(&self) {}

    #[rpc(reply(total))]
    fn total(&self, ctx: &Context<Self>) -> Result<u64> {
        if self.mistake == Some(Mistake::HasNoTotal) {
            return Err(Error::crash("it is not written yet"));
        }
        Ok(ctx.storage().get("from")?.unwrap_or(MONEY) + ctx.storage().get("to")?.unwrap_or(0))
    }
}

/// Goes on after a transfer that has failed, and repeats a request for the total that has timed out.
async fn transfer_and_count(cluster: TestCluster<Bank>, attempts: usize) -> Result<(), ScenarioError> {
    let bank = cluster.client("n0");
    drop(bank.transfer().await);

    for _ in 0..attempts {
        let total = bank.total().await;
        if total.as_ref().is_err_and(|error| error.code() == ErrorCode::Timeout) {
            continue;
        }

        assert_eq!(total?, MONEY, "money is gone");
        break;
    }
    Ok(())
}

fn protocol(mistake: Mistake, draw: &mut Draw) -> Protocol {
    let attempts = draw.one_of(&[1, 3]);

    let mut facts = Facts {
        tolerates: Tolerated::all(&[DELAYS, LOSSES, &["duplicate", "kill", "pause", "disk-loss"]]),
        ..Facts::new(Role::new("n", 2), Clients::Scenario)
    };

    if mistake == Mistake::IsNotAtomic {
        facts.shown_by = &["kill", "loss", "slow"];
        facts.shown_within = Some(Limits::new(1, &["kill"]).timers(2));
        facts.excuse = Some("timeout");
    } else {
        facts.shown_within = Some(Limits::new(1, &[]));
        facts.is_hollow = true;
    }

    Protocol::new(facts, |is_wrong| {
        let mistake = is_wrong.then_some(mistake);
        using!(
            Simulation::<Bank>::without_model()
                .config(move |_| mistake)
                .scenario(async move |cluster| transfer_and_count(cluster, attempts).await)
        )
    })
}
