//! A chosen key holds for the node's `idempotency_ttl` in a search, and one that expires too early is found, shrunk and replayed.

use std::time::Duration;

use maelstrom::Durable;
use maelstrom_workbench::{Simulation, nemesis::Nemesis};

const MINUTE: Duration = Duration::from_secs(60);
const PROPERTY: &str = "the order is charged once";

#[derive(Debug, Default)]
struct Till {
    charges: Durable<u64>,
    visits: Durable<u64>,
}

#[maelstrom::node(atomic, idempotency_ttl = 1h, durable(charges, visits))]
impl Till {
    #[rpc]
    fn visit(&mut self) {
        *self.visits += 1;
    }

    #[rpc]
    fn charge(&mut self) {
        *self.charges += 1;
    }
}

/// Repeats one call each minute, so that a key with the default time would expire after five.
fn repeating(minutes: u32) -> Simulation<Till> {
    Simulation::<Till>::without_model()
        .nodes(1)
        .time_limit(2 * minutes * MINUTE)
        .nemesis(Nemesis::kills().interval(2 * MINUTE))
        .scenario(async move |cluster| {
            for _ in 0..minutes {
                cluster.client("n0").charge().idempotency_key("order").await.ok();
                // Only a new key stores the running time.
                cluster.client("n0").visit().at_most_once().await.ok();
                cluster.sleep(MINUTE).await;
            }
            Ok(())
        })
        .always(PROPERTY, |tills| tills.iter().all(|till| *till.charges <= 1))
        .sometimes("it is charged", |tills| tills.iter().any(|till| *till.charges == 1))
}

#[test]
fn a_search_finds_no_second_charge_within_the_ttl() {
    repeating(20).find(6).assert_valid();
}

#[test]
fn a_retry_after_the_ttl_is_found_shrunk_and_replayed() {
    let test = repeating(180);
    let report = test.find(20);
    assert_eq!(report.violated_property(), Some(PROPERTY));

    let shrunk = report.shrink().expect("the failure needs no kill");
    let replayed = test.schedule(shrunk.run.schedule).run();
    assert_eq!(replayed.violated_property(), Some(PROPERTY));
    assert!(replayed.runs()[0].problems[0].time >= 60 * MINUTE);
}
