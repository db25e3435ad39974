//! The model checker's reductions change no result. Generated registers are searched with and without them.
//!
//! `tests/differential` compares them with an enumeration. These registers add what it lacks: loads, models and quorums.

use std::{
    collections::BTreeSet,
    sync::{Arc, Mutex},
};

use maelstrom::{Context, Error, Handle, NodeId, Result};
use maelstrom_workbench::{
    Bounds, Exploration, Simulation,
    checker::Verdict,
    random::{Stream, Streams},
};
use test_support::soak::{check_on_all_cores, variable};

const GREATEST_WINS: [[usize; 3]; 3] = [[0, 1, 2], [1, 1, 2], [2, 2, 2]];
const LAST_WINS: [[usize; 3]; 3] = [[0, 1, 2]; 3];

#[derive(Clone, Copy, Debug, Hash)]
struct Design {
    /// The next value, by the current one and the one that arrives.
    merge: [[usize; 3]; 3],
    spread: Spread,
    quirk: Quirk,
}

#[derive(Clone, Copy, Debug, Hash)]
enum Spread {
    OneWay,
    Quorum,
    All,
}

#[derive(Clone, Copy, Debug, PartialEq, Hash)]
enum Quirk {
    None,
    Durable,
    WritesBack,
    ForgetsForNewClient,
    FailsIndefinitely,
    FailsDefinitely,
}

#[derive(Debug, Hash)]
struct Replica {
    design: Design,
    value: usize,
    last_client: Option<NodeId>,
}

#[maelstrom::node]
impl Replica {
    #[init]
    fn new(ctx: &Context<Self>, design: Design) -> Result<Self> {
        Ok(Self { design, value: ctx.storage().get("value")?.unwrap_or(0), last_client: None })
    }

    #[rpc]
    async fn write(node: &Handle<Self>, ctx: &Context<Self>, value: usize) -> Result<()> {
        Self::spread(node, ctx, value).await?;

        match node.with(|node| node.design.quirk) {
            Quirk::FailsIndefinitely if value == 2 => Err(Error::timeout("perhaps")),
            Quirk::FailsDefinitely if value == 2 => Err(Error::temporarily_unavailable("no")),
            _ => Ok(()),
        }
    }

    #[rpc(reply(value))]
    async fn read(node: &Handle<Self>, ctx: &Context<Self>) -> Result<usize> {
        let (value, quirk) = node.with(|node| (node.value, node.design.quirk));

        if quirk == Quirk::WritesBack {
            Self::spread(node, ctx, value).await?;
        }
        Ok(value)
    }

    #[rpc]
    fn set(&mut self, ctx: &Context<Self>, value: usize) -> Result<()> {
        self.value = self.design.merge[self.value][value];
        if self.design.quirk == Quirk::Durable { ctx.storage().put("value", &self.value) } else { Ok(()) }
    }

    #[message]
    fn tell(&mut self, ctx: &Context<Self>, value: usize) -> Result<()> {
        self.set(ctx, value)
    }

    async fn spread(node: &Handle<Self>, ctx: &Context<Self>, value: usize) -> Result<()> {
        node.with(|node| node.set(ctx, value))?;
        node.with(|node| node.greet(ctx));

        let all = ctx.peers(ctx.node_ids());
        match node.with(|node| node.design.spread) {
            Spread::OneWay => all.tell(value),
            Spread::Quorum => drop(all.set(value).quorum(1).await?),
            Spread::All => drop(all.set(value).quorum(ctx.node_ids().len()).await?),
        }
        Ok(())
    }

    fn greet(&mut self, ctx: &Context<Self>) {
        if self.design.quirk == Quirk::ForgetsForNewClient
            && self.last_client.replace(ctx.sender().clone()).is_some_and(|last| last != *ctx.sender())
        {
            self.value = 0;
        }
    }
}

#[derive(Clone, Default, PartialEq, Eq, Hash)]
struct Greatest(usize);

#[maelstrom::node]
impl Greatest {
    #[rpc]
    fn write(&mut self, value: usize) {
        self.0 = self.0.max(value);
    }

    #[rpc(reply(value))]
    fn read(&self) -> usize {
        self.0
    }
}

#[derive(Clone, Copy, Debug)]
enum Check {
    Model,
    /// Each state that an invariant sees.
    States,
    /// The first node never has these values in this order. It fails at the end, by the property's memory.
    Memory([usize; 2]),
    /// No trace ends with the first node at this value, and the last one at another.
    End(usize),
}

#[derive(Debug)]
struct Case {
    design: Design,
    nodes: usize,
    has_ordered_links: bool,
    check: Check,
    bounds: Bounds,
}

fn one_of<T: Copy>(random: &mut Stream, all: &[T]) -> T {
    all[random.index(all.len())]
}

fn with_load(test: Simulation<Replica>, design: Design) -> Simulation<Replica> {
    test.config(move |_| design).load(|node, random| match random.index(3) {
        0 => node.read().into(),
        value => node.write(value).into(),
    })
}

impl Case {
    fn draw(random: &mut Stream) -> Self {
        use Quirk::{Durable, FailsDefinitely, FailsIndefinitely, ForgetsForNewClient, None, WritesBack};

        let any = [(); 3].map(|()| [(); 3].map(|()| random.index(3)));
        let design = Design {
            merge: one_of(random, &[GREATEST_WINS, GREATEST_WINS, LAST_WINS, any]),
            spread: one_of(random, &[Spread::OneWay, Spread::Quorum, Spread::All]),
            quirk: one_of(
                random,
                &[None, Durable, WritesBack, ForgetsForNewClient, FailsIndefinitely, FailsDefinitely],
            ),
        };

        let three = Bounds::default();
        let two = three.operations(2);
        let in_turn = two.concurrency(1);
        let sizes = [
            (1, three),
            (1, three.concurrency(1).kills(1)),
            (1, two.remote_clients()),
            (2, two),
            (2, in_turn.kills(1)),
            (2, in_turn.timers(1)),
            (2, in_turn.losses(1)),
            (2, in_turn.duplicates(1)),
            (3, three.operations(1).kills(1)),
        ];
        let (nodes, bounds) = one_of(random, &sizes);

        let values = [1 + random.index(2), random.index(3)];
        let check = one_of(
            random,
            &[Check::Model, Check::Model, Check::States, Check::Memory(values), Check::End(values[0])],
        );
        Self { design, nodes, has_ordered_links: random.index(4) == 0, check, bounds }
    }

    /// Runs the model checker. Returns its result, and the values that an invariant has seen.
    fn search(&self, bounds: Bounds) -> (Exploration, BTreeSet<Vec<usize>>) {
        let seen = Arc::new(Mutex::new(BTreeSet::new()));
        let log = Arc::clone(&seen);

        let plain = Simulation::<Replica>::without_model();
        let test = match self.check {
            Check::Model => Simulation::model::<Greatest>(),
            Check::States => plain.always("it is seen", move |nodes| {
                log.lock().unwrap().insert(nodes.iter().map(|node| node.value).collect());
                true
            }),
            Check::Memory(values) => plain.eventually_in_cluster("it has never changed so", move |cluster| {
                let mut matched = cluster.memory::<usize>();
                let is_next = |(name, node): (&str, &Replica)| {
                    name == "n0" && values.get(*matched) == Some(&node.value)
                };

                if values[0] != values[1] && cluster.states::<Replica>().any(is_next) {
                    *matched += 1;
                }
                *matched < values.len()
            }),
            Check::End(value) => plain.eventually_in_cluster("they agree", move |cluster| {
                let values: Vec<_> = cluster.states::<Replica>().map(|(_, node)| node.value).collect();
                values.first() != Some(&value) || values.last() == Some(&value)
            }),
        };

        let test = with_load(test, self.design).nodes(self.nodes);
        let result = if self.has_ordered_links { test.ordered_links() } else { test }.every_order(bounds);
        (result, seen.lock().unwrap().clone())
    }
}

#[test]
#[ignore = "run by `cargo deep-tests`"]
fn deep_reductions_change_no_verdict_no_seen_state_and_no_shortest_length() {
    let count = variable("REGISTERS", 120);

    let outcomes: BTreeSet<(Verdict, bool)> =
        check_on_all_cores(0..count, |seed, outcomes: &Mutex<BTreeSet<_>>| {
            let case = Case::draw(&mut Streams::new(seed).stream("register"));
            let (reduced, seen_reduced) = case.search(case.bounds);
            let (whole, seen_whole) = case.search(case.bounds.without_reductions());

            let about = format!("seed {seed}: {case:?}\n{reduced}\n{whole}");
            assert_eq!((reduced.verdict(), seen_reduced), (whole.verdict(), seen_whole), "{about}");

            if let Some(shortest) = reduced.failure.as_ref().filter(|failure| failure.is_shortest) {
                assert!(shortest.steps.len() <= whole.failure.as_ref().unwrap().steps.len(), "{about}");
            }
            outcomes.lock().unwrap().insert((reduced.verdict(), reduced.states < whole.states));
        });

    assert!(
        outcomes.contains(&(Verdict::Valid, true)) && outcomes.contains(&(Verdict::Invalid, true)),
        "{outcomes:?}"
    );
}

#[test]
fn a_message_that_is_ignored_at_first_still_arrives_later() {
    // Only the node's own `tell` of 1, after it has got 2, leads to 0.
    let merge = [[0, 1, 0], [1, 1, 2], [2, 0, 2]];
    let result = Simulation::<Replica>::without_model()
        .nodes(1)
        .config(move |_| Design { merge, spread: Spread::OneWay, quirk: Quirk::None })
        .scenario(async |cluster| {
            cluster.client("n0").write(1).await?;
            cluster.client("n0").write(2).await?;
            assert_eq!(cluster.client("n0").read().await?, 2);
            Ok(())
        })
        .every_order(Bounds::default());

    assert_eq!(result.failure.expect("it fails").steps[2], r#"n0 → n0: tell {"value":1}"#);
}

#[test]
fn a_node_that_tells_clients_apart_gets_a_second_one() {
    let design = Design { merge: GREATEST_WINS, spread: Spread::All, quirk: Quirk::ForgetsForNewClient };
    let test = with_load(Simulation::model::<Greatest>(), design).nodes(1);

    assert_eq!(test.every_order(Bounds::default().concurrency(1)).verdict(), Verdict::Invalid);
}

#[test]
fn the_debug_text_of_a_context_tells_neither_clients_nor_times_apart() {
    #[derive(Debug, Default)]
    struct Describer;

    #[maelstrom::node]
    impl Describer {
        #[rpc(reply(text))]
        fn describe(&self, ctx: &Context<Self>) -> String {
            format!("{ctx:?}")
        }
    }

    let test = Simulation::<Describer>::without_model().nodes(1).scenario(async |cluster| {
        assert_eq!(cluster.client("n0").describe().await?, r#"Context { id: "n0", .. }"#);
        Ok(())
    });

    test.every_order(Bounds::default()).assert_valid();
}

#[test]
fn an_unfinished_search_names_the_smaller_bounds_that_it_has_covered() {
    let design = Design { merge: GREATEST_WINS, spread: Spread::All, quirk: Quirk::None };
    let test = with_load(Simulation::without_model(), design).nodes(2).always("it runs", |_| true);

    let smaller = test.every_order(Bounds::default().operations(1).kills(1));
    let result = test.every_order(Bounds::default().kills(2).states(smaller.states + 1));

    assert_eq!(result.verdict(), Verdict::Unknown);
    let line = "exhaustive   every order within these smaller bounds: timers=0, kills=1, losses=0, duplicates=0, operations=1\n";
    assert!(result.to_string().contains(line), "{result}");
}
