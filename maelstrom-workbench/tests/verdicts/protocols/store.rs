//! A durable `lin-kv` store on one node, without timers.

use std::collections::BTreeMap;

use maelstrom::{Context, Error, Result};
use maelstrom_workbench::{Simulation, workload::LinKv};

use crate::verdicts::{
    coverage::using,
    evidence,
    limits::Limits,
    protocol::{Clients, Facts, Planted, Protocol, Role, Tolerated},
};

pub(super) const PLANTED: &[Planted] = &[
    Planted { mistake: "a store forgets all at a restart", draw: |_| protocol(Mistake::Forgets) },
    Planted { mistake: "a store's next version reads another key", draw: |_| protocol(Mistake::Renames) },
    Planted { mistake: "a store refuses everything", draw: |_| protocol(Mistake::Refuses) },
];

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(super) enum Mistake {
    Forgets,
    Renames,
    Refuses,
}

#[derive(Debug, Hash)]
pub(super) struct Store {
    mistake: Option<Mistake>,
    values: BTreeMap<u64, u64>,
}

#[maelstrom::node]
impl Store {
    #[init]
    fn new(ctx: &Context<Self>, mistake: Option<Mistake>) -> Result<Self> {
        let key = if mistake == Some(Mistake::Renames) { "entries" } else { "values" };
        Ok(Self { mistake, values: ctx.storage().get(key)?.unwrap_or_default() })
    }

    #[rpc(reply(value))]
    pub(super) fn read(&self, key: u64) -> Result<u64> {
        self.check_available()?;
        self.values.get(&key).copied().ok_or_else(|| Error::key_does_not_exist("nothing was written"))
    }

    #[rpc]
    pub(super) fn write(&mut self, ctx: &Context<Self>, key: u64, value: u64) -> Result<()> {
        self.check_available()?;
        self.values.insert(key, value);

        if self.mistake == Some(Mistake::Forgets) {
            return Ok(());
        }
        ctx.storage().put("values", &self.values)
    }

    #[rpc]
    pub(super) fn cas(&mut self, ctx: &Context<Self>, key: u64, from: u64, to: u64) -> Result<()> {
        if self.read(key)? != from {
            return Err(Error::precondition_failed("it has another value"));
        }
        self.write(ctx, key, to)
    }

    fn check_available(&self) -> Result<()> {
        if self.mistake == Some(Mistake::Refuses) {
            return Err(Error::temporarily_unavailable("come back later"));
        }
        Ok(())
    }
}

fn protocol(mistake: Mistake) -> Protocol {
    let (shown_by, shown_within): (&[&str], _) = match mistake {
        Mistake::Forgets => (&["kill", "upgrade"], Limits::new(2, &["kill"])),
        Mistake::Renames => (&["upgrade"], Limits::new(2, &["upgrade"])),
        Mistake::Refuses => (&[], Limits::new(1, &[])),
    };

    let facts = Facts {
        tolerates: Tolerated::all(&[&["kill", "pause", "clock", "upgrade", "downgrade"]]),
        // So that some `cas` succeeds.
        rates: &[30, 150],
        shown_by,
        shown_within: Some(shown_within),
        is_hollow: mistake == Mistake::Refuses,
        is_evident: evidence::has_lost_key,
        ..Facts::new(Role { versions: 2, ..Role::new("n", 1) }, Clients::Workload)
    };

    Protocol::new(facts, |is_wrong| {
        let of_second = is_wrong.then_some(mistake);
        let of_first = of_second.filter(|mistake| *mistake != Mistake::Renames);

        using!(
            Simulation::<Store>::new(LinKv)
                .config(move |_| of_first)
                .upgrade_with::<Store, Store>(move |_| of_second)
        )
    })
}
