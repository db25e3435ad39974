//! What a person can do with a cluster in the step debugger.

use std::{collections::BTreeSet, fmt};

use super::tree::{Edge, PointId, Tree};
use crate::{
    base::random::Streams,
    harness::{
        checker::Verdict,
        nemesis::{Effect, FaultWindows},
        record::Run,
    },
    model_check::{
        Action, Address, Choice, ImpossibleStep, NodeIndex, Setup, StateSpace, TraceRecording,
        trace::{Caption, Trace, Version},
    },
    report::html::{ReportData, RunInfo},
};

// Each step has a report of its own, which stays small by showing only the recent past.
const SHOWN_EVENTS: usize = 300;
const SHOWN_STATES: usize = 60;

/// While messages are in flight, one of this many random steps fires a timer.
const RANDOM_STEPS_PER_TIMER: u64 = 8;

/// The step debugger: a cluster whose steps a person chooses. All steps are kept, so one can go back and
/// choose another.
#[doc(alias = "Debugger", alias = "StepDebugger")]
pub struct ByHand {
    pub(super) space: StateSpace,
    pub(super) tree: Tree,
    /// The captions of the first trace that had any.
    pub(super) tour: Vec<TourStop>,
    /// The headline of the failing run that was opened.
    pub(super) failure: Option<String>,
    /// The last run that was shown. The next one usually extends it.
    recorded: Option<Recorded>,
}

/// A tour's text about the steps between two points.
pub(super) struct TourStop {
    pub(super) text: String,
    pub(super) from: PointId,
    pub(super) to: PointId,
}

/// How far a trace could be followed.
pub(super) struct Followed {
    pub(super) last: PointId,
    pub(super) result: Result<(), ImpossibleStep>,
}

struct Recorded {
    up_to: PointId,
    recording: TraceRecording,
}

impl ByHand {
    pub(crate) fn new(setup: Setup) -> Self {
        let mut space = StateSpace::for_stepping(setup);
        let tree = Tree::new(space.initial_state());

        Self { space, tree, tour: Vec::new(), failure: None, recorded: None }
    }

    /// Lets the page say how the run that is opened has failed. Its steps so far may all be correct.
    pub(crate) fn before_failure_of(self, run: &Run) -> Self {
        let headline = ReportData::new(run, RunInfo::new(self.space.setup.name())).headline;
        Self { failure: Some(headline), ..self }
    }

    /// Returns each action with its first outcome, and then the other answers that services can give.
    pub(super) fn choices(&mut self, at: PointId) -> Vec<Choice> {
        let state = &self.tree[at].state;
        let mut actions = self.space.actions(state);
        actions.retain(|action| !action.kills_in_step());

        let mut choices: Vec<Choice> = actions.iter().copied().map(Choice::from).collect();

        for action in actions {
            if action.actor(&self.space.messages) == Some(Address::Services) {
                let others = self.space.distinct_outcomes(state, action).into_iter().skip(1);
                choices.extend(others.map(|outcome| Choice { action, outcome }));
            }
        }
        choices
    }

    /// Makes a choice, and returns the point after it.
    pub(super) fn choose(&mut self, at: PointId, choice: Choice) -> PointId {
        if let Some(known) = self.tree.child(at, choice) {
            return known;
        }

        let mut state = self.tree[at].state.clone();
        let transition = self.space.take(&mut state, choice);
        self.tree.add(at, transition, state)
    }

    /// Loses all messages in flight between these nodes and others.
    pub(super) fn isolate(&mut self, mut at: PointId, nodes: &BTreeSet<NodeIndex>) -> PointId {
        let is_isolated = |address| matches!(address, Address::Node(node) if nodes.contains(&node));

        loop {
            let loss = self.choices(at).into_iter().find(|choice| {
                let Action::Lose(message) = choice.action else { return false };
                let message = self.space.messages.get(message);
                is_isolated(message.src) || is_isolated(message.dest)
            });

            let Some(loss) = loss else { return at };
            at = self.choose(at, loss);
        }
    }

    /// Makes random steps without faults, up to this number or until the run is invalid.
    pub(super) fn continue_at_random(&mut self, mut at: PointId, seed: u64, steps: usize) -> PointId {
        let mut random = Streams::new(seed).stream("steps");

        for _ in 0..steps {
            let choices = self.choices(at);
            let deliveries: Vec<_> =
                choices.iter().filter(|it| matches!(it.action, Action::Deliver(_))).collect();
            let timers: Vec<_> = choices.iter().filter(|it| matches!(it.action, Action::Timer(_))).collect();

            let candidates = match (deliveries.is_empty(), timers.is_empty()) {
                (true, true) => break,
                (true, false) => timers,
                (false, false) if random.below(RANDOM_STEPS_PER_TIMER) == 0 => timers,
                (false, _) => deliveries,
            };

            at = self.choose(at, *random.one_of(&candidates));
            if self.is_invalid(at) {
                break;
            }
        }
        at
    }

    /// Starts over with the version and the start of a trace, and follows it. One without a version has the
    /// one in which it can be followed.
    pub(super) fn restart_with(&mut self, trace: &Trace) -> Followed {
        let followed = self.restart_as(trace, trace.version.unwrap_or(Version::V2));
        if followed.result.is_ok() || trace.version.is_some() {
            return followed;
        }

        let as_v1 = self.restart_as(trace, Version::V1);
        if as_v1.result.is_ok() { as_v1 } else { self.restart_as(trace, Version::V2) }
    }

    fn restart_as(&mut self, trace: &Trace, version: Version) -> Followed {
        let before = self.space.empty_trace();
        self.space.rules.start_as(trace, version);

        if self.space.empty_trace() != before {
            self.tree = Tree::new(self.space.initial_state());
            self.tour.clear();
            self.recorded = None;
        }
        self.follow(trace)
    }

    /// Makes the steps of a trace, as far as they are possible.
    pub(super) fn follow(&mut self, trace: &Trace) -> Followed {
        let mut last = PointId::ROOT;
        let mut visited = vec![last];

        let result = self.space.check_start(trace).and_then(|()| {
            for position in 0..trace.steps.len() {
                let choice = self.space.resolve(&self.tree[last].state, trace, position)?;
                last = self.choose(last, choice);
                visited.push(last);
            }
            Ok(())
        });

        if self.tour.is_empty() {
            self.tour = tour_of(&trace.captions, &visited);
        }
        Followed { last, result }
    }

    /// Returns the trace up to a point, with the captions that are true of it.
    pub(super) fn trace(&self, at: PointId) -> Trace {
        let path = self.tree.path(at);
        let steps = path.iter().map(|edge| edge.transition.step.clone()).collect();

        let passed = self.tour.iter().filter(|stop| stop.introduces(&path) || stop.concludes(at));
        let captions =
            passed.map(|stop| Caption { position: self.tree[stop.from].depth, text: stop.text.clone() });

        Trace { steps, captions: captions.collect(), ..self.space.empty_trace() }
    }

    /// Returns the steps up to a point as a checked run.
    pub(super) fn run(&mut self, at: PointId) -> Run {
        let path = self.tree.path(at);

        let reusable =
            self.recorded.take().filter(|recorded| path.iter().any(|edge| edge.to == recorded.up_to));
        let Recorded { up_to, mut recording } = reusable.unwrap_or_else(|| Recorded {
            up_to: PointId::ROOT,
            recording: self.space.begin_recording(&self.tree[PointId::ROOT].state),
        });

        for edge in &path[self.tree[up_to].depth..] {
            recording.add_transition(&self.space.setup, &self.space.messages, &edge.transition);
            recording.trim(SHOWN_EVENTS, SHOWN_STATES);
        }

        self.recorded = Some(Recorded { up_to: at, recording: recording.clone() });
        self.space.checked_run(recording, &self.tree[at].state)
    }

    /// Goes back from a point to the last one at which the run is not invalid.
    pub(super) fn last_good_point(&mut self, mut at: PointId) -> PointId {
        while let Some(Edge { from, .. }) = self.tree[at].edge
            && self.is_invalid(at)
        {
            at = from;
        }
        at
    }

    /// Returns the nodes that a partition separated from all others at the end of the timed prefix.
    pub(super) fn isolated_by_prefix(&self) -> BTreeSet<NodeIndex> {
        let mut isolated = BTreeSet::new();
        let Some(prefix) = &self.space.setup.prefix else { return isolated };
        let names = self.space.setup.nodes();

        for FaultWindows { effect, windows } in prefix.run.fault_windows() {
            let is_active = windows.iter().any(|(_, end)| end.is_none());

            if is_active && let Effect::Partition(sides) = &effect {
                let alone = sides.iter().filter(|side| side.len() == 1).flatten();
                let indices = alone.filter_map(|node| names.iter().position(|name| name == node));
                isolated.extend(indices.map(NodeIndex::new));
            }
        }
        isolated
    }

    fn is_invalid(&mut self, at: PointId) -> bool {
        self.run(at).verdict() == Verdict::Invalid
    }
}

impl fmt::Debug for ByHand {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("ByHand")
            .field("nodes", &self.space.setup.nodes())
            .field("points", &self.tree.len())
            .finish_non_exhaustive()
    }
}

impl TourStop {
    /// Whether it describes steps, all of which are on this path.
    fn introduces(&self, path: &[&Edge]) -> bool {
        self.from != self.to && path.iter().any(|edge| edge.to == self.to)
    }

    /// Whether it is the closing text of a tour that ends at this point.
    pub(super) fn concludes(&self, point: PointId) -> bool {
        self.from == point && self.to == point
    }
}

/// Attaches a trace's captions to the points that were visited in following it.
fn tour_of(captions: &[Caption], visited: &[PointId]) -> Vec<TourStop> {
    let stop = |(index, caption): (usize, &Caption)| {
        let from = visited.get(caption.position)?;
        let to = captions.get(index + 1).and_then(|next| visited.get(next.position)).or(visited.last())?;
        Some(TourStop { text: caption.text.clone(), from: *from, to: *to })
    };
    captions.iter().enumerate().map_while(stop).collect()
}
