//! The debugger's page for one point of a trace: the report of the run up to that point, and the controls for
//! the next step.

use std::path::Path;

use super::{ByHand, earlier_steps::earlier_steps, query::Place, test_run::TestRun, tree::PointId};
use crate::{
    base::{
        journal::is_client,
        keyed::keyed_type,
        layout::{NodeChange, Roster},
    },
    harness::{
        checker::{Verdict, format::count},
        detectors::unreadable::version_name,
        record::Run,
    },
    model_check::{
        Action, Choice, NodeIndex,
        trace::{Label, Outcome, TraceEvent, TraceStep, reproduce},
    },
    report::html::{
        Controls, ReportData, ReportPage, RunInfo,
        menu::{Anchor, Menu, MenuEntry},
    },
};

// The numbers of random steps of the two links that continue a run.
const FEW_RANDOM_STEPS: usize = 20;
pub(super) const MAX_RANDOM_STEPS: usize = 1_000;

/// The maximum number of steps, and of other branches, that are listed.
const MAX_LISTED: usize = 100;
/// The number of recent messages that a page shows one by one. Its figures count all.
const SHOWN_MESSAGES: usize = 300;

const FOLLOW: &str = "follow the test's run to its failure";
const ABOUT_TIMED_RUN: &str = "This is the test's own run, up to its failure.\n\
    Repeating it with the debugger's steps did not give this failure. Those steps take no time, draw other random numbers, and \
    continue no scenario, so you can't choose steps here.";

impl ByHand {
    /// Returns the page as HTML. `file` is where its branch is saved, and `problem` why the last command
    /// failed.
    pub(super) fn page(&mut self, mut place: Place, file: &Path, mut problem: Option<String>) -> String {
        if let (true, Some(TestRun::Timed(run))) = (place.shows_timed_run, &self.test_run) {
            return self.page_of_timed_run(run, &place);
        }
        let mut run = self.run(place.at, place.healed);

        // A run that has failed is over.
        let can_recover = run.verdict() != Verdict::Invalid;
        place.is_recovered &= can_recover;
        if place.is_recovered {
            let reason;
            (run, reason) = self.recovered_run(&place);
            problem = problem.or(reason.map(|reason| format!("the recovery was given up: {reason}")));
        }

        let mut controls = self.controls(&place, file, problem);
        let mut menu = self.menu(&place);
        if run.verdict() != Verdict::Invalid {
            menu.follow = self.links_along_test_run(&place);
        }
        if place.is_recovered {
            self.add_recovery(&mut controls, &mut menu, &place);
        } else {
            let choices = self.choices(place.at);
            self.add_choices(&mut menu, &place, &choices);
            controls.further = self.shortcuts(&place, &choices, can_recover);
        }

        let data = ReportData::of_last_messages(&run, RunInfo::new(self.space.setup.name()), SHOWN_MESSAGES);
        ReportPage::of(&run, data).with_controls(controls, menu).html()
    }

    fn page_of_timed_run(&self, run: &Run, place: &Place) -> String {
        let controls = Controls {
            at: place.address(),
            text: Some((ABOUT_TIMED_RUN.to_owned(), None)),
            further: vec![("go back to the debugger's steps".to_owned(), place.address())],
            ..Controls::default()
        };
        let menu = Menu { earlier: earlier_steps(run), ..Menu::default() };

        ReportPage::new(run, RunInfo::new(self.space.setup.name())).with_controls(controls, menu).html()
    }

    /// Returns the link to the next step of the test's run, if the steps so far are that run's, and the link to its failure.
    fn links_along_test_run(&self, place: &Place) -> Vec<Anchor> {
        let to_failure = match &self.test_run {
            Some(TestRun::Steps { steps, .. }) => place.address_to_follow(steps.len() + 1),
            Some(TestRun::Timed(_)) => place.address_of_timed_run(),
            None => return Vec::new(),
        };

        let next = self.next_step_of_test_run(place.at).filter(|_| !place.is_recovered).map(|step| {
            let address = place.address_to_follow(self.tree[place.at].depth + 1);
            self.step_anchor("next in the test's run: ", step, address)
        });
        next.into_iter().chain([Anchor::new(FOLLOW, FOLLOW, to_failure)]).collect()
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
            first_step: unlisted + 1,

            requests: self.space.clients.example_requests(&self.space.messages),
            test,
            problem: problem.unwrap_or_default(),
            ..Controls::default()
        }
    }

    fn menu(&self, place: &Place) -> Menu {
        let path = self.tree.path(place.at);
        let listed = &path[path.len().saturating_sub(MAX_LISTED)..];

        Menu {
            follow: Vec::new(),
            next: Vec::new(),
            path: listed
                .iter()
                .map(|edge| self.step_anchor("", &edge.transition.step, place.address_of(edge.to)))
                .collect(),
            others: self.other_branches(place).collect(),
            earlier: self.space.setup.prefix.as_ref().map_or_default(|prefix| earlier_steps(&prefix.run)),
            failure: self.failure.clone(),
        }
    }

    /// Shows the recovery as the last step, after which one can only go back.
    fn add_recovery(&self, controls: &mut Controls, menu: &mut Menu, place: &Place) {
        let name = self.recovery_name();
        let text = format!("The run has ended with {name}: no more faults, and messages arrived at once.");

        controls.text = Some((text, None));
        controls.requests.clear();
        controls.further = vec![("go back to before the recovery".to_owned(), place.address_of(place.at))];

        menu.path.push(Anchor::new(name, name, place.address()));
        // The verdict is final now.
        menu.failure = None;
    }

    fn recovery_name(&self) -> &'static str {
        if self.space.has_final_phase() { "the recovery and the final reads" } else { "the recovery" }
    }

    fn add_choices(&self, menu: &mut Menu, place: &Place, choices: &[Choice]) {
        let roster = self.space.servers.rosters.get(self.tree[place.at].state.roster);
        let names = self.node_names(roster);
        let of_node = |node: NodeIndex| MenuEntry::named(&names[node.index()]);
        let of_message = |message| self.message_entry(self.space.messages.get(message).label());

        for (position, &Choice { action, outcome }) in choices.iter().enumerate() {
            if self.is_blocked(place, action) || self.repeats_request(action, &choices[..position]) {
                continue;
            }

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
                // The page does not offer these actions, since they would double the links of each message
                // and timer. A trace can still contain them.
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

        if let Some(partition) = self.partition.label().filter(|_| place.healed.is_none()) {
            menu.add(MenuEntry::named(&partition), Anchor::new("heal", "heal", place.address_to_heal()));
        }
    }

    /// Whether an earlier choice lets another idle client send the same request. Idle clients are interchangeable unless they
    /// have sessions.
    fn repeats_request(&self, action: Action, earlier: &[Choice]) -> bool {
        let content = |action| {
            let Action::Request(request) = action else { return None };
            let Label { dest, kind, fields, .. } = self.space.messages.get(request).label();
            Some((dest, kind, fields))
        };

        let own = content(action).filter(|_| !self.space.setup.has_sessions());
        own.is_some() && earlier.iter().any(|choice| content(choice.action) == own)
    }

    fn message_entry(&self, label: &Label) -> MenuEntry {
        let brief = self.brief(label);
        let Label { src, dest, .. } = if self.space.setup.has_sessions() { label } else { &brief };

        MenuEntry {
            subject: label.to_string(),
            route: Some(format!("{src} → {dest}")),
            fields: label.fields.clone(),
            ..MenuEntry::named(&brief.kind)
        }
    }

    /// Returns the link to the point after a step. `opening` comes before the step.
    fn step_anchor(&self, opening: &str, step: &TraceStep, address: String) -> Anchor {
        Anchor {
            label: format!("{opening}{}", self.brief_step(step)),
            title: format!("{opening}{step}"),
            address,
        }
    }

    /// Returns a step as the page lists it, without the fields of its message.
    pub(super) fn brief_step(&self, step: &TraceStep) -> TraceStep {
        let mut brief = step.clone();
        if let TraceEvent::Message { label, .. } = &mut brief.event {
            *label = self.brief(label);
        }
        brief
    }

    /// Returns a message's label without its fields and its idempotency key, and with each client named `client`. The history
    /// already numbers clients as processes, so the page does not show the trace's numbers too.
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

    /// Returns the links that make several steps, or go back. Each leads to another page.
    fn shortcuts(&self, place: &Place, choices: &[Choice], can_recover: bool) -> Vec<(String, String)> {
        // The seed changes as the tree grows, so that a second try takes other steps.
        let at_random = |steps| place.address_to_continue(self.tree.len(), steps);
        let mut links = Vec::new();

        if self.can_continue_at_random(place, choices) {
            links.push((
                format!("continue at random for {FEW_RANDOM_STEPS} steps"),
                at_random(FEW_RANDOM_STEPS),
            ));
            links.push((
                "continue at random until something is wrong".to_owned(),
                at_random(MAX_RANDOM_STEPS),
            ));
        }
        if can_recover {
            links.push((format!("run {}", self.recovery_name()), place.address_to_recover()));
        }
        if place.at != PointId::ROOT {
            links.push(("go back to the start".to_owned(), place.address_of(PointId::ROOT)));
        }
        links
    }

    fn other_branches(&self, place: &Place) -> impl Iterator<Item = Anchor> {
        let leaves = self.tree.leaves().iter().rev().filter(|leaf| **leaf != place.at);

        leaves.take(MAX_LISTED).filter_map(|&leaf| {
            let point = &self.tree[leaf];
            let last = &point.edge.as_ref()?.transition.step;
            let opening = format!("{}, up to ", count(point.depth, "step"));
            Some(self.step_anchor(&opening, last, place.address_of(leaf)))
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
