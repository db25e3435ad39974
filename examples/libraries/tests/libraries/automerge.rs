//! A list of the crate `automerge` behind `Merge`.

use std::time::Duration;

use libraries::automerge_list::{AutomergeList, Delta, List, Splice};
use maelstrom::{gossip::check_laws, rand::RngExt};
use maelstrom_workbench::{Simulation, nemesis::Nemesis, workload::GSet};

use crate::support::{datagrams, seeds};

#[test]
fn insertions_and_deletions_obey_the_laws() {
    check_laws(|list, rng| {
        List::change(list, |items| {
            let at = rng.random_range(0..=items.len());
            let delete = isize::from(at < items.len() && rng.random());
            Splice { at, delete, insert: vec![rng.random_range(0..100)] }
        });
    })
    .unwrap();
}

#[test]
fn bytes_that_are_no_change_are_malformed() {
    for json in [r#""not Base64""#, r#""AAECAw==""#, r#""""#] {
        assert!(serde_json::from_str::<Delta>(json).is_err(), "{json}");
    }
}

#[test]
fn all_nodes_get_all_elements_in_one_order_despite_partitions_and_kills() {
    let report = Simulation::<AutomergeList>::new(GSet)
        .nodes(3)
        .rate(10.0)
        .time_limit(Duration::from_secs(10))
        .seeds(seeds())
        .nemesis(Nemesis::partitions().interval(Duration::from_secs(2)))
        .nemesis(Nemesis::kills().interval(Duration::from_secs(2)))
        .nemeses(datagrams())
        .sometimes("two nodes have appended concurrently", |nodes| {
            let lists: Vec<_> = nodes.iter().map(|node| node.list.items()).collect();
            lists.windows(2).any(|pair| pair[0].iter().zip(&pair[1]).any(|(one, other)| one != other))
        })
        .eventually("all nodes have the same list", |nodes| {
            nodes.iter().all(|node| *node.list == *nodes[0].list)
        })
        .run();

    report.assert_valid();
}
