//! Makes messages of the batches that are due, and of the acknowledgements that are owed.

use std::mem;

use maelstrom::{Context, NodeId};

use super::{Gossiper, Memory};
use crate::gossip::{
    Replica,
    link::Link,
    merge::delta::take_batch,
    wire::{Content, Header, Number, Transfer, UNTRACKED},
};

/// When acknowledgements are sent.
#[derive(Clone, Copy, PartialEq)]
pub(crate) enum Acks {
    WithBatches,
    Alone,
}

/// What the header of one link says about all of them.
#[derive(Clone, Copy)]
struct Survey {
    /// The number of peers to which deltas are on their way.
    behind: usize,
    /// The number of peers that are yet to send their state.
    awaited: usize,
    owes_reports: bool,
}

impl Gossiper {
    /// Sends an answer to the present message, if there is one, and the batches for which that message has made room.
    pub(crate) fn respond(&mut self, ctx: &Context<Self>, answer: Option<Content>) {
        self.fill(ctx.sender());
        let due = self.open_link(ctx.sender()).outbox.window.take_due();

        if answer.is_some() || !due.is_empty() {
            let survey = self.survey();
            for content in answer.into_iter().chain(due) {
                self.send(ctx, ctx.sender(), survey, content);
            }
        }
    }

    /// Returns whether it has sent more than probes and acknowledgements.
    pub(crate) fn send_to_all(&mut self, ctx: &Context<Self>, acks: Acks) -> bool {
        let survey = self.survey();
        let mut has_sent_news = false;

        for node in &self.linked_nodes() {
            self.fill(node);

            let link = self.memory.links.get_mut(node).expect("the node has a link");
            link.outbox.window.add_probe(&mut self.memory.numbers);

            let mut due = link.outbox.window.take_due();
            if due.is_empty() && acks == Acks::Alone && !link.acks.is_empty() {
                due.push(Content::default());
            }

            for content in due {
                has_sent_news |= !content.reports.is_empty() || content.question.is_some();
                has_sent_news |= content.batch.as_ref().is_some_and(|(_, deltas)| !deltas.is_empty());
                self.send(ctx, node, survey, content);
            }
        }
        has_sent_news
    }

    /// Sends each peer all that it may lack, once.
    pub(crate) fn send_pending(&mut self, ctx: &Context<Self>) {
        let survey = self.survey();

        for node in &self.linked_nodes() {
            let link = self.memory.links.get_mut(node).expect("the node has a link");
            let mut pending = link.outbox.take_pending(&mut self.memory.state, link.peer.as_ref());

            // The outbox no longer tells what the peer has.
            let header = Header { transfer: Some(Transfer::Partial), ..self.header(node, survey) };

            while !pending.is_empty() {
                let deltas = take_batch(&mut pending, self.options.message_bytes);
                self.transmit(ctx, node, header, Vec::new(), Content::batch(UNTRACKED, deltas));
            }
        }
    }

    /// Probes the unreachable members whose turn it is. An answer makes a spare link, which routing then finds.
    pub(crate) fn search(&mut self, ctx: &Context<Self>) {
        let header = Header { life: self.memory.me.life(), ..Header::default() };

        for node in self.memory.search.next_turn() {
            if !self.memory.links.contains_key(&node) {
                self.transmit(ctx, &node, header, Vec::new(), Content::batch(UNTRACKED, Vec::new()));
            }
        }
    }

    pub(crate) fn has_news_for(&self, link: &Link) -> bool {
        link.is_in_use() && link.outbox.has_news(&self.memory.state.log, link.peer.as_ref())
    }

    fn linked_nodes(&self) -> Vec<NodeId> {
        self.memory.links.keys().cloned().collect()
    }

    fn fill(&mut self, node: &NodeId) {
        if let Some(link) = self.memory.links.get_mut(node).filter(|link| link.is_in_use()) {
            link.outbox.fill(self.options.message_bytes, &mut self.memory.numbers);
        }
    }

    /// Sends one message on a link, with all acknowledgements for its receiver.
    fn send(&mut self, ctx: &Context<Self>, to: &NodeId, survey: Survey, content: Content) {
        let header = self.header(to, survey);
        let acks = mem::take(&mut self.open_link(to).acks);

        self.transmit(ctx, to, header, acks, content);
    }

    fn transmit(
        &self,
        ctx: &Context<Self>,
        to: &NodeId,
        header: Header,
        acks: Vec<Number>,
        content: Content,
    ) {
        let Content { batch, reports, question, answer, wants_all } = content;
        let is_introduced = self.memory.links.get(to).is_some_and(|link| link.is_confirmed);
        let roster = (!is_introduced).then(|| self.memory.roster.checksum());

        ctx.peer(to).gossip(header, acks, batch, question, answer, roster, reports, wants_all.then(Vec::new));
    }

    fn header(&mut self, to: &NodeId, survey: Survey) -> Header {
        let Memory { me, state, roster, links, search, waiters, .. } = &mut self.memory;
        let link = links.get_mut(to).expect("the node has a link");

        // If a relay fails, it is up to its peers to find another way.
        let is_relaying = survey.owes_reports || survey.behind > usize::from(link.is_behind(&state.log));
        let awaits_others = search.is_promising() || survey.awaited > usize::from(link.awaits(Transfer::Own));
        let has_all_others = waiters.is_caught_up() || !awaits_others;

        Header {
            life: me.life(),
            your_life: link.peer.as_ref().map(Replica::life),
            head: state.log.head(),
            tie: link.tie(),
            transfer: Some(link.transferred(&state.log, has_all_others)),
            needs_watching: is_relaying && self.options.peers.heals() || roster.starts_alone(),
            is_urgent: waiters.need_acks(),
            ..Header::default()
        }
    }

    fn survey(&self) -> Survey {
        let Memory { state, links, .. } = &self.memory;

        Survey {
            behind: links.values().filter(|link| link.is_behind(&state.log)).count(),
            awaited: links.values().filter(|link| link.awaits(Transfer::Own)).count(),
            owes_reports: links.values().any(|link| link.is_in_use() && link.outbox.owes_reports()),
        }
    }
}
