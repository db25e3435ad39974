//! Tests that generated jobs take the time that they should, and follow from the seed.

use std::collections::BTreeSet;

use maelstrom_workbench::{Run, Simulation};

use crate::job::{Job, UNIT, Worker, workers};

pub(crate) fn trials() -> Vec<test_support::Trial> {
    test_support::trials![
        any_job_takes_its_time_and_repeats,
        a_panic_anywhere_in_a_job_is_the_first_and_only_failure,
        choices_and_draws_differ_between_seeds,
    ]
}

/// `.ci/soak` sets it.
pub(crate) fn cases() -> u64 {
    std::env::var("JOBS").map_or(200, |jobs| jobs.parse().unwrap())
}

/// Runs two jobs at once, so that their tasks are interleaved.
pub(crate) fn case(seed: u64) -> Simulation<Worker> {
    let mut random = fastrand::Rng::with_seed(seed);
    let mut simulation = workers().journal().check_determinism();

    for is_in_task in [false, true] {
        let job = Job::draw(&mut random, 3);

        simulation = simulation.scenario(async move |cluster| {
            let (node, start) = (cluster.client("n0"), cluster.now());
            let reply = if is_in_task {
                node.in_task(job.clone()).await?
            } else {
                node.in_handler(job.clone()).await?
            };

            let (time, expected) = (cluster.now().saturating_sub(start), job.units() * UNIT);
            assert!((expected..expected + UNIT / 2).contains(&time), "{time:?} for {job:?}: {reply:?}");
            Ok(())
        });
    }
    simulation
}

fn any_job_takes_its_time_and_repeats() {
    for seed in 0..cases() {
        let (run, again) = (case(seed).run_seed(seed), case(seed).run_seed(seed));

        assert!(run.problems.is_empty(), "seed {seed}: {:?}", run.problems);
        assert!(run.journal == again.journal, "seed {seed}");
    }
    println!("ran {} jobs", cases());
}

fn a_panic_anywhere_in_a_job_is_the_first_and_only_failure() {
    for seed in 0..cases() / 4 {
        let mut random = fastrand::Rng::with_seed(seed);
        let mut job = Job::draw(&mut random, 3);
        let units = job.units();
        let panic =
            random.choice([Job::Panic, Job::PanicBlocking, Job::CaughtPanic, Job::PanicOnAbort]).unwrap();
        job.plant(&mut random, panic);

        let simulation = workers().check_determinism().scenario(async move |cluster| {
            cluster.client("n0").detach(job.clone()).await?;
            cluster.sleep((units + 2) * UNIT).await;
            Ok(())
        });

        let Run { problems, .. } = simulation.run_seed(seed);
        assert_eq!(problems.len(), 1, "seed {seed}: {problems:?}");
        assert!(problems[0].text.contains(": out of luck (tests/tokio/job.rs:"), "seed {seed}: {problems:?}");
    }
}

fn choices_and_draws_differ_between_seeds() {
    for job in [Job::Choose, Job::Wake, Job::Blocking] {
        let name = format!("{job:?}");
        let simulation = workers()
            .journal()
            .scenario(async move |cluster| Ok(cluster.client("n0").in_task(job.clone()).await.map(drop)?));

        // The reply's first value, without times.
        let first_seen = |seed| {
            let reply = simulation.run_seed(seed).journal.pop().unwrap().line;
            reply.split_once(r#""seen":[""#).unwrap().1.split(['"', 'S']).next().unwrap().to_owned()
        };
        let results: BTreeSet<_> = (0..8).map(first_seen).collect();

        assert!(results.len() > 5, "{name}: {results:?}");
    }
}
