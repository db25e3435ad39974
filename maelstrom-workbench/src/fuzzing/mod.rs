//! Feedback-guided fuzzing of one node with its derived load, and the [golden files](golden) that are made from the fuzzer's corpus.
//!
//! The fuzzer calls the node directly, and continues from the states in which something new has happened.
//!
//! Independent runs seldom get through a long sequence of calls twice. So for each [feature](features) this
//! search keeps the cheapest known way there, as a copy of the disk and of the load's memory. To go on from
//! such a *checkpoint* is a restart, which the test allows. Therefore each way is a legal [`sequence`] from
//! an empty disk, whatever the node keeps in volatile fields.
//!
//! Features are shapes of replies and writes, such as another variant or a list that is no longer empty. They tell the branches of a
//! handler apart well enough, whereas code coverage would need compiler flags in the user's build.
//!
//! Fuzzing follows the simulated runs of a search, and replaces none of them. It has no network, so only those runs can test a retry after a lost
//! reply. Its failure counts only if a simulated run of the same calls fails too, so it needs no verdict, shrinker or report of its own.
//!
//! The fuzzer runs on one thread and counts steps, so its result depends only on its seed.

mod assumptions;
mod driver;
mod features;
mod golden;
mod sequence;
mod writes;

use std::{collections::BTreeMap, ops::ControlFlow, rc::Rc, sync::Arc, time::Duration};

use maelstrom::driver_api::Fact;

use self::{
    driver::{Driver, Effects, Machine},
    features::{Feature, Observer},
    sequence::Step,
};
pub(crate) use self::{
    driver::{Stop, Subject},
    golden::GoldenFile,
    sequence::FailingSequence,
};
use crate::{
    base::random::{Stream, Streams},
    harness::{
        derived::{Caller, DerivedCalls, Outcomes, style::weighted},
        properties::EarlyEnds,
    },
};

/// The maximum number of features that are kept per handler. This and the next two limits bound the fuzzer's memory. The cost of
/// a sequence is the number of its steps that write, and more for long requests.
const MAX_FEATURES_PER_CAUSE: usize = 300;
const MAX_STEPS: usize = 600;
const MAX_COST: usize = 100;

/// The number of steps of a random walk from an empty disk. A walk from a checkpoint has one of the lengths in `WALKS`.
const FRESH_WALK: u64 = 60;
const WALKS: [u64; 4] = [4, 8, 16, 32];
/// On average, one in this many walks begins with an empty disk.
const WALKS_PER_FRESH_WALK: u64 = 25;
/// The average numbers of steps between two waits. Each random walk picks one of these, and one of `LONGEST_WAITS_S`.
const STEPS_PER_WAIT: [u64; 4] = [u64::MAX, 48, 16, 6];
const LONGEST_WAITS_S: [u64; 4] = [100, 10_000, 1_000_000, 100_000_000];
const STEPS_PER_RESTART: u64 = 60;
/// The maximum length of a wait. Also, no wait begins after 50 years (`LAST_WAIT`), so that a Unix time still fits a `u32`.
const LONGEST_WAIT: Duration = Duration::from_secs(3 * 365 * 86_400);
const LAST_WAIT: Duration = Duration::from_secs(50 * 365 * 86_400);

pub(crate) struct Fuzzer<'s> {
    subject: &'s Subject<'s>,
    seed: u64,
    random: Stream,
    /// The known features, grouped by the handler that was called. Waits and restarts have a group each.
    groups: BTreeMap<u64, BTreeMap<u64, Entry>>,
    steps: u64,
    pub(crate) early_ends: EarlyEnds,
}

/// Why fuzzing has ended before its last step.
pub(crate) enum Interruption {
    Failure(FailingSequence),
    /// The node has sent a message to this service, which only a simulated run has.
    Message(String),
}

/// A feature in the fuzzer's corpus, with its statistics and the cheapest checkpoint that reaches it.
struct Entry {
    feature: Feature,
    /// Whether the step with this feature wrote anything. If not, the state after it is nothing new.
    has_written: bool,
    hits: u32,
    walks: u32,
    cheapest: Rc<Checkpoint>,
}

/// The state that is needed to continue after a call sequence.
#[derive(Clone)]
struct Checkpoint {
    machine: Machine,
    calls: DerivedCalls,
    observer: Observer,
    sequence: Vec<Step>,
    cost: usize,
}

impl<'s> Fuzzer<'s> {
    pub(crate) fn new(subject: &'s Subject<'s>, seed: u64) -> Self {
        let random = Streams::new(seed).stream("guided");
        Self { subject, seed, random, groups: BTreeMap::new(), steps: 0, early_ends: EarlyEnds::default() }
    }

    /// Fuzzes until about `steps` steps are made or `is_late` returns true, and adds the handlers' successes and writes to
    /// `outcomes`.
    pub(crate) fn run(
        &mut self,
        steps: u64,
        is_late: &dyn Fn() -> bool,
        outcomes: &mut Outcomes,
    ) -> Result<(), Interruption> {
        while self.steps < steps && !is_late() {
            self.walk(outcomes)?;
        }
        Ok(())
    }

    pub(crate) fn steps(&self) -> u64 {
        self.steps
    }

    fn entries(&self) -> impl Iterator<Item = &Entry> {
        self.groups.values().flat_map(BTreeMap::values)
    }

    /// Makes some random steps from a checkpoint, or from an empty disk.
    fn walk(&mut self, outcomes: &mut Outcomes) -> Result<(), Interruption> {
        let goes_on = self.subject.has_restarts && self.random.below(WALKS_PER_FRESH_WALK) > 0;
        let (mut here, length) = match goes_on.then(|| self.choose_checkpoint()).flatten() {
            Some(checkpoint) => (Checkpoint::clone(&checkpoint), self.random.one_of(&WALKS)),
            None => (Checkpoint::first(self.subject), FRESH_WALK),
        };
        if self.random.coin() {
            here.calls.forget_style();
        }

        let steps_per_wait = self.random.one_of(&STEPS_PER_WAIT);
        let longest_wait_s = self.random.one_of(&LONGEST_WAITS_S);

        let mut driver = Driver::stopped(self.subject, self.seed, here.machine.clone());
        if self.perform(Step::Start, &mut driver, &mut here, outcomes)?.is_break() {
            return Ok(());
        }

        for _ in 0..length {
            let step = if self.may_wait(&driver) && self.random.below(steps_per_wait) == 0 {
                Step::Wait(self.draw_wait(&driver, longest_wait_s))
            } else if self.subject.has_restarts && self.random.below(STEPS_PER_RESTART) == 0 {
                Step::Start
            } else if !driver.has_free_client() {
                break;
            } else {
                let caller = Caller { unix_time: driver.unix_time(), ..Caller::default() };
                Step::Call(Rc::new(here.calls.next_call(caller, &mut self.random)))
            };
            if self.perform(step, &mut driver, &mut here, outcomes)?.is_break() {
                return Ok(());
            }
        }

        // A timer that should have been cancelled does harm only when it fires.
        if self.may_wait(&driver) && driver.time_to_next_timer().is_some() {
            _ = self.perform(Step::Wait(LONGEST_WAIT / 3), &mut driver, &mut here, outcomes)?;
        }
        Ok(())
    }

    fn may_wait(&self, driver: &Driver<'_>) -> bool {
        self.subject.has_jumps && driver.machine.elapsed < LAST_WAIT
    }

    /// Returns a random length for a wait. Half of the waits end just after the next timer, so that later timers are still
    /// pending.
    fn draw_wait(&mut self, driver: &Driver<'_>, longest_s: u64) -> Duration {
        let seconds = match driver.time_to_next_timer() {
            Some(time) if time < LONGEST_WAIT && self.random.coin() => time.as_secs(),
            _ => self.random.below(longest_s) >> self.random.below(9),
        };
        Duration::from_secs(seconds + 1)
    }

    /// Performs one step, and records its outcomes and features. Returns `Break` if a violated assumption ends the sequence.
    fn perform(
        &mut self,
        step: Step,
        driver: &mut Driver<'_>,
        here: &mut Checkpoint,
        outcomes: &mut Outcomes,
    ) -> Result<ControlFlow<()>, Interruption> {
        self.steps += 1;
        let mut effects = driver.perform(&step);
        here.sequence.push(step.clone());

        match effects.stop.take() {
            Some(Stop::Message(receiver)) => return Err(Interruption::Message(receiver)),
            Some(Stop::Failure { kind, text }) => {
                let steps = std::mem::take(&mut here.sequence);
                return Err(Interruption::Failure(FailingSequence { steps, seed: self.seed, kind, text }));
            }
            Some(Stop::Assumption(name)) => {
                self.early_ends.add(&name);
                return Ok(ControlFlow::Break(()));
            }
            None => {}
        }

        // Every sequence begins with the same start, however much data the node creates in it.
        let is_first = here.sequence.len() == 1;
        here.cost += if is_first { effects.cost().min(1) } else { effects.cost() };

        for reply in &effects.replies {
            here.calls.ended(&reply.call, reply.result.as_ref().ok());
        }
        self.add_outcomes(&step, &effects, outcomes);

        let features = here.observer.features(&step, &effects, &self.subject.load);
        if here.sequence.len() <= MAX_STEPS && here.cost <= MAX_COST {
            self.keep(&step, &features, !effects.writes.is_empty(), here.cost, &|| Checkpoint {
                machine: driver.machine.clone(),
                ..here.clone()
            });
        }
        Ok(ControlFlow::Continue(()))
    }

    fn add_outcomes(&self, step: &Step, effects: &Effects, outcomes: &mut Outcomes) {
        for reply in &effects.replies {
            let Ok(value) = &reply.result else { continue };
            outcomes.add_success(&reply.call.kind, value, &self.subject.load);
        }
        if let Step::Call(call) = step
            && effects.has_call_written
        {
            outcomes.add_fact((call.kind.clone(), Fact::Wrote), self.seed, "");
        }
    }

    /// Counts a hit for each feature of a step, and stores the state after the step as the checkpoint of each feature that has no
    /// cheaper one.
    fn keep(
        &mut self,
        step: &Step,
        features: &[Feature],
        has_written: bool,
        cost: usize,
        create: &dyn Fn() -> Checkpoint,
    ) {
        let group = self.groups.entry(step.cause()).or_default();
        let mut created = None;
        let mut checkpoint = || Rc::clone(created.get_or_insert_with(|| Rc::new(create())));

        for feature in features {
            let has_room = group.len() < MAX_FEATURES_PER_CAUSE;

            if let Some(entry) = group.get_mut(&feature.hash) {
                entry.hits += 1;

                // Ways of equal cost take turns, since their values differ.
                if cost < entry.cheapest.cost || cost == entry.cheapest.cost && self.random.below(4) == 0 {
                    entry.cheapest = checkpoint();
                }
            } else if has_room {
                let entry =
                    Entry { feature: *feature, has_written, hits: 1, walks: 0, cheapest: checkpoint() };
                group.insert(feature.hash, entry);
            }
        }
    }

    /// Picks a random checkpoint from which to continue, by the weights of the features. A handler with many features gets only a
    /// somewhat larger share.
    fn choose_checkpoint(&mut self) -> Option<Rc<Checkpoint>> {
        let total = |group: &BTreeMap<u64, Entry>| group.values().map(Entry::weight).sum::<f64>().sqrt();
        let totals: Vec<f64> = self.groups.values().map(total).collect();
        let group = self.groups.values_mut().nth(weighted(&mut self.random, totals.into_iter()))?;

        let index = weighted(&mut self.random, group.values().map(Entry::weight));
        let entry = group.values_mut().nth(index)?;
        entry.walks += 1;
        Some(Rc::clone(&entry.cheapest))
    }
}

impl Entry {
    /// Returns the weight with which this feature's checkpoint is picked. It is higher for a rare feature, and for one from which
    /// few walks have begun.
    fn weight(&self) -> f64 {
        let kind = if self.feature.is_basic { 3.0 } else { 1.0 } * if self.has_written { 1.0 } else { 0.1 };
        let cost = u32::try_from(self.cheapest.cost.max(10)).unwrap_or(u32::MAX);

        kind / (f64::from(self.hits).sqrt() + f64::from(self.walks) / 4.0) / f64::from(cost)
    }
}

impl Checkpoint {
    fn first(subject: &Subject<'_>) -> Self {
        Self {
            machine: Machine::default(),
            calls: DerivedCalls::new(Arc::clone(&subject.load)),
            observer: Observer::default(),
            sequence: Vec::new(),
            cost: 0,
        }
    }
}
