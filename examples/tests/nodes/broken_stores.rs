//! Key-value stores with bugs. The workbench finds each, and names the operations that show it.

use std::time::Duration;

use maelstrom::{Context, Result};
use maelstrom_workbench::{Simulation, checker::Verdict, workload::LinKv};
use test_support::fixtures::StaleCache;

/// Returns the explanation of the first invalid run.
fn explanation<N: maelstrom::Node>(simulation: Simulation<N>) -> String {
    let simulation = simulation.latency(Duration::from_millis(20)).rate(30.0);
    let report = simulation.time_limit(Duration::from_secs(10)).seeds(0..10).run();
    let run = report.first_failure().expect("the bug is found");
    assert_eq!(run.verdict(), Verdict::Invalid);
    let explanations = run.explanations();
    let of_store = explanations.iter().find(|text| text.contains("its value could only be"));
    of_store.unwrap_or_else(|| panic!("{explanations:#?}")).clone()
}

#[test]
fn a_cache_without_invalidation_is_found() {
    let text = explanation(Simulation::<StaleCache>::new(LinKv));
    assert!(text.starts_with("process ") && text.contains(" from key "), "{text}");
}

/// Acknowledges writes before they are stored.
#[derive(Default)]
struct AcknowledgesEarly {}

#[maelstrom::node]
impl AcknowledgesEarly {
    #[rpc(reply(value))]
    async fn read(&self, ctx: &Context<Self>, key: u64) -> Result<u64> {
        ctx.lin_kv().read(key).await
    }

    #[rpc]
    fn write(&self, ctx: &Context<Self>, key: u64, value: u64) {
        ctx.spawn(async move |_, ctx| {
            ctx.sleep(Duration::from_millis(100)).await;
            ctx.lin_kv().write(key, value).await
        });
    }

    #[rpc]
    async fn cas(&self, ctx: &Context<Self>, key: u64, from: u64, to: u64) -> Result<()> {
        ctx.lin_kv().cas(key, from, to).await
    }
}

#[test]
fn a_write_acknowledged_before_it_is_stored_is_found() {
    let text = explanation(Simulation::<AcknowledgesEarly>::new(LinKv));
    assert!(text.starts_with("process ") && text.contains(" key 0 "), "{text}");
}
