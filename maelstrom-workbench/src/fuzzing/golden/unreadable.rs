//! Finds the calls in a golden file that the node can no longer deserialize, as after a parameter was
//! renamed. If they were recorded as errors, they would test nothing.

use std::collections::{BTreeMap, BTreeSet};

use maelstrom::ErrorCode;

use super::file::{CallSequence, GoldenFile};
use crate::{
    Value,
    fuzzing::{
        Subject,
        driver::Reply,
        sequence::{Step, replay},
    },
    harness::derived::mismatches::mismatch,
};

/// The calls and sequences that were dropped from a golden file.
#[derive(Default)]
pub(crate) struct Dropped {
    /// The node's handlers that the dropped calls tested.
    pub(crate) handlers: BTreeSet<String>,
    /// For each type of call, why the first such call was dropped.
    causes: BTreeMap<String, String>,
    sequences: usize,
}

struct UnreadableCall {
    /// The index of the call's block in its sequence.
    index: usize,
    kind: String,
    cause: String,
    /// Whether the call changed nothing, so that the sequence can continue without it.
    is_read: bool,
}

impl Dropped {
    pub(crate) fn warning(&self) -> Option<String> {
        let causes: Vec<String> =
            self.causes.iter().map(|(kind, cause)| format!("`{kind}` {cause}")).collect();
        let lost = match self.sequences {
            0 => "some calls".to_owned(),
            count => format!("{count} series"),
        };

        (!causes.is_empty()).then(|| {
            format!(
                "has lost {lost} that the node can no longer read: {}. If any were your own, take them from the file's diff, and correct them",
                causes.join("; ")
            )
        })
    }
}

impl GoldenFile {
    /// Drops each unreadable read, and each sequence with another unreadable call.
    ///
    /// # Errors
    /// If that sequence has a call without its reply yet. A person has just written that call, and it may be
    /// nowhere else.
    pub(crate) fn drop_unreadable(&mut self, subject: &Subject<'_>) -> Result<Dropped, String> {
        let mut dropped = Dropped::default();

        'sequences: for mut sequence in std::mem::take(&mut self.sequences) {
            let is_draft = sequence.is_draft() || sequence.has_new_call(subject);

            while let Some(UnreadableCall { index, kind, cause, is_read }) = sequence.lost_call(subject) {
                if is_draft {
                    return Err(format!("the call `{kind}` in the series at {} {cause}", sequence.place()));
                }
                dropped.handlers.insert(kind.clone());
                dropped.causes.entry(kind).or_insert(cause);

                if !is_read {
                    dropped.handlers.extend(sequence.calls().map(str::to_owned));
                    dropped.sequences += 1;
                    continue 'sequences;
                }
                sequence.steps.remove(index + 1);
                sequence.blocks.remove(index);
            }
            self.sequences.push(sequence);
        }

        dropped.handlers.retain(|kind| subject.load.handlers().any(|handler| handler.kind == *kind));
        Ok(dropped)
    }
}

impl CallSequence {
    /// Whether the node can deserialize all calls of the sequence. The fuzzer never makes malformed calls on purpose.
    pub(super) fn is_readable(&self, subject: &Subject<'_>) -> bool {
        self.unreadable_calls(subject).is_empty()
    }

    /// Returns the first unreadable call whose outcome is not the recorded one. A call that is refused as recorded is a test of that refusal.
    fn lost_call(&self, subject: &Subject<'_>) -> Option<UnreadableCall> {
        let is_draft = self.is_draft() || self.has_new_call(subject);

        // A new one-way call has no outcome that could differ.
        self.unreadable_calls(subject).into_iter().find(|call| {
            (is_draft && self.blocks[call.index].reply.is_none()) || self.has_changed_at(call.index, subject)
        })
    }

    /// Returns the calls whose type or arguments do not match a handler. If a parameter's type rejects a value just as recorded,
    /// the call is a test of that type, and is not returned.
    fn unreadable_calls(&self, subject: &Subject<'_>) -> Vec<UnreadableCall> {
        let load = &subject.load;
        let effects = replay(subject, 0, &self.steps);

        let steps = self.steps.iter().zip(&effects).skip(1).enumerate();
        let calls = steps.filter_map(|(index, (step, effects))| {
            let Step::Call(call) = step else { return None };
            let (kind, block) = (call.kind.clone(), &self.blocks[index]);

            let Some(handler) = load.handlers().find(|handler| handler.kind == kind) else {
                let (cause, is_read) = ("has no handler".to_owned(), !block.has_details());
                return (!load.skipped.contains(&kind)).then_some(UnreadableCall {
                    index,
                    kind,
                    cause,
                    is_read,
                });
            };

            let mismatch = mismatch(handler, &effects.request)?;
            let is_refused = !mismatch.is_of_value
                && if load.is_one_way(&kind) {
                    effects.writes.is_empty()
                } else {
                    effects.replies.iter().any(is_malformed)
                };
            let has_changed = || !self.is_draft() && self.has_changed_at(index, subject);

            let is_read = handler.is_read() && !block.has_details();
            (is_refused || has_changed()).then_some(UnreadableCall {
                index,
                kind,
                cause: mismatch.text,
                is_read,
            })
        });
        calls.collect()
    }

    fn has_changed_at(&self, index: usize, subject: &Subject<'_>) -> bool {
        let actual = self.changed(subject);
        actual.is_some_and(|it| it.get(index).is_some_and(|new| !self.blocks[index].matches(new)))
    }

    fn is_draft(&self) -> bool {
        self.blocks.iter().all(|block| block.reply.is_none() && !block.has_details())
    }

    /// Whether a call lacks the reply that any recording would have given it.
    fn has_new_call(&self, subject: &Subject<'_>) -> bool {
        let replies_at_once =
            |kind: &str| subject.load.handlers().any(|it| it.kind == kind && it.replies_at_once());

        self.steps[1..].iter().zip(&self.blocks).any(|(step, block)| {
            block.reply.is_none() && matches!(step, Step::Call(call) if replies_at_once(&call.kind))
        })
    }
}

fn is_malformed(reply: &Reply) -> bool {
    let code = reply.result.as_ref().err().and_then(|error| error.get("code")).and_then(Value::as_i64);
    code.map(ErrorCode::from) == Some(ErrorCode::MalformedRequest)
}
