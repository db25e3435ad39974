//! Mistakes in the protocol of gossip. The build script plants them in a copy of its source.

pub(crate) struct Mistake {
    pub(crate) name: &'static str,
    /// An expression that occurs once in the source.
    pub(crate) right: &'static str,
    pub(crate) wrong: &'static str,
    /// The check of `protocol.rs` that finds it.
    pub(crate) found_by: &'static str,
}

pub(crate) const MISTAKES: &[Mistake] = &[
    Mistake {
        name: "a batch is sent only once",
        right: "sent.rounds_left.saturating_sub(1)",
        wrong: "sent.rounds_left",
        found_by: "a_hub_relays_in_every_order",
    },
    Mistake {
        name: "a node passes on only its own deltas",
        right: "entry.is_from(peer)",
        wrong: "entry.source.is_some()",
        found_by: "a_hub_relays_in_every_order",
    },
    Mistake {
        name: "an acknowledgement counts for all batches",
        right: "!numbers.contains(&sent.batch.0)",
        wrong: "numbers.is_empty()",
        found_by: "deep_a_state_in_pieces_arrives_in_every_order",
    },
    Mistake {
        name: "a node ignores that its peer has restarted",
        right: "self.peer.as_ref().is_some_and(|peer| peer != sender)",
        wrong: "false",
        found_by: "an_empty_node_gets_everything_back_in_every_order",
    },
    Mistake {
        name: "a late message of an earlier life has the last word",
        right: "*self = Self::new(self.mine, log, options);\n            self.outbox.probe()",
        wrong: "*self = Self::new(self.mine, log, options)",
        found_by: "a_late_message_of_an_earlier_life_does_no_harm_in_every_order",
    },
    Mistake {
        name: "a node takes the acknowledgements of its earlier life for its own",
        right: "header.your_life == Some(my_life)",
        wrong: "true",
        found_by: "a_late_message_of_an_earlier_life_does_no_harm_in_every_order",
    },
    Mistake {
        name: "a durable change is not stored",
        right: "disk.store(ctx.storage(), &delta, state)",
        wrong: "()",
        found_by: "a_durable_change_survives_in_every_order",
    },
    Mistake {
        name: "a loaded state is not passed on",
        right: "loaded.is_empty()",
        wrong: "true",
        found_by: "a_durable_change_survives_in_every_order",
    },
    Mistake {
        name: "nobody watches a hub that has deltas to pass on",
        right: "may_be_forgotten || self.is_busy",
        wrong: "may_be_forgotten",
        found_by: "the_loss_of_a_hub_heals_in_every_order",
    },
    Mistake {
        name: "changes during the transfer of a snapshot are skipped",
        right: "Self::Log(snapshot.position)",
        wrong: "Self::Log(source.log.head())",
        found_by: "deep_no_search_finds_a_difference",
    },
    Mistake {
        name: "a detour assumes that both ends had the same from the hub",
        right: "link.included_in(theirs)",
        wrong: "link.included_in(Position::MAX)",
        found_by: "a_detour_brings_what_the_hub_gave_only_to_some",
    },
    Mistake {
        name: "a detour carries the whole state",
        right: "position.unwrap_or(0)",
        wrong: "0",
        found_by: "a_detour_carries_only_the_difference",
    },
    Mistake {
        name: "a delta goes back to its sender",
        right: "peer.is_some() && self.source.as_ref() == peer",
        wrong: "false",
        found_by: "a_delta_crosses_each_link_of_a_tree_once",
    },
    Mistake {
        name: "a node that has joined relies on a greeting",
        right: "self.mine != Tie::Guest && self.theirs != Tie::Neighbour",
        wrong: "false",
        found_by: "a_node_that_joins_is_not_forgotten",
    },
];
