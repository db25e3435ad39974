//! A setup runs before the load and the faults, in every mode.

use std::time::Duration;

use expect_test::expect;
use maelstrom::{Context, Durable, Error, Handle, Result};
use maelstrom_workbench::{
    Bounds, Simulation, TestCluster, checker::Verdict, nemesis::Nemesis, workload::UniqueIds,
};

use crate::support::{captured::visible_warnings, panics::panic_of, register::Model};

const fn ms(millis: u64) -> Duration {
    Duration::from_millis(millis)
}

/// A register on n0, which serves after 300 ms. With `caches`, a node keeps the value that it has forwarded, which is wrong.
#[derive(Debug, Default, Hash)]
struct Store {
    caches: bool,
    is_ready: bool,
    value: Option<u64>,
}

#[maelstrom::node]
impl Store {
    #[init]
    fn new(ctx: &Context<Self>, caches: bool) -> Self {
        ctx.after(ms(300), StoreEvent::Open);
        Self { caches, ..Self::default() }
    }

    #[event]
    fn open(&mut self) {
        self.is_ready = true;
    }

    #[rpc]
    async fn write(node: &Handle<Self>, ctx: &Context<Self>, value: u64) -> Result<()> {
        if ctx.id() != "n0" {
            ctx.peer("n0").write(value).await?;
        } else if !node.with(|store| store.is_ready) {
            return Err(Error::temporarily_unavailable("not ready"));
        }

        node.with(|store| store.value = (store.caches || ctx.id() == "n0").then_some(value));
        Ok(())
    }

    #[rpc(reply(value))]
    async fn read(node: &Handle<Self>, ctx: &Context<Self>) -> Result<u64> {
        match node.with(|store| store.value) {
            None if ctx.id() != "n0" => ctx.peer("n0").read().await,
            value => Ok(value.unwrap_or_default()),
        }
    }
}

fn without_setup(caches: bool) -> Simulation<Store> {
    Simulation::<Store>::model::<Model>().config(move |_| caches).nodes(2).time_limit(ms(5_000)).load(
        |store, random| {
            if random.coin() { store.write(random.below(2)).into() } else { store.read().into() }
        },
    )
}

/// Returns a test with a setup whose last call fails if a message is late or lost.
fn store(caches: bool) -> Simulation<Store> {
    without_setup(caches)
        .setup(async |cluster| {
            while cluster.client("n0").write(8).await.is_err() {
                cluster.sleep(ms(110)).await;
            }
            Ok(())
        })
        .setup(async |cluster| Ok(cluster.client("n1").write(9).timeout(ms(20)).await?))
}

fn verdicts(test: &Simulation<Store>) -> [Verdict; 3] {
    [
        test.run().verdict(),
        test.explore(10).verdict(),
        test.every_order(Bounds::default().operations(2)).verdict(),
    ]
}

#[test]
fn no_fault_and_no_added_delay_reaches_it() {
    let test = store(false).nemesis(Nemesis::partitions().interval(ms(1_000))).survives([Nemesis::loss()]);

    assert_ne!(test.clone().seeds(0..20).run().verdict(), Verdict::Invalid);
    test.explore(60).assert_valid();
}

#[test]
fn the_model_gets_its_operations() {
    let test = |caches| {
        store(caches).scenario(async |cluster| {
            cluster.client("n0").read().await?;
            Ok(())
        })
    };

    assert_eq!(verdicts(&store(false)), [Verdict::Valid; 3]);
    assert_eq!(verdicts(&test(false)), [Verdict::Valid; 3]);
    assert_eq!(verdicts(&store(true)), [Verdict::Invalid; 3]);

    let remote = Bounds::default().operations(2).remote_clients();
    assert_eq!(
        [false, true].map(|caches| store(caches).every_order(remote).verdict()),
        [Verdict::Valid, Verdict::Invalid]
    );
}

#[test]
fn a_counterexample_shows_its_calls_and_replays() {
    let result = store(true).every_order(Bounds::default().operations(2));
    let text = result.to_string();
    expect![[r#"
        the Store test fails in this order of 2 steps, and in no shorter one:
           0. the clients choose their operations
           0. the nodes first run for 0 ms, with seed 0
              ↳ the setup sent write {"value":8} to n0, and got error {"code":11,"text":"not ready"}
              ↳ the setup sent write {"value":8} to n0, and got error {"code":11,"text":"not ready"}
              ↳ the setup sent write {"value":8} to n0, and got error {"code":11,"text":"not ready"}
              ↳ the setup sent write {"value":8} to n0, and got write_ok
              ↳ the setup sent write {"value":9} to n1, and got write_ok
           1. c0 → n0: write {"value":0}
              ↳ n0 → c0: write_ok
           2. c1 → n1: read
              ↳ n1 → c1: read_ok {"value":9}
          so c1 (at n1) got {"value":9} from `read` at 12 ms, but given the operations before and during it, the reply could only be {"value":0}; up to there, the history would be linearizable without the `write {"value":0}` by c0 (at n0) that ended at 11 ms
          ignored      `time_limit` (for timed runs; `Bounds` set the faults and limits here)"#]].assert_eq(text.rsplit_once('\n').unwrap().0);

    let steps = result.failure.unwrap().steps.join("\n");
    assert_eq!(store(true).in_order(&steps).verdict(), Verdict::Invalid);
    assert_eq!(
        store(true).in_order("1. c0 → n0: write {\"value\":1}\n2. c1 → n1: read").verdict(),
        Verdict::Invalid
    );
}

#[test]
fn shrinking_keeps_it_and_does_not_count_it() {
    for seed in 0..5 {
        let shrunk = store(true).seeds(seed..seed + 1).find(30).shrink().unwrap();
        let schedule = shrunk.run.schedule;

        assert_eq!((shrunk.reduction.left.operations, schedule.steps.len()), (2, 2));
        assert_eq!(store(true).schedule(schedule.clone()).run().verdict(), Verdict::Invalid);
        assert_ne!(store(false).schedule(schedule).run().verdict(), Verdict::Invalid);
    }
}

#[test]
fn a_schedule_repeats_each_run_of_a_search() {
    let test = store(false).survives([Nemesis::partitions(), Nemesis::loss()]);

    for (seed, strategy) in
        (0..20).zip(["swarm", "overtaking", "after-ack", "time-scales"].into_iter().cycle())
    {
        let report = test.clone().seeds(seed..seed + 1).strategy(strategy).find(1);
        let run = &report.runs()[0];

        assert_eq!(
            test.clone().schedule(run.schedule.clone()).run().runs()[0].history,
            run.history,
            "{seed}"
        );
    }
}

#[test]
fn a_schedule_from_before_it_is_refused_with_a_remedy() {
    let mut schedule = without_setup(false).run_seed(0).schedule;
    expect!["the schedule has an operation of worker 0, but the setup needs its last 2 workers. If it is from before the test had a setup, add 2 to its `concurrency`"].assert_eq(&panic_of(|| store(false).schedule(schedule.clone()).run()));

    schedule.concurrency += 2;
    assert_eq!(
        store(false).schedule(schedule.clone()).run().runs()[0].schedule.steps.len(),
        schedule.steps.len()
    );
}

#[test]
fn a_schedule_that_outlasts_the_test_gets_a_warning() {
    let schedule = store(false).run_seed(0).schedule;
    let Some(warnings) =
        visible_warnings(|| store(false).time_limit(ms(3_000)).schedule(schedule).run().assert_valid())
    else {
        return;
    };
    expect!["the `time_limit` of 3s leaves out 11 operations of the schedule"]
        .assert_eq(&warnings.join("\n"));
}

#[test]
fn its_success_is_no_evidence_for_the_load() {
    let test = Simulation::<Store>::model::<Model>()
        .config(|_| false)
        .nodes(1)
        .time_limit(ms(100))
        .setup(async |cluster| Ok(cluster.client("n0").read().await.map(drop)?))
        .load(|store, _| store.write(1).into());

    assert_eq!(verdicts(&test).map(|verdict| verdict == Verdict::Valid), [false; 3]);
    assert!(panic_of(|| test.find(40).assert_valid()).contains("as no operation succeeded"));
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
struct Total(u64);

#[maelstrom::node]
impl Total {
    #[rpc(reply(total))]
    fn add(&mut self) -> u64 {
        self.0 += 1;
        self.0
    }
}

#[derive(Debug, Default, Hash)]
struct Till {
    total: Durable<u64>,
}

#[maelstrom::node(atomic, durable(total), idempotency_ttl = 60s)]
impl Till {
    #[rpc(reply(total))]
    fn add(&mut self) -> u64 {
        *self.total += 1;
        *self.total
    }
}

#[test]
fn a_key_that_a_scenario_repeats_is_one_operation() {
    let add = async |cluster: TestCluster<Till>| {
        assert_eq!(cluster.client("n0").add().idempotency_key("first").await?, 1);
        Ok(())
    };
    let test = Simulation::<Till>::model::<Total>().nodes(1).setup(add).scenario(add);

    test.run().assert_valid();
    test.every_order(Bounds::default()).assert_valid();
}

#[test]
fn it_may_retry_at_once() {
    let test = without_setup(false).setup(async |cluster| {
        while cluster.client("n0").write(8).await.is_err() {}
        Ok(())
    });
    assert_eq!(verdicts(&test), [Verdict::Valid; 3]);
}

#[test]
fn a_setup_that_fails_says_so_in_every_mode() {
    let tests = [
        (
            without_setup(false).setup(async |cluster| Ok(cluster.client("n0").write(8).await?)),
            "the setup failed at ",
        ),
        (without_setup(false).setup(async |_| panic!("oh")), "the setup panicked at "),
        (
            without_setup(false).setup(async |_| std::future::pending().await),
            "the setup did not end within 60s",
        ),
        (
            without_setup(false).setup(async |cluster| {
                cluster.kill("n1").await;
                Ok(())
            }),
            "the setup causes the fault `kill`, which only a scenario may do",
        ),
        (
            without_setup(false).setup(async |cluster| {
                cluster.join("n1").await;
                Ok(())
            }),
            "the setup's `join` is impossible: n1 is a member already",
        ),
    ];

    for (test, text) in tests {
        let of_run = panic_of(|| test.run().assert_valid());
        let of_check = panic_of(|| test.every_order(Bounds::default().operations(1)).assert_valid());

        assert_eq!(verdicts(&test), [Verdict::Invalid; 3], "{text}");
        assert!(of_run.contains(text) && of_check.contains(text), "{of_run}\n{of_check}");
    }
}

/// Returns a cluster of one node, to which the setup adds a second one. Both then serve the load.
fn grown(caches: bool) -> Simulation<Store> {
    without_setup(caches).nodes(1).spare_nodes("n", 1).setup(async |cluster| {
        cluster.join("n1").await;
        cluster.sleep(ms(400)).await;
        Ok(cluster.client("n1").write(9).await?)
    })
}

#[test]
fn a_setup_may_start_a_spare_node_in_every_mode() {
    assert_eq!(verdicts(&grown(false)), [Verdict::Valid; 3]);
    assert_eq!(verdicts(&grown(true)), [Verdict::Invalid; 3]);

    let run = grown(false).run_seed(0);
    assert_eq!(run.all_warnings(), [""; 0]);
    assert!(!run.schedule.steps.iter().any(maelstrom_workbench::Step::is_fault));

    let shrunk = grown(true).shrink(0).unwrap();
    assert_eq!(grown(true).schedule(shrunk.run.schedule).run().verdict(), Verdict::Invalid);
}

#[test]
fn a_node_that_the_setup_has_started_leaves_the_bound_on_joins_unspent() {
    let test = grown(false).spare_nodes("n", 2).sometimes("three nodes are up", |nodes| nodes.len() == 3);
    let verdict = |joins| test.every_order(Bounds::default().operations(1).joins(joins)).verdict();

    assert_eq!([verdict(0), verdict(1)], [Verdict::Unknown, Verdict::Valid]);
}

#[test]
fn a_model_check_gives_up_a_setup_of_too_many_calls() {
    let test = without_setup(false).setup(async |cluster| {
        for _ in 0..1_100 {
            cluster.client("n0").read().await?;
        }
        Ok(())
    });
    let result = test.every_order(Bounds::default().operations(1));

    assert_eq!(result.verdict(), Verdict::Unknown);
    assert!(result.to_string().contains("the setup makes more than 1000 calls"), "{result}");
}

/// Has ids only once it has been given a prefix.
#[derive(Debug, Default)]
struct Issuer {
    prefix: Option<u64>,
    issued: u64,
}

#[maelstrom::node]
impl Issuer {
    #[rpc]
    fn assign(&mut self, prefix: u64) {
        self.prefix = Some(prefix);
    }

    #[rpc(reply(id))]
    fn generate(&mut self) -> (Option<u64>, u64) {
        self.issued += 1;
        (self.prefix, self.issued)
    }
}

#[test]
fn beside_a_workload_it_is_administration() {
    let test = Simulation::<Issuer>::new(UniqueIds).nodes(2).time_limit(ms(2_000));
    assert_eq!(test.run().verdict(), Verdict::Invalid);

    let test = test.setup(async |cluster| {
        cluster.client("n0").assign(0).await?;
        Ok(cluster.client("n1").assign(1).await?)
    });
    test.explore(10).assert_valid();
    assert!(
        panic_of(|| test.every_order(Bounds::default()))
            .starts_with("the model checker takes no `setup` beside a workload")
    );
}
