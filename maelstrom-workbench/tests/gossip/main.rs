//! Tests of `gossip(field)` in whole clusters.
//!
//! `GOSSIP_RUNS` sets the number of runs of `find`.

mod annotation;
mod wire;

/// The checks of `protocol.rs`, on the runtime as it is.
mod protocol {
    use maelstrom as runtime;

    const IS_PLANTED: bool = false;

    include!("protocol.rs");

    macro_rules! tests {
        ($($check:ident),* $(,)?) => {
            mod test {
                $(#[test] fn $check() { super::$check() })*
            }
        };
    }

    tests![
        a_durable_change_survives_in_every_order,
        a_hub_relays_in_every_order,
        an_empty_node_gets_everything_back_in_every_order,
        a_state_in_pieces_arrives_in_every_order,
        the_loss_of_a_hub_heals_in_every_order,
        no_search_finds_a_difference,
        every_graph_heals_behind_a_partition,
        a_detour_carries_only_the_difference,
        a_peer_that_was_away_gets_the_state_in_pieces,
        a_delta_crosses_each_link_of_a_tree_once,
        a_node_that_joins_is_not_forgotten,
        chosen_peers_outlive_a_restart,
    ];
}
