//! Tests that a search finds each bug of `iroh-gossip` in `docs/case-studies.md`, and the versions without it pass.

use iroh_gossip_node::{
    v0_35, v0_90,
    v0_101::{
        self,
        searches::{MUTUAL, NEIGHBOURS_GET_IT, ONLY_TO_NEIGHBOURS},
    },
};

#[test]
fn in_0_35_a_neighbour_misses_a_value() {
    let report = v0_35::searches::deliveries().find(5_000);
    assert_eq!(report.violated_property(), Some(NEIGHBOURS_GET_IT));
}

#[test]
fn in_0_90_the_same_search_passes() {
    v0_90::searches::deliveries().find(500).assert_valid();
}

#[test]
fn in_0_101_the_same_search_passes() {
    v0_101::searches::deliveries().find(500).assert_valid();
}

#[test]
fn in_0_101_a_neighbour_is_one_sided() {
    let report = v0_101::searches::views().find(1_000);
    assert_eq!(report.violated_property(), Some(MUTUAL));
}

#[test]
fn in_0_101_a_peer_pushes_to_a_former_neighbour() {
    let report = v0_101::searches::pushes().find(1_000);
    assert_eq!(report.violated_property(), Some(ONLY_TO_NEIGHBOURS));
}
