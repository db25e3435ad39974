//! The page of one point: the report of the run up to it, and the controls for the next step.

use std::path::Path;

use super::{ByHand, query::Place, tree::PointId};
use crate::{
    base::layout::{NodeChange, Roster},
    harness::unreadable::version_name,
    model_check::{
        Action, Choice, NodeIndex,
        trace::{Outcome, reproduce},
    },
    report::html::{Controls, ReportData, ReportPage, RunInfo},
};

// The numbers of random steps of the two links that continue a run.
const FEW_RANDOM_STEPS: usize = 20;
pub(super) const MAX_RANDOM_STEPS: usize = 1_000;

/// The maximum number of steps, and of other branches, that are listed.
const MAX_LISTED: usize = 100;

struct Link {
    text: String,
    address: String,
}

/// The messages in flight and the nodes, each with what can happen to it.
#[derive(Default)]
struct Menu(Vec<MenuEntry>);

struct MenuEntry {
    subject: String,
    actions: Vec<Link>,
}

impl ByHand {
    /// Returns the page as HTML. `file` is where its branch is saved, and `problem` why the last command
    /// failed.
    pub(super) fn page(&mut self, place: &Place, file: &Path, problem: Option<String>) -> String {
        let run = self.run(place.at);
        let data = ReportData::new(&run, RunInfo::new(self.space.setup.name()));

        let by_hand = Some(self.controls(place, file, problem));
        ReportPage::of(&run, ReportData { by_hand, ..data }).html()
    }

    fn controls(&mut self, place: &Place, file: &Path, problem: Option<String>) -> Controls {
        let choices = self.choices(place.at);
        let path = self.tree.path(place.at);
        let unlisted = path.len().saturating_sub(MAX_LISTED);
        let steps =
            path[unlisted..].iter().map(|edge| Link::new(&edge.transition.step, place.address_of(edge.to)));

        let stop = self.tour.iter().find(|stop| stop.from == place.at);
        let next_stop = stop.filter(|stop| !stop.concludes(place.at)).map(|stop| place.address_of(stop.to));

        let test = match unlisted {
            0 => reproduce::test_of_trace(&self.trace(place.at)),
            _ => reproduce::test_of_file(file),
        };

        Controls {
            at: place.address(),
            text: stop.map(|stop| (stop.text.clone(), next_stop)),
            next: self
                .menu(place, &choices)
                .0
                .into_iter()
                .map(|entry| (entry.subject, pairs(entry.actions)))
                .collect(),
            further: pairs(self.shortcuts(place)),
            first_step: unlisted + 1,
            path: pairs(steps),
            others: pairs(self.other_branches(place)),
            requests: self.space.example_requests(),
            test,
            problem: problem.unwrap_or_default(),
        }
    }

    fn menu(&self, place: &Place, choices: &[Choice]) -> Menu {
        let label = |message| self.space.messages.get(message).label().to_string();
        let roster = self.space.rosters.get(self.tree[place.at].state.roster);
        let names = self.node_names(roster);
        let name = |node: NodeIndex| &names[node.index()];
        let mut menu = Menu::default();

        for (position, &Choice { action, outcome }) in choices.iter().enumerate() {
            let link = |text: &str| Link::new(text, place.address_to_choose(position));

            match action {
                Action::Deliver(message) if outcome != Outcome::FIRST => {
                    menu.add(&label(message), link(&format!("deliver with outcome {outcome}")));
                }
                Action::Deliver(message) | Action::Request(message) => {
                    menu.add(&label(message), link("deliver"));
                }
                Action::Duplicate(message) => menu.add(&label(message), link("deliver a copy")),
                Action::Lose(message) => menu.add(&label(message), link("lose")),
                Action::Timer(node) => menu.add(name(node), link("fire a timer")),
                Action::NextTimer(node) => menu.add(name(node), link("fire only the next")),
                Action::Kill(node) => menu.add(name(node), link("kill and restart")),
                Action::Change(change, node) => menu.add(name(node), link(verb_of(change))),
            }
        }

        for node in self.space.node_indices().filter(|node| roster.is_member(node.index())) {
            let text = if place.isolated.contains(&node) { "connect again" } else { "cut off" };
            menu.add(name(node), Link::new(text, place.address_to_toggle(node)));
        }
        menu
    }

    /// Returns the name of each node, with its version if there are any: `n1 (New)`.
    fn node_names(&self, roster: &Roster) -> Vec<String> {
        let layout = &self.space.setup.test.layout;
        let with_version = |(node, name): (usize, &String)| {
            if layout.has_upgrades() {
                format!("{name} ({})", version_name(layout, name, roster.version(node)))
            } else {
                name.clone()
            }
        };
        self.space.setup.nodes().iter().enumerate().map(with_version).collect()
    }

    fn shortcuts(&self, place: &Place) -> [Link; 3] {
        // The seed changes as the tree grows, so that a second try takes other steps.
        let at_random = |steps| place.address_to_continue(self.tree.len(), steps);

        [
            Link::new(
                format!("continue at random for {FEW_RANDOM_STEPS} steps"),
                at_random(FEW_RANDOM_STEPS),
            ),
            Link::new("continue at random until something is wrong", at_random(MAX_RANDOM_STEPS)),
            Link::new("go back to the start", place.address_of(PointId::ROOT)),
        ]
    }

    fn other_branches(&self, place: &Place) -> impl Iterator<Item = Link> {
        let leaves = self.tree.leaves().iter().rev().filter(|leaf| **leaf != place.at);

        leaves.take(MAX_LISTED).filter_map(|&leaf| {
            let point = &self.tree[leaf];
            let last = &point.edge.as_ref()?.transition.step;
            Some(Link::new(format!("{} steps, up to {last}", point.depth), place.address_of(leaf)))
        })
    }
}

impl Link {
    fn new(text: impl ToString, address: String) -> Self {
        Self { text: text.to_string(), address }
    }
}

impl Menu {
    fn add(&mut self, subject: &str, action: Link) {
        match self.0.iter_mut().find(|entry| entry.subject == subject) {
            // Messages that differ only in their ids are offered once.
            Some(entry) if entry.actions.iter().any(|known| known.text == action.text) => {}
            Some(entry) => entry.actions.push(action),
            None => self.0.push(MenuEntry { subject: subject.to_owned(), actions: vec![action] }),
        }
    }
}

fn verb_of(change: NodeChange) -> &'static str {
    match change {
        NodeChange::Upgrade => "upgrade",
        NodeChange::Downgrade => "downgrade",
        NodeChange::DiskLoss => "erase its disk",
        NodeChange::Join => "join",
        NodeChange::Leave => "leave",
    }
}

/// Returns links as the public fields of [`Controls`] have them.
fn pairs(links: impl IntoIterator<Item = Link>) -> Vec<(String, String)> {
    links.into_iter().map(|link| (link.text, link.address)).collect()
}
