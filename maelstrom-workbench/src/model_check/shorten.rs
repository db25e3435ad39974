//! Shortens a failing order of events: leaves out, moves and adds choices, as long as it still fails.

use std::mem::discriminant;

use super::state_space::{Choice, Failure, StateSpace, Violation};
use crate::random::{Stream, Streams};

/// The maximum number of steps that nodes make in changed orders, after the last one that was shorter.
const MAX_STEPS_WITHOUT_GAIN: usize = 150_000;
/// How many steps a changed order may have more than the shortest one.
const MAX_EXTRA_STEPS: usize = 4;

/// A choice in an order of events. A message is recognised by the step that sent it, since its fields change with earlier steps.
#[derive(Clone, Copy)]
struct Step {
    choice: Choice,
    /// Its place in the order, from 1.
    number: usize,
    /// The number of the step that sent its message, or 0 for the start.
    cause: Option<usize>,
}

/// A failing order of events.
#[derive(Clone)]
struct Order {
    violation: Violation,
    steps: Vec<Step>,
}

impl Order {
    fn of(space: &mut StateSpace, choices: &[Choice], random: &mut Stream) -> Option<Self> {
        let steps =
            choices.iter().zip(1..).map(|(&choice, number)| Some(Step { choice, number, cause: None }));
        attempt(space, steps.collect(), random)
    }

    fn plan(&self) -> Plan {
        self.steps.iter().copied().map(Some).collect()
    }

    fn into_failure(self) -> Failure {
        (self.violation, self.steps.iter().map(|step| step.choice).collect())
    }
}

/// Steps to make. `None` stands for a random one.
type Plan = Vec<Option<Step>>;

/// Makes these choices in a single run. Returns `None` if it does not fail.
pub(super) fn repeat(space: &mut StateSpace, choices: &[Choice]) -> Option<Failure> {
    Order::of(space, choices, &mut Streams::new(0).stream("unused")).map(Order::into_failure)
}

/// Returns a shorter failing order, or the same.
pub(super) fn shorten(space: &mut StateSpace, failure: Failure, random: &mut Stream) -> Failure {
    let Some(mut best) = Order::of(space, &failure.1, random) else { return failure };
    for count in [16, 4, 1] {
        for start in (0..best.steps.len()).step_by(count).rev() {
            let mut plan = best.plan();
            plan.drain(start.min(plan.len())..plan.len().min(start + count));
            best = attempt(space, plan, random).unwrap_or(best);
        }
    }
    // Changes that gain nothing lead to other orders, in which further steps may be needless.
    let (mut current, mut last_gain) = (best.clone(), space.steps());
    // An order of n steps has about n² changes, and each takes n steps to try.
    let effort = |steps: usize| (8 * steps.pow(3)).min(MAX_STEPS_WITHOUT_GAIN);
    while current.steps.len() > 1 && space.steps() - last_gain < effort(best.steps.len()) {
        let other = attempt(space, changed(current.plan(), random), random);
        current = other.filter(|it| it.steps.len() <= best.steps.len() + MAX_EXTRA_STEPS).unwrap_or(current);
        if current.steps.len() < best.steps.len() {
            (best, last_gain) = (current.clone(), space.steps());
        }
    }
    best.into_failure()
}

/// Makes one or two random changes to a plan of at least two steps.
fn changed(mut plan: Plan, random: &mut Stream) -> Plan {
    for _ in 0..=random.below(2) {
        let (from, to) = (random.index(plan.len()), random.index(plan.len()));
        match random.below(6) {
            0 => plan.insert(to, None),
            1 | 2 => drop(plan.remove(from)),
            _ => {
                let step = plan.remove(from);
                plan.insert(to, step);
            }
        }
    }
    plan
}

/// Makes the steps of a plan that are possible, up to the first wrong state. Returns `None` if no state is wrong.
fn attempt(space: &mut StateSpace, plan: Plan, random: &mut Stream) -> Option<Order> {
    let (mut plan, mut steps) = (plan.into_iter(), Vec::new());
    // The step that has sent each message, and the number that each step has in the plan.
    let (mut senders, mut planned) = (Vec::new(), vec![Some(0)]);
    space.sent = Some(Vec::new());
    let failure = space.run(|space, choices| {
        let sent = space.sent.as_ref()?;
        senders.resize(sent.len(), steps.len());
        let cause =
            |choice: Choice| Some(senders[sent.iter().rposition(|it| Some(*it) == choice.message())?]);
        let (choice, number) = plan.find_map(|step| {
            let Some(step) = step else { return Some((choices[random.index(choices.len())], None)) };
            let alike = choices.iter().copied().filter(|choice| is_alike(space, *choice, step.choice));
            let similarity = |choice: &Choice| {
                let cause = cause(*choice);
                let has_same_cause = step.cause.is_some() && cause.and_then(|it| planned[it]) == step.cause;
                (
                    has_same_cause,
                    *choice == step.choice,
                    label(space, *choice) == label(space, step.choice),
                    cause,
                )
            };
            Some((alike.max_by_key(similarity)?, Some(step.number)))
        })?;
        planned.push(number);
        steps.push(Step { choice, number: steps.len() + 1, cause: cause(choice) });
        Some(choice)
    });
    space.sent = None;
    Some(Order { violation: failure?.0, steps })
}

/// Whether two choices differ at most in the fields of their messages.
fn is_alike(space: &StateSpace, one: Choice, other: Choice) -> bool {
    let kind = |choice| label(space, choice)?.split('{').next().map(str::trim_end);
    discriminant(&one) == discriminant(&other)
        && one.node(space) == other.node(space)
        && kind(one) == kind(other)
}

fn label(space: &StateSpace, choice: Choice) -> Option<&str> {
    Some(space.messages.label(choice.message()?))
}
