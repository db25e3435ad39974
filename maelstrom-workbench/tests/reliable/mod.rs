//! `#[message(reliable)]` under faults: the model checker and `find` pass the runtime, and find each mistake in a copy of it.
//!
//! `RUNS` sets the number of runs of each search that has to pass.

mod copy;
mod generated;
#[expect(dead_code, reason = "the build script reads the rest")]
mod mistakes;
mod relay;
mod round_trips;
mod versions;

use std::{env, time::Duration};

use maelstrom_workbench::{Bounds, Exploration, Simulation, checker::Verdict, nemesis::Nemesis};

use crate::reliable::{
    copy::Links,
    mistakes::{Fault, Finder, MISTAKES},
    relay::{Config, Relay, cluster},
};

const DEFAULT_RUNS: u64 = 100;

/// Checks every order in which n0 posts some items, and n1 gets them.
fn model_check(links: Links, posts: usize, faults: &[Fault], timers: u8) -> Exploration {
    let count = |kind| faults.iter().map(|fault| u8::from(*fault == kind)).sum();
    let bounds = Bounds::default()
        .timers(timers)
        .kills(count(Fault::Kill))
        .losses(count(Fault::Loss))
        .duplicates(count(Fault::Duplicate))
        .disk_losses(count(Fault::DiskLoss))
        .time(Duration::from_secs(3_600));

    posting(Config { links, loses_disks: faults.contains(&Fault::DiskLoss) }, posts).every_order(bounds)
}

/// Returns two nodes, of which n0 posts some items.
fn posting(config: Config, posts: usize) -> Simulation<Relay> {
    cluster(config).nodes(2).scenario(async move |cluster| {
        for _ in 0..posts {
            // A restart makes it time out.
            drop(cluster.client("n0").post().await);
        }
        Ok(())
    })
}

fn assert_passes_model_check(links: Links, posts: usize, faults: &[Fault], timers: u8) {
    let result = model_check(links, posts, faults, timers);
    println!("{result}");

    result.assert_valid();
    assert!(!result.to_string().contains("a property looked for"), "{result}");
}

/// Returns three nodes that all post, under all faults of links and processes.
fn under_faults(links: Links, loses_disks: bool) -> Simulation<Relay> {
    let mut faults = vec![Nemesis::kills(), Nemesis::loss(), Nemesis::duplication()];
    faults.extend(loses_disks.then(Nemesis::disk_losses));

    cluster(Config { links, loses_disks })
        .nodes(3)
        .load(|node, _| node.post().into())
        .rate(10.0)
        .latency(Duration::from_millis(20))
        .time_limit(Duration::from_secs(4))
        .nemeses(faults.into_iter().map(|fault| fault.interval(Duration::from_millis(700))))
        .survives([
            Nemesis::partitions(),
            Nemesis::one_way_partitions(),
            Nemesis::reordering(),
            Nemesis::pauses(),
        ])
}

fn assert_passes_search(loses_disks: bool) {
    let runs = env::var("RUNS").map_or(DEFAULT_RUNS, |runs| runs.parse().expect("`RUNS` is a number"));
    println!("searching {runs} runs");

    under_faults(Links::Runtime, loses_disks).find(runs).assert_valid();
}

#[test]
fn every_order_with_a_kill_a_loss_and_a_duplicate_is_valid() {
    assert_passes_model_check(Links::Runtime, 3, &[Fault::Kill, Fault::Loss, Fault::Duplicate], 1);
}

#[test]
fn every_order_with_kills_of_both_sides_is_valid() {
    assert_passes_model_check(Links::Runtime, 3, &[Fault::Kill, Fault::Kill], 1);
}

#[test]
fn every_order_with_a_lost_disk_and_a_late_copy_is_valid() {
    assert_passes_model_check(Links::Runtime, 3, &[Fault::DiskLoss, Fault::Duplicate], 1);
}

#[test]
fn every_order_with_two_lost_disks_is_valid() {
    assert_passes_model_check(Links::Runtime, 3, &[Fault::DiskLoss, Fault::DiskLoss], 0);
}

#[test]
fn every_order_with_a_peer_that_seems_away_is_valid() {
    assert_passes_model_check(Links::Runtime, 2, &[Fault::Loss], 4);
}

#[test]
fn a_search_finds_nothing_with_storage() {
    assert_passes_search(false);
}

#[test]
fn a_search_finds_nothing_with_lost_disks() {
    assert_passes_search(true);
}

#[test]
fn the_model_checker_finds_each_mistake_within_bounds_that_the_right_copy_passes() {
    for (index, mistake) in MISTAKES.iter().enumerate() {
        let Finder::ModelCheck { posts, faults } = mistake.finder else { continue };

        let result = model_check(Links::Copied(Some(index)), posts, faults, 0);
        let failure = result.failure.as_ref().unwrap_or_else(|| panic!("{}: {result}", mistake.name));
        println!("{}: {}", mistake.name, failure.reason.lines().next().unwrap_or_default());

        assert!(failure.reason.contains(mistake.breaks.name()), "{}: {result}", mistake.name);
        model_check(Links::Copied(None), posts, faults, 0).assert_valid();
    }
}

#[test]
#[ignore = "run by `cargo deep-tests`"]
fn deep_a_search_finds_each_mistake_and_none_in_the_right_copy() {
    for (index, mistake) in MISTAKES.iter().enumerate() {
        let Finder::ModelCheck { faults, .. } = mistake.finder else { continue };
        let loses_disks = faults.contains(&Fault::DiskLoss);

        // In a timed run, no copy of a message outlives its receiver.
        if loses_disks && faults.contains(&Fault::Duplicate) {
            continue;
        }

        let report = under_faults(Links::Copied(Some(index)), loses_disks).find(1_000);

        assert_eq!(report.verdict(), Verdict::Invalid, "{}", mistake.name);
    }

    under_faults(Links::Copied(None), true).find(20).assert_valid();
}
