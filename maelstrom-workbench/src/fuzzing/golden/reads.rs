//! Appends reads to the call sequences of a golden file, with arguments from the sequence itself.
//!
//! Every read after every sequence would be too much to review. So only the calls with the most new
//! [checks](super::checks) are kept.

use std::{cmp::Reverse, collections::BTreeSet, rc::Rc};

use super::{
    checks::{Probe, Read, content_of, reads_of},
    choice::{Numbers, SEED, tidied},
    file::{CallSequence, abridged},
    omissions::{Omission, Omissions},
    rendering::Block,
    twins::{next_number, with_twins},
};
use crate::{
    fuzzing::{
        Fuzzer, Subject,
        sequence::{Step, replay},
    },
    harness::derived::calls::Call,
};

/// The percentage by which titles and reads may lengthen the sequences, compared with their length with all
/// writes. Only essential reads exceed it.
const GROWTH_PERCENT: usize = 12;
/// The maximum number of states in which one read is called in the search for twins (writes that are repeated with other keys).
/// The next two constants limit the states that get twins, and the twins per state.
const MAX_STATES: usize = 100;
const MAX_STATES_WITH_TWINS: usize = 4;
const MAX_TWINS: usize = 4;

/// The sequences and handlers to which a recording may add reads.
#[derive(Clone, Copy)]
pub(super) struct Scope<'s> {
    /// The number of sequences that the file already had. They come first.
    pub(super) known: usize,
    /// The handlers without a success in those sequences. Only reads by these handlers are added to them.
    pub(super) unread: &'s BTreeSet<String>,
    /// The handlers that may get new sequences.
    pub(super) handlers: &'s BTreeSet<String>,
}

/// Appends reads to the sequences, and may add sequences with twins.
pub(super) fn add(
    subject: &Subject<'_>,
    search: &Fuzzer<'_>,
    all: &mut Vec<CallSequence>,
    Scope { known, unread, handlers }: Scope<'_>,
    omissions: &mut Omissions,
) {
    let reads = reads_of(subject, search, all);
    let plain =
        Size::of(all[known..].iter().flat_map(|it| &it.blocks).flat_map(Block::lines), all.len() - known);

    let mut probes_of = |index: usize, sequence: &CallSequence| -> Vec<Probe> {
        let wanted = reads.iter().filter(|read| index >= known || unread.contains(&read.handler.kind));
        wanted.flat_map(|read| read.probes(subject, &sequence.steps, omissions)).collect()
    };
    let mut probes: Vec<Vec<Probe>> =
        all.iter().enumerate().map(|(index, it)| probes_of(index, it)).collect();

    for read in reads.iter().filter(|read| handlers.contains(&read.handler.kind)) {
        let Some(sequence) = sequence_with_twins(subject, read, all, &probes) else { continue };

        // A new sequence with which this one begins would only be repeated.
        if let Some(index) = (known..all.len()).find(|index| sequence.blocks.starts_with(&all[*index].blocks))
        {
            probes[index] = probes_of(index, &sequence);
            (all[index].steps, all[index].blocks) = (sequence.steps, sequence.blocks);
        } else {
            probes.push(probes_of(all.len(), &sequence));
            all.push(sequence);
        }
    }

    let mut shown = BTreeSet::new();
    while let Some((index, probe)) = take_best(&mut probes, &shown, true) {
        append(subject, &mut all[index], probe, &mut shown, omissions);
    }

    probes[..known].iter_mut().for_each(Vec::clear);
    while Size::in_file(&all[known..]).is_near(&plain)
        && let Some((index, probe)) = take_best(&mut probes, &shown, false)
    {
        append(subject, &mut all[index], probe, &mut shown, omissions);
    }
}

/// If some parameter of a read affects its reply in no sequence, returns a sequence in which it does, because writes are repeated
/// with other keys (twins).
fn sequence_with_twins(
    subject: &Subject<'_>,
    read: &Read<'_>,
    all: &[CallSequence],
    probes: &[Vec<Probe>],
) -> Option<CallSequence> {
    let own = probes.iter().flatten().filter(|probe| probe.kind == read.handler.kind);
    let deciding: BTreeSet<&String> = own.flat_map(|probe| &probe.deciding).collect();
    if deciding.len() >= read.handler.parameters.len() {
        return None;
    }

    // A later step may take away what the read finds, so the state after each write counts.
    let mut states: Vec<&[Step]> = Vec::new();
    for sequence in all {
        let effects = replay(subject, SEED, &sequence.steps);
        let ends =
            (1..effects.len()).filter(|end| !effects[*end].writes.is_empty() || end + 1 == effects.len());
        states.extend(ends.map(|end| &sequence.steps[..=end]));
    }
    states.sort_by_key(|steps| steps.len());

    // A reply with some content has something that another key must not get.
    let probes_after = |steps: &[Step]| read.probes(subject, steps, &mut Omissions::default());
    let has_content = |steps: &&[Step]| probes_after(steps).iter().any(|probe| content_of(probe) > 0);
    let decides_more = |steps: &[Step]| {
        probes_after(steps).iter().flat_map(|it| &it.deciding).any(|name| !deciding.contains(name))
    };

    states.into_iter().take(MAX_STATES).filter(has_content).take(MAX_STATES_WITH_TWINS).find_map(|steps| {
        let longer = (1..=MAX_TWINS)
            .map_while(|count| with_twins(subject, steps, count))
            .find(|it| decides_more(it))?;
        extended(subject, steps, &longer).ok()
    })
}

/// Removes the probe with the most new checks, and returns it with the index of its sequence.
fn take_best(probes: &mut [Vec<Probe>], shown: &BTreeSet<u64>, is_essential: bool) -> Option<(usize, Probe)> {
    let new = |checks: &BTreeSet<u64>| checks.iter().filter(|check| !shown.contains(check)).count();
    let all = probes.iter().enumerate().flat_map(|(sequence, probes)| {
        probes
            .iter()
            .enumerate()
            .map(move |(index, it)| ((new(&it.essential), new(&it.optional)), Reverse((sequence, index))))
    });

    let ((essential, optional), Reverse((sequence, index))) = all.max()?;
    (essential > 0 || optional > 0 && !is_essential).then(|| (sequence, probes[sequence].remove(index)))
}

fn append(
    subject: &Subject<'_>,
    sequence: &mut CallSequence,
    probe: Probe,
    shown: &mut BTreeSet<u64>,
    omissions: &mut Omissions,
) {
    let call = Call { number: next_number(&sequence.steps), kind: probe.kind, fields: probe.fields };
    let steps = [&sequence.steps[..], &[Step::Call(Rc::new(call))]].concat();

    match extended(subject, &sequence.steps, &steps) {
        Ok(longer) => {
            if !repeats_last_call(&longer) {
                (sequence.steps, sequence.blocks) = (longer.steps, longer.blocks);
            }
            shown.extend(probe.essential.into_iter().chain(probe.optional));
        }
        // Each further try would take many replays. The essential checks are few, and may yet be shown with a shorter list.
        Err(omission) => {
            omissions.extend([omission]);
            shown.extend(probe.optional);
        }
    }
}

/// Records the sequence `steps`, which begins with the already `recorded` steps. That prefix stays unchanged.
fn extended(subject: &Subject<'_>, recorded: &[Step], steps: &[Step]) -> Result<CallSequence, Omission> {
    let tidy = tidied(subject, steps, Numbers::Kept).ok_or(Omission::Unfit)?;
    CallSequence::of(subject, [recorded, &tidy[recorded.len()..]].concat())
}

/// Whether the sequence's last call repeats an earlier call and its reply, with no write, wait or restart in between.
fn repeats_last_call(sequence: &CallSequence) -> bool {
    let mut calls =
        sequence.steps[1..].iter().zip(&sequence.blocks).rev().map_while(|(step, block)| match step {
            Step::Call(call) if !block.has_details() => Some((&call.kind, &call.fields, &block.reply)),
            _ => None,
        });
    calls.next().is_some_and(|last| calls.any(|earlier| earlier == last))
}

struct Size {
    lines: usize,
    bytes: usize,
}

impl Size {
    /// Measures these lines, plus the empty line that comes before each sequence.
    fn of(lines: impl Iterator<Item = String>, sequences: usize) -> Self {
        lines.fold(Self { lines: sequences, bytes: sequences }, |size, line| Self {
            lines: size.lines + 1,
            bytes: size.bytes + line.len() + 1,
        })
    }

    fn in_file(all: &[CallSequence]) -> Self {
        let titles = all.iter().flat_map(|sequence| sequence.comments.clone());
        Self::of(abridged(all).iter().flatten().flat_map(Block::lines).chain(titles), all.len())
    }

    fn is_near(&self, plain: &Self) -> bool {
        let is_near = |own: usize, plain: usize| own * 100 < plain * (100 + GROWTH_PERCENT);
        is_near(self.lines, plain.lines) && is_near(self.bytes, plain.bytes)
    }
}
