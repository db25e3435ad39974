//! Draws faults and changes of the cluster, within the limits in which gossip promises to converge.

use std::time::Duration;

use test_support::time::secs;

use super::{
    super::{
        case::{MIN_MEMBERS, Trouble, one_of},
        change::Version,
        failure::Rule,
        network::Link,
        step::{CONVERGENCE_TIME, Step},
    },
    Script,
};

/// The time in which a change gets around one cut link.
const FRESH: Duration = Duration::from_secs(5);

impl Script<'_> {
    pub(super) fn make_trouble(&mut self) {
        if self.case.troubles.is_empty() {
            return;
        }

        match one_of(&mut self.random, &self.case.troubles) {
            Trouble::Removals => self.remove(),
            Trouble::Stops if self.random.below(4) == 0 => self.stop_for_long(),
            Trouble::Stops => self.stop_some(),
            Trouble::LostDisks if self.random.below(4) == 0 => self.lose_disks_in_turn(),
            Trouble::LostDisks => self.lose_disks_at_once(),
            Trouble::RestoredDisks => self.restore_disk(),
            Trouble::Cuts => self.cut(),
            Trouble::Forgetting => self.forget(),
            Trouble::Joins => self.join(),
            Trouble::Leaves => self.leave(),
        }
    }

    pub(super) fn change_version(&mut self, node: usize) {
        if !self.case.tuning.durable {
            self.maybe_settle();
        }

        self.versions[node] = match self.versions[node] {
            Version::Old => Version::New,
            Version::New => Version::Old,
        };
        self.stop(node);
        self.start(node);

        self.pause();
        self.link();
    }

    pub(super) fn join(&mut self) {
        let node = self.case.founders + self.joined;
        if node == self.case.nodes() {
            return;
        }

        self.joined += 1;
        self.members.push(node);

        self.steps.push(Step::Join(node, self.versions[node]));
        self.pause();
        self.link();
    }

    fn leave(&mut self) {
        let node = self.member();
        let founders = self.founders();

        // A founder that loses its disk finds the cluster through another one.
        if self.members.len() == MIN_MEMBERS || founders.len() <= 2 && founders.contains(&node) {
            return;
        }

        self.settle();
        self.members.retain(|member| *member != node);
        self.stop(node);
        self.link();

        if self.has(Trouble::Forgetting) {
            let member = self.member();
            self.steps.push(Step::Forget { node: member, peer: node });
        }
    }

    /// Stops one member, several or all, while a change is half sent.
    fn stop_some(&mut self) {
        let [some, others] = self.two_sides();
        let victims = one_of(&mut self.random, &[vec![some[0]], some, self.members.clone()]);

        self.maybe_settle();
        self.interrupt(&victims);

        if !victims.contains(&others[0]) {
            self.change(others[0]);
        }
        self.restart(&victims);
    }

    /// Stops a member until the others have settled without it, so that even its disk lacks what it has to catch up with.
    fn stop_for_long(&mut self) {
        let [victim, writer] = self.two_members();

        self.settle();
        self.stop(victim);
        self.mark(writer);
        self.steps.push(Step::Settle(Rule::ChangesAreFresh));

        self.restart(&[victim]);
    }

    fn lose_disks_at_once(&mut self) {
        let [mut victims, _] = self.two_sides();
        let founders = self.founders();

        // Together, the founders would take themselves for the whole cluster. So would the only one, with the node at which the
        // detour around a former member ends.
        let has_all_nodes = self.members.len() == self.case.founders + self.joined;
        let needs_founder = founders.len() > 1 || victims.len() > 1 && !has_all_nodes;

        if needs_founder && founders.iter().all(|founder| victims.contains(founder)) {
            let spared = one_of(&mut self.random, &founders);
            victims.retain(|victim| *victim != spared);
        }

        self.protect_membership();
        self.interrupt(&victims);
        self.steps.extend(victims.iter().copied().map(Step::LoseDisk));
        self.restart(&victims);
    }

    /// The rolling restart of the guide, as fast as it allows.
    fn lose_disks_in_turn(&mut self) {
        self.settle();

        for node in self.members.clone() {
            self.stop(node);
            self.steps.push(Step::LoseDisk(node));
            self.start(node);
            self.steps.push(Step::AwaitCaughtUp(node));
        }
        self.link();
    }

    /// Restores a new backup or one of an earlier round, once or twice. The node writes before and after.
    fn restore_disk(&mut self) {
        let node = self.member();
        if self.backed_up.insert(node) || self.random.coin() {
            self.steps.push(Step::BackUp(node));
        }

        self.change(node);
        self.protect_membership();

        for _ in 0..=self.random.below(2) {
            self.interrupt(&[node]);
            self.steps.push(Step::RestoreDisk(node));
            self.restart(&[node]);
        }
    }

    fn cut(&mut self) {
        // A node that has left is a second fault, with tiny limits a detour may need the whole state, and late answers make a
        // node more patient.
        let has_all_nodes = self.members.len() == self.case.founders + self.joined;
        let is_quick = has_all_nodes && !self.case.tuning.is_tiny() && !self.has_stormed;

        let [from, to] = self.two_members();
        let link = Link { from, to };
        let links = if self.random.coin() { vec![link] } else { vec![link, link.reversed()] };

        self.settle();
        self.steps.push(Step::Cut(links));

        for _ in 0..2 {
            self.pause();

            let writer = self.member();
            let receipt = self.mark(writer);
            self.steps.push(Step::Sleep(if is_quick { FRESH } else { CONVERGENCE_TIME }));
            self.steps.push(Step::ExpectChange(receipt));
        }

        self.change_some();
        self.steps.push(Step::Heal);
    }

    /// In a partition, one side forgets the other, or both do. After it, there is a change or a start.
    fn forget(&mut self) {
        let [near, far] = self.two_sides();
        let is_mutual = self.random.below(3) > 0;
        let links = near.iter().flat_map(|&from| far.iter().map(move |&to| Link { from, to }));

        self.settle();
        self.steps.push(Step::Cut(links.flat_map(|link| [link, link.reversed()]).collect()));
        self.mark(near[0]);
        self.change_some();

        self.steps.extend(far.iter().map(|&peer| Step::Forget { node: near[0], peer }));
        if is_mutual {
            self.steps.extend(near.iter().map(|&peer| Step::Forget { node: far[0], peer }));
        }

        self.steps.push(Step::Sleep(secs(one_of(&mut self.random, &[1, 10, 20]))));
        self.steps.push(Step::Heal);
        self.pause();

        let node = self.member();
        if self.random.coin() {
            self.mark(node);
        } else {
            self.stop(node);
            self.start(node);
        }
        self.steps.push(Step::Settle(Rule::SidesReunite));
    }

    /// Stops nodes while a change of the first is half sent.
    fn interrupt(&mut self, nodes: &[usize]) {
        self.change(nodes[0]);
        self.steps.push(Step::Proceed(self.random.index(12)));

        for &node in nodes {
            self.stop(node);
        }
    }

    /// Starts nodes at the same moment. The first may write before it has heard of any other.
    fn restart(&mut self, nodes: &[usize]) {
        self.pause();
        for &node in nodes {
            self.start(node);
        }

        if self.random.coin() {
            self.change(nodes[0]);
        }
        self.pause();
        self.link();
    }

    /// Makes sure that the disks that are about to go are not the only ones that name a node which has joined.
    fn protect_membership(&mut self) {
        if self.joined > 0 || self.random.coin() {
            self.settle();
            self.maybe_storm();
        }
    }

    fn founders(&self) -> Vec<usize> {
        self.members.iter().copied().filter(|member| *member < self.case.founders).collect()
    }
}
