//! A search stretches its delays and its faults to the timeouts of the design.

use std::{collections::BTreeSet, time::Duration};

use maelstrom::{Context, Error, Handle, Result};
use maelstrom_workbench::{Simulation, checker::Verdict, nemesis::Nemesis};

use crate::support::panics::{panic_of, reproducing_call};

/// A lock service that takes a lock back after 900 units. The bug: a late release frees the lock of the next holder.
#[derive(Debug)]
struct Lock {
    unit: Duration,
    grants: u64,
    /// The current grant, and its end.
    held: Option<(u64, Duration)>,
    /// The grants that the release of another grant has ended.
    broken: BTreeSet<u64>,
}

#[maelstrom::node]
impl Lock {
    #[init]
    fn new(unit: Duration) -> Self {
        Self { unit, grants: 0, held: None, broken: BTreeSet::new() }
    }

    #[rpc(reply(grant))]
    fn acquire(&mut self, ctx: &Context<Self>) -> Result<u64> {
        if self.held.is_some_and(|(_, end)| ctx.now() < end) {
            return Err(Error::temporarily_unavailable("the lock is held"));
        }
        self.grants += 1;
        self.held = Some((self.grants, ctx.now() + 900 * self.unit));
        Ok(self.grants)
    }

    #[message]
    fn release(&mut self, grant: u64) {
        self.broken.extend(self.held.take().map(|(held, _)| held).filter(|held| *held != grant));
    }
}

#[derive(Debug)]
struct Worker {
    unit: Duration,
}

#[maelstrom::node]
impl Worker {
    #[init]
    fn new(unit: Duration) -> Self {
        Self { unit }
    }

    #[rpc]
    async fn work(node: &Handle<Self>, ctx: &Context<Self>) -> Result<()> {
        let (unit, lock) = (node.with(|worker| worker.unit), || ctx.peer_as::<Lock>("lock0"));
        let grant = lock().acquire().timeout(100 * unit).await?;

        ctx.sleep(50 * unit).await;
        lock().release(grant);
        Ok(())
    }
}

/// Returns the test in which a unit is `scale` milliseconds.
fn locks(scale: u32) -> Simulation<Worker> {
    let unit = Duration::from_millis(scale.into());

    Simulation::<Worker>::without_model()
        .nodes(1)
        .config(move |_| unit)
        .role_with::<Lock>("lock", 1, move |_| unit)
        .load(|worker, _| worker.work().into())
        .rate(10.0 / f64::from(scale))
        .latency(2 * unit)
        .client_timeout(5_000 * unit)
        .time_limit(10_000 * unit)
        .survives([Nemesis::reordering()])
        .always_across("a release ends only its own grant", |nodes| {
            nodes.of::<Lock>().iter().all(|lock| lock.broken.is_empty())
        })
}

#[test]
#[ignore = "run by `cargo deep-tests`"]
fn deep_a_bug_is_found_at_every_time_scale_unless_the_delays_are_bounded() {
    for scale in [1, 10, 100, 1_000] {
        let unit = Duration::from_millis(scale.into());

        assert_eq!(locks(scale).explore(100).verdict(), Verdict::Invalid, "{scale}");
        assert_eq!(locks(scale).max_delay(3_000 * unit).explore(100).verdict(), Verdict::Invalid, "{scale}");
        assert_eq!(locks(scale).max_delay(300 * unit).explore(30).verdict(), Verdict::Valid, "{scale}");
    }
}

#[test]
fn the_printed_call_repeats_a_scaled_run() {
    let report = locks(100).explore(100);
    let (seed, strategy) = reproducing_call(&panic_of(|| report.assert_valid()));
    assert!(strategy.ends_with("/x100"), "{strategy}");

    let again = locks(100).seeds(seed..seed + 1).strategy(&strategy).find(1);
    assert_eq!(again.runs()[0].history, report.runs()[0].history);
    assert_eq!(locks(100).schedule(again.runs()[0].schedule.clone()).run().verdict(), Verdict::Invalid);
}

#[test]
fn no_kill_and_no_pause_outlasts_twice_the_default_interval() {
    let test = locks(100).max_delay(Duration::ZERO).survives([Nemesis::kills(), Nemesis::pauses()]);
    let mut longest = Duration::ZERO;

    for seed in 0..10 {
        let report = test.clone().seeds(seed..seed + 1).strategy("swarm/x100").find(1);
        let windows = report.runs()[0].fault_windows().into_iter().flat_map(|fault| fault.windows);

        longest = windows
            .filter_map(|(start, end)| Some(Duration::from_nanos(end? - start)))
            .fold(longest, Duration::max);
    }
    assert!((Duration::from_secs(19)..=Duration::from_secs(20)).contains(&longest), "{longest:?}");
}
