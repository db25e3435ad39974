//! Tries a read after a call sequence, and rates each call by its *checks*: hashes of what its reply
//! demonstrates.
//!
//! A read that has lost a condition shows that only where the data has an entry which the condition excludes. Two signs of such an entry
//! are that another argument gives another reply, and that the last write has changed the reply.

use std::{
    collections::{BTreeMap, BTreeSet},
    rc::Rc,
};

use super::{
    choice::SEED,
    file::CallSequence,
    omissions::{Omission, Omissions},
    probes::{OwnValues, as_sent},
    twins::{leaves, next_number},
};
use crate::{
    Value,
    base::random::hash,
    fuzzing::{
        Fuzzer, Stop, Subject,
        driver::Effects,
        sequence::{Step, replay},
    },
    harness::derived::{
        calls::Call,
        forms::{Vocabulary, mix},
        handler::Handler,
        links,
    },
};

const MAX_EXAMPLES: usize = 3;

pub(super) struct Read<'h> {
    pub(super) handler: &'h Handler,
    /// The arguments of some calls of this handler that succeeded during fuzzing.
    examples: Vec<Value>,
}

/// A call of a read at the end of a sequence.
pub(super) struct Probe {
    pub(super) kind: String,
    pub(super) fields: Value,
    /// The reply to the call, or `None` if it was an error.
    reply: Option<Value>,
    /// The checks which show that an argument or a write determines the reply.
    pub(super) essential: BTreeSet<u64>,
    /// The checks which only show in which kind of state the read was called.
    pub(super) optional: BTreeSet<u64>,
    /// The parameters that affect the reply: with another value the call succeeds too, but with a different reply.
    pub(super) deciding: BTreeSet<String>,
}

/// Returns the handlers that take `&self`, and the others that reply with a value but never write.
pub(super) fn reads_of<'s>(
    subject: &'s Subject<'_>,
    search: &Fuzzer<'_>,
    all: &[CallSequence],
) -> Vec<Read<'s>> {
    let mut writers = BTreeSet::new();
    let mut examples: BTreeMap<&str, Vec<Value>> = BTreeMap::new();

    for entry in search.entries() {
        if let (true, Some(Step::Call(call))) = (entry.has_written, entry.cheapest.sequence.last()) {
            writers.insert(&call.kind);
        }
    }
    for sequence in all {
        for (step, effects) in sequence.steps.iter().zip(replay(subject, SEED, &sequence.steps)) {
            if let (Step::Call(call), false) = (step, effects.has_error()) {
                examples.entry(&call.kind).or_default().push(links::escaped(effects.request));
            }
        }
    }

    let only_reads = |it: &Handler| it.is_read() || !writers.is_empty() && !writers.contains(&it.kind);
    let reads = subject.load.handlers().filter(|it| it.returns_value() && only_reads(it));
    reads
        .map(|handler| {
            let examples = examples.remove(handler.kind.as_str()).unwrap_or_default();
            Read { handler, examples: examples.into_iter().take(MAX_EXAMPLES).collect() }
        })
        .collect()
}

impl Read<'_> {
    /// Calls this read handler with various arguments after `steps`, and returns the calls with their replies and checks.
    pub(super) fn probes(
        &self,
        subject: &Subject<'_>,
        steps: &[Step],
        omissions: &mut Omissions,
    ) -> Vec<Probe> {
        let effects = replay(subject, SEED, steps);
        let calls = OwnValues::of(steps, &effects).probes(self.handler, &self.examples);
        let mut probes = self.call(subject, steps, calls, omissions);
        let place = hash(self.handler.kind.as_bytes());

        let mut vocabulary = Vocabulary::default();
        for effects in &effects {
            vocabulary.add_request(&effects.request, &subject.load.declared_words);
        }
        add_contrasts(place, &mut probes);

        // The sequence was chosen for its last change.
        let is_change =
            |index: &usize| !effects[*index].writes.is_empty() || matches!(steps[*index], Step::Wait(_));
        if let Some(last) = (1..effects.len()).rfind(is_change) {
            let calls = probes.iter().map(|probe| probe.fields.clone()).collect();
            let cause = cause_of(&steps[last]);

            for before in self.call(subject, &steps[..last], calls, &mut Omissions::default()) {
                let same_call = probes.iter_mut().find(|it| it.fields == before.fields);
                let Some(probe) = same_call.filter(|it| it.reply != before.reply) else { continue };

                probe.essential.insert(mix([place, cause, relation(probe, &before)]));
                probe.optional.insert(mix([
                    place,
                    cause,
                    form(&vocabulary, probe),
                    form(&vocabulary, &before),
                ]));
            }
        }

        // The search has found the plain refusals.
        probes.retain(|probe| probe.reply.is_some() || !probe.essential.is_empty());
        for probe in probes.iter_mut().filter(|probe| probe.reply.is_some()) {
            let (form, arguments) = (form(&vocabulary, probe), as_sent(&probe.fields));

            for (step, effects) in steps.iter().zip(&effects).filter(|(_, it)| !it.writes.is_empty()) {
                probe.optional.insert(mix([place, cause_of(step), overlap(&arguments, effects), form]));
            }
        }
        probes
    }

    /// Makes these calls after the steps. Leaves out a call that fails, waits or writes, and the calls after it.
    fn call(
        &self,
        subject: &Subject<'_>,
        steps: &[Step],
        calls: Vec<Value>,
        omissions: &mut Omissions,
    ) -> Vec<Probe> {
        let kind = &self.handler.kind;
        let mut all = steps.to_vec();
        for (number, fields) in (next_number(steps)..).zip(&calls) {
            all.push(Step::Call(Rc::new(Call { number, kind: kind.clone(), fields: fields.clone() })));
        }

        let mut probes = Vec::new();
        for (fields, mut effects) in
            calls.into_iter().zip(replay(subject, SEED, &all).into_iter().skip(steps.len()))
        {
            if let Some(Stop::Failure { text, .. }) = &effects.stop {
                omissions.extend([Omission::Failure { kind: kind.clone(), text: text.replace('\n', " ") }]);
            }
            let is_quiet = effects.stop.is_none() && effects.writes.is_empty() && effects.replies.len() == 1;
            let Some(reply) = effects.replies.pop().filter(|_| is_quiet) else { break };

            let (essential, optional, deciding) = Default::default();
            probes.push(Probe {
                kind: kind.clone(),
                fields,
                reply: reply.result.ok(),
                essential,
                optional,
                deciding,
            });
        }
        probes
    }
}

/// Adds an essential check to both probes of each pair that differ in exactly one argument and have different replies.
fn add_contrasts(place: u64, probes: &mut [Probe]) {
    for (one, other) in (0..probes.len()).flat_map(|one| (0..one).flat_map(move |it| [(one, it), (it, one)]))
    {
        let (Value::Object(own), Value::Object(others)) = (&probes[one].fields, &probes[other].fields) else {
            continue;
        };
        let names: BTreeSet<&String> =
            own.keys().chain(others.keys()).filter(|name| own.get(*name) != others.get(*name)).collect();

        let Some(name) = names.first().filter(|_| names.len() == 1).map(|name| (*name).clone()) else {
            continue;
        };
        if probes[one].reply == probes[other].reply {
            continue;
        }

        let check = mix([place, hash(name.as_bytes()), relation(&probes[one], &probes[other])]);
        if probes[one].reply.is_some() && probes[other].reply.is_some() {
            probes[one].deciding.insert(name);
        }
        probes[one].essential.insert(check);
    }
}

/// Returns a hash of roughly how two probes' replies differ: whether each is an error, and which has more content.
fn relation(own: &Probe, other: &Probe) -> u64 {
    let order = content_of(own).cmp(&content_of(other));
    mix([
        own.reply.is_some().into(),
        other.reply.is_some().into(),
        order.is_lt().into(),
        order.is_gt().into(),
    ])
}

/// Counts the values in a reply that are not `None`, `false` or zero.
pub(super) fn content_of(probe: &Probe) -> usize {
    fn count(value: &Value) -> usize {
        match value {
            Value::Null | Value::Bool(false) => 0,
            Value::List(items) => items.iter().map(|item| count(item).max(1)).sum(),
            Value::Object(fields) => fields.values().map(count).sum(),
            _ => usize::from(value.as_i64() != Some(0)),
        }
    }
    probe.reply.as_ref().map_or(0, count)
}

fn form(vocabulary: &Vocabulary, probe: &Probe) -> u64 {
    probe.reply.as_ref().map_or(0, |reply| vocabulary.form(reply))
}

fn cause_of(step: &Step) -> u64 {
    if let Step::Call(call) = step { hash(call.kind.as_bytes()) } else { 0 }
}

/// Returns a hash of the fields that a step has written, and of the paths at which the written data contains a read's
/// `arguments`.
fn overlap(arguments: &Value, effects: &Effects) -> u64 {
    let mut places = BTreeSet::new();

    for write in &effects.writes {
        let field = hash(write.field.as_bytes());
        places.insert(mix([field, write.old.is_some().into(), write.new.is_some().into()]));

        for (path, leaf) in write.key.iter().chain(&write.new).flat_map(leaves) {
            let equal = leaves(arguments).filter(|(_, argument)| *argument == leaf);
            places.extend(equal.map(|(name, _)| mix([field, hash(path.as_bytes()), hash(name.as_bytes())])));
        }
    }
    places.into_iter().fold(0, |all, place| mix([all, place]))
}
