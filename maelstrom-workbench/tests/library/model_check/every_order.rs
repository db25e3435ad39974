//! Tests of `every_order`, which runs a test with bounded model checking.

use std::{cell::Cell, time::Duration};

use expect_test::expect;
use maelstrom::{Context, Result, rand::RngExt};
use maelstrom_workbench::{
    __private::like_stateright, Bounds, Simulation, TestCluster, checker::Verdict, nemesis::Nemesis,
};
use test_support::protocols::{self, abd::Abd, paxos::Paxos, put_and_two_gets, put_then_get};

use crate::support::{
    counterexample::assert_verdict,
    register::{Hasty, Model, Register},
};

/// Two clients of different nodes, which write and then read.
fn test<const STORES: bool>() -> Simulation<Register<STORES>> {
    let client = |node: &'static str, value: u64| {
        async move |cluster: TestCluster<Register<STORES>>| {
            cluster.client(node).write(value).await?;
            cluster.client("n0").read().await?;
            Ok(())
        }
    };
    Simulation::model::<Model>().nodes(2).scenario(client("n1", 1)).scenario(client("n0", 2))
}

#[test]
fn a_right_node_is_valid_in_every_order() {
    let result = test::<true>().every_order(Bounds::default().kills(1));
    assert!(result.is_complete && result.failure.is_none() && result.states > 100, "{result}");
    assert!(
        result.to_string().starts_with("the Register test is valid in every order within these bounds"),
        "{result}"
    );
    result.assert_valid();
    test::<false>().every_order(Bounds::default()).assert_valid();
}

#[test]
fn the_shortest_failing_order_is_described() {
    let result = test::<false>().every_order(Bounds::default().kills(1));
    expect![[r#"
        the Register test fails in this order of 3 steps, and in no shorter one:
           1. c1 → n0: write {"value":2}
              ↳ n0 → c1: write_ok
           2. n0 is killed, and restarts
           3. c1 → n0: read
              ↳ n0 → c1: read_ok {"value":0}
          so c1 (at n0) got {"value":0} from `read` at 3 ms, but given the operations before and during it, the reply could only be {"value":2}; up to there, the history would be linearizable without the `write {"value":2}` by c1 (at n0) that ended at 1 ms
          35 states were searched"#]].assert_eq(&result.to_string());
}

#[test]
fn properties_and_assertions_are_checked_in_every_order() {
    let test = || Simulation::<Hasty>::without_model().nodes(2);
    let write = async |cluster: TestCluster<Hasty>| Ok(cluster.client("n0").write(1).await?);
    let result = test()
        .scenario(write)
        .always("n1 does not know it", |nodes| nodes[1].value == 0)
        .every_order(Bounds::default());
    let failure = result.failure.as_ref().unwrap();
    assert_eq!(failure.steps.last().unwrap(), r#"n0 → n1: written {"value":1}"#);
    assert_eq!(
        failure.reason,
        "the invariant \"n1 does not know it\" is violated after the last step\nn0, n1: Hasty { value: 1 }"
    );
    let result = test()
        .scenario(async |cluster| {
            cluster.client("n0").write(1).await?;
            assert_eq!(cluster.client("n1").read().await?, 1);
            Ok(())
        })
        .every_order(Bounds::default());
    let reason = result.failure.unwrap().reason;
    assert!(
        reason.starts_with("the scenario panicked at ") && reason.ends_with("left: 0, right: 1"),
        "{reason}"
    );
    test().scenario(write).every_order(Bounds::default().losses(1).duplicates(1)).assert_valid();
}

/// A gossiping node without `Debug`. If it `forgets`, it does not pass on what it gets from a client.
struct Gossip {
    forgets: bool,
    value: u64,
}

#[maelstrom::node]
impl Gossip {
    #[init]
    fn new(forgets: bool) -> Self {
        Self { forgets, value: 0 }
    }

    #[rpc]
    fn write(&mut self, value: u64) {
        self.value = self.value.max(value);
    }

    #[message]
    fn gossip(&mut self, value: u64) {
        self.value = self.value.max(value);
    }

    #[every(1s)]
    fn spread(&self, ctx: &Context<Self>) {
        if !self.forgets && self.value > 0 {
            ctx.peers(ctx.others()).gossip(self.value);
        }
    }
}

#[test]
fn what_holds_eventually_is_checked_at_the_end_of_each_order() {
    fn test(forgets: bool) -> Simulation<Gossip> {
        Simulation::<Gossip>::without_model()
            .config(move |_| forgets)
            .nodes(2)
            .scenario(async |cluster| Ok(cluster.client("n0").write(1).await?))
            .eventually("all nodes agree", |nodes| nodes.iter().all(|node| node.value == nodes[0].value))
    }
    let result = test(false).every_order(Bounds::default().timers(1).losses(1));
    result.assert_valid();
    assert!(result.to_string().contains("With an exact fingerprint there are fewer"), "{result}");
    let failure = test(true).every_order(Bounds::default()).failure.unwrap();
    assert_eq!(failure.steps, [r#"c0 → n0: write {"value":1}"#]);
    assert!(
        failure.reason.starts_with(r#"the liveness property "all nodes agree" does not hold"#),
        "{}",
        failure.reason
    );
}

#[test]
fn an_order_can_be_repeated_and_says_what_is_not_possible_any_more() {
    let order = "1. c1 → n0: write {\"value\":2}\n2. n0 is killed, and restarts\n\n3. c1 → n0: read";
    let failure = test::<false>().in_order(order).failure.unwrap();
    assert_eq!((failure.steps.len(), failure.run.history.len()), (3, 8));
    test::<true>().in_order(order).assert_valid();
    let result = test::<true>().in_order("a timer of n7 fires").to_string();
    assert!(result.contains("this is not possible then: a timer of n7 fires"), "{result}");
}

#[test]
fn an_order_of_events_continues_a_timed_run() {
    let simulation = Simulation::<Register<false>>::model::<Model>()
        .nodes(2)
        .load(|register, random| register.write(1 + random.below(100)).into())
        .nemesis(Nemesis::partitions().interval(Duration::from_millis(500)))
        .rate(50.0);
    let after = |steps: &str| {
        simulation.in_order(&format!("the run of seed 3 is left after 2500000000 ns\n# Then:\n{steps}"))
    };
    let result = after("c0 → n0: read\nc0 → n0: read");
    result.assert_valid();
    assert_eq!(result.depth, 2);
    assert!(!result.to_string().contains("without any fault"), "{result}");

    // The value that the timed run has written is lost.
    let failure = after("n0 is killed, and restarts\nc0 → n0: read").failure.unwrap();
    assert!(failure.reason.contains(r#"got {"value":0} from `read`"#), "{}", failure.reason);
    assert!(failure.run.history.len() > 50);
}

#[test]
fn a_scenario_cannot_wait_for_time() {
    let simulation = Simulation::<Hasty>::without_model().scenario(async |cluster| {
        cluster.sleep(std::time::Duration::from_secs(1)).await;
        Ok(())
    });

    for result in [simulation.every_order(Bounds::default()), simulation.in_order("")] {
        assert_verdict(&result, Verdict::Unknown, "a scenario waits for something else than a reply");
    }
}

#[test]
#[should_panic = "model checking needs scenarios, or a load"]
fn a_search_without_clients_is_refused() {
    Simulation::<Hasty>::model::<Model>().every_order(Bounds::default());
}

#[test]
#[should_panic = "model checking needs scenarios, or a load with operations"]
fn a_search_with_a_load_of_no_operations_is_refused() {
    let simulation = Simulation::<Hasty>::model::<Model>().load(|register, _| register.read().into());
    simulation.every_order(Bounds::default().operations(0));
}

/// Remembers when a message came, and what it drew at random then.
#[derive(Debug, Default)]
struct Draws {
    last: Duration,
    drawn: u64,
    others: u8,
}

#[maelstrom::node]
impl Draws {
    #[rpc]
    fn send_both(&self, ctx: &Context<Self>) {
        ctx.peer("n1").draw();
        ctx.peer("n1").count();
    }

    #[message]
    fn draw(&mut self, ctx: &Context<Self>) {
        (self.last, self.drawn) = (ctx.now(), ctx.rng().random());
    }

    #[message]
    fn count(&mut self) {
        self.others += 1;
    }
}

#[test]
fn only_steps_that_read_the_clock_or_draw_change_what_the_next_one_gets() {
    let simulation = Simulation::<Draws>::without_model().nodes(2);
    let simulation = simulation.scenario(async |cluster| Ok(cluster.client("n0").send_both().await?));
    let result = simulation.every_order(Bounds::default());
    // The request is in flight, then both messages, then either of them, then none.
    assert_eq!(result.states, 5, "{result}");
}

#[test]
fn paxos_has_as_many_states_as_in_stateright() {
    let result = put_then_get::<Paxos>(3, 2).every_order(like_stateright(protocols::bounds()));
    assert_eq!(result.states, 16_668);
    result.assert_valid();
}

#[test]
#[ignore = "searches more than a million states"]
fn paxos_with_three_clients_has_as_many_states_as_in_stateright() {
    let result = put_then_get::<Paxos>(3, 3).every_order(like_stateright(protocols::bounds()));
    assert_eq!(result.states, 1_194_428);
    result.assert_valid();
}

#[test]
fn a_register_has_as_many_states_as_in_stateright() {
    for (servers, clients, states) in [(2, 2, 544), (3, 1, 1_449)] {
        let result = put_then_get::<Abd>(servers, clients).every_order(like_stateright(protocols::bounds()));
        assert_eq!(result.states, states);
        result.assert_valid();
    }
}

#[test]
fn a_register_without_write_back_fails_in_nine_steps() {
    let failure = put_and_two_gets::<Abd<true>>().every_order(Bounds::default()).failure.unwrap();
    assert_eq!((failure.steps.len(), failure.is_shortest), (9, true), "{:#?}", failure.steps);
}

#[test]
fn a_failing_walk_is_shortened() {
    let result = put_and_two_gets::<Abd<true>>().every_order(Bounds::default().states(1).walks(100_000));
    let failure = result.failure.unwrap();
    assert_eq!((failure.steps.len(), failure.is_shortest), (9, false), "{:#?}", failure.steps);
}

#[test]
fn walks_go_on_after_an_incomplete_search_only() {
    let bounds = Bounds::default().walks(200);
    let result = test::<true>().every_order(bounds.states(1));
    assert_eq!((result.walks, result.is_complete), (200, false));
    assert!(result.to_string().contains("200 random walks made, of 1200 steps in all"), "{result}");
    assert_eq!(test::<true>().every_order(bounds).walks, 0);
}

#[test]
fn a_failing_test_prints_one_that_repeats_its_order_from_a_file() {
    let simulation = Simulation::<Hasty>::model::<Model>().nodes(2).load(|register, random| {
        if random.coin() { register.write(1).into() } else { register.read().into() }
    });
    let result = simulation.every_order(Bounds::default());
    let panic = std::panic::catch_unwind(|| result.assert_valid()).unwrap_err();
    let (_, rest) = panic.downcast_ref::<String>().unwrap().split_once(".in_order(include_str!(\"").unwrap();
    let order = std::fs::read_to_string(rest.split_once('"').unwrap().0).unwrap();
    assert_eq!(simulation.in_order(&order).failure.unwrap().steps, result.failure.unwrap().steps);
}

/// Asks n1 twice at once, and remembers which call was answered last. Requests and replies differ in their ids only.
#[derive(Debug, Default)]
struct AsksTwice {
    last: Cell<u8>,
}

#[maelstrom::node]
impl AsksTwice {
    #[rpc]
    async fn ask(&self, ctx: &Context<Self>) -> Result<()> {
        let call = async |number| ctx.peer("n1").ping().await.map(|()| self.last.set(number));
        maelstrom::future::try_join_all([call(1), call(2)]).await.map(drop)
    }

    #[rpc]
    fn ping(&self) {}
}

#[test]
fn an_order_says_which_of_two_equal_messages_is_delivered() {
    let simulation = Simulation::<AsksTwice>::without_model()
        .nodes(2)
        .scenario(async |cluster| Ok(cluster.client("n0").ask().await?))
        .always("the second call is not answered", |nodes| nodes[0].last.get() != 2);
    let steps = simulation.every_order(Bounds::default()).failure.unwrap().steps;
    assert_eq!(steps, ["c0 → n0: ask", "n0 → n1: ping (number 2 of those in flight)", "n1 → n0: ping_ok"]);
    assert_eq!(simulation.in_order(&steps.join("\n")).failure.unwrap().steps, steps);
}

#[test]
fn states_differ_by_which_call_times_out_next() {
    let read =
        async |cluster: TestCluster<Register<false>>| Ok(cluster.client("n1").read().await.map(drop)?);
    let simulation = Simulation::without_model().nodes(2).scenario(read).scenario(read).scenario(read);
    simulation.every_order(Bounds::default().timers(2)).assert_valid();
}
