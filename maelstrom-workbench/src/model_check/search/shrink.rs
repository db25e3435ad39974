//! Shrinking a counterexample: choices are removed, moved and added as long as it still fails.

use std::mem::discriminant;

use crate::{
    model_check::{
        Choice, StateSpace, hashing::FastMap, ids::MessageId, state_space::Counterexample,
        violation::Violation,
    },
    random::{Stream, Streams},
};

/// The numbers of adjacent steps that are removed at once, in turn.
const CHUNK_SIZES: [usize; 3] = [16, 4, 1];
/// The maximum number of steps that nodes execute after the last mutation that gave a shorter path.
const MAX_STEPS_WITHOUT_GAIN: usize = 150_000;
/// How many steps a mutated path may be longer than the shortest one.
const MAX_EXTRA_STEPS: usize = 4;

/// A path that fails.
#[derive(Clone)]
struct Path {
    steps: Vec<Step>,
    violation: Violation,
}

#[derive(Clone, Copy)]
struct Step {
    choice: Choice,
    position: usize,
    /// A message is recognised by where it was sent, since its fields change with earlier steps.
    sent_at: Option<SentAt>,
}

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum SentAt {
    Start,
    Step(usize),
}

#[derive(Clone, Copy)]
enum Planned {
    /// The choice that is most like this step of an earlier path. It is skipped if none is.
    Like(Step),
    Random,
}

/// How well a choice matches a planned step. Earlier fields weigh more.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
struct Similarity {
    has_same_cause: bool,
    is_identical: bool,
    has_same_label: bool,
    sent_at: Option<SentAt>,
}

/// A run that follows a plan as closely as it can.
#[derive(Default)]
struct Attempt {
    steps: Vec<Step>,
    /// What the plan had for each of these steps.
    planned: Vec<Planned>,
    sent_at: FastMap<MessageId, SentAt>,
}

/// Makes these choices in a live run. Returns `None` if that does not fail.
pub(super) fn rerun(space: &mut StateSpace, choices: &[Choice]) -> Option<Counterexample> {
    Path::of(space, choices, &mut Streams::new(0).stream("unused")).map(Path::into_counterexample)
}

/// Returns a counterexample that is at most as long.
pub(super) fn shrink(
    space: &mut StateSpace,
    original: Counterexample,
    random: &mut Stream,
) -> Counterexample {
    let Some(path) = Path::of(space, &original.choices, random) else { return original };

    let path = remove_chunks(space, path, random);
    try_mutations(space, path, random).into_counterexample()
}

fn remove_chunks(space: &mut StateSpace, mut best: Path, random: &mut Stream) -> Path {
    for size in CHUNK_SIZES {
        for start in (0..best.steps.len()).step_by(size).rev() {
            if space.is_out_of_time() {
                return best;
            }

            let mut plan = best.plan();
            plan.drain(start.min(plan.len())..(start + size).min(plan.len()));

            best = Attempt::run(space, plan, random).unwrap_or(best);
        }
    }
    best
}

/// Also keeps mutations that gain nothing: they lead to other paths, in which further steps may be needless.
fn try_mutations(space: &mut StateSpace, mut best: Path, random: &mut Stream) -> Path {
    // A path of n steps has about n² mutations, and each takes n steps to try.
    let effort = |path: &Path| (8 * path.steps.len().pow(3)).min(MAX_STEPS_WITHOUT_GAIN);

    let mut current = best.clone();
    let mut last_gain = space.executed_steps();

    while current.steps.len() > 1
        && space.executed_steps() - last_gain < effort(&best)
        && !space.is_out_of_time()
    {
        let plan = mutate(current.plan(), random);
        if let Some(path) = Attempt::run(space, plan, random)
            && path.steps.len() <= best.steps.len() + MAX_EXTRA_STEPS
        {
            current = path;
        }

        if current.steps.len() < best.steps.len() {
            best = current.clone();
            last_gain = space.executed_steps();
        }
    }
    best
}

/// Makes one or two random changes to a plan of at least two steps.
fn mutate(mut plan: Vec<Planned>, random: &mut Stream) -> Vec<Planned> {
    for _ in 0..=random.below(2) {
        let from = random.index(plan.len());
        let to = random.index(plan.len());

        match random.below(6) {
            0 => plan.insert(to, Planned::Random),
            1 | 2 => {
                plan.remove(from);
            }
            _ => {
                let moved = plan.remove(from);
                plan.insert(to, moved);
            }
        }
    }
    plan
}

impl Path {
    fn of(space: &mut StateSpace, choices: &[Choice], random: &mut Stream) -> Option<Self> {
        let planned = |(position, &choice)| Planned::Like(Step { choice, position, sent_at: None });
        Attempt::run(space, choices.iter().enumerate().map(planned).collect(), random)
    }

    fn plan(&self) -> Vec<Planned> {
        self.steps.iter().copied().map(Planned::Like).collect()
    }

    fn into_counterexample(self) -> Counterexample {
        Counterexample {
            choices: self.steps.iter().map(|step| step.choice).collect(),
            violation: self.violation,
        }
    }
}

impl Attempt {
    /// Follows a plan up to the first violation. Returns `None` if there is none.
    fn run(space: &mut StateSpace, plan: Vec<Planned>, random: &mut Stream) -> Option<Path> {
        let mut attempt = Self::default();
        let mut plan = plan.into_iter();

        let counterexample = space.walk(|space, choices| {
            attempt.note_sent(&space.last_sent);

            plan.find_map(|planned| {
                let choice = match planned {
                    Planned::Like(step) => attempt.best_match(space, choices, step)?,
                    Planned::Random => choices[random.index(choices.len())],
                };
                attempt.push(choice, planned);
                Some(choice)
            })
        })?;

        Some(Path { steps: attempt.steps, violation: counterexample.violation })
    }

    fn note_sent(&mut self, messages: &[MessageId]) {
        let now = self.steps.last().map_or(SentAt::Start, |step| SentAt::Step(step.position));
        for &message in messages {
            self.sent_at.insert(message, now);
        }
    }

    fn push(&mut self, choice: Choice, planned: Planned) {
        self.steps.push(Step { choice, position: self.steps.len(), sent_at: self.sent_at(choice) });
        self.planned.push(planned);
    }

    fn best_match(&self, space: &StateSpace, choices: &[Choice], step: Step) -> Option<Choice> {
        let alike = choices.iter().copied().filter(|choice| is_alike(space, *choice, step.choice));

        alike.max_by_key(|&choice| {
            let sent_at = self.sent_at(choice);
            let cause = sent_at.and_then(|sent_at| self.in_earlier_path(sent_at));

            Similarity {
                has_same_cause: cause.is_some() && cause == step.sent_at,
                is_identical: choice == step.choice,
                has_same_label: space.label_of(choice) == space.label_of(step.choice),
                sent_at,
            }
        })
    }

    fn sent_at(&self, choice: Choice) -> Option<SentAt> {
        self.sent_at.get(&choice.message()?).copied()
    }

    /// Translates a place in this run into the path from which the plan was made.
    fn in_earlier_path(&self, sent_at: SentAt) -> Option<SentAt> {
        let SentAt::Step(position) = sent_at else { return Some(SentAt::Start) };

        match self.planned[position] {
            Planned::Like(step) => Some(SentAt::Step(step.position)),
            Planned::Random => None,
        }
    }
}

/// Whether two choices differ at most in the fields of their messages.
fn is_alike(space: &StateSpace, one: Choice, other: Choice) -> bool {
    let heading = |choice| space.label_of(choice).map(|label| [&label.src, &label.dest, &label.kind]);

    discriminant(&one) == discriminant(&other)
        && one.actor(&space.messages) == other.actor(&space.messages)
        && heading(one) == heading(other)
}
