use std::collections::BTreeSet;

use examples::protocols::queue::Queue;
use maelstrom_workbench::{Bounds, Simulation, nemesis::Nemesis};
use test_support::soak::Soak;

#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
struct Model {
    /// All jobs, the oldest first.
    jobs: Vec<u64>,
    done: BTreeSet<u64>,
}

#[maelstrom::node]
impl Model {
    #[rpc]
    fn push(&mut self, job: u64) {
        if !self.jobs.contains(&job) {
            self.jobs.push(job);
        }
    }

    #[rpc(reply(job))]
    fn next(&self) -> Option<u64> {
        self.jobs.iter().find(|job| !self.done.contains(job)).copied()
    }

    #[rpc]
    fn ack(&mut self, job: u64) {
        self.done.insert(job);
    }
}

#[test]
fn a_job_is_delivered_until_it_is_acknowledged() {
    let simulation = Simulation::<Queue>::model::<Model>().scenario(async |cluster| {
        let [producer, worker] = ["n1", "n2"].map(|node| cluster.client(node));
        producer.push(7).await?;
        assert_eq!(worker.next().await?, Some(7));
        cluster.kill("n0").await;
        cluster.restart().await;
        assert_eq!(worker.next().await?, Some(7));
        worker.ack(7).await?;
        assert_eq!(worker.next().await?, None);
        Ok(())
    });
    simulation.nodes(3).seeds(0..20).run().assert_valid();
}

fn random_load() -> Simulation<Queue> {
    Simulation::<Queue>::model::<Model>().load(|queue, random| match random.below(3) {
        0 => queue.push(random.below(5)).into(),
        1 => queue.ack(random.below(5)).into(),
        _ => queue.next().into(),
    })
}

#[test]
fn jobs_stay_in_order_with_partitions_and_kills() {
    random_load()
        .nodes(3)
        .nemeses([Nemesis::partitions(), Nemesis::kills()])
        .seeds(0..20)
        .run()
        .assert_valid();
}

#[test]
fn no_short_random_run_is_invalid() {
    Soak::new(random_load()).assert_never_invalid();
}

#[test]
fn jobs_stay_in_order_in_every_order_of_events() {
    Simulation::<Queue>::model::<Model>()
        .nodes(2)
        .scenario(async |cluster| {
            cluster.client("n1").push(1).await?;
            cluster.client("n0").push(2).await?;
            Ok(())
        })
        .scenario(async |cluster| {
            let worker = cluster.client("n1");
            if let Some(job) = worker.next().await? {
                worker.ack(job).await?;
            }
            worker.next().await?;
            Ok(())
        })
        .every_order(Bounds::default().kills(1).duplicates(1))
        .assert_valid();
}
