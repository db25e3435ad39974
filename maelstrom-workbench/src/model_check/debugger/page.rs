//! The page of one point: the report of the run up to it, and the controls for the next step.

use std::path::Path;

use super::{ByHand, earlier_steps::earlier_steps, query::Place, tree::PointId};
use crate::{
    base::{
        journal::is_client,
        keyed::keyed_type,
        layout::{NodeChange, Roster},
    },
    harness::unreadable::version_name,
    model_check::{
        Action, Choice, NodeIndex,
        trace::{Label, Outcome, TraceEvent, TraceStep, reproduce},
    },
    report::html::{
        Controls, ReportData, ReportPage, RunInfo,
        menu::{Anchor, Menu, MenuEntry, Route},
    },
};

// The numbers of random steps of the two links that continue a run.
const FEW_RANDOM_STEPS: usize = 20;
pub(super) const MAX_RANDOM_STEPS: usize = 1_000;

/// The maximum number of steps, and of other branches, that are listed.
const MAX_LISTED: usize = 100;

impl ByHand {
    /// Returns the page as HTML. `file` is where its branch is saved, and `problem` why the last command
    /// failed.
    pub(super) fn page(&mut self, place: &Place, file: &Path, problem: Option<String>) -> String {
        let run = self.run(place.at);
        let data = ReportData::new(&run, RunInfo::new(self.space.setup.name()));
        let menu = self.menu(place);

        ReportPage::of(&run, data).with_controls(self.controls(place, file, problem), menu).html()
    }

    fn controls(&mut self, place: &Place, file: &Path, problem: Option<String>) -> Controls {
        let unlisted = self.tree[place.at].depth.saturating_sub(MAX_LISTED);

        let stop = self.tour.iter().find(|stop| stop.from == place.at);
        let next_stop = stop.filter(|stop| !stop.concludes(place.at)).map(|stop| place.address_of(stop.to));

        let test = match unlisted {
            0 => reproduce::test_of_trace(&self.trace(place.at)),
            _ => reproduce::test_of_file(file),
        };

        Controls {
            at: place.address(),
            text: stop.map(|stop| (stop.text.clone(), next_stop)),

            further: self.shortcuts(place),
            first_step: unlisted + 1,

            requests: self.space.clients.example_requests(&self.space.messages),
            test,
            problem: problem.unwrap_or_default(),
            ..Controls::default()
        }
    }

    fn menu(&mut self, place: &Place) -> Menu {
        let choices = self.choices(place.at);
        let path = self.tree.path(place.at);
        let listed = &path[path.len().saturating_sub(MAX_LISTED)..];

        let mut menu = Menu {
            next: Vec::new(),
            path: listed
                .iter()
                .map(|edge| self.step_anchor("", &edge.transition.step, place.address_of(edge.to)))
                .collect(),
            others: self.other_branches(place).collect(),
            earlier: self.space.setup.prefix.as_ref().map_or_default(|prefix| earlier_steps(&prefix.run)),
            failure: self.failure.clone(),
        };
        self.add_choices(&mut menu, place, &choices);
        menu
    }

    fn add_choices(&self, menu: &mut Menu, place: &Place, choices: &[Choice]) {
        let roster = self.space.servers.rosters.get(self.tree[place.at].state.roster);
        let names = self.node_names(roster);
        let of_node = |node: NodeIndex| MenuEntry::named(&names[node.index()]);
        let of_message = |message| self.message_entry(self.space.messages.get(message).label());

        for (position, &Choice { action, outcome }) in choices.iter().enumerate() {
            let mut add = |subject, label: &str, title: &str| {
                menu.add(subject, Anchor::new(label, title, place.address_to_choose(position)));
            };

            match action {
                Action::Deliver(message) if outcome != Outcome::FIRST => {
                    add(
                        of_message(message),
                        &format!("outcome {outcome}"),
                        &format!("deliver with outcome {outcome}"),
                    );
                }
                Action::Deliver(message) | Action::Request(message) => {
                    add(of_message(message), "deliver", "deliver");
                }
                Action::Duplicate(message) => add(of_message(message), "copy", "deliver a copy"),
                Action::Lose(message) => add(of_message(message), "drop", "lose"),
                Action::Timer(node) => add(of_node(node), "timer", "fire a timer"),
                Action::NextTimer(node) => add(of_node(node), "next timer", "fire only the next"),
                Action::Kill(node) => add(of_node(node), "kill", "kill and restart"),
                Action::TimeOut(request) => add(of_message(request), "time out", "let the call time out"),
                // They would double the links of each message and timer. A trace can have them.
                Action::DeliverAndKill(_) | Action::TimerAndKill(_) => {}
                Action::Change(change, node) => add(of_node(node), verb_of(change), verb_of(change)),
            }
        }

        for node in self.space.servers.node_indices().filter(|node| roster.is_member(node.index())) {
            let (label, title) = if place.isolated.contains(&node) {
                ("reconnect", "connect again")
            } else {
                ("isolate", "cut off")
            };
            menu.add(of_node(node), Anchor::new(label, title, place.address_to_toggle(node)));
        }
    }

    fn message_entry(&self, label: &Label) -> MenuEntry {
        let brief = self.brief(label);
        let route = Route {
            id: format!("{} → {}", label.src, label.dest),
            label: format!("{} → {}", brief.src, brief.dest),
        };

        MenuEntry {
            subject: label.to_string(),
            route: Some(route),
            fields: label.fields.clone(),
            ..MenuEntry::named(&brief.kind)
        }
    }

    /// Returns the link to the point after a step. `opening` comes before the step.
    fn step_anchor(&self, opening: &str, step: &TraceStep, address: String) -> Anchor {
        let mut brief = step.clone();
        if let TraceEvent::Message { label, .. } = &mut brief.event {
            *label = self.brief(label);
        }

        Anchor { label: format!("{opening}{brief}"), title: format!("{opening}{step}"), address }
    }

    /// Returns a message without its fields and its key. Traces number their clients, which the history knows as processes, so
    /// the page gives them no second name.
    fn brief(&self, label: &Label) -> Label {
        let name = |name: &String| {
            let is_node = self.space.setup.nodes().contains(name);
            if is_client(name) && !is_node { "client".to_owned() } else { name.clone() }
        };

        let kind = keyed_type(&label.kind).unwrap_or(&label.kind).to_owned();
        Label { src: name(&label.src), dest: name(&label.dest), kind, fields: None }
    }

    /// Returns the name of each node, with its version if there are any: `n1 (New)`.
    fn node_names(&self, roster: &Roster) -> Vec<String> {
        let layout = &self.space.setup.test.config.layout;
        let with_version = |(node, name): (usize, &String)| {
            if layout.has_upgrades() {
                format!("{name} ({})", version_name(layout, name, roster.version(node)))
            } else {
                name.clone()
            }
        };
        self.space.setup.nodes().iter().enumerate().map(with_version).collect()
    }

    fn shortcuts(&self, place: &Place) -> Vec<(String, String)> {
        // The seed changes as the tree grows, so that a second try takes other steps.
        let at_random = |steps| place.address_to_continue(self.tree.len(), steps);

        vec![
            (format!("continue at random for {FEW_RANDOM_STEPS} steps"), at_random(FEW_RANDOM_STEPS)),
            ("continue at random until something is wrong".to_owned(), at_random(MAX_RANDOM_STEPS)),
            ("go back to the start".to_owned(), place.address_of(PointId::ROOT)),
        ]
    }

    fn other_branches(&self, place: &Place) -> impl Iterator<Item = Anchor> {
        let leaves = self.tree.leaves().iter().rev().filter(|leaf| **leaf != place.at);

        leaves.take(MAX_LISTED).filter_map(|&leaf| {
            let point = &self.tree[leaf];
            let last = &point.edge.as_ref()?.transition.step;
            Some(self.step_anchor(&format!("{} steps, up to ", point.depth), last, place.address_of(leaf)))
        })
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
