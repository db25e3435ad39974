//! Golden files, for `assert_recorded`: short call sequences with their replies and writes, which a test replays and compares.
//!
//! The file has the calls, and not a seed. A load takes some arguments from the literals of the source, so a seed would give other calls
//! after a harmless edit, or after a change of the generator. Each call's writes stand beside its reply, so a wrong write shows even if
//! no later call reads it.
//!
//! A value counts as random if it differs between replays with several seeds. That needs no annotation, and also recognises a value
//! that is computed from a random one, such as a salted hash.
//!
//! | module | job |
//! | --- | --- |
//! | [`choice`] | the sequences that show what the fuzzer has found |
//! | [`reads`], [`checks`] | the reads that end a sequence, and what each shows |
//! | [`probes`], [`twins`] | their arguments, and other data that they must not show |
//! | [`omissions`], [`unreadable`] | the sequences that can't be recorded, and the calls that the node no longer reads |
//! | [`titles`] | the comment above a sequence |
//! | [`rendering`], [`random_values`] | the lines of a sequence, whatever random numbers the node draws |
//! | [`file`](mod@file), [`notation`] | the text of a golden file, and of a value in it |

mod checks;
mod choice;
mod file;
mod notation;
mod omissions;
mod probes;
mod random_values;
mod reads;
mod rendering;
mod titles;
mod twins;
mod unreadable;

use std::collections::BTreeSet;

use maelstrom_check::__private::format;

pub(crate) use self::file::GoldenFile;
use self::{
    file::CallSequence,
    omissions::Omissions,
    reads::Scope,
    rendering::{Block, Renderings},
};
use super::{Fuzzer, Stop, Subject, sequence::replay};
use crate::harness::derived::Allowance;

/// The number of seeds that have to give the same lines for a changed call sequence before it is accepted.
const SEEDS_OF_CHANGE: u64 = 12;

/// The increasing numbers of seeds with which a sequence is replayed until a replay matches the file. Most sequences have no
/// random value, and need one seed.
const SEEDS_OF_CHECK: [u64; 4] = [1, 4, 16, 64];

impl GoldenFile {
    /// Truncates each sequence before the first step that violates an assumption. Returns a warning if any sequence was
    /// truncated.
    pub(crate) fn keep_to_assumptions(&mut self, subject: &Subject<'_>) -> Option<String> {
        let mut first = None;
        let mut count = 0;

        for sequence in self.sequences.iter_mut().filter(|_| !subject.assumptions.is_empty()) {
            let mut effects = replay(subject, 0, &sequence.steps);
            let Some(Stop::Assumption(name)) = effects.pop().and_then(|last| last.stop) else { continue };

            first.get_or_insert((name, sequence.place()));
            count += 1;

            // The first start has no block.
            let blocks = effects.len().saturating_sub(1);
            sequence.blocks.truncate(blocks);
            sequence.steps.truncate(blocks + 1);
        }

        let (name, place) = first?;
        self.sequences.retain(|sequence| sequence.calls().next().is_some());

        Some(format!(
            "has {count} series in which an assumption does not hold, such as \"{name}\" in the series at {place}. Only the steps before count"
        ))
    }

    /// Describes how the node's behaviour differs from the golden file, if it does.
    pub(crate) fn difference(&self, subject: &Subject<'_>) -> Option<String> {
        let changed =
            self.sequences.iter().filter_map(|sequence| Some((sequence, sequence.changed(subject)?)));
        let changed: Vec<(&CallSequence, Vec<Block>)> = changed.collect();

        let (sequence, diff) = changed
            .iter()
            .map(|(sequence, blocks)| (sequence, diff(&sequence.blocks, blocks)))
            .min_by_key(|(_, diff)| diff.len())?;

        Some(format!(
            "{} of {} series. The shortest difference is in the series at {}:\n\n{}",
            changed.len(),
            self.sequences.len(),
            sequence.place(),
            diff.concat().join("\n")
        ))
    }

    /// Replaces the recorded replies and writes by those that the node produces.
    ///
    /// # Errors
    /// If a sequence can't be recorded, as when the node panics in it.
    pub(crate) fn accept(&mut self, subject: &Subject<'_>) -> Result<(), String> {
        for sequence in &mut self.sequences {
            let Some(blocks) = sequence.changed(subject).or_else(|| sequence.unabridged(subject)) else {
                continue;
            };

            if let Some(stop) = replay(subject, 0, &sequence.steps).pop().and_then(|effects| effects.stop) {
                let lines: Vec<String> = blocks.iter().flat_map(Block::lines).collect();
                let cause = if matches!(stop, Stop::Failure { .. }) { "fails" } else { "calls a service" };
                return Err(format!(
                    "the node {cause} in the series at {}:\n\n{}",
                    sequence.place(),
                    lines.join("\n")
                ));
            }

            // If the seeds disagree, the file would store one of several possible orders, and later tests
            // would fail at random.
            if Renderings::of(subject, &sequence.steps, 0..SEEDS_OF_CHANGE).into_only().is_none() {
                return Err(format!(
                    "the result of the series at {} depends on the seed: sort the node's lists, or remove that series",
                    sequence.place()
                ));
            }
            sequence.blocks = blocks;
        }

        self.sequences.retain(|sequence| sequence.calls().next().is_some());
        if !self.is_of_version_1 {
            titles::add(subject, &mut self.sequences, 0);
        }
        Ok(())
    }

    /// Returns the handlers that have not succeeded in any sequence of the file.
    pub(crate) fn handlers_without_success(&self, subject: &Subject<'_>) -> BTreeSet<String> {
        let mut kinds: BTreeSet<String> = subject.load.handlers().map(|it| it.kind.clone()).collect();

        for sequence in &self.sequences {
            for reply in replay(subject, 0, &sequence.steps).iter().flat_map(|effects| &effects.replies) {
                if reply.result.is_ok() {
                    kinds.remove(&reply.call.kind);
                }
            }
            for kind in sequence.calls().filter(|kind| subject.load.is_one_way(kind)) {
                kinds.remove(kind);
            }
        }
        kinds
    }

    /// Adds sequences that call these handlers, and cover something that the golden file lacks. Returns
    /// warnings about what was left out.
    pub(crate) fn add_sequences(
        &mut self,
        subject: &Subject<'_>,
        search: &Fuzzer<'_>,
        handlers: &BTreeSet<String>,
    ) -> Vec<String> {
        let mut omissions = Omissions::default();
        let unread = self.handlers_without_success(subject);

        let mut added = choice::choose(subject, search, &self.sequences, handlers, &mut omissions);
        added.sort_by_cached_key(|sequence| {
            (titles::topic(sequence), sequence.blocks.len(), sequence.blocks.clone())
        });

        let known = self.sequences.len();
        self.sequences.extend(added);

        // Titles are chosen before reads are added, since a sequence is not about its reads. Sequences with
        // twins get their titles afterwards.
        titles::add(subject, &mut self.sequences, known);
        reads::add(
            subject,
            search,
            &mut self.sequences,
            Scope { known, unread: &unread, handlers },
            &mut omissions,
        );
        titles::add(subject, &mut self.sequences, known);

        omissions.warnings(&subject.load)
    }

    /// Describes the handlers that no sequence calls, unless the test accepts that.
    pub(crate) fn lack(&self, subject: &Subject<'_>) -> Option<String> {
        let called = self.called_handlers();
        let kinds = subject.load.handlers().map(|handler| &handler.kind);

        let lacking = list_untested(subject, kinds.filter(|kind| !called.contains(kind.as_str())))?;
        Some(format!("has no call of {lacking}"))
    }

    /// Describes the handlers whose calls all fail, unless the test accepts that.
    pub(crate) fn lack_of_success(&self, subject: &Subject<'_>) -> Option<String> {
        let called = self.called_handlers();
        let kinds = self.handlers_without_success(subject);

        let lacking = list_untested(subject, kinds.iter().filter(|kind| called.contains(kind.as_str())))?;
        Some(format!("has no successful call of {lacking}"))
    }

    fn called_handlers(&self) -> BTreeSet<&str> {
        self.sequences.iter().flat_map(CallSequence::calls).collect()
    }
}

impl CallSequence {
    /// Returns the node's actual blocks if they differ from the recorded ones. Returns `None` if any of the tried seeds
    /// reproduces the recording.
    fn changed(&self, subject: &Subject<'_>) -> Option<Vec<Block>> {
        let mut commonest = None;

        for seeds in SEEDS_OF_CHECK {
            let renderings = Renderings::of(subject, &self.steps, 0..seeds);
            if renderings.matching(&self.blocks).is_some() {
                return None;
            }
            commonest = renderings.into_commonest();
        }
        commonest
    }

    /// Returns the blocks with the writes that the file leaves out, if it leaves any out. The earlier
    /// sequence that had these writes may be gone.
    fn unabridged(&self, subject: &Subject<'_>) -> Option<Vec<Block>> {
        self.blocks.iter().any(|block| block.is_abridged).then_some(())?;

        // A single seed would not tell which of their values are random.
        let renderings = Renderings::of(subject, &self.steps, 0..SEEDS_OF_CHANGE);
        renderings.matching(&self.blocks).map(<[Block]>::to_vec)
    }
}

/// Lists the handlers that the test does not allow to be untested, if there are any.
fn list_untested<'k>(subject: &Subject<'_>, kinds: impl Iterator<Item = &'k String>) -> Option<String> {
    let untested: Vec<String> = kinds
        .filter(|kind| !subject.load.allowed.contains(&(Allowance::Untested, (*kind).clone())))
        .map(|kind| format!("`{kind}`"))
        .collect();

    (!untested.is_empty()).then(|| format::list(&untested, "or"))
}

/// Returns the lines of each step up to the first that differs, with `-` for what is recorded and `+` for what the node does.
fn diff(recorded: &[Block], actual: &[Block]) -> Vec<Vec<String>> {
    let mut steps = Vec::new();

    for (index, (old, new)) in recorded.iter().zip(actual).enumerate() {
        // The node may have failed in its last block, which only the details say.
        let old = if old.matches(new) && index + 1 < actual.len() { new } else { old };
        let (old, new): (Vec<String>, Vec<String>) = (old.lines().collect(), new.lines().collect());
        let mut added = new.iter().filter(|line| !old.contains(line)).map(|line| format!("+ {line}"));
        let last_removed = old.iter().rposition(|line| !new.contains(line));
        let mut lines = Vec::new();

        for (index, line) in old.iter().enumerate() {
            let is_kept = new.contains(line);
            lines.push(format!("{} {line}", if is_kept { ' ' } else { '-' }));

            // New lines stand right below the lines that they replace.
            if last_removed == Some(index) {
                lines.extend(&mut added);
            } else if index == 0 && !is_kept {
                lines.extend(added.next());
            }
        }
        lines.extend(added);

        steps.push(lines);
        if old != new {
            break;
        }
    }
    steps
}
