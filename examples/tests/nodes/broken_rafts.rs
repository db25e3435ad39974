//! Raft nodes that break one rule of the paper each. The workbench finds the bug, and names the conflicting operations.
//!
//! Two bugs show under random faults. The others are too rare for that, and take a randomized search, or one of every order of events.

use std::time::Duration;

use examples::{
    lin_kv::KvNode,
    models::KeyValue,
    raft::{Paper, Rules},
};
use maelstrom::testing::json;
use maelstrom_workbench::{
    __private::RUNS_PER_ROUND,
    Bounds, Run, Simulation,
    checker::Verdict,
    nemesis::{Nemesis, Targets},
    workload::LinKv,
};
use test_support::{
    raft_bugs::{
        AlwaysTruncates, CountsOldVotes, CountsReplicas, ForgetsVote, ReadsUnasked, cluster_of_figure_8,
        small_cluster,
    },
    time::ms,
};

/// Returns the first invalid run with its explanation, and checks that all runs up to it are valid with the paper's
/// rules.
fn find_bug(seeds: u64, paper: impl Fn(u64) -> Run, broken: impl Fn(u64) -> Run) -> (Run, String) {
    let is_invalid = |run: &Run| run.verdict() == Verdict::Invalid;
    let run = (0..seeds)
        .map(broken)
        .find(is_invalid)
        .unwrap_or_else(|| panic!("no invalid run with {seeds} seeds"));
    for seed in 0..=run.seed {
        let explanations = paper(seed).explanations();
        assert!(explanations.is_empty(), "seed {seed}: {explanations:#?}");
    }
    let explanation = run.explanations().remove(0);
    assert!(explanation.contains("its value could only be "), "{explanation}");
    (run, explanation)
}

#[test]
fn a_deposed_leader_that_answers_reads_is_found_by_partitions() {
    fn run<R: Rules>(seed: u64) -> Run {
        Simulation::<KvNode<R>>::new(LinKv)
            .clients_per_node(2)
            .latency(ms(10))
            .rate(60.0)
            .time_limit(ms(20_000))
            .nemesis(Nemesis::partitions().interval(ms(2_000)))
            .run_seed(seed)
    }
    let (run, explanation) = find_bug(20, run::<Paper>, run::<ReadsUnasked>);
    // A leader in a minority has answered the stale read.
    assert!(
        explanation.contains("; up to there, the history would be linearizable without the read of "),
        "{explanation}"
    );
    let is_told =
        |text: &String| text.contains(" acknowledged ") && text.ends_with(", separated from a majority");
    let all = run.explanations();
    let minority = all.iter().position(is_told).unwrap_or_else(|| panic!("{all:#?}"));
    // Only reads succeeded. Faults during the read come before earlier ones.
    assert!(all[minority].contains(" 0 of ") && !all[minority].contains(" 0 of 0 "), "{all:#?}");
    let earlier: Vec<bool> = all[minority..].iter().map(|text| text.starts_with("earlier, ")).collect();
    assert!(!earlier[1] && earlier.is_sorted() && earlier.last() == Some(&true), "{all:#?}");
}

/// With many keys, since a lost write to a busy key is soon overwritten.
#[test]
#[ignore = "run by `cargo deep-tests`"]
fn deep_a_node_that_forgets_its_term_and_vote_is_found_by_kills() {
    fn run<R: Rules>(seed: u64) -> Run {
        Simulation::<KvNode<R>>::new(LinKv)
            .clients_per_node(20)
            .latency(ms(10))
            .rate(60.0)
            .time_limit(ms(20_000))
            .nemesis(Nemesis::kills().targets(Targets::All).interval(ms(1_000)))
            .nemesis(Nemesis::partitions().interval(ms(1_000)))
            .run_seed(seed)
    }
    let (run, explanation) = find_bug(50, run::<Paper>, run::<ForgetsVote>);
    assert!(explanation.contains(" got `key-does-not-exist` for key "), "{explanation}");
    assert!(run.explanations().iter().any(|text| text.contains(" was killed and stayed down from ")));
}

/// Returns the simulation of a search: five nodes, and what Raft promises to survive.
fn searched<R: Rules>() -> Simulation<KvNode<R>> {
    Simulation::new(LinKv)
        .clients_per_node(4)
        .latency(ms(10))
        .rate(40.0)
        .time_limit(ms(10_000))
        .nemesis(Nemesis::partitions().interval(ms(2_000)))
        .survives([Nemesis::kills(), Nemesis::duplication()])
}

/// Searches a node with a bug. Checks that the run repeats by its seed, and that the paper's rules pass the same search.
fn search<R: Rules>(verdict: Verdict) -> Run {
    let report = searched::<R>().find(1_420);
    let run = report.first_failure().expect("the search finds a failure");
    assert_eq!(run.verdict(), verdict, "seed {}: {:#?}", run.seed, run.explanations());

    let seeds = run.seed..run.seed + 1;
    assert_eq!(searched::<R>().seeds(seeds.clone()).find(RUNS_PER_ROUND).runs()[0].history, run.history);
    searched::<Paper>().seeds(seeds).find(RUNS_PER_ROUND).assert_valid();
    run.clone()
}

#[test]
#[ignore = "run by `cargo deep-tests`"]
fn deep_figure_8_is_found_by_a_search_from_what_clients_see() {
    let run = search::<CountsReplicas>(Verdict::Invalid);
    assert!(run.explanations()[0].contains("its value could only be "), "{:#?}", run.explanations());
}

#[test]
#[ignore = "run by `cargo deep-tests`"]
fn deep_a_follower_that_truncates_on_a_late_message_is_found_by_a_search() {
    let run = search::<AlwaysTruncates>(Verdict::Unknown);
    assert!(
        run.explanations()[0].starts_with("the cluster has stopped serving"),
        "{:#?}",
        run.explanations()
    );

    // The paper's rules recover from the same operations and faults.
    searched::<Paper>().schedule(run.schedule).run().assert_valid();
}

/// Enough for a busy machine.
const TIME: Duration = Duration::from_secs(600);

/// Figure 8 of the paper. It takes 20 steps in the right order, which random walks find.
#[test]
#[ignore = "run by `cargo deep-tests`"]
fn deep_a_leader_that_commits_an_old_entry_by_counting_replicas_is_found_by_walks() {
    // The benchmark `every_order` tries more seeds, and searches beside the walks.
    let cluster = small_cluster::<CountsReplicas>();
    let result = cluster.every_order(Bounds::default().timers(25).states(1_000).walks(10_000).time(TIME));
    let failure = result.failure.unwrap();
    assert!(failure.reason.contains("a leader has all entries"), "{}", failure.reason);
    assert!(failure.steps.len() <= 30, "{:#?}", failure.steps);
    // With the rules of the Raft paper, this trace passes.
    let paper = small_cluster::<Paper>().in_order(&failure.steps.join("\n"));
    assert!(paper.failure.is_none(), "{paper}");
}

/// A guided tour, which the manual opens.
#[test]
fn figure_8() {
    let result = cluster_of_figure_8::<CountsReplicas>().in_order(include_str!("../../tours/figure_8.txt"));
    let failure = result.failure.unwrap();
    assert!(failure.reason.contains("a leader has all entries"), "{}", failure.reason);
}

#[test]
fn commit_rule() {
    let order = include_str!("../../tours/commit_rule.txt");
    cluster_of_figure_8::<Paper>().in_order(order).assert_valid();
}

#[test]
#[ignore = "run by `cargo deep-tests`"]
fn deep_two_leaders_in_one_term_are_found_in_every_order() {
    let votes = small_cluster::<CountsOldVotes>().every_order(Bounds::default().timers(3));
    let forgotten = small_cluster::<ForgetsVote>().every_order(Bounds::default().timers(2).kills(1));

    // A client waits, so a shorter trace might fail in its recovery.
    for result in [votes, forgotten] {
        let failure = result.failure.unwrap();
        assert!(failure.reason.contains("one leader in a term"), "{}", failure.reason);
        assert_eq!((failure.steps.len(), failure.is_shortest), (7, false), "{:#?}", failure.steps);
    }
    let paper = small_cluster::<Paper>().every_order(Bounds::default().timers(1).states(20_000));
    paper.assert_not_found();
}

/// With one timer, a search from the start gets no further than the first election.
#[test]
#[ignore = "run by `cargo deep-tests`"]
fn deep_a_deposed_leader_that_answers_reads_is_found_after_an_election() {
    fn cluster<R: Rules>() -> Simulation<KvNode<R>> {
        Simulation::<KvNode<R>>::model::<KeyValue>().nodes(3).scenario(async |cluster| {
            cluster.client("n0").write(json!("x"), json!(1)).await?;
            cluster.client("n1").read(json!("x")).await?;
            Ok(())
        })
    }
    let bounds = Bounds::default().timers(1).states(4_000).time(TIME);
    assert!(cluster::<ReadsUnasked>().every_order(bounds).failure.is_none());

    // With this seed n1 leads after the warm-up.
    let result = cluster::<ReadsUnasked>().seeds(3..4).every_order(bounds.after(ms(700)));
    let failure = result.failure.unwrap();
    assert!(failure.reason.contains("the reply could only be"), "{}", failure.reason);
    assert_eq!(failure.steps[0], "the nodes first run for 700 ms, with seed 3");

    let steps = failure.steps.join("\n");
    assert_eq!(cluster::<ReadsUnasked>().in_order(&steps).failure.unwrap().reason, failure.reason);
    cluster::<Paper>().in_order(&steps).assert_valid();

    // With a leader, operations succeed without any timer.
    let paper = cluster::<Paper>().fingerprint(|node| format!("{node:-?}"));
    paper.every_order(Bounds::default().after(ms(700)).time(TIME)).assert_valid();
}
