//! Tests that everything a client sends reaches the nodes and the model: each load, the options of calls, and
//! one-way messages.

use std::{cell::Cell, time::Duration};

use maelstrom::{Backoff, Context, Error, Result};
use maelstrom_workbench::{
    Bounds, Run, ScenarioError, Simulation, TestCluster,
    checker::{RequiredAvailability, Verdict},
    history::{Kind, Operation},
};

const SECOND: Duration = Duration::from_secs(1);

#[derive(Debug, Default)]
struct Server {
    attempts: Cell<u64>,
}

#[maelstrom::node]
impl Server {
    #[rpc]
    async fn wait(&self, ctx: &Context<Self>, seconds: u32) {
        ctx.sleep(seconds * SECOND).await;
    }

    /// Serves every third request.
    #[rpc]
    fn reluctant(&self) -> Result<()> {
        self.attempts.set(self.attempts.get() + 1);
        if self.attempts.get().is_multiple_of(3) {
            Ok(())
        } else {
            Err(Error::temporarily_unavailable("not yet"))
        }
    }
}

fn server() -> Simulation<Server> {
    Simulation::without_model().nodes(1).time_limit(20 * SECOND).always("it is up", |nodes| nodes.len() == 1)
}

/// Returns when each of the first operations began and ended, in ms, and how. It rounds off the time that messages take.
fn first_operations<const N: usize>(run: &Run) -> [(u64, u64, Kind); N] {
    let ms = |entry: &Operation| entry.time / 100_000_000 * 100;
    let mut operations = run.history.invocations();

    [(); N].map(|()| {
        let (invocation, completion) = operations.next().unwrap();
        (ms(invocation), ms(completion.unwrap()), completion.unwrap().kind)
    })
}

#[test]
fn the_model_checker_blames_the_load_for_its_retries() {
    let test = server().load(|node, _| node.reluctant().retries(2).into());
    let result = test.every_order(Bounds::default().operations(3));
    let printed = result.to_string();

    assert_eq!(result.verdict(), Verdict::Unknown);
    assert!(printed.contains("a call of the load pauses before a retry"), "{printed}");
    assert!(!printed.contains("scenario"), "{printed}");
}

#[test]
fn all_loads_run_equally_often() {
    let test = server().rate(30.0).load(|node, _| node.wait(0).into());
    let run =
        test.load(|node, _| node.reluctant().into()).load(|node, _| node.reluctant().into()).run_seed(0);

    let count = |f: &str| run.history.invocations().filter(|(invocation, _)| invocation.f == f).count();
    assert!((160..240).contains(&count("wait")) && (340..460).contains(&count("reluctant")));
}

#[test]
fn a_call_waits_for_as_long_as_it_says() {
    let patient = server().load(|node, _| node.wait(6).timeout(8 * SECOND).into());
    assert_eq!(first_operations(&patient.run_seed(0)), [(0, 6_000, Kind::Ok)]);

    let impatient = server().load(|node, _| node.wait(2).timeout(SECOND).into());
    assert_eq!(first_operations(&impatient.run_seed(0)), [(0, 1_000, Kind::Info)]);

    let usual = server().client_timeout(3 * SECOND).load(|node, _| node.wait(6).into());
    assert_eq!(first_operations(&usual.run_seed(0)), [(0, 3_000, Kind::Info)]);
}

#[test]
fn a_call_retries_after_its_pauses() {
    let backoff = Backoff::exponential(SECOND, 10 * SECOND).jitter(0.0);
    let run = server().load(move |node, _| node.reluctant().retries(5).backoff(backoff).into()).run_seed(0);

    assert_eq!(
        first_operations(&run),
        [(0, 0, Kind::Fail), (1_000, 1_000, Kind::Fail), (3_000, 3_000, Kind::Ok)]
    );
    assert!(run.history.operations().iter().all(|entry| entry.value.is_null()));
}

#[test]
fn retries_end_at_the_deadline_and_at_the_time_limit() {
    let test = |deadline: u32| {
        server().rate(0.001).load(move |node, _| {
            let call = node.wait(9).timeout(2 * SECOND).retries(u32::MAX).backoff(Backoff::constant(SECOND));
            call.deadline(deadline * SECOND).into()
        })
    };

    let run = test(4).run_seed(0);
    assert_eq!(first_operations(&run), [(0, 2_000, Kind::Info), (3_000, 4_000, Kind::Info)]);
    assert_eq!(run.history.invocations().count(), 2);

    assert_eq!(test(1_000).run_seed(0).history.invocations().count(), 7);
}

#[test]
fn a_saved_schedule_replays_the_options_of_calls() {
    let test = server().load(|node, _| node.wait(6).timeout(8 * SECOND).into());
    let test = test.load(|node, _| node.reluctant().retries(1).into());
    let run = test.run_seed(3);

    let replayed = test.schedule(run.schedule.to_string().parse().unwrap()).run();
    assert_eq!(replayed.runs()[0].history, run.history);
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
struct Gauge {
    value: u64,
}

#[maelstrom::node]
impl Gauge {
    #[message]
    fn report(&mut self, value: u64) {
        self.value = value;
    }

    #[rpc(reply(value))]
    fn read(&self) -> u64 {
        self.value
    }
}

/// A gauge that is off by its configuration, with a message that its model lacks.
#[derive(Debug, Hash)]
struct Skewed {
    skew: u64,
    value: u64,
}

#[maelstrom::node]
impl Skewed {
    #[init]
    fn new(skew: u64) -> Self {
        Self { skew, value: 0 }
    }

    #[message]
    fn report(&mut self, value: u64) {
        self.value = value + self.skew;
    }

    #[message]
    fn flush(&self) {}

    #[rpc(reply(value))]
    fn read(&self) -> u64 {
        self.value
    }
}

fn gauge(skew: u64) -> Simulation<Skewed> {
    let test = Simulation::<Skewed>::model::<Gauge>().nodes(1).config(move |_| skew);
    test.time_limit(5 * SECOND).availability(RequiredAvailability::Total)
}

#[test]
fn the_model_gets_the_one_way_messages_of_a_scenario() {
    for (skew, verdict) in [(0, Verdict::Valid), (100, Verdict::Invalid)] {
        let test = gauge(skew).scenario(async |cluster| {
            cluster.client("n0").report(5);
            cluster.client("n0").flush();
            cluster.client("n0").read().await?;
            Ok(())
        });

        let run = test.run_seed(0);
        assert_eq!((run.verdict(), run.all_warnings()), (verdict, Vec::new()));
        assert_eq!(test.every_order(Bounds::default()).verdict(), verdict);
    }
}

#[test]
fn the_model_gets_the_one_way_messages_of_a_load() {
    for (skew, verdict) in [(0, Verdict::Valid), (100, Verdict::Invalid)] {
        let test = gauge(skew).load(|node, random| {
            node.report(1 + random.below(5));
            node.read().into()
        });

        let run = test.run_seed(0);
        assert_eq!((run.verdict(), run.all_warnings()), (verdict, Vec::new()));
        assert_eq!(test.every_order(Bounds::default().operations(2)).verdict(), verdict);
    }
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
struct Tally {
    count: u64,
}

#[maelstrom::node]
impl Tally {
    #[message]
    fn increment(&mut self) {
        self.count += 1;
    }

    #[rpc(reply(count))]
    fn read(&self) -> u64 {
        self.count
    }
}

/// A tally that counts its second message twice, if its configuration says so.
#[derive(Debug, Hash)]
struct Stuttering {
    stutters: bool,
    count: u64,
}

#[maelstrom::node]
impl Stuttering {
    #[init]
    fn new(stutters: bool) -> Self {
        Self { stutters, count: 0 }
    }

    #[message]
    fn increment(&mut self) {
        self.count += if self.stutters && self.count == 1 { 2 } else { 1 };
    }

    #[rpc(reply(count))]
    fn read(&self) -> u64 {
        self.count
    }
}

async fn increment_twice(cluster: TestCluster<Stuttering>) -> Result<(), ScenarioError> {
    let node = cluster.client("n0");

    node.increment();
    node.increment();
    node.read().await?;
    Ok(())
}

#[test]
fn each_of_several_equal_one_way_messages_takes_effect_once() {
    for (stutters, verdict) in [(false, Verdict::Valid), (true, Verdict::Invalid)] {
        let tally = || Simulation::<Stuttering>::model::<Tally>().nodes(1).config(move |_| stutters);
        let tests = [
            tally().scenario(increment_twice),
            tally().scenario(increment_twice).scenario(increment_twice),
            tally().load(|node, _| {
                node.increment();
                node.read().into()
            }),
        ];

        let local = Bounds::default().operations(2);
        for test in tests {
            for bounds in [local, local.remote_clients()] {
                let result = test.every_order(bounds);
                assert_eq!(result.verdict(), verdict, "{result}");

                if let Some(failure) = result.failure {
                    let replayed = test.in_order(&failure.steps.join("\n")).failure.unwrap();
                    assert!(failure.reason.contains("from `read`"), "{}", failure.reason);
                    assert_eq!(replayed.reason, failure.reason);
                }
            }
        }
    }
}
