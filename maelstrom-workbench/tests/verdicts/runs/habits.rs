//! Tests that behaviour kept for compatibility with Maelstrom fails no test that Maelstrom could not run, and
//! is reported where it fails another test.

use std::{panic::catch_unwind, time::Duration};

use maelstrom::Context;
use maelstrom_workbench::{Simulation, checker::Verdict, workload::Echo};

use super::{Mode, holds};

/// Replies to its first request when the client has given up.
#[derive(Debug, Default)]
struct Sleeper {
    is_awake: std::cell::Cell<bool>,
}

#[maelstrom::node]
impl Sleeper {
    #[rpc(reply(echo))]
    async fn echo(&self, ctx: &Context<Self>, echo: String) -> String {
        if !self.is_awake.replace(true) {
            ctx.sleep(Duration::from_secs(6)).await;
        }
        echo
    }
}

#[derive(Debug, Default)]
struct Detector {
    last: Duration,
    silence: Duration,
}

#[maelstrom::node]
impl Detector {
    #[every(50ms)]
    fn tick(&mut self, ctx: &Context<Self>) {
        ctx.peers(ctx.others()).beat();
        self.silence = ctx.now().saturating_sub(self.last);
    }

    #[message]
    fn beat(&mut self, ctx: &Context<Self>) {
        self.last = ctx.now();
    }
}

#[test]
#[ignore = "run by `cargo deep-tests`"]
fn deep_a_quirk_fails_only_a_test_that_maelstrom_could_run() {
    holds(|draw| {
        let echo = Simulation::<Sleeper>::new(Echo);
        let typed = Simulation::<Sleeper>::without_model().load(|node, _| node.echo(String::new()).into());
        let tests = [
            (echo.clone(), true),
            (echo.clone().client_timeout(Duration::from_secs(1)), false),
            (echo.scenario(async |_| Ok(())), false),
            (typed.always("nothing", |_| true), false),
        ];

        let (test, could_run) = draw.some_of(tests.into(), 1).remove(0);
        let mode = draw.one_of(&[Mode::Seeds, Mode::Replay]);
        let report = mode.run(test.nodes(1).time_limit(Duration::from_secs(10)), draw.seed());

        let failure = catch_unwind(|| {
            report.assert_valid();
        })
        .err()
        .map(|panic| panic.downcast::<String>().unwrap());
        assert_eq!(failure.is_some(), could_run, "{failure:?}");
        assert!(failure.is_none_or(|text| text.contains("Quirk::LateReply")));
    });
}

#[test]
#[ignore = "run by `cargo deep-tests`"]
fn deep_the_start_up_delay_fails_no_detector_without_being_named() {
    holds(|draw| {
        let is_typed = draw.one_in(2);
        let timeout = draw.millis(&[150, 300, 400]);

        let test =
            if is_typed { Simulation::<Detector>::without_model() } else { Simulation::new(Echo).rate(0.0) };
        let test = test
            .nodes(draw.one_of(&[2, 3]))
            .latency(draw.millis(&[0, 20]))
            .time_limit(Duration::from_secs(1))
            .recovery_time(Duration::from_secs(1))
            .always("no false suspicion", move |nodes| nodes.iter().all(|node| node.silence <= timeout));

        let outcome = draw.one_of(&Mode::TIMED).check(test, draw.seed());
        assert_eq!(outcome.verdict == Verdict::Valid, is_typed, "{outcome:?}");
        assert_eq!(outcome.text.contains("held back"), !is_typed, "{outcome:?}");
    });
}
