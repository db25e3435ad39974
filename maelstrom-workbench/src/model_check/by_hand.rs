//! A cluster that a person drives, step by step. All steps stay, so that one can go back, and choose another.

use std::{
    collections::{BTreeMap, BTreeSet},
    fmt,
};

use serde_json::{Map, Value};

use super::{
    client::idle,
    explore::Setup,
    labels::choice_of_line,
    recording::Recording,
    result::{Exploration, FailingOrder},
    state_space::{Choice, StateSpace, Violation, World},
};
use crate::{
    Run,
    checker::Verdict,
    nemesis::{Effect, FaultWindows},
    random::Streams,
};

/// The number of clients whose operations a person begins, and so of operations that can wait for a reply at the same time.
const CLIENTS: usize = 20;

/// A cluster that is driven by hand. All that was tried is a tree of points, each with a number. Point 0 is the start.
pub struct ByHand {
    pub(super) setup: Setup,
    space: StateSpace,
    pub(super) points: Vec<Point>,
    /// The last point of each path.
    pub(super) ends: Vec<usize>,
    /// The steps up to one of the points as a run, to which further ones are added.
    recorded: (usize, Recording),
    /// The texts of the order of events that was followed, each with the points before and after the steps that it describes.
    pub(super) texts: Vec<(String, usize, usize)>,
}

/// A state of the cluster, and the choice in the point before that led to it.
pub(super) struct Point {
    world: World,
    pub(super) before: usize,
    choice: Option<Choice>,
    /// The line of the choice in an order of events.
    line: String,
    /// The number of steps up to it.
    pub(super) depth: usize,
    /// The path that it belongs to. At a point that has a next one already, another path begins.
    pub(super) path: usize,
    /// The state of the node that made the step.
    state: Option<String>,
    /// What is wrong in it, if anything is.
    violation: Option<Violation>,
}

impl fmt::Debug for ByHand {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("ByHand")
            .field("nodes", &self.setup.nodes)
            .field("points", &self.points.len())
            .finish_non_exhaustive()
    }
}

impl ByHand {
    pub(crate) fn new(mut setup: Setup) -> Self {
        setup.scripts[0].clients.extend(vec![idle(); CLIENTS]);
        let mut space = setup.space();
        space.clients = setup.clients(&setup.scripts[0]);
        // States that look equal may differ, which a person would not understand.
        space.servers.iter_mut().for_each(|server| server.merges_states = false);
        space.sorts_messages = false;
        let mut world = space.start();
        if let Some(beginning) = &setup.beginning {
            space.go_on(&mut world, beginning);
        }
        let violation = space.violation(&world);
        let start = Point {
            world,
            before: 0,
            choice: None,
            line: String::new(),
            depth: 0,
            path: 0,
            state: None,
            violation,
        };
        let (points, recorded) = (vec![start], (0, Recording::default()));
        Self { setup, space, points, ends: vec![0], recorded, texts: Vec::new() }
    }

    fn choices(&self, at: usize) -> Vec<Choice> {
        let mut choices = Vec::new();
        self.space.choices(&self.points[at].world, &mut choices);
        choices
    }

    /// Returns all that can happen next in a point: a message in flight, `n0 → n1: prepare {"ballot":1}`, or a node, and what
    /// happens to it.
    pub(super) fn next_steps(&self, at: usize) -> Vec<(String, &'static str)> {
        let messages = &self.space.messages;
        let describe = |choice| {
            let (subject, action) = match choice {
                Choice::Deliver(message) | Choice::Request(message) => (messages.label(message), "deliver"),
                Choice::Duplicate(message) => (messages.label(message), "deliver a copy"),
                Choice::Lose(message) => (messages.label(message), "lose"),
                Choice::Timer(node) => (messages.name(node), "fire a timer"),
                Choice::Kill(node) => (messages.name(node), "kill and restart"),
            };
            (subject.to_owned(), action)
        };
        self.choices(at).into_iter().map(describe).collect()
    }

    /// Makes one of the [next steps](Self::next_steps), and returns the point after it. `None` if it does not exist.
    pub(super) fn step(&mut self, at: usize, number: usize) -> Option<usize> {
        let choice = *self.choices(at).get(number)?;
        Some(self.choose(at, choice))
    }

    /// Begins an operation of a client, with a request to this node. Returns the point after it has arrived. `None` if there is no
    /// such node, or if all clients wait for a reply.
    pub(super) fn request(&mut self, at: usize, node: &str, body: Map<String, Value>) -> Option<usize> {
        let request = self.space.request(&self.points[at].world, node, body)?;
        Some(self.choose(at, Choice::Request(request)))
    }

    /// Loses the messages in flight to and from these nodes. Returns the point after that.
    pub(super) fn lose_messages_of(&mut self, mut at: usize, nodes: &BTreeSet<usize>) -> usize {
        let is_cut_off = |space: &StateSpace, choice: &Choice| {
            matches!(choice, Choice::Lose(message) if {
                let message = space.messages.get(*message);
                nodes.contains(&message.src) || nodes.contains(&message.dest)
            })
        };
        while let Some(choice) = self.choices(at).into_iter().find(|choice| is_cut_off(&self.space, choice)) {
            at = self.choose(at, choice);
        }
        at
    }

    fn choose(&mut self, at: usize, choice: Choice) -> usize {
        let is_known = |point: &Point| point.before == at && point.choice == Some(choice);
        if let Some(known) = self.points.iter().position(is_known) {
            return known;
        }
        let line = choice.line(&self.choices(at), &self.space.messages);
        let (space, mut world) = (&mut self.space, World::new());
        space.after(&self.points[at].world, choice, &mut world);
        let state = choice.node(space).and_then(|node| space.debug_state(&world, node));
        let violation = space.violation(&world);
        let Point { depth, path, .. } = self.points[at];
        let next = self.points.len();
        let path = if self.ends[path] == at {
            self.ends[path] = next;
            path
        } else {
            self.ends.push(next);
            self.ends.len() - 1
        };
        let depth = depth + 1;
        self.points.push(Point {
            world,
            before: at,
            choice: Some(choice),
            line,
            depth,
            path,
            state,
            violation,
        });
        next
    }

    /// Records the steps up to a point: those after the last recorded one, if that is on the same path.
    fn record_up_to(&mut self, at: usize) {
        let path = self.path(at);
        let Self { setup, space, points, recorded: (last, recording), .. } = self;
        let known = path.iter().position(|point| *point == *last);
        if known.is_none() {
            space.sent = Some(space.messages_in_flight(&points[0].world).to_vec());
            *recording = match &setup.beginning {
                Some(beginning) => Recording::after(space, beginning),
                None => Recording::new(space, &setup.nodes),
            };
        }
        for point in &path[known.map_or(0, |known| known + 1)..] {
            let Point { before, choice, state, violation, .. } = &points[*point];
            let Some(choice) = *choice else { continue };
            space.sent = Some(Vec::new());
            // It is known, so no node makes it again.
            space.after(&points[*before].world, choice, &mut World::new());
            recording.step(space, choice, state.clone(), violation.as_ref());
            recording.forget();
        }
        space.sent = None;
        *last = at;
    }

    /// Continues at random, up to this number of steps or the first wrong one: mostly with messages, sometimes with a timer. The same
    /// seed makes the same steps. Returns the last point.
    pub(super) fn continue_at_random(&mut self, mut at: usize, seed: u64, steps: usize) -> usize {
        let mut random = Streams::new(seed).stream("steps");
        for _ in 0..steps {
            let all = self.choices(at);
            let only = |is_kept: fn(&Choice) -> bool| -> Vec<Choice> {
                all.iter().filter(|choice| is_kept(choice)).copied().collect()
            };
            let messages = only(|choice| matches!(choice, Choice::Deliver(_)));
            let timers = only(|choice| matches!(choice, Choice::Timer(_)));
            let is_timer = messages.is_empty() || !timers.is_empty() && random.below(8) == 0;
            let kept = if is_timer { timers } else { messages };
            if kept.is_empty() {
                break;
            }
            at = self.choose(at, kept[random.index(kept.len())]);
            if self.run(at).verdict() == Verdict::Invalid {
                break;
            }
        }
        at
    }

    /// Makes the steps of an order of events. Lines that begin with `#` describe the steps after them, unless another order did so
    /// before. Returns the last point, and the first step that was not possible, if there is one.
    pub(crate) fn follow<'l>(
        &mut self,
        lines: impl IntoIterator<Item = &'l str>,
    ) -> (usize, Option<&'l str>) {
        let mut at = 0;
        let title = self.setup.scripts[0].title.clone();
        let has_texts = !self.texts.is_empty();
        for line in lines.into_iter().filter(|line| title.as_deref() != Some(line)) {
            if has_texts && line.starts_with('#') {
                continue;
            }
            if let Some(text) = line.strip_prefix('#') {
                // An empty comment begins a paragraph.
                let text = if text.trim().is_empty() { "\n" } else { text };
                match self.texts.last_mut() {
                    Some((last, before, _)) if *before == at => last.push_str(text),
                    _ => self.texts.push((text.trim().to_owned(), at, at)),
                }
                continue;
            }
            let Some(choice) = choice_of_line(&mut self.space, &self.points[at].world, line) else {
                return (at, Some(line));
            };
            at = self.choose(at, choice);
            if let Some((.., after)) = self.texts.last_mut().filter(|_| !has_texts) {
                *after = at;
            }
        }
        (at, None)
    }

    /// Returns the points on the path to a point, without the start.
    pub(super) fn path(&self, at: usize) -> Vec<usize> {
        let before = |at: &usize| Some(self.points[*at].before);
        let mut path: Vec<_> = std::iter::successors(Some(at), before).take_while(|at| *at != 0).collect();
        path.reverse();
        path
    }

    /// Returns the nodes that a partition separated from all others when the timed run was left.
    pub(super) fn cut_off(&self) -> BTreeSet<usize> {
        let (Some(beginning), nodes) = (&self.setup.beginning, &self.setup.nodes) else {
            return BTreeSet::new();
        };
        let mut cut_off = BTreeSet::new();
        for FaultWindows { effect, windows } in FaultWindows::of(&beginning.run.history, nodes) {
            if let Effect::Partition(sides) = &effect
                && windows.iter().any(|(_, end)| end.is_none())
            {
                let alone = sides.iter().filter(|side| side.len() == 1).flatten();
                cut_off.extend(alone.filter_map(|name| nodes.iter().position(|node| node == name)));
            }
        }
        cut_off
    }

    /// Returns the order of events up to a point, with the texts that describe it.
    pub(super) fn order(&self, at: usize) -> String {
        let path = self.path(at);
        let title = self.setup.scripts[0].title.iter();
        let mut order: String = title.flat_map(|title| [title, "\n"]).collect();
        let describe = |order: &mut String, before: usize, is_end: bool| {
            let is_here = |text: &&(String, usize, usize)| {
                text.1 == before
                    && (is_end == (text.2 == before))
                    && (is_end || path.binary_search(&text.2).is_ok())
            };
            for (text, ..) in self.texts.iter().filter(is_here) {
                order.extend(["# ", &*text.replace('\n', "\n#\n#"), "\n"]);
            }
        };
        for point in &path {
            describe(&mut order, self.points[*point].before, false);
            order.extend([&*self.line(*point), "\n"]);
        }
        describe(&mut order, at, true);
        order
    }

    /// Returns the line of the step that led to a point. It is empty for the start.
    pub(super) fn line(&self, at: usize) -> String {
        self.points[at].line.clone()
    }

    /// Returns an example of each type of request.
    pub(super) fn requests(&self) -> Vec<String> {
        let sent = self.space.messages.requests(self.space.servers.len());
        let type_of = |body: &String| {
            let body: Value = serde_json::from_str(body).unwrap_or_default();
            body.get("type").and_then(Value::as_str).unwrap_or_default().to_owned()
        };
        let all = self.setup.requests.iter().cloned().chain(sent);
        all.map(|body| (type_of(&body), body)).collect::<BTreeMap<_, _>>().into_values().collect()
    }

    /// Returns the steps up to a point as a run, with a step in each millisecond.
    pub(crate) fn run(&mut self, at: usize) -> Run {
        self.record_up_to(at);
        self.recorded_run()
    }

    fn recorded_run(&self) -> Run {
        let mut run = self.recorded.1.run();
        let timed = self.setup.beginning.as_ref().map_or(0, |beginning| beginning.run.history.len());
        (self.setup.judge)(&mut run, timed);
        // Whether enough operations succeed is not decided yet.
        run.check_results.truncate(1);
        run
    }

    /// Makes the steps of an order of events, up to the first wrong state, and returns the outcome.
    pub(crate) fn replay(mut self, lines: &[&str]) -> Exploration {
        let mut result = Exploration::new(self.setup.name);
        result.is_replay = true;
        let (last, impossible) = self.follow(lines.iter().copied());
        let mut path = [0].into_iter().chain(self.path(last));
        let wrong = path.find(|at| self.points[*at].violation.is_some());
        let at = wrong.unwrap_or(last);
        result.depth = self.points[at].depth;
        if let (None, Some(line)) = (wrong, impossible) {
            let choices = self.choices(at);
            let possible = choices.iter().map(|choice| choice.line(&choices, &self.space.messages));
            let possible = possible.collect::<Vec<_>>().join("\n    ");
            result.warning = Some(format!("this is not possible then: {line}\n  these are:\n    {possible}"));
        }
        self.record_up_to(at);
        if wrong.is_none()
            && impossible.is_none()
            && let Some(violation) = self.space.violation_at_end(&self.points[at].world)
        {
            self.recorded.1.add_violation(&self.space, &violation);
        }
        let run = self.recorded_run();
        if run.verdict() == Verdict::Invalid {
            let steps = self.path(at).into_iter().map(|at| self.line(at)).collect();
            result.failure = Some(FailingOrder::new(self.setup.scripts[0].title.clone(), steps, false, run));
        }
        result
    }
}
