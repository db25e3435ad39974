//! The attempts of a request with an idempotency key are one operation, in every mode.

use std::time::Duration;

use maelstrom::{Backoff, Context, Error, ErrorCode, Result};
use maelstrom_workbench::{Bounds, Run, Simulation, checker::Verdict, history::Kind, nemesis::Nemesis};

use crate::support::counterexample::assert_fails;

const SECOND: Duration = Duration::from_secs(1);

#[derive(Clone, Copy, Debug, PartialEq)]
enum Mode {
    AtOnce,
    /// The node replies after its client has timed out.
    Slow,
    /// The node forwards each request to `n0`.
    Proxy,
    /// Like `Proxy`, but with the mistake of retrying without an idempotency key.
    CarelessProxy,
    /// The mistake of losing the keys at a restart.
    Forgetful,
    /// The node loses the keys at a restart, but then refuses to draw, like a node that has been rolled back.
    Refusing,
}

#[derive(Debug)]
struct Tickets {
    mode: Mode,
}

#[maelstrom::node]
impl Tickets {
    #[init]
    fn new(ctx: &Context<Self>, mode: Mode) -> Self {
        if matches!(mode, Mode::Forgetful | Mode::Refusing) {
            let entries = ctx.storage().part("$once/keys");
            for key in entries.keys() {
                entries.remove(&key);
            }
        }
        Self { mode }
    }

    #[rpc(reply(number))]
    async fn draw(&self, ctx: &Context<Self>) -> Result<u64> {
        match self.mode {
            Mode::Refusing if Self::count(ctx) > 0 => Err(Error::not_supported("no more")),
            Mode::AtOnce | Mode::Forgetful | Mode::Refusing => Self::take(ctx),
            Mode::Slow => {
                let number = Self::take(ctx);
                ctx.sleep(3 * SECOND).await;
                number
            }
            Mode::Proxy => ctx.peer("n0").take().at_most_once().retries(2).await,
            Mode::CarelessProxy => ctx.peer("n0").take().retries(2).await,
        }
    }

    #[rpc(peers_only, reply(number))]
    fn take(ctx: &Context<Self>) -> Result<u64> {
        ctx.storage().append(&())
    }

    #[rpc(reply(count))]
    fn count(ctx: &Context<Self>) -> u64 {
        ctx.storage().log_len()
    }
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
struct Model {
    drawn: u64,
}

#[maelstrom::node]
impl Model {
    #[rpc(reply(number))]
    fn draw(&mut self) -> u64 {
        self.drawn += 1;
        self.drawn - 1
    }

    #[rpc(reply(count))]
    fn count(&self) -> u64 {
        self.drawn
    }
}

fn tickets(mode: Mode) -> Simulation<Tickets> {
    Simulation::<Tickets>::model::<Model>().config(move |_| mode).nodes(1)
}

fn under_load(mode: Mode) -> Simulation<Tickets> {
    tickets(mode).load(|node, _| node.draw().at_most_once().timeout(2 * SECOND).retries(5).into())
}

/// A client draws with one retry, and then looks at the effect.
fn drawing_once(mode: Mode) -> Simulation<Tickets> {
    tickets(mode).scenario(async |cluster| {
        let _ = cluster.client("n0").draw().at_most_once().timeout(2 * SECOND).retries(1).await;
        cluster.client("n0").count().await?;
        Ok(())
    })
}

fn outcomes(run: &Run) -> Vec<Kind> {
    run.history.invocations().map(|(_, completion)| completion.unwrap().kind).collect()
}

#[test]
fn the_retries_of_a_load_are_one_operation_and_replay() {
    let test = under_load(Mode::Slow).time_limit(12 * SECOND);
    let run = test.run_seed(0);
    assert_eq!((run.verdict(), outcomes(&run)), (Verdict::Valid, vec![Kind::Ok; 4]));

    let replayed = test.schedule(run.schedule.to_string().parse().unwrap()).run();
    assert_eq!(replayed.runs()[0].history, run.history);
}

#[test]
fn a_load_does_not_retry_after_its_key_may_be_gone() {
    let test = tickets(Mode::Slow).time_limit(100 * SECOND).rate(0.001).load(|node, _| {
        node.draw().at_most_once().timeout(SECOND).retries(1).backoff(Backoff::constant(60 * SECOND)).into()
    });

    assert_eq!(outcomes(&test.run_seed(0)), [Kind::Info]);
}

#[test]
fn the_refusal_of_a_retry_leaves_the_operation_of_a_load_unknown() {
    let test = under_load(Mode::Refusing).rate(0.001).scenario(async |cluster| {
        cluster.kill("n0").await;
        cluster.sleep(SECOND).await;
        cluster.restart().await;
        Ok(cluster.client("n0").draw().await.map(drop)?)
    });

    assert_eq!(outcomes(&test.run_seed(0)), [Kind::Info, Kind::Ok]);
}

#[test]
#[should_panic = "replace `idempotency_key` with `at_most_once`"]
fn a_load_takes_no_given_key() {
    tickets(Mode::AtOnce).load(|node, _| node.draw().idempotency_key(1).into()).run_seed(0);
}

#[test]
fn keys_hold_under_all_faults() {
    let faults = [
        Nemesis::kills(),
        Nemesis::pauses(),
        Nemesis::partitions(),
        Nemesis::loss(),
        Nemesis::duplication(),
        Nemesis::wrong_clocks(),
    ];
    let test = || under_load(Mode::Proxy).nodes(3).time_limit(30 * SECOND);

    test().nemeses(faults).seeds(0..10).check_determinism().run().assert_valid();
    test().survives(faults).find(30).assert_valid();
}

#[test]
fn a_search_finds_a_retry_without_a_key_and_the_shrunk_run_replays() {
    let test = || under_load(Mode::CarelessProxy).nodes(2).survives([Nemesis::loss()]);
    let shrunk = test().find(100).shrink().unwrap();

    assert_eq!(test().schedule(shrunk.run.schedule).run().verdict(), Verdict::Invalid);
}

#[test]
fn the_retries_of_a_scenario_are_one_operation() {
    let test = drawing_once(Mode::Slow);

    assert_eq!(outcomes(&test.run_seed(0)), [Kind::Ok, Kind::Ok]);
    test.every_order(Bounds::default().timers(1).kills(1)).assert_valid();
}

#[test]
fn an_operation_that_a_crash_has_cut_short_ends_as_unknown() {
    let test = drawing_once(Mode::Slow).scenario(async |cluster| {
        cluster.sleep(SECOND).await;
        cluster.kill("n0").await;
        cluster.restart().await;
        Ok(())
    });

    assert_eq!(outcomes(&test.run_seed(0)), [Kind::Info, Kind::Ok]);
}

#[test]
fn calls_of_two_clients_with_one_key_are_one_operation() {
    let mut test = tickets(Mode::Slow);
    for _ in 0..2 {
        test = test.scenario(async |cluster| {
            let node = cluster.client("n0");
            assert_eq!(node.draw().idempotency_key("k").await?, node.draw().idempotency_key("k").await?);

            assert_eq!(
                node.count().idempotency_key("k").await.unwrap_err().code(),
                ErrorCode::MalformedRequest
            );
            Ok(node.count().await.map(drop)?)
        });
    }

    let run = test.run_seed(0);
    let draws = run.history.invocations().filter(|(invocation, _)| invocation.f == "draw").count();
    assert_eq!((run.verdict(), draws), (Verdict::Valid, 1));

    test.every_order(Bounds::default().timers(1)).assert_valid();
    test.every_order(Bounds::default().timers(1).remote_clients()).assert_valid();
}

#[test]
fn the_model_checker_finds_an_operation_that_takes_effect_twice() {
    let bounds = Bounds::default().kills(1);
    drawing_once(Mode::AtOnce).every_order(bounds).assert_valid();

    let failure = assert_fails(&drawing_once(Mode::Forgetful), bounds, "draw");
    assert!(failure.steps[0].starts_with("c0 → n0: $once/draw"), "{:?}", failure.steps);
}

#[test]
fn the_model_checker_tries_the_retries_of_a_load() {
    let bounds = Bounds::default().kills(1).operations(2);

    under_load(Mode::AtOnce).every_order(bounds).assert_valid();
    assert_eq!(under_load(Mode::Forgetful).every_order(bounds).verdict(), Verdict::Invalid);
}

#[test]
fn in_the_model_checker_the_refusal_of_a_retry_leaves_its_operation_unknown() {
    drawing_once(Mode::Refusing).every_order(Bounds::default().kills(1)).assert_valid();
}

#[test]
fn the_model_checker_follows_the_keys_that_a_node_makes() {
    let test = |mode| {
        tickets(mode).nodes(2).scenario(async |cluster| {
            cluster.client("n1").draw().await?;
            Ok(cluster.client("n1").draw().await.map(drop)?)
        })
    };

    for bounds in [Bounds::default().duplicates(1).kills(1), Bounds::default().timers(2)] {
        test(Mode::Proxy).every_order(bounds).assert_valid();
        assert_fails(&test(Mode::CarelessProxy), bounds, "draw");
    }
}

#[test]
fn a_written_trace_can_repeat_a_key() {
    let request = r#"c0 → n0: $once/draw {"key":"k","request":{"type":"draw"}}"#;
    let trace = [request, "n0 is killed, and restarts", request, "c0 → n0: count"].join("\n");

    tickets(Mode::AtOnce).in_order(&trace).assert_valid();
    assert_eq!(tickets(Mode::Forgetful).in_order(&trace).verdict(), Verdict::Invalid);
}
