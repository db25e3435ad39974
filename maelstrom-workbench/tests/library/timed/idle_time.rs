//! Tests that a long idle period is simulated in few steps, and leaves a node in the same state as all steps
//! would.

use std::{thread, time::Duration};

use maelstrom::{Context, Durable, DurableTimers, testing::TestNode};
use maelstrom_workbench::{Simulation, random::Streams};

const SECOND: Duration = Duration::from_secs(1);
const MONTH: Duration = Duration::from_secs(30 * 86_400);

#[derive(Default)]
struct Trial {
    ends: DurableTimers<u64>,
    due: Durable<Duration>,
    lateness: Durable<Option<Duration>>,
}

#[maelstrom::node(atomic, durable(ends(on_due = end), due, lateness))]
impl Trial {
    #[rpc]
    fn begin(&mut self, ctx: &Context<Self>, length: Duration, is_by_wall_clock: bool) {
        *self.due = ctx.unix_time() + length;

        if is_by_wall_clock {
            self.ends.at(1, *self.due);
        } else {
            self.ends.after(ctx, 1, length);
        }
    }

    #[rpc(reply(lateness))]
    fn lateness(&self) -> Option<Duration> {
        *self.lateness
    }

    #[event]
    fn end(&mut self, ctx: &Context<Self>, id: u64) {
        assert_eq!(id, 1);
        *self.lateness = ctx.unix_time().checked_sub(*self.due);
    }
}

fn test_node(length: Duration) -> TestNode<Trial> {
    let mut node = TestNode::<Trial>::new("n1", ["n1"]);
    node.run(async |trial| trial.begin(length, false).await).expect("it succeeds");
    node
}

#[test]
fn a_month_takes_few_steps_and_a_kill_loses_at_most_ten_seconds() {
    for seed in 0..20 {
        let wait = Streams::new(seed).stream("test").uniform(MONTH);
        let test = Simulation::<Trial>::without_model().nodes(3).scenario(async move |cluster| {
            for node in ["n0", "n1", "n2"] {
                cluster.client(node).begin(MONTH, node == "n2").await?;
            }

            cluster.sleep(wait).await;
            cluster.kill("n0").await;
            cluster.restart().await;
            cluster.sleep(MONTH).await;

            assert!(
                cluster.client("n0").lateness().await?.is_some_and(|time| time < 10 * SECOND + SECOND / 10)
            );
            assert_eq!(cluster.client("n1").lateness().await?, Some(Duration::ZERO));
            assert_eq!(cluster.client("n2").lateness().await?, Some(Duration::ZERO));
            Ok(())
        });

        let report = test.time_limit(3 * MONTH).seeds(seed..seed + 1).run();
        report.assert_valid();
        assert!(report.runs()[0].steps < 300, "{} steps", report.runs()[0].steps);
    }
}

#[test]
fn a_restart_after_one_long_wait_loses_as_much_as_after_many_short_ones() {
    for seed in 0..20 {
        let short_wait = Streams::new(seed).stream("test").uniform(100 * SECOND);
        let lateness_after = |waits: &[Duration]| {
            let mut node = test_node(MONTH);
            for wait in waits {
                node.advance(*wait);
            }

            node.restart();
            node.advance(2 * MONTH);
            node.state().lateness.expect("the timer has fired")
        };

        assert_eq!(lateness_after(&[50 * short_wait]), lateness_after(&[short_wait; 50]), "seed {seed}");
    }
}

#[test]
fn a_test_node_stores_no_more_in_a_year_than_in_a_minute() {
    let records = |length| {
        let mut node = test_node(length);
        node.advance(length);

        assert_eq!(*node.state().lateness, Some(Duration::ZERO));
        node.writes().records().len()
    };

    assert!(records(12 * MONTH) <= records(60 * SECOND));
}

#[test]
fn the_time_between_steps_is_not_charged_to_a_handler() {
    let test = Simulation::<Trial>::without_model().nodes(1).scenario(async |cluster| {
        for _ in 0..2 {
            thread::sleep(SECOND / 8);
            cluster.client("n0").begin(SECOND, false).await?;
        }
        Ok(())
    });

    let warnings = test.run_seed(0).all_warnings().join("\n");
    assert!(!warnings.contains("blocked its node"), "{warnings}");
}
