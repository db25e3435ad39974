//! Describes the recovery of a counterexample in lines of text.
//!
//! Most steps are heartbeats. A step *matters* if it fails, concerns a client or changes what a node shows, and so do the
//! timer and the messages that led to such a step.
//!
//! The steps that follow from the trace's own messages end by themselves, and are part of the order that fails, so nearly all of them are
//! listed. Timers can cause steps without end, so only the most telling of their steps are, and only one turn of a loop.
//!
//! If a liveness property fails, a loop after the last step that matters has a turn, too. It may be a request that is ignored for ever.

use std::{collections::BTreeSet, iter};

use super::{
    log::{LoggedStep, RecoveryLog},
    repetition::Repetition,
};
use crate::{
    harness::checker::format,
    model_check::{
        Action,
        hashing::Digest,
        messages::Messages,
        participant::describe_status,
        violation::{Defect, Violation},
    },
};

const MAX_LISTED_STEPS: usize = 24;
const MAX_STEPS_WITHOUT_TIMER: usize = 200;
const MAX_CHARS_PER_STEP: usize = 300;
/// The maximum length of one iteration of a loop in which no step has a visible effect.
const MAX_STEPS_WITHOUT_EFFECT: usize = 12;
/// The minimum number of repeated steps that are folded into a summary. Fewer steps are easier to read than a sentence about
/// them.
const MIN_FOLDED_STEPS: usize = 6;

/// Steps that repeat, by their positions in the log.
struct Loop {
    first_turn: Vec<usize>,
    /// The steps to list: the loop's first iteration, and the deliveries of its messages to their other receivers. The reader
    /// then sees who does not answer.
    listed: Vec<usize>,
    /// The steps of the later iterations, which are only summarised.
    folded: Vec<usize>,
}

impl RecoveryLog {
    /// Returns the lines of the steps that matter most, in their order, each with the position of its step.
    pub(crate) fn explain(&self, violation: &Violation, messages: &Messages) -> Vec<(usize, String)> {
        let has_failed_in_step = matches!(violation, Violation::Defect(Defect::DuringRecovery(_)));
        let failing = self.steps.len().checked_sub(1).filter(|_| has_failed_in_step);

        let mut ranked = self.ranked_steps(failing);
        let mut in_order = ranked.clone();
        in_order.sort_unstable();

        let mut loops = Vec::from_iter(self.find_loop(&in_order, failing, MAX_LISTED_STEPS, messages));
        if matches!(violation, Violation::Defect(Defect::Property(_))) {
            let rest = in_order.last().map_or(0, |last| last + 1)..self.steps.len();
            let rest: Vec<usize> = rest.filter(|step| !self.steps[*step].is_idle()).collect();

            loops.extend(self.find_loop(&rest, None, MAX_STEPS_WITHOUT_EFFECT, messages));
        }

        let is_unfolded = |step: &usize| loops.iter().all(|found| found.folded.binary_search(step).is_err());
        ranked.retain(is_unfolded);
        in_order.retain(is_unfolded);

        let without_timer = in_order.iter().filter(|step| !self.steps[**step].follows_timer);
        let mut listed = BTreeSet::<usize>::new();
        listed.extend(ranked.iter().take(MAX_LISTED_STEPS));
        listed.extend(without_timer.take(MAX_STEPS_WITHOUT_TIMER));
        listed.extend(loops.iter().flat_map(|found| &found.listed));

        let mut lines = Vec::new();
        let omitted = ranked.iter().filter(|step| !listed.contains(step)).count();
        if omitted > 0 {
            lines.push((
                0,
                format!("(the recovery has {} with an effect)", format::count(omitted, "more step")),
            ));
        }

        for step in &listed {
            lines.extend(self.steps[*step].describe(messages).map(|line| (*step, line)));

            let ended = loops.iter().find(|found| found.listed.last() == Some(step));
            lines.extend(ended.map(|found| (*step, self.describe_loop(found, messages))));
        }
        lines
    }

    /// Returns the steps that matter, the most telling first.
    fn ranked_steps(&self, failing: Option<usize>) -> Vec<usize> {
        // The checker's explanation shows the final operations.
        let latest_first = (0..self.steps.len()).rev().filter(|step| !self.steps[*step].is_in_final_phase);

        let with_clients = latest_first.clone().filter(|step| self.steps[*step].concerns_client());
        let changes = latest_first.filter(|step| self.steps[*step].has_changed_node());

        let mut known = BTreeSet::new();
        let mut ranked = Vec::new();
        for effect in failing.into_iter().chain(with_clients).chain(changes) {
            let causes = iter::successors(Some(effect), |step| self.steps[*step].cause);
            ranked.extend(causes.take_while(|step| known.insert(*step)));
        }
        ranked
    }

    /// Returns the longest loop among these steps, if it is worth folding. The failing step is never part of a loop.
    fn find_loop(
        &self,
        steps: &[usize],
        failing: Option<usize>,
        max_period: usize,
        messages: &Messages,
    ) -> Option<Loop> {
        let steps = steps.strip_suffix(failing.as_slice())?;
        let shapes: Vec<Digest> = steps.iter().map(|step| self.steps[*step].shape(messages)).collect();
        let Repetition { range, period } = Repetition::longest(&shapes, max_period)?;

        // A turn is easiest to follow from its timer.
        let is_timer = |step: &usize| self.steps[*step].made.action.message().is_none();
        let lead = steps[range.start..][..period].iter().position(is_timer).unwrap_or(0);
        let (first_turn, mut folded) = steps[range.start + lead..range.end].split_at(period);

        // The beginning of a further turn leads to whatever follows the loop.
        if failing.is_some() || range.end < steps.len() {
            folded = &folded[..folded.len() - folded.len() % period];
        }

        let follows_timer = self.steps[*folded.last()?].follows_timer;
        let min_folded = if follows_timer { MIN_FOLDED_STEPS } else { MAX_STEPS_WITHOUT_TIMER };
        (folded.len() >= min_folded).then(|| Loop {
            first_turn: first_turn.to_vec(),
            listed: self.with_other_receivers(first_turn, messages),
            folded: folded.to_vec(),
        })
    }

    /// Returns `steps`, plus the deliveries of all messages that were sent in the same step and with the same type as a message
    /// that they deliver.
    fn with_other_receivers(&self, steps: &[usize], messages: &Messages) -> Vec<usize> {
        let sending = |step: usize| {
            let LoggedStep { cause, made, .. } = &self.steps[step];
            Some(((*cause)?, &made.action.label(messages)?.kind))
        };
        let sendings: BTreeSet<_> = steps.iter().filter_map(|step| sending(*step)).collect();

        let is_listed =
            |step: &usize| steps.contains(step) || sending(*step).is_some_and(|it| sendings.contains(&it));
        (0..self.steps.len()).filter(is_listed).collect()
    }

    fn describe_loop(&self, Loop { first_turn, listed, folded }: &Loop, messages: &Messages) -> String {
        let values = |step: &usize| self.steps[*step].values(messages);
        let is_exact = folded.iter().map(values).eq(first_turn.iter().map(values).cycle().take(folded.len()));
        let difference = if is_exact { "" } else { " with other values" };

        let subject = match listed.len() {
            1 => "the last step is".to_owned(),
            length => format!("the last {length} steps are"),
        };
        let turns = format::count(folded.len() / first_turn.len(), "more time");
        let end = folded.last().map_or(0.0, |last| self.steps[*last].made.time.as_secs_f64());

        format!("({subject} one turn of a loop, which repeats {turns}{difference}, until {end:.3} s)")
    }
}

impl LoggedStep {
    /// Returns a hash of the parts of this step that stay the same in each iteration of a loop. Ballots and counters may differ,
    /// but not what a client gets.
    fn shape(&self, messages: &Messages) -> Digest {
        let message = self.made.action.label(messages).map(|label| (&label.src, &label.kind));
        let for_client = self.concerns_client().then(|| self.values(messages));

        Digest::of((self.actor, message, &self.fired, self.new_status.is_some(), for_client))
    }

    fn values(&self, messages: &Messages) -> Digest {
        let ids = self.made.action.message().into_iter().chain(self.replies.iter().copied());
        let labels = ids.map(|id| messages.get(id).label());
        let contents: Vec<_> = labels.map(|label| (&label.kind, &label.fields)).collect();

        Digest::of((contents, &self.new_status))
    }

    /// Returns a line for the step, and one for each of its replies.
    fn describe(&self, messages: &Messages) -> impl Iterator<Item = String> {
        let action = self.made.action;
        let actor = messages.name(self.actor);
        let text = match (action.label(messages), action) {
            (Some(label), Action::TimeOut(_)) => format!("{label} times out"),
            (Some(label), _) => label.to_string(),
            (None, _) => match &self.fired {
                Some(fired) => format!("{actor} {fired}"),
                None => format!("time passes at {actor}"),
            },
        };

        let mut text = format::truncated(&text, MAX_CHARS_PER_STEP);
        if let Some(status) = &self.new_status {
            text = format!("{text} {}", describe_status(actor, status));
        }

        let replies = self.replies.iter().map(|reply| messages.get(*reply).label().to_string());
        let replies = replies.map(|reply| format::truncated(&reply, MAX_CHARS_PER_STEP));

        let seconds = self.made.time.as_secs_f64();
        iter::once(text).chain(replies).map(move |line| format!("{seconds:.3} s into the recovery, {line}"))
    }
}
