//! Shrinking a counterexample: choices are removed, moved and added as long as it still fails.

use std::mem::discriminant;

use crate::{
    base::random::{Stream, Streams},
    model_check::{
        Action, Choice, StateSpace, hashing::FastMap, ids::MessageId, state_space::Counterexample,
        violation::Violation,
    },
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
    steps: Vec<TriedChoice>,
    violation: Violation,
}

#[derive(Clone, Copy)]
struct TriedChoice {
    choice: Choice,
    position: usize,
    /// The step at which the choice's message was sent. That identifies a message, since its fields change with earlier steps.
    sent_at: Option<SentAt>,
}

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum SentAt {
    Start,
    TriedChoice(usize),
}

#[derive(Clone, Copy)]
enum Planned {
    /// The choice that is most like this step of an earlier path. It is skipped if none is.
    Like(TriedChoice),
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
    steps: Vec<TriedChoice>,
    /// The planned step behind each of `steps`.
    planned: Vec<Planned>,
    sent_at: FastMap<MessageId, SentAt>,
}

/// Returns a function for a [walk](StateSpace::walk) that makes these choices, or those that are most like them.
pub(super) fn follow(choices: &[Choice]) -> impl FnMut(&StateSpace, &[Action]) -> Option<Choice> + use<> {
    let mut attempt = Attempt::default();
    let mut plan = plan_of(choices).into_iter();
    let mut random = Streams::new(0).stream("unused");

    move |space, actions| attempt.choose(space, actions, &mut plan, &mut random)
}

/// Shrinks a counterexample. The result is at most as long as the original.
pub(super) fn shrink(
    space: &mut StateSpace,
    original: Counterexample,
    random: &mut Stream,
) -> Counterexample {
    let Some(path) = Attempt::run(space, plan_of(&original.choices), random) else { return original };

    let path = remove_chunks(space, path, random);
    try_mutations(space, path, random).into_counterexample()
}

fn plan_of(choices: &[Choice]) -> Vec<Planned> {
    let planned = |(position, &choice)| Planned::Like(TriedChoice { choice, position, sent_at: None });
    choices.iter().enumerate().map(planned).collect()
}

fn remove_chunks(space: &mut StateSpace, mut best: Path, random: &mut Stream) -> Path {
    for size in CHUNK_SIZES {
        for start in (0..best.steps.len()).step_by(size).rev() {
            if space.must_stop() {
                return best;
            }

            let mut plan = best.plan();
            plan.drain(start.min(plan.len())..(start + size).min(plan.len()));

            best = Attempt::run(space, plan, random).unwrap_or(best);
        }
    }
    best
}

/// Shrinks a path by random mutations. Mutations that do not shorten it are kept too: they lead to other
/// paths, in which further steps may be removable.
fn try_mutations(space: &mut StateSpace, mut best: Path, random: &mut Stream) -> Path {
    // A path of n steps has about n² mutations, and each takes n steps to try.
    let effort = |path: &Path| (8 * path.steps.len().pow(3)).min(MAX_STEPS_WITHOUT_GAIN);

    let mut current = best.clone();
    let mut last_gain = space.servers.executed_steps();

    while current.steps.len() > 1
        && space.servers.executed_steps() - last_gain < effort(&best)
        && !space.must_stop()
    {
        let plan = mutate(current.plan(), random);
        if let Some(path) = Attempt::run(space, plan, random)
            && path.steps.len() <= best.steps.len() + MAX_EXTRA_STEPS
        {
            current = path;
        }

        if current.steps.len() < best.steps.len() {
            best = current.clone();
            last_gain = space.servers.executed_steps();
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

        let counterexample =
            space.walk(|space, actions| attempt.choose(space, actions, &mut plan, random))?;
        Some(Path { steps: attempt.steps, violation: counterexample.violation })
    }

    /// Returns the next choice of the plan that is possible.
    fn choose(
        &mut self,
        space: &StateSpace,
        actions: &[Action],
        plan: &mut impl Iterator<Item = Planned>,
        random: &mut Stream,
    ) -> Option<Choice> {
        self.note_sent(&space.network.last_sent);

        plan.find_map(|planned| {
            let choice = match planned {
                Planned::Like(step) => {
                    Choice { action: self.best_match(space, actions, step)?, ..step.choice }
                }
                Planned::Random => {
                    // Variants are rarely of use.
                    let usual = actions.iter().take_while(|action| !action.is_variant());
                    actions[random.index(usual.count())].into()
                }
            };

            self.push(choice, planned);
            Some(choice)
        })
    }

    fn note_sent(&mut self, messages: &[MessageId]) {
        let now = self.steps.last().map_or(SentAt::Start, |step| SentAt::TriedChoice(step.position));
        for &message in messages {
            self.sent_at.insert(message, now);
        }
    }

    fn push(&mut self, choice: Choice, planned: Planned) {
        self.steps.push(TriedChoice {
            choice,
            position: self.steps.len(),
            sent_at: self.sent_at(choice.action),
        });
        self.planned.push(planned);
    }

    fn best_match(&self, space: &StateSpace, actions: &[Action], step: TriedChoice) -> Option<Action> {
        let planned = step.choice.action;
        let alike = actions.iter().copied().filter(|action| is_alike(space, *action, planned));

        alike.max_by_key(|&action| {
            let sent_at = self.sent_at(action);
            let cause = sent_at.and_then(|sent_at| self.in_earlier_path(sent_at));

            Similarity {
                has_same_cause: cause.is_some() && cause == step.sent_at,
                is_identical: action == planned,
                has_same_label: action.label(&space.messages) == planned.label(&space.messages),
                sent_at,
            }
        })
    }

    fn sent_at(&self, action: Action) -> Option<SentAt> {
        self.sent_at.get(&action.message()?).copied()
    }

    /// Maps a step of this attempt to the corresponding step of the path from which the plan was made.
    fn in_earlier_path(&self, sent_at: SentAt) -> Option<SentAt> {
        let SentAt::TriedChoice(position) = sent_at else { return Some(SentAt::Start) };

        match self.planned[position] {
            Planned::Like(step) => Some(SentAt::TriedChoice(step.position)),
            Planned::Random => None,
        }
    }
}

/// Whether two actions differ at most in the fields of their messages.
fn is_alike(space: &StateSpace, one: Action, other: Action) -> bool {
    if let Action::Change(..) = one {
        return one == other;
    }

    let heading =
        |action: Action| action.label(&space.messages).map(|label| [&label.src, &label.dest, &label.kind]);

    discriminant(&one) == discriminant(&other)
        && one.actor(&space.messages) == other.actor(&space.messages)
        && heading(one) == heading(other)
}
