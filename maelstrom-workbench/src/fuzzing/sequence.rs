//! Call sequences, which begin with an empty disk: replays them, shrinks them, and converts them to the
//! schedule of an ordinary run.

use std::{collections::BTreeSet, ops::ControlFlow, rc::Rc, time::Duration};

use super::driver::{Driver, Effects, Machine, Stop, Subject};
use crate::{
    base::{pieces, random::hash},
    harness::{
        derived::{calls::Call, links},
        nemesis::{Fault, FaultKind},
        record::DiagnosticKind,
        schedule::{self, Schedule, Scheduled},
        workload::{Op, Sending},
    },
};

/// The time from one step to the next. A simulated call and its sync take far less. Golden files depend on
/// this value.
pub(super) const STEP_TIME: Duration = Duration::from_millis(20);

#[derive(Clone, Debug)]
pub(super) enum Step {
    /// The first start, or a kill and a start.
    Start,
    Call(Rc<Call>),
    /// A jump of time, in whole seconds.
    Wait(Duration),
}

/// A sequence at whose end the node fails.
pub(crate) struct FailingSequence {
    pub(super) steps: Vec<Step>,
    pub(super) seed: u64,
    pub(super) kind: DiagnosticKind,
    pub(crate) text: String,
}

impl Step {
    /// Returns a hash that identifies the kind of step: a start, a wait, or a call of a particular handler.
    pub(super) fn cause(&self) -> u64 {
        match self {
            Self::Start => 0,
            Self::Wait(_) => 1,
            Self::Call(call) => hash(call.kind.as_bytes()),
        }
    }
}

impl FailingSequence {
    /// Returns the schedules that may fail in the same way: that of a shrunk sequence, and that of the whole
    /// one. Kills wait for the test's `recovery`.
    pub(crate) fn schedules(&self, subject: &Subject<'_>, recovery: Duration) -> [Schedule; 2] {
        let fails = |steps: &[Step]| {
            let stop = replay(subject, self.seed, steps).pop().and_then(|effects| effects.stop);
            matches!(stop, Some(Stop::Failure { kind, .. }) if kind == self.kind)
        };
        let shrunk = shrink(subject, self.seed, &self.steps, &fails);

        [&shrunk, &self.steps].map(|steps| schedule_of(subject, self.seed, steps, recovery))
    }
}

/// Returns the effects of each step, up to the first that stops the sequence.
pub(super) fn replay(subject: &Subject<'_>, seed: u64, steps: &[Step]) -> Vec<Effects> {
    let mut driver = Driver::stopped(subject, seed, Machine::default());
    let mut all = Vec::new();

    for step in steps {
        let effects = driver.perform(step);
        for reply in &effects.replies {
            if let Ok(value) = &reply.result {
                driver.replies.insert(reply.call.number, value);
            }
        }

        let is_last = effects.stop.is_some();
        all.push(effects);
        if is_last {
            break;
        }
    }
    all
}

/// Removes steps for as long as `is_enough` accepts the remaining ones. The first and the last step always stay.
pub(super) fn shrink(
    subject: &Subject<'_>,
    seed: u64,
    steps: &[Step],
    is_enough: &dyn Fn(&[Step]) -> bool,
) -> Vec<Step> {
    let [first, middle @ .., last] = steps else { return steps.to_vec() };
    let whole = |middle: &[Step]| [std::slice::from_ref(first), middle, std::slice::from_ref(last)].concat();

    // Most calls are refusals and reads, which seldom matter.
    let effects = replay(subject, seed, steps);
    let may_matter = |(step, effects): &(&Step, &Effects)| {
        !matches!(step, Step::Call(_)) || !effects.writes.is_empty() || effects.replies.is_empty()
    };
    let likely: Vec<Step> =
        middle.iter().zip(&effects[1..]).filter(may_matter).map(|it| it.0.clone()).collect();
    let mut middle = if is_enough(&whole(&likely)) { likely } else { middle.to_vec() };

    let mut size = middle.len();
    while size > 0 {
        let before = middle.len();
        pieces::remove_needless(&mut middle, size, |fewer| ControlFlow::Continue(is_enough(&whole(fewer))));

        size = if size == 1 && middle.len() < before { 1 } else { size / 2 };
    }
    whole(&middle)
}

fn schedule_of(subject: &Subject<'_>, seed: u64, steps: &[Step], recovery: Duration) -> Schedule {
    let mut schedule =
        Schedule { seed, nodes: vec![subject.name.to_owned()], concurrency: 1, ..Schedule::default() };
    let mut time = Duration::ZERO;
    let mut last_start = None;

    let effects = replay(subject, seed, steps);
    let answered_at_once: BTreeSet<u64> = steps
        .iter()
        .zip(&effects)
        .filter_map(|(step, effects)| match step {
            Step::Call(call) => effects.replies.iter().map(|it| it.call.number).find(|it| *it == call.number),
            _ => None,
        })
        .collect();

    // The run makes the first start itself.
    for step in &steps[1..] {
        let action = match step {
            Step::Wait(length) => Scheduled::Fault(Fault::TimeJump(*length)),
            Step::Start => {
                time = time.max(last_start.map_or(time, |start| start + recovery));
                last_start = Some(time + STEP_TIME / 4);

                let action = Scheduled::Fault(Fault::Kill { nodes: vec![0] });
                schedule.steps.push(schedule::Step { time, action });
                time += STEP_TIME / 4;
                Scheduled::Fault(Fault::End(FaultKind::Kill))
            }
            Step::Call(call) => {
                let op = Op { f: call.kind.clone().into(), value: call.fields.clone(), is_final: false };
                let op = links::numbered(op, call.number);

                if subject.load.is_one_way(&call.kind) {
                    Scheduled::Op { worker: 0, op: Sending::OneWay.attach(op) }
                } else if answered_at_once.contains(&call.number) {
                    Scheduled::Op { worker: 0, op }
                } else {
                    // A call that waits must not hold up the later ones.
                    schedule.concurrency += 1;
                    Scheduled::Op { worker: schedule.concurrency - 1, op }
                }
            }
        };
        schedule.steps.push(schedule::Step { time, action });
        time += STEP_TIME;
    }
    schedule
}
