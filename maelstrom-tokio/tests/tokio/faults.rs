//! Kills, pauses, and steps by hand.

use std::{cell::RefCell, time::Duration};

use maelstrom::Durable;
use maelstrom_deterministic::ClocksAndEntropy;
use maelstrom_workbench::{Simulation, nemesis::Nemesis};

use crate::{
    failures::{Script, scripted},
    job::{Job, UNIT, workers},
};

pub(crate) fn trials() -> Vec<test_support::Trial> {
    test_support::trials![
        a_kill_drops_tasks_and_keeps_what_they_stored,
        a_durable_field_that_changes_between_turns_survives_a_kill,
        a_pause_stops_timers_until_it_ends,
        a_search_with_all_faults_repeats,
        steps_after_a_timed_run_fire_the_timers_of_tasks,
    ]
}

fn store_twice() -> Job {
    Job::Sequence(vec![Job::Store, Job::Sleep(2), Job::Store])
}

fn a_kill_drops_tasks_and_keeps_what_they_stored() {
    let simulation = workers().scenario(async |cluster| {
        cluster.client("n0").detach(store_twice()).await?;
        cluster.sleep(UNIT).await;

        cluster.kill("n0").await;
        cluster.restart().await;
        cluster.sleep(5 * UNIT).await;
        assert_eq!(cluster.client("n0").stored().await?, 1);

        cluster.client("n0").in_task(store_twice()).await?;
        assert_eq!(cluster.client("n0").stored().await?, 3);
        Ok(())
    });

    simulation.run().assert_valid();
}

#[derive(Default)]
struct Counter {
    count: RefCell<Durable<u64>>,
}

#[maelstrom::node(not_atomic, tokio, durable(count))]
impl Counter {
    #[rpc(reply(count))]
    async fn add_two(&self) -> u64 {
        **self.count.borrow_mut() += 1;
        tokio::spawn(async {}).await.unwrap();

        **self.count.borrow_mut() += 1;
        **self.count.borrow()
    }
}

fn a_durable_field_that_changes_between_turns_survives_a_kill() {
    let counter = Simulation::<Counter>::without_model().intercept(ClocksAndEntropy).nodes(1);
    let simulation = counter.scenario(async |cluster| {
        cluster.client("n0").add_two().await?;
        cluster.kill("n0").await;
        cluster.restart().await;
        cluster.sleep(UNIT).await;

        assert_eq!(cluster.client("n0").add_two().await?, 4);
        Ok(())
    });

    simulation.run().assert_valid();
}

fn a_pause_stops_timers_until_it_ends() {
    let simulation = workers().scenario(async |cluster| {
        let job = Job::Sequence(vec![Job::Sleep(2), Job::AtPeer(Box::new(Job::Store))]);
        cluster.client("n0").detach(job).await?;

        cluster.pause("n0").await;
        cluster.sleep(5 * UNIT).await;
        assert_eq!(cluster.client("n1").stored().await?, 0);

        cluster.resume().await;
        cluster.sleep(UNIT / 2).await;
        assert_eq!(cluster.client("n1").stored().await?, 1);
        Ok(())
    });

    simulation.run().assert_valid();
}

fn a_search_with_all_faults_repeats() {
    let faults =
        [Nemesis::kills(), Nemesis::pauses(), Nemesis::partitions(), Nemesis::loss(), Nemesis::duplication()];

    workers()
        .load(|node, random| {
            node.in_task(Job::draw(&mut fastrand::Rng::with_seed(random.below(1_000)), 2)).into()
        })
        .client_timeout(20 * UNIT)
        .rate(10.0)
        .time_limit(Duration::from_secs(3))
        .nemeses(faults.map(|fault| fault.interval(2 * UNIT)))
        .always("the cluster is as it was set up", |nodes| nodes.len() <= 2)
        .check_determinism()
        .find(30)
        .assert_valid();
}

/// The step debugger saves such steps.
fn steps_after_a_timed_run_fire_the_timers_of_tasks() {
    let simulation = scripted(Script::Panic);
    let start = "# format-version: 2\nthe run of seed 0 is left after 99500000 ns\n";
    assert!(simulation.in_order(start).failure.is_none());

    let replay = simulation.in_order(&format!("{start}a timer of n0 fires\n"));
    assert!(replay.to_string().contains("a task of tokio: out of luck"), "{replay}");
}
