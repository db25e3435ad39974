//! Draws the steps of a case: rounds of `changes.rs` and `troubles.rs`.

mod changes;
mod troubles;

use std::collections::BTreeSet;

use maelstrom::gossip::Peers;
use test_support::{random::Stream, time::ms};

use super::{
    case::{Case, MIN_MEMBERS, Trouble, one_of},
    change::{Place, Version},
    failure::Rule,
    receipts::Receipt,
    step::Step,
};

const ROUNDS: usize = 10;

struct Script<'c> {
    case: &'c Case,
    random: Stream,
    /// A few, so that changes meet.
    places: Vec<Place>,
    members: Vec<usize>,
    joined: usize,
    /// The version of each node, including the spare nodes.
    versions: Vec<Version>,
    backed_up: BTreeSet<usize>,
    has_stormed: bool,
    written: Vec<(Place, i64)>,
    next_receipt: Receipt,
    steps: Vec<Step>,
}

pub(super) fn draw(case: &Case) -> Vec<Step> {
    let mut script = Script::new(case);
    script.found_cluster();

    for _ in 0..ROUNDS {
        script.round();
    }
    script.finish()
}

impl<'c> Script<'c> {
    fn new(case: &'c Case) -> Self {
        let mut random = Stream::new(case.seed, "script");
        let places = changes::draw_places(case, &mut random);
        let version = if case.additions.is_empty() { Version::New } else { Version::Old };

        Self {
            case,
            random,
            places,
            members: (0..case.founders).collect(),
            joined: 0,
            versions: vec![version; case.nodes()],
            backed_up: BTreeSet::new(),
            has_stormed: false,
            written: Vec::new(),
            next_receipt: 0,
            steps: Vec::new(),
        }
    }

    fn found_cluster(&mut self) {
        for node in 0..self.case.founders {
            self.start(node);
        }

        while self.members.len() < MIN_MEMBERS {
            self.join();
        }
        self.link();
    }

    fn round(&mut self) {
        if !self.case.additions.is_empty() {
            self.change_some();

            let node = self.member();
            self.change_version(node);
        }

        self.maybe_storm();
        self.change_some();
        self.make_trouble();
    }

    fn finish(mut self) -> Vec<Step> {
        for node in self.members.clone() {
            if self.versions[node] == Version::Old {
                self.change_version(node);
            }
        }

        self.settle();
        self.steps.push(Step::ExpectSilence);
        self.steps
    }

    fn start(&mut self, node: usize) {
        self.steps.push(Step::Start(node, self.versions[node]));
    }

    fn stop(&mut self, node: usize) {
        self.steps.push(if self.random.coin() { Step::Kill(node) } else { Step::ShutDown(node) });

        if self.random.coin() {
            self.steps.push(Step::LoseSome(node));
        }
    }

    fn link(&mut self) {
        if self.case.tuning.peers == Peers::Topology && self.members.len() >= MIN_MEMBERS {
            self.steps.push(Step::Ring(self.members.clone()));
        }
    }

    /// A storm lasts until the cluster next settles, so that other troubles happen in it.
    fn maybe_storm(&mut self) {
        if self.case.is_stormy && self.random.below(3) == 0 {
            self.has_stormed = true;
            self.steps.push(Step::Storm);
        }
    }

    fn settle(&mut self) {
        self.steps.push(Step::Heal);
        self.steps.push(Step::Settle(Rule::ReplicasConverge));
    }

    fn maybe_settle(&mut self) {
        if self.random.coin() {
            self.settle();
        }
    }

    fn pause(&mut self) {
        let time = one_of(&mut self.random, &[0, 2, 2, 40, 200, 1_200, 6_000]);
        self.steps.push(Step::Sleep(ms(time)));
    }

    fn has(&self, trouble: Trouble) -> bool {
        self.case.troubles.contains(&trouble)
    }

    /// Draws a member. The first is the hub of most graphs, so it gets more than its share.
    fn member(&mut self) -> usize {
        if self.random.below(4) == 0 { self.members[0] } else { one_of(&mut self.random, &self.members) }
    }

    fn two_members(&mut self) -> [usize; 2] {
        loop {
            let pair = [self.member(), self.member()];
            if pair[0] != pair[1] {
                return pair;
            }
        }
    }

    /// Divides the members into two sides, of which neither is empty.
    fn two_sides(&mut self) -> [Vec<usize>; 2] {
        let first_members = self.two_members();
        let mut sides = first_members.map(|member| vec![member]);

        for member in self.members.iter().filter(|member| !first_members.contains(member)) {
            sides[self.random.index(2)].push(*member);
        }
        sides
    }
}
