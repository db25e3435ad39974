//! A run that passes says which of its faults and options had no effect.

use std::time::Duration;

use maelstrom::{Context, Error, Result};
use maelstrom_workbench::{
    Simulation,
    checker::Verdict,
    nemesis::{Nemesis, Targets},
    topology::Topology,
    workload::Echo,
};

const NONE: [&str; 0] = [];

/// Sends each node a message for each request.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
struct Chatty;

#[maelstrom::node]
impl Chatty {
    #[rpc(reply(echo))]
    fn echo(&self, ctx: &Context<Self>, echo: String) -> String {
        ctx.peers(ctx.others()).hello();
        echo
    }

    #[message]
    fn hello(&self) {}

    #[rpc]
    fn busy(&self) -> Result<()> {
        Err(Error::temporarily_unavailable("always"))
    }
}

fn echo(nodes: usize) -> Simulation<Chatty> {
    Simulation::new(Echo).nodes(nodes).time_limit(Duration::from_secs(30))
}

fn typed() -> Simulation<Chatty> {
    Simulation::without_model().nodes(2).time_limit(Duration::from_secs(5))
}

/// Returns the warnings of the first run, which passes.
fn warnings(test: &Simulation<Chatty>) -> Vec<String> {
    let report = test.run();

    assert_eq!(report.runs()[0].verdict(), Verdict::Valid);
    report.runs()[0].all_warnings()
}

#[test]
fn a_nemesis_is_unused_if_it_hits_nothing() {
    for (nemesis, name, lack) in [
        (Nemesis::partitions(), "partition", "it hit no link between two nodes"),
        (Nemesis::one_way_partitions(), "one-way", "it hit no link between two nodes"),
        (Nemesis::holds(), "hold", "it hit no link between two nodes"),
        (Nemesis::kills().targets(Targets::Minority), "kill", "it hit no running node"),
        (Nemesis::pauses().targets(Targets::Minority), "pause", "it hit no running node"),
        (Nemesis::wrong_clocks().targets(Targets::Minority), "clock", "it changed the clock of no node"),
        (Nemesis::loss(), "loss", "it hit no message between nodes"),
        (Nemesis::duplication(), "duplicate", "it hit no message between nodes"),
        (Nemesis::reordering(), "reorder", "it hit no message between nodes"),
        (Nemesis::slow_links(), "slow", "no message between nodes was sent while it lasted"),
    ] {
        assert_eq!(
            warnings(&echo(1).nemesis(nemesis)),
            [format!("the fault `{name}` had no effect: {lack}")]
        );
        assert_eq!(warnings(&echo(3).nemesis(nemesis)), NONE, "{name}");
    }
}

#[test]
fn a_change_that_is_never_due_is_unused() {
    let test = |seconds| echo(3).nemesis(Nemesis::disk_losses().interval(Duration::from_secs(seconds)));

    assert_eq!(warnings(&test(5)), NONE);
    assert_eq!(
        warnings(&test(100_000)),
        ["the fault `disk-loss=100000` had no effect: it changed no node before the load ended"]
    );
}

#[test]
fn a_kill_before_any_state_is_unused() {
    let test = echo(3).nemesis(Nemesis::kills().interval(Duration::from_secs(100_000)));

    assert_eq!(
        warnings(&test),
        ["the fault `kill` had no effect: it came before there was anything to lose"]
    );
}

#[test]
fn blocked_links_without_messages_are_unused() {
    for nemesis in [Nemesis::partitions(), Nemesis::one_way_partitions(), Nemesis::holds()] {
        assert_eq!(
            warnings(&typed().always("it holds", |_| true).nemesis(nemesis)),
            [format!("the fault `{nemesis}` had no effect: no message was sent over a link that it blocked")]
        );
    }
}

#[test]
fn each_role_has_to_be_hit() {
    let kills = Nemesis::kills().targets(Targets::Minority);
    let test = echo(3).role::<Chatty>("store", 2).nemeses([kills.role("n"), kills.role("store")]);

    assert_eq!(warnings(&test), ["the fault `kill:store` had no effect: it hit no running node"]);
}

#[test]
fn a_partition_of_few_members_blocks_a_link() {
    let few = [echo(2), echo(3), echo(2).spare_nodes("n", 5)];

    for test in few {
        let test = test.time_limit(Duration::from_secs(1)).nemeses([Nemesis::partitions(), Nemesis::holds()]);
        let report = test.seeds(0..30).run();
        let warnings = report.runs().iter().flat_map(|run| &run.warnings);
        let mut of_faults = warnings.filter(|warning| !warning.starts_with("no spare node joins"));
        assert!(of_faults.all(|warning| warning.ends_with("a link that it blocked")));
    }
}

#[test]
fn each_fault_of_a_scenario_has_to_hit() {
    let test = typed().scenario(async |cluster| {
        cluster.pause("n0").await;
        cluster.kill("n1").await;
        cluster.pause("n1").await;
        cluster.partition([&["n0", "n1"]]).await;
        Ok(())
    });

    assert_eq!(
        warnings(&test),
        [
            "one partition had no effect: it hit no link between two nodes",
            "one `pause` of n1 had no effect: it hit no running node",
        ]
    );
}

#[test]
fn a_search_warns_only_of_a_fault_that_hits_in_none_of_its_runs() {
    let found = |test: &Simulation<Chatty>| test.find(30).runs()[0].warnings.clone();
    let rare =
        |nodes| echo(nodes).time_limit(Duration::from_secs(1)).nemesis(Nemesis::loss().probability(0.1));

    let misses = |seed: &u64| !rare(2).run_seed(*seed).warnings.is_empty();
    let unlucky = (0..100).find(misses).unwrap();

    assert_eq!(found(&rare(2).seeds(unlucky..unlucky + 1)), NONE);
    assert_eq!(found(&rare(1)), ["the fault `loss` had no effect: it hit no message between nodes"]);
}

#[test]
fn an_option_that_does_not_apply_is_named() {
    let scenario = || typed().scenario(async |_| Ok(()));
    let second = Duration::from_secs(1);

    let tests = vec![
        (echo(3).survives([Nemesis::kills()]), "`survives` has no effect on `run`: it is for `find`"),
        (echo(3).max_delay(second), "`max_delay` has no effect on `run`: it is for `find`"),
        (echo(3).search_time(second), "`search_time` has no effect on `run`: it is for `find`"),
        (
            echo(3).topology(Topology::Line),
            "`topology` has no effect: this workload proposes none to the nodes",
        ),
        (
            echo(3).consistency_models("serializable"),
            "`consistency_models` has no effect: this workload has no transactions",
        ),
        (scenario().rate(50.0), "`rate` has no effect: the test has no load"),
        (scenario().concurrency(4), "`concurrency` has no effect: the test has no load"),
        (scenario().clients_per_node(2), "`clients_per_node` has no effect: the test has no load"),
        (scenario().independent_by("key"), "`independent_by` has no effect: the test has no model"),
        (
            echo(3).nemesis(Nemesis::holds().targets(Targets::All)),
            "`targets` has no effect on the fault `hold`",
        ),
        (
            echo(3).nemesis(Nemesis::kills().probability(0.5)),
            "`probability` has no effect on the fault `kill`",
        ),
        (
            echo(3).nemesis(Nemesis::partitions().with_services()),
            "`with_services` has no effect on the fault `partition`",
        ),
        (
            echo(3).nemesis(Nemesis::pauses().recovery(2 * second)),
            "`recovery` has no effect on the fault `pause`",
        ),
    ];

    for (test, warning) in tests {
        assert_eq!(warnings(&test), [warning]);
    }
}

#[test]
#[should_panic(expected = "`seeds(3..3)` is empty")]
fn a_test_without_seeds_is_refused() {
    echo(1).seeds(3..3).run();
}

#[test]
fn a_scenario_does_not_hide_that_nothing_is_served() {
    let unserved = ["no `busy` succeeded, so its effect is untested"];
    let tries = |with_echo| {
        Simulation::<Chatty>::model::<Chatty>().nodes(1).scenario(async move |cluster| {
            cluster.client("n0").busy().await.unwrap_err();
            if with_echo {
                cluster.client("n0").echo("hi".into()).await?;
            }
            Ok(())
        })
    };

    assert_eq!(warnings(&tries(false)), unserved);
    assert_eq!(warnings(&tries(true)), NONE);
    assert_eq!(warnings(&tries(true).load(|node, _| node.busy().into())), unserved);
}
