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
        right: "self.unacknowledged.remove(index)",
        wrong: "std::mem::take(&mut self.unacknowledged).remove(index)",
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
        right: "*self = Self { mine: self.mine, ..Self::new(new_outbox()) };\n            self.outbox.window.probe()",
        wrong: "*self = Self { mine: self.mine, ..Self::new(new_outbox()) }",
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
        right: "disk.store(ctx.storage(), &delta, &mut self.store)",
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
        right: "may_be_forgotten || self.needs_watching",
        wrong: "may_be_forgotten",
        found_by: "the_loss_of_a_hub_heals_in_every_order",
    },
    Mistake {
        name: "changes since a snapshot are skipped",
        right: "Some(snapshot.position)",
        wrong: "Some(state.log.head())",
        found_by: "a_shared_snapshot_misses_no_change",
    },
    Mistake {
        name: "a detour assumes that both ends had the same from the hub",
        right: "checksum(ids) != their_checksum",
        wrong: "false",
        found_by: "a_detour_brings_what_the_hub_gave_only_to_some",
    },
    Mistake {
        name: "a detour carries the whole state",
        right: "repair.snapshot.bytes <= small_bytes",
        wrong: "true",
        found_by: "a_detour_carries_only_the_difference",
    },
    Mistake {
        name: "a delta goes back to its sender",
        right: "peer.is_some() && self.source.as_ref() == peer",
        wrong: "false",
        found_by: "a_delta_crosses_each_link_of_a_tree_once",
    },
    Mistake {
        name: "only its neighbours know of a node that has joined",
        right: "their_checksum != self.checksum",
        wrong: "false",
        found_by: "a_node_that_joins_is_not_forgotten",
    },
    Mistake {
        name: "nobody watches the only founder",
        right: "roster.starts_alone()",
        wrong: "false",
        found_by: "the_only_founder_is_found_again",
    },
    Mistake {
        name: "always the same node looks for an unreachable one",
        right: "(self.turn + 1) % period",
        wrong: "0",
        found_by: "any_path_is_enough",
    },
    Mistake {
        name: "a slow peer is away again and again",
        right: "self.patience.saturating_mul(2)",
        wrong: "self.patience",
        found_by: "a_slow_network_falls_silent",
    },
];
