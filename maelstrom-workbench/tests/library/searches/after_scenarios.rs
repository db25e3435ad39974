//! A search adds its delays once the scenarios have ended, and not before.

use std::time::Duration;

use maelstrom::{Context, Result};
use maelstrom_workbench::{
    Run, Scheduled, Simulation,
    checker::Verdict,
    history::{Operation, Process},
    nemesis::{FaultKind, Nemesis},
};

const SCENARIO: Duration = Duration::from_secs(2);

#[derive(Debug, Default)]
struct Relay {
    has_waited: bool,
}

#[maelstrom::node]
impl Relay {
    #[rpc]
    async fn relay(ctx: &Context<Self>) -> Result<()> {
        ctx.peer("n1").echo(ctx.unix_time()).timeout(Duration::from_millis(50)).await
    }

    #[rpc]
    fn echo(&mut self, ctx: &Context<Self>, at: Duration) {
        self.has_waited |= ctx.unix_time() > at + Duration::from_millis(100);
    }
}

fn relays() -> Simulation<Relay> {
    Simulation::<Relay>::without_model().nodes(3).time_limit(3 * SCENARIO).load(|node, _| node.relay().into())
}

/// Adds a scenario whose calls fail if a message is late.
fn with_impatient_scenario(test: Simulation<Relay>) -> Simulation<Relay> {
    test.scenario(async |cluster| {
        while cluster.now() < SCENARIO {
            cluster.client("n0").relay().await?;
            cluster.sleep(Duration::from_millis(50)).await;
        }
        Ok(())
    })
}

fn faults_of(run: &Run) -> impl Iterator<Item = (Duration, FaultKind)> {
    run.schedule.steps.iter().filter_map(|step| match &step.action {
        Scheduled::Fault(fault) => Some((step.time, fault.kind())),
        Scheduled::Op { .. } => None,
    })
}

fn of_clients(run: &Run) -> Vec<&Operation> {
    run.history.operations().iter().filter(|operation| operation.process != Process::Nemesis).collect()
}

#[test]
fn no_delay_reaches_a_scenario() {
    with_impatient_scenario(relays()).survives([Nemesis::duplication()]).explore(40).assert_valid();
}

#[test]
fn a_bug_that_needs_a_delay_is_found_after_it_and_repeats() {
    let test = with_impatient_scenario(relays()).always("nothing is late", |nodes| !nodes[1].has_waited);
    let report = test.find(20);
    assert_eq!(report.violated_property(), Some("nothing is late"));

    for schedule in [report.runs()[0].schedule.clone(), report.shrink().unwrap().run.schedule] {
        assert_eq!(test.clone().schedule(schedule).run().violated_property(), Some("nothing is late"));
    }
    assert_eq!(test.max_delay(Duration::from_millis(20)).find(20).verdict(), Verdict::Valid);
}

#[test]
fn until_then_a_run_has_only_the_faults_of_the_test() {
    let test = relays()
        .nemesis(Nemesis::pauses().interval(Duration::from_millis(300)))
        .survives([Nemesis::kills(), Nemesis::partitions(), Nemesis::duplication()])
        .scenario(async |cluster| {
            cluster.sleep(SCENARIO).await;
            Ok(())
        });

    for strategy in ["after-ack", "amnesia", "priorities", "stragglers", "overtaking", "time-scales"] {
        let mut later_faults = 0;

        for seed in 0..10 {
            let report = test.clone().seeds(seed..seed + 1).strategy(strategy).find(1);
            let run = &report.runs()[0];
            let (during, after): (Vec<_>, Vec<_>) = faults_of(run).partition(|(time, _)| *time <= SCENARIO);

            // Each pause has its beginning and its end there.
            assert!(!during.is_empty() && during.len() % 2 == 0, "{strategy} {seed}: {during:?}");
            assert!(
                during.iter().all(|(_, kind)| *kind == FaultKind::Pause),
                "{strategy} {seed}: {during:?}"
            );
            later_faults += after.len();

            let replayed = test.clone().schedule(run.schedule.clone()).run();
            assert_eq!(of_clients(&replayed.runs()[0]), of_clients(run), "{strategy} {seed}");
        }
        assert!(later_faults > 0, "{strategy}");
    }
}
