//! Checks whether the replies in a test show that its one-way messages have an effect.
//!
//! Such a message may be lost, so each history of a node that ignores all of them is valid.

use std::{
    collections::{BTreeMap, BTreeSet},
    sync::{Mutex, MutexGuard, PoisonError},
};

use crate::{
    base::history::History,
    harness::{
        checker::{ModelReplay, Options, StartModel, Verdict, check_with},
        record::{Diagnostic, DiagnosticKind},
    },
};

/// The number of the model's replies that one-way messages have to change before nodes are suspected of ignoring them. Fewer
/// changes may all be explained by another order of operations.
const MIN_CHANGED_REPLIES: usize = 10;

/// The observed effects of one-way messages, by type of message. All runs of one test share this.
#[derive(Debug, Default)]
pub(crate) struct OneWayEffects(Mutex<BTreeMap<String, Effect>>);

#[derive(Debug, Default)]
struct Effect {
    /// Whether some history is not valid without these messages.
    is_shown: bool,
    /// The number of replies that they would have changed, in the other histories.
    changed_replies: usize,
}

impl OneWayEffects {
    /// Examines a valid history.
    pub(crate) fn observe(
        &self,
        start: StartModel,
        history: &History,
        independent_by: Option<&str>,
        options: &Options,
    ) {
        let entries = history.outline().operations().iter();
        let mut kinds: BTreeSet<&str> =
            entries.filter(|entry| entry.is_one_way()).map(|entry| &*entry.f).collect();
        kinds.retain(|kind| self.lock().get(*kind).is_none_or(|effect| !effect.is_shown));

        for kind in kinds {
            let answers = |lost| ModelReplay::new(start, history, independent_by).answers_without(lost);
            let pairs = answers(None).into_iter().zip(answers(Some(kind)));
            let changed_replies = pairs.filter(|(with, without)| with != without).count();
            if changed_replies == 0 {
                continue;
            }

            let without = history.without_operations(|invocation| invocation.f == kind);
            let is_shown = check_with(start, &without, independent_by, options).verdict() != Verdict::Valid;

            let mut effects = self.lock();
            let effect = effects.entry(kind.to_owned()).or_default();
            effect.is_shown |= is_shown;
            effect.changed_replies += changed_replies;
        }
    }

    /// Describes a type of message that changes the model, but that the nodes seem to ignore.
    pub(crate) fn doubt(&self) -> Option<Diagnostic> {
        let effects = self.lock();
        let (kind, _) = effects
            .iter()
            .find(|(_, effect)| !effect.is_shown && effect.changed_replies >= MIN_CHANGED_REPLIES)?;

        let text = format!(
            "`{kind}` changes the replies of the model, but those of the nodes are as if each `{kind}` was lost. If its effect \
             comes late, raise `time_limit`. If the nodes may ignore it, remove its handler from the model"
        );
        Some(Diagnostic::new(DiagnosticKind::IgnoredMessage, text))
    }

    fn lock(&self) -> MutexGuard<'_, BTreeMap<String, Effect>> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}
