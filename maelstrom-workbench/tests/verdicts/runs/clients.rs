//! Tests that each client has its own address, and that the history records what it saw.

use std::{collections::BTreeSet, time::Duration};

use maelstrom::{Context, NodeId};
use maelstrom_workbench::{Simulation, checker::Verdict, history::Kind};

use super::{Mode, holds};

#[maelstrom::protocol]
pub(crate) trait Visits {
    #[rpc]
    fn visit(&mut self, guest: usize);

    #[rpc]
    fn wait(&self, millis: u64);
}

#[derive(Debug, Default, Hash)]
pub(super) struct Desk {
    guests: BTreeSet<(usize, NodeId)>,
}

#[maelstrom::node(protocols(Visits))]
impl Desk {}

#[maelstrom::handlers]
impl Visits for Desk {
    fn visit(&mut self, ctx: &Context<Self>, guest: usize) {
        self.guests.insert((guest, ctx.sender().clone()));
    }

    async fn wait(ctx: &Context<Self>, millis: u64) {
        ctx.sleep(Duration::from_millis(millis)).await;
    }
}

fn has_one_address_each(desks: &[&Desk]) -> bool {
    let guests = || desks.iter().flat_map(|desk| &desk.guests);
    guests().all(|one| guests().all(|other| (one.0 == other.0) == (one.1 == other.1)))
}

#[test]
#[ignore = "run by `cargo deep-tests`"]
fn deep_each_client_keeps_an_address_of_its_own() {
    holds(|draw| {
        let mode = draw.one_of(&Mode::ALL);
        let mut test =
            Simulation::<Desk>::without_model().nodes(2).always("one address each", has_one_address_each);

        for guest in 1..=draw.one_of(&[1, 2]) {
            let nodes = [(); 2].map(|()| draw.one_of(&["n0", "n1"]));

            test = test.scenario(async move |cluster| {
                for node in nodes {
                    cluster.client(node).visits().visit(guest).await?;
                }
                Ok(())
            });
        }

        if mode != Mode::EveryOrder && draw.one_in(2) {
            test = test
                .load(|desk, _| desk.visits().visit(0).into())
                .load(|desk, random| desk.visits().wait(20 * random.below(2)).into())
                .client_timeout(Duration::from_millis(10))
                .concurrency(1)
                .rate(50.0)
                .time_limit(Duration::from_secs(2));
        }

        let outcome = mode.check(test, draw.seed());
        assert_eq!(outcome.verdict, Verdict::Valid, "{mode:?}: {}", outcome.text);
    });
}

#[test]
#[ignore = "run by `cargo deep-tests`"]
fn deep_a_history_has_the_timeouts_that_its_clients_saw() {
    holds(|draw| {
        const WAITS: [u64; 4] = [0, 40, 160, 900];

        let timeout = draw.one_of(&[20, 100, 500]);
        let retries = draw.one_of(&[0, 2]);
        let mut test =
            Simulation::<Desk>::without_model().nodes(1).client_timeout(Duration::from_millis(timeout));

        let mut attempts = 0;
        for _ in 0..draw.one_of(&[1, 2, 3]) {
            let millis = draw.one_of(&WAITS);
            let rest = draw.millis(&[0, 1_000]);
            attempts += if millis < timeout { 1 } else { 1 + retries as usize };

            test = test.scenario(async move |cluster| {
                let result = cluster.client("n0").visits().wait(millis).retries(retries).await;
                assert_eq!(result.is_ok(), millis < timeout);

                cluster.sleep(rest).await;
                Ok(())
            });
        }
        if draw.one_in(2) {
            test = test.load(|desk, random| desk.visits().wait(WAITS[random.index(4)]).into()).rate(0.2);
        }

        let report = draw.one_of(&Mode::TIMED).run(test, draw.seed());
        let run = &report.runs()[0];
        assert!(
            run.problems.is_empty() && run.history.invocations().count() >= attempts,
            "{:?}",
            run.problems
        );

        for (invocation, completion) in run.history.invocations() {
            let millis = invocation.value.get("millis").unwrap().as_i64().unwrap().unsigned_abs();
            let expected =
                if millis < timeout { (Kind::Ok, None) } else { (Kind::Info, Some("net-timeout")) };
            let completion = completion.expect("each call has ended");

            assert_eq!((completion.kind, completion.error_name()), expected);
            assert!(((completion.time - invocation.time) / 1_000_000).abs_diff(millis.min(timeout)) < 10);
        }
    });
}

#[test]
fn steps_that_were_saved_when_scenarios_shared_a_client_still_replay() {
    let test = Simulation::<Desk>::without_model()
        .nodes(1)
        .always("one address each", has_one_address_each)
        .scenario(async |cluster| Ok(cluster.client("n0").visits().visit(1).await?))
        .scenario(async |cluster| {
            cluster.sleep(Duration::from_secs(1)).await;
            Ok(cluster.client("n0").visits().visit(2).await?)
        });

    let former = "the run of seed 0 is left after 1500000000 ns";
    let step = r#"c9 → n0: visit {"guest":3}"#;

    assert_eq!(test.in_order(&format!("{former}\n{step}")).verdict(), Verdict::Invalid);
    test.in_order(&format!("{former}, with a client for each caller\n{step}")).assert_valid();
}
