//! Chooses the links of a node: to its neighbours, around broken links, and to the replicas that its handlers wait for.

pub(crate) mod detours;
pub(crate) mod forgotten_probes;
pub(crate) mod peers;
pub(crate) mod roster;

use std::{collections::BTreeMap, mem};

use maelstrom::{Context, NodeId};

use self::{detours::Map, peers::eccentricity, roster::index_in};
use crate::gossip::{
    gossiper::{Gossiper, Memory},
    link::{Link, Status, outbox::Outbox},
    wire::header::LinkRole,
};

impl Gossiper {
    /// Opens the links that this node wants now. A link that it no longer wants stays open while the peer still wants it.
    pub(crate) fn choose_links(&mut self, ctx: &Context<Self>) {
        let was_connected = self.memory.search.is_over();

        let Memory { roster, links, .. } = &mut self.memory;
        roster.stay(ctx.id());
        links.retain(|node, link| !(roster.is_forgotten(node) && link.is_suspected()));

        // The choice depends on this node's own report, and changes it.
        self.report(ctx);
        let mut roles = self.wanted_roles(ctx);
        self.check_idle_links(&roles);

        for (node, link) in &mut self.memory.links {
            link.set_role(roles.remove(node).unwrap_or(LinkRole::Guest));
        }
        for (node, role) in roles {
            self.open_link(&node).set_role(role);
        }

        self.report(ctx);
        self.spread_reports(ctx, None);

        self.memory.forgotten_probes.forgotten = self.forgotten_peers();
        if !self.memory.catch_up.is_done() {
            self.memory.catch_up.set_hops(self.hops_to_farthest(ctx));
        }

        if was_connected {
            self.search(ctx);
        }
        if self.memory.links.values().any(|link| self.has_news_for(link)) {
            self.set_flush(ctx);
        }
    }

    /// Returns the link to a node, which is made if there is none.
    pub(crate) fn open_link(&mut self, node: &NodeId) -> &mut Link {
        let Memory { state, roster, links, .. } = &mut self.memory;

        if !links.contains_key(node) {
            let mut outbox = Outbox::new(&state.log, roster, &self.options);

            // In a slow network, a detour would be given up before its first acknowledgement.
            if let Some(timeout_rounds) = links.values().map(|link| link.outbox.window.timeout_rounds).max() {
                outbox.window.timeout_rounds = timeout_rounds;
            }
            links.insert(node.clone(), Link::new(outbox));
        }
        links.get_mut(node).expect("it was made")
    }

    /// Queues the reports that have changed for all peers but their source. Returns whether there were any.
    pub(crate) fn spread_reports(&mut self, ctx: &Context<Self>, source: Option<&NodeId>) -> bool {
        let Memory { roster, links, .. } = &mut self.memory;
        let news = mem::take(&mut roster.news);
        if news.is_empty() {
            return false;
        }

        roster.store(ctx.storage());
        for (_, link) in links.iter_mut().filter(|(node, _)| Some(*node) != source) {
            link.outbox.unreported.extend(news.iter().cloned());
        }
        true
    }

    /// Returns the members that this node does not reach.
    pub(crate) fn away_peers(&self) -> Vec<NodeId> {
        if self.options.peers.heals() {
            self.memory.search.unreachable.iter().rev().cloned().collect()
        } else {
            self.peers_with(Link::is_broken)
        }
    }

    /// Probes all idle links when a new detour is taken. Otherwise those that are broken would be tried one after another.
    fn check_idle_links(&mut self, roles: &BTreeMap<NodeId, LinkRole>) {
        let links = &mut self.memory.links;
        let takes_idle_link =
            links.iter().any(|(node, link)| link.is_idle() && roles.get(node) == Some(&LinkRole::Detour));

        for link in links.values_mut().filter(|link| takes_idle_link && link.is_idle()) {
            link.outbox.window.probe();
        }
    }

    /// Returns the forgotten nodes that this node may talk to.
    fn forgotten_peers(&self) -> Vec<NodeId> {
        let Memory { roster, chosen_peers, .. } = &self.memory;
        let is_allowed = |node: &NodeId| chosen_peers.as_ref().is_none_or(|peers| peers.contains(node));

        roster.reported().filter(|node| roster.is_forgotten(node) && is_allowed(node)).cloned().collect()
    }

    /// Returns an upper bound on the number of hops to any reachable member.
    fn hops_to_farthest(&self, ctx: &Context<Self>) -> usize {
        let Memory { roster, links, .. } = &self.memory;
        let members = roster.members();
        let me = index_in(&members, ctx.id()).expect("a running node is a member");

        if let Some(graph) = self.options.peers.graph(members.len()).filter(|_| roster.is_intact()) {
            return eccentricity(&graph, members.len(), me);
        }

        // At worst, all members but this node's neighbours form a line behind one of these.
        let is_neighbour = |node: &&NodeId| {
            links.get(*node).is_some_and(|link| link.role() == LinkRole::Neighbour && !link.is_suspected())
        };
        members.len() - members.iter().filter(is_neighbour).count()
    }

    fn report(&mut self, ctx: &Context<Self>) {
        if self.options.peers.heals() {
            let suspected = self.peers_with(|link| link.role() == LinkRole::Neighbour && link.is_broken());
            let detours = self.peers_with(|link| link.status() == Status::Spare { is_wanted: true });

            self.memory.roster.publish(ctx.id(), suspected, detours);
        }
    }

    fn peers_with(&self, is_wanted: fn(&Link) -> bool) -> Vec<NodeId> {
        self.memory.links.iter().filter(|(_, link)| is_wanted(link)).map(|(node, _)| node.clone()).collect()
    }

    fn wanted_roles(&mut self, ctx: &Context<Self>) -> BTreeMap<NodeId, LinkRole> {
        let Memory { roster, links, search, chosen_peers, waiters, .. } = &mut self.memory;
        let members = roster.members();
        let me = index_in(&members, ctx.id()).expect("a running node is a member");
        let mut roles = BTreeMap::new();
        waiters.members = members.len();

        if let Some(graph) = self.options.peers.graph(members.len()) {
            let detours = Map { me, members: &members, roster, links }.route(&graph, search);
            let neighbours = graph.iter().filter_map(|edge| edge.other_end(me));

            // A stalled detour stays. Otherwise the search would find it again, and mistake it for a working
            // one.
            let stalled = links
                .iter()
                .filter(|(_, link)| link.role() == LinkRole::Detour && link.status() == Status::Stalled);

            roles.extend(stalled.map(|(node, _)| (node.clone(), LinkRole::Detour)));
            roles.extend(detours.into_iter().map(|node| (node, LinkRole::Detour)));
            roles.extend(neighbours.map(|node| (members[node].clone(), LinkRole::Neighbour)));
        } else {
            let peers = chosen_peers.as_ref().unwrap_or(&members);
            let others = peers.iter().filter(|node| *node != ctx.id() && !roster.is_forgotten(node));

            roles.extend(others.map(|node| (node.clone(), LinkRole::Neighbour)));
        }

        // Detours do not count here, since they depend on these links.
        let is_present = |node: &NodeId| !links.get(node).is_some_and(Link::is_suspected);
        let mut count =
            roles.iter().filter(|(node, role)| **role == LinkRole::Neighbour && is_present(node)).count();

        for node in members[me + 1..].iter().chain(&members[..me]) {
            if count < waiters.wanted_peers()
                && *roles.entry(node.clone()).or_insert(LinkRole::Standby) != LinkRole::Neighbour
            {
                count += usize::from(is_present(node));
            }
        }
        roles
    }
}
