//! A cash register whose version 1 counts in cents.

use maelstrom::{Durable, Result, storage::Storage};
use maelstrom_workbench::Simulation;

use crate::verdicts::{
    coverage::using,
    draw::Draw,
    limits::Limits,
    protocol::{Clients, Facts, Planted, Protocol, Role, Tolerated},
};

pub(super) const PLANTED: &[Planted] = &[Planted { mistake: "each start converts the data", draw: protocol }];

#[derive(Debug, Default, Hash)]
pub(crate) struct Euros {
    sales: Durable<u64>,
    total: Durable<u64>,
}

#[maelstrom::node(atomic, durable(sales, total))]
impl Euros {
    #[rpc]
    fn sell(&mut self) {
        *self.sales += 1;
        *self.total += 1;
    }
}

#[derive(Debug, Default, Hash)]
struct Cents {
    always_converts: bool,
    sales: Durable<u64>,
    total: Durable<u64>,
}

#[maelstrom::node(atomic, version = 1, convert(1 = Self::convert), durable(sales, total), volatile(always_converts))]
impl Cents {
    #[init]
    fn new(always_converts: bool) -> Self {
        Self { always_converts, ..Self::default() }
    }

    fn convert(storage: Storage<'_>) -> Result<()> {
        storage.put("total", &(100 * storage.get::<u64>("total")?.unwrap_or_default()))
    }

    #[loaded]
    fn convert_again(&mut self) {
        if self.always_converts {
            *self.total *= 100;
        }
    }

    #[rpc]
    fn sell(&mut self) {
        *self.sales += 1;
        *self.total += 100;
    }
}

pub(crate) fn simulation(is_wrong: bool) -> Simulation<Euros> {
    using!(
        Simulation::<Euros>::without_model()
            .upgrade_with::<Euros, Cents>(move |_| is_wrong)
            .load(|till, _| till.sell().into())
            .always_in_cluster("each sale is 100 cents", |cluster| {
                cluster.states::<Cents>().all(|(_, till)| *till.total == 100 * *till.sales)
            })
    )
}

fn protocol(_: &mut Draw) -> Protocol {
    let facts = Facts {
        tolerates: Tolerated::all(&[&["upgrade", "kill", "clock"]]),
        shown_by: &["upgrade"],
        shown_within: Some(Limits::new(1, &["upgrade"])),
        ..Facts::new(Role { versions: 2, ..Role::new("n", 1) }, Clients::Load)
    };

    Protocol::new(facts, simulation)
}
