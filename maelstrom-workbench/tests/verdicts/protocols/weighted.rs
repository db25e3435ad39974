//! A set under a load that removes rarely. Only a removal of a key that was added shows the mistake.

use std::collections::BTreeSet;

use maelstrom_workbench::{Simulation, random::Stream};
use serde::{Deserialize, Serialize};

use crate::verdicts::{
    coverage::using,
    draw::Draw,
    limits::Limits,
    protocol::{Clients, Facts, Planted, Protocol, Role},
};

pub(super) const PLANTED: &[Planted] =
    &[Planted { mistake: "a rare removal is not counted", draw: protocol }];

#[derive(Debug, Serialize, Deserialize)]
struct Entry {
    colour: u64,
    name: String,
    size: u64,
}

#[derive(Debug, Hash)]
struct Set {
    is_wrong: bool,
    names: BTreeSet<String>,
    count: usize,
}

#[maelstrom::node]
impl Set {
    #[init]
    fn new(is_wrong: bool) -> Self {
        Self { is_wrong, names: BTreeSet::new(), count: 0 }
    }

    #[rpc]
    fn add(&mut self, entries: Vec<Entry>) {
        for entry in entries {
            self.count += usize::from(self.names.insert(entry.name));
        }
    }

    #[rpc]
    fn remove(&mut self, key: String) {
        self.count -= usize::from(self.names.remove(&key) && !self.is_wrong);
    }

    #[rpc(reply(count))]
    fn count(&self) -> usize {
        self.count
    }
}

/// A way to draw a number below a bound.
type Pick = fn(&mut Stream, u32) -> f64;

const PICKS: [Pick; 2] = [
    |random, bound| u32::try_from(random.below(bound.into())).expect("it is below the bound").into(),
    |random, bound| (random.fraction() * f64::from(bound)).floor(),
];

fn protocol(draw: &mut Draw) -> Protocol {
    let facts =
        Facts { shown_within: Some(Limits::new(2, &[])), ..Facts::new(Role::new("n", 1), Clients::Load) };

    let pick_type = draw.one_of(&PICKS);
    let shares = draw.one_of(&[10, 100, 1_000_000]);
    let reads = (f64::from(shares) * draw.one_of(&[0.0, 0.37, 0.75])).floor();

    let pick_key = draw.one_of(&PICKS);
    let keys = draw.one_of(&[2, 10, 300]);
    let key = move |random: &mut Stream| format!("k{}", pick_key(random, keys));

    Protocol::new(facts, |is_wrong| {
        let test = using!(Simulation::<Set>::without_model().config(move |_| is_wrong));
        let test = test.load(move |set, random| match pick_type(random, shares) {
            share if share < reads => set.count().into(),
            share if share < reads + 1.0 => set.remove(key(random)).into(),
            _ => set
                .add(vec![Entry { colour: random.below(7), name: key(random), size: random.below(50) }])
                .into(),
        });

        test.always("the count is right", |nodes| nodes.iter().all(|node| node.count == node.names.len()))
    })
}
