//! Handles an incoming gossip message, and decides whether it needs an immediate answer.

use maelstrom::{Context, Error, Result};

use super::{Gossiper, Memory};
use crate::gossip::{
    Replica,
    link::{
        outbox::Outbox,
        window::{MAX_BATCHES, MAX_FULL_MESSAGES, OVERTAKES_TO_RESEND},
    },
    merge::delta::{Delta, total_bytes},
    routing::roster::MAX_UNCONFIGURED_NODES,
    wire::{Answer, Batch, Content, Packet, PlaceInGroup, Question, Reports, TOO_OLD, header::Header},
};

impl Gossiper {
    pub(super) fn receive_packet(&mut self, ctx: &Context<Self>, packet: Packet) -> Result<()> {
        if packet.is_too_old() {
            return Err(Error::malformed_request(TOO_OLD));
        }
        self.admit(ctx)?;

        let sender = Replica::new(ctx.sender(), packet.header.incarnation);
        let has_restarted = self.open_link(ctx.sender()).peer.as_ref().is_some_and(|known| *known != sender);
        let has_link_changed = self.hear(&sender, &packet);

        let Packet { header, roster, content, .. } = packet;
        let has_roster_changed = self.merge_roster(ctx, roster, content.reports);
        if has_restarted {
            self.memory.catch_up.end_first_copy(ctx.sender());
            self.announce_restart(ctx);
        }
        if has_roster_changed || has_link_changed || has_restarted {
            self.choose_links(ctx);
        }
        if has_roster_changed || has_restarted {
            self.memory.forgotten_probes.request();
        }

        if content.question.is_some() || content.group.is_some_and(|place| place.group.is_independent()) {
            self.memory.catch_up.note_progress(ctx.sender());
        }

        let mut is_due = false;
        if let Some(batch) = content.batch {
            is_due |= self.owe_ack(ctx, &batch) || header.is_urgent;
            self.merge_batch(ctx, &header, content.group, batch.deltas);

            // These acknowledgements show the sender that a piece is lost.
            is_due |= self.open_link(ctx.sender()).inbox.waiting_groups() >= OVERTAKES_TO_RESEND;
        }
        let answer = content.question.map(|question| self.answer(ctx, question));

        let link = self.open_link(ctx.sender());
        let is_last = link.is_unwanted();
        is_due |= is_last && !link.inbox.acks.is_empty();

        // No reports flow on an unused link, yet its ends may have forgotten each other.
        let reports =
            if link.is_in_use() { Vec::new() } else { self.memory.roster.terms([ctx.id(), ctx.sender()]) };
        self.respond(ctx, is_due.then(|| Content { reports, answer, ..Content::default() }));

        if is_last {
            self.memory.links.remove(ctx.sender());
        } else if self.has_news_for(&self.memory.links[ctx.sender()]) {
            self.set_flush(ctx);
        }
        Ok(())
    }

    /// Rejects a new link if there are too many, so that input can't consume unbounded memory.
    fn admit(&self, ctx: &Context<Self>) -> Result<()> {
        let links = &self.memory.links;
        let is_full = links.len() >= ctx.node_ids().len() + MAX_UNCONFIGURED_NODES;

        if is_full && !links.contains_key(ctx.sender()) {
            return Err(Error::temporarily_unavailable(format_args!(
                "gossip has {} peers, and takes no more",
                links.len()
            )));
        }
        Ok(())
    }

    /// Updates the link to the sender of a message. Returns whether routing has to be updated.
    fn hear(&mut self, sender: &Replica, packet: &Packet) -> bool {
        let before = self.open_link(sender.node()).status();

        let Memory { me, state, roster, links, .. } = &mut self.memory;
        let link = links.get_mut(sender.node()).expect("it was opened");
        link.meet(sender, &state.log, || Outbox::new(&state.log, roster, &self.options));
        link.hear(packet, me.incarnation());

        link.status() != before
    }

    /// Merges a peer's membership reports into the roster, and queues the changes for other peers. Returns whether the roster has
    /// changed.
    fn merge_roster(&mut self, ctx: &Context<Self>, checksum: Option<u64>, reports: Reports) -> bool {
        for (node, report) in reports {
            self.memory.roster.merge(node, report);
        }
        let has_learnt = self.spread_reports(ctx, Some(ctx.sender()));

        if let Some(checksum) = checksum {
            self.memory.roster.compare(checksum);
        }
        self.spread_reports(ctx, None) || has_learnt
    }

    /// Announces that a peer has restarted, by spreading this node's report again. The report travels through the cluster like a
    /// change, so it may reach nodes that have forgotten the restarted peer.
    fn announce_restart(&mut self, ctx: &Context<Self>) {
        let Memory { roster, links, chosen_peers, .. } = &mut self.memory;
        let greets_everybody = !self.options.peers.heals() && chosen_peers.is_none();

        if !greets_everybody && links.values().filter(|link| link.is_in_use()).count() > 1 {
            roster.renew(ctx.id());
        }
    }

    /// Queues the acknowledgement of a batch. Returns whether the sender is waiting for it: after a probe, a
    /// large batch, or many batches.
    fn owe_ack(&mut self, ctx: &Context<Self>, batch: &Batch) -> bool {
        let acks = &mut self.open_link(ctx.sender()).inbox.acks;
        acks.push(batch.number);

        2 * acks.len() >= MAX_BATCHES
            || batch.deltas.is_empty()
            || 4 * total_bytes(&batch.deltas) >= self.options.message_bytes
    }

    fn merge_batch(
        &mut self,
        ctx: &Context<Self>,
        header: &Header,
        place: Option<PlaceInGroup>,
        deltas: Vec<Delta>,
    ) {
        let is_outdated = header.your_incarnation.is_some_and(|meant| meant != self.memory.me.incarnation());
        let ready = match place {
            // The group builds on what another incarnation had. The sender begins again when it hears of this one.
            Some(_) if is_outdated => return,
            Some(place) => self.open_link(ctx.sender()).inbox.accept(place, deltas),
            // A probe.
            None => Vec::new(),
        };

        let max_bytes = self.options.buffer_bytes.max(MAX_FULL_MESSAGES * self.options.message_bytes);
        self.open_link(ctx.sender()).inbox.trim(max_bytes);

        let Memory { state, links, catch_up, forgotten_probes, chosen_peers, .. } = &mut self.memory;
        if !state.receive(ctx, ready, &Replica::new(ctx.sender(), header.incarnation)) {
            return;
        }

        // The other peers most likely have this state too, so a comparison is cheaper than passing it on.
        if catch_up.end_first_copy(ctx.sender()) && links.len() > 1 {
            state.log.clear();
        }

        // In a given topology, the writer may have no link of its own to the forgotten nodes.
        if chosen_peers.is_some() {
            forgotten_probes.request();
        }
        self.set_flush(ctx);
    }

    fn answer(&mut self, ctx: &Context<Self>, question: Question) -> Answer {
        if self.memory.catch_up.admit_question(ctx.sender()) {
            self.memory.state.snapshot().answer(question)
        } else {
            Answer::Later
        }
    }
}
