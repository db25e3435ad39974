//! Tests in a node's own types: scenarios, clients, random loads and properties.

use std::time::Duration;

use maelstrom::{Context, ErrorCode, future, rand::RngExt};
use maelstrom_workbench::{
    Run, Simulation, TestCluster,
    checker::Verdict,
    history::Kind,
    nemesis::{Nemesis, Targets},
};
use test_support::time::ms;

use crate::support::register::{Hasty, Model, Register};

#[derive(Default)]
struct Ticking {
    ticks: u64,
}

#[maelstrom::node]
impl Ticking {
    #[every(1s)]
    fn tick(&mut self) {
        self.ticks += 1;
    }
}

/// Clients that overlap, with faults by hand and by seed.
fn busy() -> Simulation<Register> {
    Simulation::model::<Model>()
        .scenario(async |cluster: TestCluster<Register>| {
            let clients = (0..6).map(async |client| {
                let node = cluster.client(["n0", "n1", "n2"][client % 3]);
                for _ in 0..10 {
                    let (wait, value) =
                        (cluster.rng().random_range(0..200), cluster.rng().random_range(0..9));
                    cluster.sleep(ms(wait)).await;
                    // The outcome is in the history.
                    drop(if value < 5 { node.write(value).await } else { node.read().await.map(drop) });
                }
            });
            let faults = async {
                cluster.sleep(ms(300)).await;
                cluster.partition([&["n0", "n1"]]).await;
                cluster.sleep(ms(300)).await;
                cluster.heal().await;
                cluster.pause("n1").await;
                cluster.sleep(ms(300)).await;
                cluster.resume().await;
            };
            future::join(future::join_all(clients), faults).await;
            Ok(())
        })
        .nodes(3)
        .latency(ms(10))
        .nemesis(Nemesis::partitions().interval(ms(500)))
}

#[test]
fn a_scenario_with_a_seed_is_reproduced_also_from_its_schedule() {
    busy().check_determinism().seeds(0..30).run().assert_valid();
    let (run, again) = (busy().run_seed(7), busy().run_seed(7));
    assert_eq!((&run.history, run.duration), (&again.history, again.duration));
    assert!(run.history.invocations().count() == 60 && !run.schedule.steps.is_empty());
    let replayed = busy().schedule(run.schedule.clone()).run();
    assert_eq!(replayed.runs()[0].history, run.history);
}

fn problem(run: &Run) -> &str {
    run.problems[0].text.lines().next().unwrap()
}

#[test]
fn a_failure_names_the_source_line_and_the_time() {
    let first_line = line!();
    let failing = |panics: bool| {
        let simulation = Simulation::<Hasty>::without_model().nodes(2).latency(ms(100));
        simulation.scenario(async move |cluster| {
            cluster.client("n0").write(7).await?;
            cluster.sleep(ms(250)).await;
            if panics {
                assert_eq!(cluster.client("n1").read().await?, 8, "not the same");
            }
            Err(maelstrom::Error::abort("given up"))?
        })
    };
    let run = failing(false).run_seed(0);
    let at = |line: u32, column: u32| format!("{}:{}:{column}", file!(), first_line + line);
    assert_eq!(problem(&run), format!("the scenario failed at {}: abort (14): given up", at(9, 13)));
    assert!(run.problems[0].time > ms(250));
    let report = failing(true).seeds(3..5).run();
    let run = &report.runs()[0];
    let expected = format!(
        "the scenario panicked at {}: assertion `left == right` failed: not the same, left: 7, right: 8",
        at(7, 17)
    );
    assert_eq!(problem(run), expected);
    let panic = std::panic::catch_unwind(|| report.assert_valid()).unwrap_err();
    let message = panic.downcast_ref::<String>().unwrap();
    assert!(message.starts_with("the Hasty test is invalid with seed 3 (2 of 2 seeds failed)"), "{message}");
    assert!(
        message.contains(&expected) && message.contains(" s)") && message.contains(".seeds(3..4)"),
        "{message}"
    );
}

#[test]
fn faults_by_hand_take_effect_when_they_are_awaited() {
    Simulation::<Register>::model::<Model>()
        .scenario(async |cluster| {
            let [n0, n1] = ["n0", "n1"].map(|node| cluster.client(node));
            n1.write(7).await?;
            cluster.partition([&["n1"]]).await;
            assert_eq!(n1.read().await.unwrap_err().code(), ErrorCode::Timeout);
            assert_eq!(n0.read().await?, 7);
            cluster.heal().await;
            assert_eq!(n1.read().await?, 7);

            cluster.pause("n0").await;
            let paused_at = cluster.now();
            let resume = async {
                cluster.sleep(ms(3_000)).await;
                cluster.resume().await;
            };
            let (value, ()) = future::join(n0.read(), resume).await;
            assert_eq!(value?, 7);
            assert!(cluster.now() > paused_at + ms(3_000));
            Ok(())
        })
        .nodes(3)
        .seeds(0..10)
        .run()
        .assert_valid();
    // A killed node forgets the value, which the model does not allow.
    let run = Simulation::<Register>::model::<Model>()
        .scenario(async |cluster| {
            cluster.client("n0").write(7).await?;
            cluster.kill("n0").await;
            cluster.restart().await;
            assert_eq!(cluster.client("n0").read().await?, 0);
            Ok(())
        })
        .run_seed(0);
    assert_eq!(run.verdict(), Verdict::Invalid);
    let explanations = run.explanations().join("\n");
    assert!(explanations.contains("the reply could only be {\"value\":7}"), "{explanations}");
    assert!(explanations.contains("n0 was killed"), "{explanations}");
}

#[test]
fn a_scenario_that_does_not_end_is_a_problem() {
    let run = Simulation::<Hasty>::without_model()
        .scenario(async |cluster| {
            loop {
                cluster.sleep(ms(100)).await;
            }
        })
        .time_limit(Duration::from_secs(3))
        .run_seed(0);
    assert_eq!(problem(&run), "the scenario did not end within the time limit of 3s");
}

#[test]
fn a_scenario_that_waits_for_ever_fails_though_a_load_and_another_scenario_succeed() {
    let run = Simulation::<Hasty>::model::<Model>()
        .nodes(1)
        .load(|register, _| register.read().into())
        .scenario(async |cluster| Ok(cluster.client("n0").write(7).await?))
        .scenario(async |_| std::future::pending().await)
        .time_limit(Duration::from_secs(3))
        .run_seed(0);

    assert_eq!(run.verdict(), Verdict::Invalid);
    assert_eq!(problem(&run), "the scenario did not end within the time limit of 3s");
}

#[test]
fn shrinking_removes_drawn_faults_and_keeps_those_by_hand() {
    let shrunk = Simulation::<Hasty>::model::<Model>()
        .scenario(async |cluster| {
            cluster.sleep(ms(2_000)).await;
            cluster.client("n0").write(1).await?;
            cluster.partition([&["n0"]]).await;
            cluster.client("n0").write(2).await?;
            cluster.sleep(ms(100)).await;
            cluster.client("n1").read().await?;
            Ok(())
        })
        .nodes(3)
        .nemesis(Nemesis::pauses().targets(Targets::One).interval(ms(300)))
        .shrink(0)
        .unwrap();
    assert!(shrunk.reduction.original.faults > 0);
    assert_eq!(shrunk.reduction.left.faults, 0);
    let text = shrunk.to_string();
    assert!(text.contains("a partition separated n0 from n1 and n2"), "{text}");
    assert!(text.contains("the reply could only be {\"value\":2}"), "{text}");
}

fn under_load<N: maelstrom::Node>(simulation: Simulation<N>) -> Simulation<N> {
    simulation.nodes(3).latency(ms(20)).rate(50.0).time_limit(Duration::from_secs(10))
}

#[test]
fn a_random_load_is_held_to_the_model_and_shrunk() {
    let right = Simulation::<Register>::model::<Model>().load(|register, random| match random.below(2) {
        0 => register.write(random.below(5)).into(),
        _ => register.read().into(),
    });
    let right = under_load(right).nemesis(Nemesis::partitions().interval(ms(1_000)));
    let report = right.check_determinism().seeds(0..5).run();
    report.assert_valid();
    let ok = report.runs()[0].history.operations().iter().filter(|it| it.kind == Kind::Ok).count();
    assert!(ok > 200, "{ok}");

    let wrong = Simulation::<Hasty>::model::<Model>().load(|register, random| match random.below(2) {
        0 => register.write(random.below(5)).into(),
        _ => register.read().into(),
    });
    let shrunk = under_load(wrong).shrink(0).unwrap();
    assert!(shrunk.reduction.left.operations <= 4, "{shrunk}");
}

#[test]
fn a_load_and_a_scenario_can_run_together() {
    let run = Simulation::<Register>::model::<Model>()
        .load(|register, random| register.write(random.below(5)).into())
        .scenario(async |cluster| {
            cluster.sleep(ms(1_000)).await;
            cluster.client("n1").read().await?;
            Ok(())
        })
        .scenario(async |cluster| {
            cluster.client("n0").read().await?;
            Ok(())
        })
        .nodes(2)
        .rate(20.0)
        .time_limit(Duration::from_secs(5))
        .run_seed(0);
    assert_eq!(run.verdict(), Verdict::Valid, "{:?}", run.explanations());
    let count = |f: &str| run.history.invocations().filter(|(it, _)| it.f == f).count();
    assert!(count("write") > 50 && count("read") == 2, "{} {}", count("write"), count("read"));
}

#[test]
fn a_broken_property_names_the_step() {
    let simulation = || {
        let simulation = Simulation::<Hasty>::without_model().nodes(3).latency(ms(10));
        simulation.scenario(async |cluster| Ok(cluster.client("n0").write(7).await?))
    };
    let run =
        simulation().always("no node knows the value", |nodes| nodes.iter().all(|node| node.value == 0));
    let run = run.run_seed(0);
    assert_eq!(
        problem(&run),
        "the invariant \"no node knows the value\" is violated after n0 handled `write` from c0"
    );
    let on_timer = Simulation::<Ticking>::without_model().always("no tick", |nodes| nodes[0].ticks == 0);
    let text = "the invariant \"no tick\" is violated after n0 handled the timer `tick`";
    assert_eq!(problem(&on_timer.run_seed(0)), text);
    let run = simulation().always("n3 is there", |nodes| nodes[3].value < 9).run_seed(0);
    assert!(problem(&run).starts_with("\"n3 is there\" panicked at "), "{}", problem(&run));
    let run = simulation()
        .always("n0 knows it first", |nodes| nodes[0].value >= nodes[2].value)
        .eventually("n2 does not know it", |nodes| nodes[2].value == 0)
        .run_seed(0);
    assert!(
        problem(&run).starts_with(
            "the liveness property \"n2 does not know it\" does not hold at the end: it stopped holding at 0."
        ) && problem(&run).contains("s, after n2 handled `written` from n0, and never"),
        "{}",
        problem(&run)
    );
    let unreached = simulation().sometimes("n1 is ahead", |nodes| nodes[1].value > nodes[0].value);
    for report in [unreached.run(), unreached.find(2)] {
        assert_eq!((report.verdict(), report.unreached()), (Verdict::Unknown, Some("n1 is ahead")));
        assert!(std::panic::catch_unwind(|| report.assert_valid()).is_err());
    }

    let report = simulation().sometimes("n1 is behind", |nodes| nodes[1].value < nodes[0].value);
    report.run().assert_valid();
}

#[test]
#[should_panic = "the test checks nothing: add a model, a scenario or a property"]
fn a_load_without_checks_is_refused() {
    let load = Simulation::<Hasty>::without_model().load(|register, _| register.read().into());
    load.run().assert_valid();
}

#[test]
#[should_panic = "the model has nothing to check: add a load or a scenario"]
fn a_model_without_operations_is_refused() {
    Simulation::<Hasty>::model::<Model>().run().assert_valid();
}

/// Is done some time after a request.
#[derive(Default)]
struct Slow {
    is_done: bool,
}

#[maelstrom::node]
impl Slow {
    #[rpc]
    fn begin(&self, ctx: &Context<Self>, delay: Duration) {
        ctx.after(delay, SlowEvent::Finish);
    }

    #[event]
    fn finish(&mut self) {
        self.is_done = true;
    }
}

#[test]
fn the_recovery_follows_at_once_whatever_a_scenario_does_last() {
    for rest in [0, 1_000, 20_000].map(ms) {
        for heals in [false, true] {
            let run = Simulation::<Slow>::without_model()
                .nodes(1)
                .time_limit(ms(60_000))
                .scenario(async move |cluster| {
                    cluster.client("n0").begin(rest + ms(9_000)).await?;
                    cluster.sleep(rest).await;
                    if heals {
                        cluster.heal().await;
                    }
                    Ok(())
                })
                .eventually("it is done", |nodes| nodes[0].is_done)
                .run_seed(0);

            assert_eq!(run.verdict(), Verdict::Valid, "{rest:?}");
            assert_eq!(run.duration.as_secs(), rest.as_secs() + 10);
        }
    }
}
