//! Seats that the first node sells, and keeps on its disk. Other nodes pass requests on to it.

use std::{cell::RefCell, collections::BTreeSet, time::Duration};

use maelstrom::{Context, Error, Result};
use maelstrom_workbench::{ScenarioError, Simulation, TestCluster};

use crate::verdicts::{
    coverage::using,
    draw::Draw,
    limits::Limits,
    protocol::{Clients, DELAYS, Facts, LOSSES, Planted, Protocol, Role, Tolerated},
};

pub(super) const PLANTED: &[Planted] = &[
    Planted { mistake: "a seat is sold twice", draw: sold_twice },
    Planted { mistake: "a seat is sold twice, in the first of two loads", draw: sold_twice_in_first_load },
    Planted { mistake: "a seat is sold twice, in a scenario", draw: sold_twice_in_scenario },
    Planted { mistake: "a seat is released by a copy of a request", draw: released_by_copy },
    Planted { mistake: "no seat is ever sold", draw: never_sold },
];

/// No load asks for it.
const SEAT_OF_SCENARIO: u64 = 9;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Mistake {
    SellsTwice,
    Toggles,
    SellsNothing,
}

#[derive(Debug)]
struct Seats {
    mistake: Option<Mistake>,
    sold: RefCell<BTreeSet<u64>>,
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
struct Model {
    sold: BTreeSet<u64>,
}

#[maelstrom::node]
impl Seats {
    #[init]
    fn new(ctx: &Context<Self>, mistake: Option<Mistake>) -> Result<Self> {
        Ok(Self { mistake, sold: RefCell::new(ctx.storage().get("sold")?.unwrap_or_default()) })
    }

    /// Sells a seat that is free.
    #[rpc]
    async fn buy(&self, ctx: &Context<Self>, seat: u64) -> Result<()> {
        if ctx.id() != "n0" {
            return ctx.peer("n0").buy(seat).await;
        }
        if self.sold.borrow().contains(&seat) && self.mistake != Some(Mistake::SellsTwice) {
            return Err(Error::key_already_exists("the seat is taken"));
        }
        self.set(ctx, seat, self.mistake != Some(Mistake::SellsNothing))
    }

    /// Marks a seat as sold, whether or not it is. So a copy of this request does no harm.
    #[rpc]
    async fn block(&self, ctx: &Context<Self>, seat: u64) -> Result<()> {
        if ctx.id() != "n0" {
            return ctx.peer("n0").block(seat).await;
        }

        let is_copy = self.sold.borrow().contains(&seat) && ctx.node_ids().contains(ctx.sender());
        self.set(ctx, seat, !(is_copy && self.mistake == Some(Mistake::Toggles)))
    }

    #[message]
    fn release(&self, ctx: &Context<Self>, seat: u64) -> Result<()> {
        self.set(ctx, seat, false)
    }

    #[rpc(reply(is_sold))]
    async fn ask(&self, ctx: &Context<Self>, seat: u64) -> Result<bool> {
        if ctx.id() != "n0" {
            return ctx.peer("n0").ask(seat).await;
        }
        Ok(self.sold.borrow().contains(&seat))
    }

    fn set(&self, ctx: &Context<Self>, seat: u64, is_sold: bool) -> Result<()> {
        let mut sold = self.sold.borrow_mut();

        if is_sold {
            sold.insert(seat);
        } else {
            sold.remove(&seat);
        }
        ctx.storage().put("sold", &*sold)
    }
}

#[maelstrom::node]
impl Model {
    #[rpc]
    fn buy(&mut self, seat: u64) -> Result<()> {
        if self.sold.insert(seat) { Ok(()) } else { Err(Error::key_already_exists("the seat is taken")) }
    }

    #[rpc]
    fn block(&mut self, seat: u64) {
        self.sold.insert(seat);
    }

    #[message]
    fn release(&mut self, seat: u64) {
        self.sold.remove(&seat);
    }

    #[rpc(reply(is_sold))]
    fn ask(&self, seat: u64) -> bool {
        self.sold.contains(&seat)
    }
}

fn sold_twice(draw: &mut Draw) -> Protocol {
    let has_scenario = draw.one_in(2);
    let clients = if has_scenario { Clients::LoadAndScenario } else { Clients::Load };

    Protocol::new(facts_of_selling_twice(clients, draw), |is_wrong| {
        let simulation = with_model(is_wrong.then_some(Mistake::SellsTwice));
        let simulation = using!(simulation.load(|node, random| match random.below(2) {
            0 => node.buy(random.below(2)).into(),
            _ => node.ask(random.below(2)).into(),
        }));

        if has_scenario { using!(simulation.scenario(buy_and_release)) } else { simulation }
    })
}

fn sold_twice_in_first_load(draw: &mut Draw) -> Protocol {
    Protocol::new(facts_of_selling_twice(Clients::Load, draw), |is_wrong| {
        let simulation = with_model(is_wrong.then_some(Mistake::SellsTwice));
        using!(
            simulation
                .load(|node, _| node.buy(0).timeout(Duration::from_millis(120)).into())
                .load(|node, _| node.ask(0).into())
        )
    })
}

/// Without a load, the model check of the right one is small enough to reach the end of the scenario.
fn sold_twice_in_scenario(draw: &mut Draw) -> Protocol {
    Protocol::new(facts_of_selling_twice(Clients::Scenario, draw), |is_wrong| {
        let simulation = with_model(is_wrong.then_some(Mistake::SellsTwice));
        using!(simulation.scenario(async |cluster| {
            drop(cluster.client("n0").buy(SEAT_OF_SCENARIO).await);
            buy_and_release(cluster).await
        }))
    })
}

fn released_by_copy(_: &mut Draw) -> Protocol {
    let facts = Facts {
        tolerates: Tolerated::all(&[DELAYS, LOSSES, &["duplicate", "kill", "pause"]]),
        shown_by: &["duplicate"],
        shown_within: Some(Limits::new(2, &["duplicate"])),
        ..Facts::new(Role::new("n", 2), Clients::Load)
    };

    Protocol::new(facts, |is_wrong| {
        let simulation = with_model(is_wrong.then_some(Mistake::Toggles));
        using!(simulation.load(|node, random| match random.below(2) {
            0 => node.block(random.below(2)).into(),
            _ => node.ask(random.below(2)).into(),
        }))
    })
}

fn never_sold(draw: &mut Draw) -> Protocol {
    let facts = Facts {
        tolerates: Tolerated::all(&[DELAYS, &["clock"]]),
        // So that the load certainly has a `buy`.
        rates: &[20],
        ..Facts::new(Role::new("n", draw.one_of(&[2, 3])), Clients::WholeLoad)
    };

    Protocol::new(facts, |is_wrong| {
        let mistake = is_wrong.then_some(Mistake::SellsNothing);
        using!(
            Simulation::<Seats>::without_model()
                .config(move |_| mistake)
                .load(|node, random| match random.below(2) {
                    0 => node.buy(random.below(200)).into(),
                    _ => node.ask(random.below(200)).into(),
                })
                .eventually("a seat is sold", |nodes| nodes
                    .iter()
                    .any(|node| !node.sold.borrow().is_empty()))
        )
    })
}

fn facts_of_selling_twice(clients: Clients, draw: &mut Draw) -> Facts {
    Facts {
        tolerates: Tolerated::all(&[DELAYS, LOSSES, &["kill", "pause", "clock"]]),
        shown_within: Some(Limits::new(2, &[])),
        ..Facts::new(Role::new("n", draw.one_of(&[1, 2])), clients)
    }
}

fn with_model(mistake: Option<Mistake>) -> Simulation<Seats> {
    using!(
        Simulation::<Seats>::model::<Model>()
            .config(move |_| mistake)
            .independent_by("seat")
            .fingerprint(|node| node.sold.borrow().clone())
    )
}

/// Only a model that gets both of the equal one-way messages can explain the replies.
async fn buy_and_release(cluster: TestCluster<Seats>) -> Result<(), ScenarioError> {
    let node = cluster.client("n0");

    for _ in 0..2 {
        drop(node.buy(SEAT_OF_SCENARIO).await);
        node.release(SEAT_OF_SCENARIO);
    }
    drop(node.ask(SEAT_OF_SCENARIO).await);
    Ok(())
}
