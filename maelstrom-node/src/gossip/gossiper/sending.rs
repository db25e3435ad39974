//! Builds and sends gossip messages from the batches that are due and the pending acknowledgements.

use maelstrom::{Context, NodeId};

use super::{Gossiper, Memory};
use crate::gossip::{
    Replica,
    link::Link,
    wire::{
        Content, Receipt, Reports, UNTRACKED,
        header::{Header, Reach},
    },
};

/// When acknowledgements are sent.
#[derive(Clone, Copy, PartialEq)]
pub(crate) enum Acks {
    WithBatches,
    Alone,
}

/// A summary of all links, which goes into the header of a message on any of them.
#[derive(Clone, Copy)]
pub(super) struct LinkSummary {
    /// The number of peers with deltas in flight.
    behind: usize,
    /// The smallest and the second smallest `Reach` that the peers have delivered.
    least_received: [Reach; 2],
    owes_reports: bool,
}

impl Gossiper {
    /// Puts the new changes and reports into the outboxes of some links.
    pub(super) fn collect(&mut self, is_wanted: impl Fn(&Link) -> bool) {
        let Memory { state, roster, links, packer, .. } = &mut self.memory;

        for link in links.values_mut().filter(|link| is_wanted(link)) {
            link.outbox.repair_if_needed(state, link.peer.as_ref(), &self.options);
            link.outbox.collect(state, roster, link.peer.as_ref(), packer);
        }
    }

    /// Sends the answer to the current message, if there is one, and the batches that fit into the send
    /// window after that message.
    pub(crate) fn respond(&mut self, ctx: &Context<Self>, answer: Option<Content>) {
        self.fill(ctx.sender());
        let due = self.open_link(ctx.sender()).outbox.window.take_due();

        if answer.is_some() || !due.is_empty() {
            let link_summary = self.link_summary();
            for content in answer.into_iter().chain(due) {
                self.send(ctx, ctx.sender(), link_summary, content);
            }
        }
    }

    /// Sends the batches that are due on all links. Returns whether it has sent anything other than probes and acknowledgements.
    pub(crate) fn send_to_all(&mut self, ctx: &Context<Self>, acks: Acks) -> bool {
        let link_summary = self.link_summary();
        let mut has_sent_news = false;

        for node in &self.linked_nodes() {
            self.fill(node);

            let link = self.memory.links.get_mut(node).expect("the node has a link");
            link.outbox.window.add_probe(&mut self.memory.packer);

            let mut due = link.outbox.window.take_due();
            if due.is_empty() && acks == Acks::Alone && !link.inbox.acks.is_empty() {
                due.push(Content::default());
            }

            for content in due {
                has_sent_news |= !content.reports.is_empty() || content.question.is_some();
                has_sent_news |= content.batch.as_ref().is_some_and(|batch| !batch.deltas.is_empty());
                self.send(ctx, node, link_summary, content);
            }
        }
        has_sent_news
    }

    /// Probes the unreachable members that are scheduled for this round. An answer creates a spare link, which routing can then
    /// use as a detour.
    pub(crate) fn search(&mut self, ctx: &Context<Self>) {
        for node in self.memory.search.next_turn() {
            match self.memory.links.get_mut(&node) {
                None => self.greet(ctx, &node, Vec::new()),
                Some(link) if link.is_idle() => link.outbox.window.probe(),
                Some(_) => {}
            }
        }
    }

    /// Tells the forgotten nodes that are scheduled for this round that they were removed from the roster. A node that is still
    /// running then becomes a member again.
    pub(super) fn greet_forgotten(&mut self, ctx: &Context<Self>) {
        for node in self.memory.forgotten_probes.next_turn() {
            if !self.memory.links.get(&node).is_some_and(Link::is_in_use) {
                self.greet(ctx, &node, self.memory.roster.terms([ctx.id(), &node]));
            }
        }
    }

    pub(crate) fn has_news_for(&self, link: &Link) -> bool {
        link.is_in_use() && link.has_news(&self.memory.state.log)
    }

    /// Sends a probe that needs no link, and is not sent again.
    fn greet(&self, ctx: &Context<Self>, to: &NodeId, reports: Reports) {
        let header = Header { incarnation: self.memory.me.incarnation(), ..Header::default() };
        self.transmit(ctx, to, header, Receipt::default(), Content { reports, ..Content::probe(UNTRACKED) });
    }

    pub(super) fn linked_nodes(&self) -> Vec<NodeId> {
        self.memory.links.keys().cloned().collect()
    }

    fn fill(&mut self, node: &NodeId) {
        if let Some(link) = self.memory.links.get_mut(node).filter(|link| link.takes_awaited_changes()) {
            link.outbox.fill(&mut self.memory.packer);
        }
    }

    /// Sends one message on a link, with all acknowledgements for its receiver.
    fn send(&mut self, ctx: &Context<Self>, to: &NodeId, link_summary: LinkSummary, content: Content) {
        let header = self.header(to, link_summary);
        let receipt = self.open_link(to).inbox.take_receipt();

        self.transmit(ctx, to, header, receipt, content);
    }

    pub(super) fn transmit(
        &self,
        ctx: &Context<Self>,
        to: &NodeId,
        header: Header,
        Receipt { acks, merged }: Receipt,
        content: Content,
    ) {
        let Content { batch, group, reports, question, answer } = content;
        let is_introduced = self.memory.links.get(to).is_some_and(|link| link.is_confirmed);
        let roster = (!is_introduced).then(|| self.memory.roster.checksum());

        ctx.peer(to).gossip(header, acks, merged, batch, group, question, answer, roster, reports);
    }

    pub(super) fn header(&mut self, to: &NodeId, link_summary: LinkSummary) -> Header {
        let offered = self.offered_reach(&self.memory.links[to], link_summary);

        let Memory { me, state, roster, links, waiters, .. } = &mut self.memory;
        let link = links.get_mut(to).expect("the node has a link");

        // If a relay fails, it is up to its peers to find another way.
        let is_relaying =
            link_summary.owes_reports || link_summary.behind > usize::from(link.is_behind(&state.log));

        Header {
            incarnation: me.incarnation(),
            your_incarnation: link.peer.as_ref().map(Replica::incarnation),
            head: state.log.head(),
            role: link.role(),
            reach: link.delivered(&state.log, offered),
            needs_watching: is_relaying && self.options.peers.heals() || roster.starts_alone(),
            is_urgent: waiters.awaited().is_some(),
        }
    }

    /// Returns the set of nodes whose states this replica can pass on to the peer of `link`.
    fn offered_reach(&self, link: &Link, link_summary: LinkSummary) -> Reach {
        let Memory { roster, search, catch_up, .. } = &self.memory;
        if catch_up.is_done() {
            return Reach::All;
        }

        // Where members have changed, the peer's reports may yet name further ones. They arrive before its state does.
        let may_learn_of_members = roster.reported().next().is_some() && link.received == Reach::Nobody;
        if catch_up.expects_peers(search) || may_learn_of_members {
            return Reach::SENDER;
        }

        let [least, second_least] = link_summary.least_received;
        let from_others = if link.is_in_use() && link.received == least { second_least } else { least };
        from_others.passed_on()
    }

    pub(super) fn link_summary(&self) -> LinkSummary {
        let Memory { state, links, .. } = &self.memory;

        let received = links.values().filter(|link| link.is_in_use()).map(|link| link.received);
        let least_received = received
            .fold([Reach::All; 2], |[least, second], reach| [reach.min(least), reach.clamp(least, second)]);

        LinkSummary {
            behind: links.values().filter(|link| link.is_behind(&state.log)).count(),
            least_received,
            owes_reports: links.values().any(|link| link.is_in_use() && link.outbox.owes_reports()),
        }
    }
}
