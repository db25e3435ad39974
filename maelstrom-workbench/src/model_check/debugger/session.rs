//! A session of the step debugger: the actions that a user can perform on a cluster.

use std::{fmt, rc::Rc};

use super::{
    cuts::Partition,
    query::Place,
    test_run::TestRun,
    tree::{Edge, PointId, Tree},
};
use crate::{
    base::random::Streams,
    harness::{checker::Verdict, nemesis::FaultKind, record::Run},
    model_check::{
        Action, Address, Choice, ImpossibleStep, NodeIndex, Setup, StateSpace, TraceRecording,
        trace::{Caption, Trace, Version},
        violation::{Defect, Violation},
    },
    report::html::{ReportData, RunInfo},
};

/// The number of recent states of nodes that a page shows. Each step has a page of its own, which has to stay small.
const SHOWN_STATES: usize = 60;

/// While messages are in flight, one of this many random steps fires a timer.
const RANDOM_STEPS_PER_TIMER: u64 = 8;

/// The step debugger: a cluster whose steps a person chooses. All steps are kept, so one can go back and
/// choose another.
#[doc(alias = "Debugger", alias = "StepDebugger")]
pub struct ByHand {
    pub(super) space: StateSpace,
    pub(super) tree: Tree,
    pub(super) partition: Partition,
    /// The captions of the first trace that had any.
    pub(super) tour: Vec<TourStop>,
    /// The headline of the failing run that was opened.
    pub(super) failure: Option<String>,
    /// How the failing run continued from the debugger's first point.
    pub(super) test_run: Option<TestRun>,
    /// The last run that was shown, which is cached because the next one usually extends it.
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
    /// The point before `up_to` at which the partition heals in this recording.
    healed: Option<PointId>,
    recording: TraceRecording,
}

impl ByHand {
    pub(crate) fn new(setup: Setup) -> Self {
        let partition = Partition::of_prefix(&setup);
        let mut space = StateSpace::for_stepping(setup);
        let tree = Tree::new(space.initial_state());

        Self { space, tree, partition, tour: Vec::new(), failure: None, test_run: None, recorded: None }
    }

    /// Stores the headline of the failing `run`, so that the page can show it. The steps up to the opening point may all be
    /// correct.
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
        let mut transition = self.space.take(&mut state, choice);

        // A trace ends at a violation, but a person can go on.
        if let Some(Violation::Defect(Defect::Property(violation))) = &mut transition.violation {
            let step = format!("step {} ({})", self.tree[at].depth + 1, self.brief_step(&transition.step));
            *violation = Rc::new(violation.in_step(step));
        }
        self.tree.add(at, transition, state)
    }

    /// Removes all points but the first.
    pub(super) fn forget_steps(&mut self) {
        self.tree = Tree::new(self.tree[PointId::ROOT].state.clone());
        self.recorded = None;
    }

    /// Whether a message can be delivered or a timer can fire.
    pub(super) fn can_continue_at_random(&self, place: &Place, choices: &[Choice]) -> bool {
        self.random_choices(place, choices).iter().any(|choices| !choices.is_empty())
    }

    /// Makes random steps without further faults, up to this number or until the run is invalid.
    pub(super) fn continue_at_random(&mut self, place: &Place, seed: u64, steps: usize) -> PointId {
        let mut random = Streams::new(seed).stream("steps");
        let mut at = place.at;

        for _ in 0..steps {
            at = self.lose_cut_messages(place, at);
            let choices = self.choices(at);
            let [deliveries, timers] = self.random_choices(place, &choices);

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

    /// Returns the deliveries and the timers among which a random step is chosen.
    fn random_choices<'c>(&self, place: &Place, choices: &'c [Choice]) -> [Vec<&'c Choice>; 2] {
        let open = choices.iter().filter(|it| !self.is_blocked(place, it.action));

        [
            open.clone().filter(|it| matches!(it.action, Action::Deliver(_))).collect(),
            open.filter(|it| matches!(it.action, Action::Timer(_))).collect(),
        ]
    }

    /// Restarts the nodes that the timed prefix has left down, as its own recovery would have.
    pub(super) fn restart_down_nodes(&mut self, mut at: PointId) -> PointId {
        let pasts = self.space.setup.prefix.iter().flat_map(|prefix| prefix.nodes.iter().enumerate());
        let mut down: Vec<_> =
            pasts.filter(|(_, past)| past.is_down).map(|(node, _)| NodeIndex::new(node)).collect();

        for edge in self.tree.path(at) {
            if let Action::Kill(restarted) | Action::Change(_, restarted) = edge.transition.choice.action {
                down.retain(|node| *node != restarted);
            }
        }

        for restart in down.into_iter().map(|node| Choice::from(Action::Kill(node))) {
            if self.choices(at).contains(&restart) {
                at = self.choose(at, restart);
            }
        }
        at
    }

    /// Restarts the debugger with the format version and the initial state of a trace, and follows the trace. If it names no
    /// version, uses the version in which it can be followed.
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

    /// Returns the steps up to a point as a checked run, in which the partition has `healed` at a point on the way.
    pub(super) fn run(&mut self, at: PointId, healed: Option<PointId>) -> Run {
        let recording = self.record(at, healed);
        self.space.checked_run(recording, &self.tree[at].state)
    }

    /// Returns the run that ends with a recovery from a place, and why that recovery was given up, if it was.
    pub(super) fn recovered_run(&mut self, place: &Place) -> (Run, Option<String>) {
        let recording = self.record(place.at, place.healed.or(Some(place.at)));
        self.space.run_with_recovery(recording, &self.tree[place.at].state)
    }

    fn record(&mut self, at: PointId, healed: Option<PointId>) -> TraceRecording {
        let path = self.tree.path(at);
        let healed_before = |point| healed.filter(|healed| *healed < point);

        let reusable = self.recorded.take().filter(|recorded| {
            path.iter().any(|edge| edge.to == recorded.up_to)
                && recorded.healed == healed_before(recorded.up_to)
        });
        let Recorded { up_to, mut recording, .. } = reusable.unwrap_or_else(|| {
            // From here on, a person decides which node makes a step, and what happens to each message.
            let mut recording = self.space.begin_recording(&self.tree[PointId::ROOT].state);
            recording.end_faults(|kind| matches!(kind, FaultKind::Pause | FaultKind::Messages(_)));

            Recorded { up_to: PointId::ROOT, healed: None, recording }
        });

        for edge in &path[self.tree[up_to].depth..] {
            if healed == Some(edge.from) {
                recording.end_faults(Partition::has_kind);
            }
            recording.add_transition(&self.space.setup, &self.space.messages, &edge.transition);
            recording.trim_states(SHOWN_STATES);
        }
        self.recorded = Some(Recorded { up_to: at, healed: healed_before(at), recording: recording.clone() });

        if healed == Some(at) {
            recording.end_faults(Partition::has_kind);
        }
        recording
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

    pub(super) fn is_invalid(&mut self, at: PointId) -> bool {
        self.run(at, None).verdict() == Verdict::Invalid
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
    /// Whether this caption describes at least one step, and all of its steps are on `path`.
    fn introduces(&self, path: &[&Edge]) -> bool {
        self.from != self.to && path.iter().any(|edge| edge.to == self.to)
    }

    /// Whether this caption is the closing text of a tour that ends at `point`.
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
