//! Mistakes in the protocol of gossip. The build script plants them in a copy of its source.

pub(crate) struct Mistake {
    pub(crate) name: &'static str,
    /// An expression that occurs once in the source.
    pub(crate) right: &'static str,
    pub(crate) wrong: &'static str,
    /// The check of `protocol.rs` or `rules.rs` that finds it.
    pub(crate) found_by: &'static str,
    pub(crate) symptom: Symptom,
}

/// How a check fails. An unknown verdict or a panic of a node is none of these.
#[derive(Clone, Copy, Debug, PartialEq)]
pub(crate) enum Symptom {
    /// The replicas differ in the end.
    Divergence,
    /// A change has not arrived in time.
    Staleness,
    /// What was written is gone.
    Loss,
    /// What was removed is there.
    Leftover,
    /// A node says that it has caught up, or that a change is replicated, before that is so.
    FalseClaim,
    Noise,
    Cost,
}

pub(crate) const MISTAKES: &[Mistake] = &[
    Mistake {
        name: "a batch is sent only once",
        right: "sent.rounds_left.saturating_sub(1)",
        wrong: "sent.rounds_left",
        found_by: "a_late_message_of_an_earlier_life_does_no_harm_in_every_order",
        symptom: Symptom::Divergence,
    },
    Mistake {
        name: "a node passes on only its own deltas",
        right: "entry.is_from(peer)",
        wrong: "entry.source.is_some()",
        found_by: "a_hub_relays_in_every_order",
        symptom: Symptom::Divergence,
    },
    Mistake {
        name: "an acknowledgement counts for all batches",
        right: "self.unacknowledged.remove(index)",
        wrong: "std::mem::take(&mut self.unacknowledged).remove(index)",
        found_by: "deep_a_state_in_pieces_arrives_in_every_order",
        symptom: Symptom::Divergence,
    },
    Mistake {
        name: "a node ignores that its peer has restarted",
        right: "peer != sender",
        wrong: "false",
        found_by: "an_empty_node_gets_everything_back_in_every_order",
        symptom: Symptom::Divergence,
    },
    Mistake {
        name: "a late message of an earlier life has the last word",
        right: "*self = Self { mine: self.mine, setbacks: Some(setbacks), ..Self::new(new_outbox()) };\n            self.outbox.window.probe()",
        wrong: "*self = Self { mine: self.mine, setbacks: Some(setbacks), ..Self::new(new_outbox()) }",
        found_by: "a_late_message_of_an_earlier_life_does_no_harm_in_every_order",
        symptom: Symptom::Divergence,
    },
    Mistake {
        name: "a node takes the acknowledgements of its earlier life for its own",
        right: "header.your_incarnation == Some(my_incarnation)",
        wrong: "true",
        found_by: "a_late_message_of_an_earlier_life_does_no_harm_in_every_order",
        symptom: Symptom::Divergence,
    },
    Mistake {
        name: "a durable change is not stored",
        right: "disk.store(ctx.storage(), &delta, &mut self.store)",
        wrong: "()",
        found_by: "a_durable_change_survives_in_every_order",
        symptom: Symptom::Loss,
    },
    Mistake {
        name: "a loaded state is not passed on",
        right: "loaded.is_empty()",
        wrong: "true",
        found_by: "a_durable_change_survives_in_every_order",
        symptom: Symptom::Loss,
    },
    Mistake {
        name: "nobody watches a hub that has deltas to pass on",
        right: "may_be_forgotten || self.needs_watching",
        wrong: "may_be_forgotten",
        found_by: "the_loss_of_a_hub_heals_in_every_order",
        symptom: Symptom::Divergence,
    },
    Mistake {
        name: "changes since a snapshot are skipped",
        right: "Some(snapshot.position)",
        wrong: "Some(state.log.head())",
        found_by: "a_shared_snapshot_misses_no_change",
        symptom: Symptom::Divergence,
    },
    Mistake {
        name: "a detour assumes that both ends had the same from the hub",
        right: "checksum(ids) == question.checksum",
        wrong: "true",
        found_by: "a_detour_brings_what_the_hub_gave_only_to_some",
        symptom: Symptom::Divergence,
    },
    Mistake {
        name: "a detour carries the whole state",
        right: "repair.snapshot.bytes <= small_bytes",
        wrong: "true",
        found_by: "a_detour_carries_only_the_difference",
        symptom: Symptom::Cost,
    },
    Mistake {
        name: "a delta goes back to its sender",
        right: "peer.is_some() && self.source.as_ref() == peer",
        wrong: "false",
        found_by: "a_delta_crosses_each_link_of_a_tree_once",
        symptom: Symptom::Cost,
    },
    Mistake {
        name: "only its neighbours know of a node that has joined",
        right: "their_checksum != self.checksum",
        wrong: "false",
        found_by: "a_node_that_joins_is_not_forgotten",
        // The new node has to watch the hub for ever.
        symptom: Symptom::Noise,
    },
    Mistake {
        name: "nobody watches the only founder",
        right: "is_relaying && self.options.peers.heals() || roster.starts_alone()",
        wrong: "is_relaying && self.options.peers.heals()",
        found_by: "the_only_founder_is_found_again",
        symptom: Symptom::Divergence,
    },
    Mistake {
        name: "always the same node looks for an unreachable one",
        right: "(self.turn + 1) % period",
        wrong: "0",
        found_by: "any_path_is_enough",
        symptom: Symptom::Staleness,
    },
    Mistake {
        name: "a slow peer is away again and again",
        right: "self.timeout_rounds.saturating_mul(2)",
        wrong: "self.timeout_rounds",
        found_by: "a_slow_network_falls_silent",
        symptom: Symptom::Noise,
    },
    Mistake {
        name: "a part of a group is merged",
        right: "pieces.len() as u64 == group.batches",
        wrong: "true",
        found_by: "an_overwritten_key_outlives_any_lost_message",
        symptom: Symptom::Loss,
    },
    Mistake {
        name: "a group overtakes an earlier one",
        right: "group.after <= self.merged",
        wrong: "true",
        found_by: "changes_arrive_in_order",
        symptom: Symptom::Loss,
    },
    Mistake {
        name: "a node merges what was meant for its earlier life",
        right: "meant != self.memory.me.incarnation()",
        wrong: "false",
        found_by: "a_restarted_node_ignores_changes_that_build_on_its_earlier_state",
        symptom: Symptom::Loss,
    },
    Mistake {
        name: "an acknowledged piece counts as merged",
        right: "receipt.merged >= Some(end)",
        wrong: "receipt.merged >= Some(end) || has_arrived",
        found_by: "pieces_that_a_peer_has_dropped_are_sent_again",
        symptom: Symptom::Divergence,
    },
    Mistake {
        name: "a sketch that is too full shows the whole difference",
        right: "self.0 == [0; CELLS]",
        wrong: "true",
        found_by: "a_durable_restart_costs_what_was_missed",
        symptom: Symptom::Divergence,
    },
    Mistake {
        name: "no id can be read from a sketch",
        right: "cell == cell_with(*id)",
        wrong: "false",
        found_by: "a_durable_restart_costs_what_was_missed",
        symptom: Symptom::Cost,
    },
    Mistake {
        name: "a delta that is read in part is encoded again",
        right: "delta.fidelity(&copy)",
        wrong: "Fidelity::Exact",
        found_by: "an_old_version_keeps_what_it_can_not_read",
        symptom: Symptom::Loss,
    },
    Mistake {
        name: "a compaction drops the unreadable deltas",
        right: "deltas.extend(self.verbatim.iter().cloned())",
        wrong: "()",
        found_by: "an_old_version_keeps_what_it_can_not_read",
        symptom: Symptom::Loss,
    },
    Mistake {
        name: "the view lacks the unreadable updates",
        right: "self.view.read_foreign(delta).sealed",
        wrong: "None::<(Decoded, Delta)>",
        found_by: "an_old_version_removes_what_it_can_not_read",
        symptom: Symptom::Leftover,
    },
    Mistake {
        name: "an unreadable write takes the old value away",
        right: "Self::can_stand_in(update, leaf)",
        wrong: "false",
        found_by: "an_old_version_shows_the_last_value_that_it_could_read",
        symptom: Symptom::Loss,
    },
    Mistake {
        name: "a wait counts what was only sent",
        right: "links.values().map(|link| link.outbox.known()).collect()",
        wrong: "links.values().map(|link| link.outbox.collected()).collect()",
        found_by: "a_wait_ends_when_the_replicas_have_the_change",
        symptom: Symptom::FalseClaim,
    },
    Mistake {
        name: "a wait ends with one replica too few",
        right: "copies >= peers",
        wrong: "copies + 1 >= peers",
        found_by: "a_wait_ends_when_the_replicas_have_the_change",
        symptom: Symptom::FalseClaim,
    },
    Mistake {
        name: "a node that knows no peer has caught up",
        right: "catch_up.listen()",
        wrong: "()",
        found_by: "the_only_founder_waits_to_be_found",
        symptom: Symptom::FalseClaim,
    },
    Mistake {
        name: "two hops are enough to catch up",
        right: "hops.max(MIN_HOPS)",
        wrong: "MIN_HOPS",
        found_by: "empty_nodes_catch_up_with_the_farthest_member",
        symptom: Symptom::FalseClaim,
    },
    Mistake {
        name: "forgotten nodes are never greeted",
        right: "!self.forgotten.is_empty()",
        wrong: "false",
        found_by: "sides_that_forgot_each_other_find_back_together",
        symptom: Symptom::Divergence,
    },
    Mistake {
        name: "an empty node takes a copy from each peer",
        right: "self.memory.catch_up.admit_question(ctx.sender())",
        wrong: "true",
        found_by: "an_empty_hub_gets_one_copy",
        symptom: Symptom::Cost,
    },
];
