//! Chooses a few short call sequences that together cover the basic features that the fuzzer has found.
//!
//! The deepest features come first, since their sequences cover many others. A refused call or a read is then
//! added to a sequence that already has the state for it. A sequence is kept only if all seeds give the same
//! lines, so that one more random draw can't change it.
//!
//! A price or an age that grows with time keeps its form, and so is no feature. Each handler is therefore also tried after a wait.

use std::{
    cmp::Reverse,
    collections::{BTreeMap, BTreeSet},
    ops::Range,
    rc::Rc,
    time::Duration,
};

use super::{
    file::{CallSequence, GoldenFile},
    notation::placeholder,
    omissions::{Omission, Omissions},
    rendering::Renderings,
};
use crate::{
    Value,
    fuzzing::{
        Fuzzer, Subject,
        features::{Feature, Observer},
        sequence::{Step, replay, shrink},
    },
    harness::{
        derived::{Replies, calls::Call, links},
        nemesis::TimeJump,
    },
};

/// The seed with which call sequences are replayed. It differs from the fuzzer's seed, under which a link to
/// a removed reply would still have the right value.
pub(super) const SEED: u64 = 1 << 62;
/// Two groups of seeds with which a sequence is rendered. The second group has to confirm which values are random.
const SEEDS_OF_LINES: [Range<u64>; 2] = [0..12, 12..24];
const SEEDS_OF_LINKS: Range<u64> = 0..8;
/// The maximum cost of a sequence. Nobody would review a longer one.
const MAX_COST: usize = 25;
const MAX_JOINED_STEPS: usize = 14;
/// The waits that are tried before a call, in seconds. The first reveals a value that changes by the minute or the hour, and the
/// second a value that changes by the day or the month.
const WAITS_BEFORE_CALL_S: [u64; 2] = [3 * 3_600, 40 * 86_400];

#[derive(Clone, Copy)]
pub(super) enum Numbers {
    /// The calls are numbered from 1.
    New,
    Kept,
}

struct Chosen {
    sequence: CallSequence,
    features: BTreeSet<Feature>,
}

/// Returns the sequences to add to the `known` ones. Each calls one of the `handlers`.
pub(super) fn choose(
    subject: &Subject<'_>,
    search: &Fuzzer<'_>,
    known: &[CallSequence],
    handlers: &BTreeSet<String>,
    omissions: &mut Omissions,
) -> Vec<CallSequence> {
    let is_wanted = |steps: &[Step]| {
        steps.iter().any(|it| matches!(it, Step::Call(call) if handlers.contains(&call.kind)))
    };
    let of_known: BTreeSet<Feature> =
        known.iter().flat_map(|it| features(subject, SEED, &it.steps)).flatten().collect();

    let mut entries: Vec<_> =
        search.entries().filter(|it| it.feature.is_basic && it.cheapest.cost <= MAX_COST).collect();
    entries.sort_by_key(|entry| (!entry.has_written, Reverse(entry.cheapest.cost)));

    let mut chosen: Vec<Chosen> = Vec::new();
    let mut left_out = Vec::new();
    for entry in entries {
        let (feature, way) = (entry.feature, &entry.cheapest.sequence);
        let is_shown = of_known.contains(&feature) || chosen.iter().any(|it| it.features.contains(&feature));
        if is_shown || !is_wanted(way) {
            continue;
        }

        let Some(steps) = shortest(subject, way, feature).filter(|steps| is_wanted(steps)) else { continue };
        if entry.has_written || !join(subject, &mut chosen, &steps, feature) {
            match Chosen::new(subject, &steps) {
                Ok(sequence) => chosen.extend(sequence.features.contains(&feature).then_some(sequence)),
                Err(omission) => left_out.push((feature, omission)),
            }
        }
    }

    left_out.retain(|(feature, _)| !chosen.iter().any(|it| it.features.contains(feature)));
    omissions.extend(left_out.into_iter().map(|(_, omission)| omission));

    // A later sequence may show all that an earlier one does.
    for index in (0..chosen.len()).rev() {
        let sequence = chosen.remove(index);
        let is_shown =
            |it: &Feature| of_known.contains(it) || chosen.iter().any(|other| other.features.contains(it));

        if !sequence.features.iter().all(is_shown) {
            chosen.insert(index, sequence);
        }
    }

    let mut all: Vec<CallSequence> = chosen.into_iter().map(|chosen| chosen.sequence).collect();
    if subject.has_jumps {
        let successes: Vec<&[Step]> =
            handlers.iter().filter_map(|kind| shortest_success(subject, &all, kind)).collect();
        let timed: Vec<CallSequence> =
            successes.iter().flat_map(|steps| after_waits(subject, steps)).collect();

        all.extend(timed);
    }
    all
}

/// Returns the shortest prefix of any sequence that ends with a successful call of the handler `kind`. Prefers a call that
/// writes.
fn shortest_success<'s>(subject: &Subject<'_>, all: &'s [CallSequence], kind: &str) -> Option<&'s [Step]> {
    let mut successes = Vec::new();

    for sequence in all {
        for (index, effects) in replay(subject, SEED, &sequence.steps).iter().enumerate() {
            let is_of_handler = matches!(&sequence.steps[index], Step::Call(call) if call.kind == kind);

            if is_of_handler && !effects.has_error() {
                successes.push((effects.writes.is_empty(), &sequence.steps[..=index]));
            }
        }
    }

    let shortest = successes.into_iter().min_by_key(|(only_reads, steps)| (*only_reads, steps.len()));
    shortest.map(|(_, steps)| steps)
}

/// Returns these steps with a wait before their last call, for each wait that changes the call's reply or its writes.
fn after_waits(subject: &Subject<'_>, steps: &[Step]) -> Vec<CallSequence> {
    let Ok(without_wait) = Chosen::new(subject, steps) else { return Vec::new() };
    let mut shown = vec![without_wait.sequence];

    for seconds in WAITS_BEFORE_CALL_S {
        let mut steps = steps.to_vec();
        steps.insert(steps.len() - 1, Step::Wait(Duration::from_secs(seconds)));

        let Ok(Chosen { sequence, .. }) = Chosen::new(subject, &steps) else { continue };
        if shown.iter().all(|other| other.blocks.last() != sequence.blocks.last()) {
            shown.push(sequence);
        }
    }
    shown.split_off(1)
}

impl Chosen {
    fn new(subject: &Subject<'_>, steps: &[Step]) -> Result<Self, Omission> {
        let sequence =
            CallSequence::of(subject, tidied(subject, steps, Numbers::New).ok_or(Omission::Unfit)?)?;
        let features = features(subject, SEED, &sequence.steps).into_iter().flatten().collect();

        Ok(Self { sequence, features })
    }
}

impl CallSequence {
    /// Records what the node does in these steps.
    ///
    /// # Errors
    /// If their lines depend on the seed, or if a file can't have them.
    pub(super) fn of(subject: &Subject<'_>, steps: Vec<Step>) -> Result<Self, Omission> {
        let renderings = SEEDS_OF_LINES.map(|seeds| Renderings::of(subject, &steps, seeds));
        if let Some(omission) = Omission::of_chance(&steps, &renderings) {
            return Err(omission);
        }

        let [first, _] = renderings;
        let mut file = GoldenFile::default();
        file.sequences.push(CallSequence::new(steps, first.into_only().ok_or(Omission::Unfit)?));

        let read = GoldenFile::parse(&file.to_string()).ok().and_then(|mut file| file.sequences.pop());
        read.filter(|it| it.changed(subject).is_none() && it.is_readable(subject)).ok_or(Omission::Unfit)
    }
}

/// Returns the basic features of each step, up to one that stops the sequence.
fn features(subject: &Subject<'_>, seed: u64, steps: &[Step]) -> Vec<Vec<Feature>> {
    let mut observer = Observer::default();
    let effects = replay(subject, seed, steps);

    let of_steps = steps.iter().zip(&effects).take_while(|(_, effects)| effects.stop.is_none());
    let all = of_steps.map(|(step, effects)| observer.features(step, effects, &subject.load));
    all.map(|features| features.into_iter().filter(|feature| feature.is_basic).collect()).collect()
}

/// Shrinks a sequence to the fewest steps whose last one still has `feature`, and rounds the lengths of its waits.
fn shortest(subject: &Subject<'_>, steps: &[Step], feature: Feature) -> Option<Vec<Step>> {
    let shows_with = |seed: u64, steps: &[Step]| {
        features(subject, seed, steps).get(steps.len() - 1).is_some_and(|last| last.contains(&feature))
    };
    let shows = |steps: &[Step]| shows_with(SEED, steps);
    let mut steps = shows(steps).then(|| shrink(subject, SEED, steps, &shows))?;

    for index in 0..steps.len() {
        let Step::Wait(drawn) = steps[index] else { continue };

        // A timer with jitter has to fire with any seed.
        let mut lengths = TimeJump::ROUND_LENGTHS_S.map(Duration::from_secs).into_iter();
        let round = lengths.find(|length| {
            steps[index] = Step::Wait(*length);
            SEEDS_OF_LINKS.into_iter().all(|seed| shows_with(seed, &steps))
        });
        steps[index] = Step::Wait(round.unwrap_or(drawn));
    }
    Some(steps)
}

/// Tries to cover `feature` by inserting the last of `steps`, a call that writes nothing, into an already chosen sequence.
/// Returns whether that succeeded.
fn join(subject: &Subject<'_>, chosen: &mut [Chosen], steps: &[Step], feature: Feature) -> bool {
    let Some(Step::Call(call)) = tidied(subject, steps, Numbers::New).and_then(|mut steps| steps.pop())
    else {
        return false;
    };
    let probe =
        |number: usize| Step::Call(Rc::new(Call { number: (1_000 + number) as u64, ..Call::clone(&call) }));

    chosen.sort_by_key(|it| it.sequence.steps.len());
    for extended in chosen.iter_mut().filter(|it| it.sequence.steps.len() <= MAX_JOINED_STEPS) {
        // One replay tries the call after each step.
        let own = &extended.sequence.steps;
        let probed: Vec<Step> =
            own.iter().enumerate().flat_map(|(index, it)| [it.clone(), probe(index)]).collect();
        let mut of_probes = features(subject, SEED, &probed).into_iter().skip(1).step_by(2);
        let Some(index) = of_probes.rposition(|it| it.contains(&feature)) else {
            continue;
        };

        let mut steps = own.clone();
        steps.insert(index + 1, probe(index));
        let shows_all =
            |it: &Chosen| it.features.contains(&feature) && it.features.is_superset(&extended.features);

        if let Some(joined) = Chosen::new(subject, &steps).ok().filter(shows_all) {
            *extended = joined;
            return true;
        }
    }
    false
}

/// Numbers the calls, and replaces each link to an earlier reply by its value, unless that value is random. Returns `None` if a
/// step stops the sequence.
pub(super) fn tidied(subject: &Subject<'_>, steps: &[Step], numbering: Numbers) -> Option<Vec<Step>> {
    let mut of_seeds: Vec<(Replies, Vec<_>)> = Vec::new();
    for seed in SEEDS_OF_LINKS {
        let effects = replay(subject, seed, steps);
        effects.iter().all(|it| it.stop.is_none()).then_some(())?;
        of_seeds.push((Replies::default(), effects));
    }

    let mut numbers = BTreeMap::new();
    let mut tidy = Vec::new();
    for (index, step) in steps.iter().enumerate() {
        tidy.push(if let Step::Call(call) = step {
            let mut fields = call.fields.clone();
            links::replace_links(&mut fields, &|link, target, path| {
                let values: BTreeSet<Value> = of_seeds.iter().filter_map(|(it, _)| it.target(link)).collect();

                match numbers.get(&target) {
                    Some(number) if values.len() > 1 => placeholder(&format!("{number}/{path}")).into(),
                    _ => links::escaped(values.into_iter().next().unwrap_or_default()),
                }
            });

            let number = match numbering {
                Numbers::New => numbers.len() as u64 + 1,
                Numbers::Kept => call.number,
            };
            numbers.insert(call.number, number);
            Step::Call(Rc::new(Call { number, kind: call.kind.clone(), fields }))
        } else {
            step.clone()
        });

        for (replies, effects) in &mut of_seeds {
            for reply in &effects[index].replies {
                reply.result.iter().for_each(|value| replies.insert(reply.call.number, value));
            }
        }
    }
    Some(tidy)
}
