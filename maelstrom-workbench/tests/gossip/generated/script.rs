//! Draws the steps of a case, such that gossip promises one outcome: no step destroys the only copy of a change.

use std::{collections::BTreeSet, time::Duration};

use maelstrom::gossip::Peers;
use test_support::{random::Stream, time::ms};

use super::{
    case::{Addition, Case, SPARE_NODES, Trouble, one_of, some_of},
    specification::{Change, Leaf, Mode, Place, Value, Within},
    types::DEPTH,
};

/// The time in which every change reaches every member.
pub(super) const CALM: Duration = Duration::from_secs(30);
/// The time in which a change gets around one cut link.
const FRESH: Duration = Duration::from_secs(5);

const ROUNDS: usize = 10;

/// Nodes are given by their numbers.
#[derive(Clone, Debug)]
pub(super) enum Step {
    Change(usize, Change),
    Sleep(Duration),
    Kill(Vec<usize>),
    Restart,
    Upgrade(usize),
    RollBack(usize),
    Join(usize),
    Leave(usize),
    /// Gives each of these nodes its two neighbours as peers. So all links are mutual, and there is a way around each.
    Ring(Vec<usize>),
    Cut {
        from: usize,
        to: usize,
        is_mutual: bool,
    },
    Heal,
    /// Requires that these nodes have a value.
    ExpectValue(Vec<usize>, Place, Value),
    /// Requires that these nodes have what was written, and nothing else.
    ExpectAll(Vec<usize>),
}

struct Script<'c> {
    case: &'c Case,
    random: Stream,
    /// A few, so that changes meet.
    places: Vec<Place>,
    members: Vec<usize>,
    joined: usize,
    /// The nodes that have the old version, also spare ones.
    old: BTreeSet<usize>,
    /// The nodes that have written to a field which perhaps no other has.
    indispensable: BTreeSet<usize>,
    written: Vec<(Place, i64)>,
    steps: Vec<Step>,
}

pub(super) fn draw(case: &Case) -> Vec<Step> {
    let mut script = Script::new(case);
    script.link();

    for _ in 0..ROUNDS {
        if !case.additions.is_empty() {
            script.write_some();

            let node = script.member();
            script.change_version(node);
        }

        script.write_some();
        script.make_trouble();
    }
    script.finish()
}

impl<'c> Script<'c> {
    fn new(case: &'c Case) -> Self {
        let mut random = Stream::new(case.seed, "script");
        let places = (0..=random.index(6)).map(|_| draw_place(&mut random)).collect();
        let old_nodes = if case.additions.is_empty() { 0 } else { case.founders + SPARE_NODES };

        Self {
            case,
            random,
            places,
            members: (0..case.founders).collect(),
            joined: 0,
            old: (0..old_nodes).collect(),
            indispensable: BTreeSet::new(),
            written: Vec::new(),
            steps: Vec::new(),
        }
    }

    fn finish(mut self) -> Vec<Step> {
        for node in self.members.clone() {
            if self.old.contains(&node) {
                self.change_version(node);
            }
        }

        self.settle();
        self.steps.push(Step::ExpectAll(self.members));
        self.steps
    }

    fn make_trouble(&mut self) {
        if self.case.troubles.is_empty() {
            return;
        }

        match one_of(&mut self.random, &self.case.troubles) {
            Trouble::Removals if self.random.coin() => self.remove_key(),
            Trouble::Removals => self.remove_element(),
            Trouble::Kills => self.kill(),
            Trouble::Cuts => self.cut(),
            Trouble::Joins => self.join(),
            Trouble::Leaves => self.leave(),
        }
    }

    fn write_some(&mut self) {
        for _ in 0..self.random.below(5) {
            let node = self.member();
            self.write(node);
        }
    }

    fn write(&mut self, node: usize) {
        let mut place = one_of(&mut self.random, &self.places);
        let mut value = self.value();

        if !self.old.contains(&node) {
            for addition in some_of(&mut self.random, &self.case.additions) {
                match addition {
                    Addition::OptionField => value.port = Some(80),
                    Addition::Variant => value.mode = Mode::Canary,
                    Addition::MergeField => place.leaf = Leaf::AddedCounter,
                    Addition::GossipedField => {
                        place = Place { path: Vec::new(), leaf: Leaf::AddedSet };
                        self.indispensable.insert(node);
                    }
                }
            }
        }

        self.written.push((place.clone(), value.number));
        self.steps.push(Step::Change(node, Change::Write(place, value)));

        // The clock orders the writes of a register.
        self.pause();
    }

    fn remove_element(&mut self) {
        let elements: Vec<_> =
            self.written.iter().filter(|(place, _)| place.leaf == Leaf::OrSet).cloned().collect();
        if elements.is_empty() {
            return;
        }

        let (place, number) = one_of(&mut self.random, &elements);
        let node = self.member();
        self.steps.push(Step::Change(node, Change::RemoveElement(place, number)));
    }

    fn remove_key(&mut self) {
        let node = self.member();
        let mut path = one_of(&mut self.random, &self.places).path;
        path.truncate(1 + self.random.index(DEPTH));

        // An old node removes only what it understands.
        if matches!(path.last(), Some(Within::OrMap(_) | Within::AwMap(_))) && !self.old.contains(&node) {
            self.settle();
            self.steps.push(Step::Change(node, Change::RemoveKey(path)));
            self.settle();
        }
    }

    fn kill(&mut self) {
        self.protect_changes();

        if self.case.tuning.durable && self.random.below(3) == 0 {
            self.steps.push(Step::Kill(self.members.clone()));
        } else {
            let [victim, writer] = self.two_members();
            self.steps.push(Step::Kill(vec![victim]));
            self.write(writer);
        }

        self.pause();
        self.steps.push(Step::Restart);
        self.pause();
    }

    fn change_version(&mut self, node: usize) {
        self.protect_changes();

        if self.old.remove(&node) {
            self.steps.push(Step::Upgrade(node));
        } else {
            self.old.insert(node);
            self.steps.push(Step::RollBack(node));
        }

        self.pause();
        self.link();
    }

    fn cut(&mut self) {
        // A node that has left is a second fault, and with a tiny log a detour may need the whole state.
        let has_all_nodes = self.members.len() == self.case.founders + self.joined;
        let limit = if has_all_nodes && !self.case.tuning.is_tiny { FRESH } else { CALM };

        let [from, to] = self.two_members();
        self.settle();
        self.steps.push(Step::Cut { from, to, is_mutual: self.random.coin() });

        for _ in 0..2 {
            let place = Place { path: vec![Within::Struct; DEPTH], leaf: Leaf::Set };
            let value = self.value();
            let writer = self.member();

            self.pause();
            self.steps.push(Step::Change(writer, Change::Write(place.clone(), value.clone())));
            self.steps.push(Step::Sleep(limit));
            self.steps.push(Step::ExpectValue(self.members.clone(), place, value));
        }

        self.write_some();
        self.steps.push(Step::Heal);
    }

    fn join(&mut self) {
        if self.joined == SPARE_NODES {
            return;
        }

        let node = self.case.founders + self.joined;
        self.joined += 1;
        self.members.push(node);

        self.steps.push(Step::Join(node));
        self.pause();
        self.link();
    }

    fn leave(&mut self) {
        let node = self.member();
        let founders = self.members.iter().filter(|member| **member < self.case.founders).count();

        // A way around a cut link needs three nodes, and the links of a sole founder are not silent.
        if self.members.len() == 3 || founders == 2 || self.indispensable.contains(&node) {
            return;
        }

        self.settle();
        self.members.retain(|member| *member != node);
        self.steps.push(Step::Leave(node));
        self.link();
    }

    fn link(&mut self) {
        if self.case.tuning.peers == Peers::Topology {
            self.steps.push(Step::Ring(self.members.clone()));
        }
    }

    /// Makes sure that the restart of one node loses nothing.
    fn protect_changes(&mut self) {
        if !self.case.tuning.durable {
            self.settle();
        }
    }

    fn settle(&mut self) {
        self.steps.push(Step::Sleep(CALM));
    }

    fn pause(&mut self) {
        let time = one_of(&mut self.random, &[2, 2, 2, 40, 200, 1_200, 6_000]);
        self.steps.push(Step::Sleep(ms(time)));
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

    /// Draws a value of any rank, which its last digits make unique.
    fn value(&mut self) -> Value {
        let number = (1 + self.random.index(99)) * 1_000 + self.steps.len();
        Value::plain(number.try_into().expect("it is small"))
    }
}

fn draw_place(random: &mut Stream) -> Place {
    let containers = [
        Within::Struct,
        Within::Map(0),
        Within::Map(1),
        Within::OrMap(0),
        Within::OrMap(1),
        Within::AwMap(0),
        Within::AwMap(1),
    ];
    let leaves = [Leaf::Set, Leaf::OrSet, Leaf::Keys, Leaf::Register, Leaf::Max, Leaf::Counter];

    Place { path: (0..DEPTH).map(|_| one_of(random, &containers)).collect(), leaf: one_of(random, &leaves) }
}
