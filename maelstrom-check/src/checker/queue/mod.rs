//! Checks that what goes into a queue comes out, in any order, and that nothing else does.
//!
//! Source: `total-queue` of `jepsen.checker`, as read. That takes for granted that the queue was drained, and that no
//! indeterminate dequeue took an element. Here a loss needs a witness.

mod operations;

use std::collections::BTreeSet;

use self::operations::{Element, Queue};
use super::{CheckResult, Evidence, Options, Verdict, evidence::explain_all, format};
use crate::{
    Value,
    history::{History, Operation},
};

/// How many elements of each kind a result lists.
const MAX_LISTED: usize = 48;

/// The strings of a history that were keywords in its file.
pub(crate) type Keywords = BTreeSet<String>;

/// The checker of `queue`: no element is lost or unexpected. Duplicates are counted, and allowed.
pub(crate) fn check_queue(history: &History, _: &Options) -> CheckResult {
    check_queue_with(&Keywords::new(), history)
}

/// Like [`check_queue`], for a file in which keywords and strings are different types.
pub(crate) fn check_queue_with(keywords: &Keywords, history: &History) -> CheckResult {
    Queue::of(history, keywords)
        .map_or_else(CheckResult::failed, |queue| Findings::of(history, &queue).result())
}

/// An element, with the completion of the operation that a finding is about.
type Case<'h> = (&'h Value, &'h Operation);

struct Findings<'h> {
    history: &'h History,
    queue: &'h Queue<'h>,
    /// Deliveries before which no enqueue of the element had begun, other than failed ones.
    unexpected: Vec<Case<'h>>,
    /// Deliveries beyond the number of enqueues.
    duplicated: Vec<Case<'h>>,
    /// Enqueues without a delivery that were acknowledged before a successful drain began.
    missed: Vec<Case<'h>>,
    /// The other acknowledged enqueues without a delivery. Their elements may still be in the queue.
    undrained: Vec<Case<'h>>,
}

impl<'h> Findings<'h> {
    fn of(history: &'h History, queue: &'h Queue<'h>) -> Self {
        let mut findings = Self {
            history,
            queue,
            unexpected: vec![],
            duplicated: vec![],
            missed: vec![],
            undrained: vec![],
        };

        for (value, element) in &queue.elements {
            findings.add(value, element);
        }
        findings
    }

    fn add(&mut self, value: &'h Value, element: &Element<'h>) {
        let in_order = |completions: &[&'h Operation]| {
            let mut completions = completions.to_vec();
            completions.sort_unstable_by_key(|completion| completion.index);
            completions
        };

        let mut delivered = 0;
        for delivery in in_order(&element.deliveries) {
            if element.possible.first().is_none_or(|enqueue| enqueue.index > delivery.index) {
                self.unexpected.push((value, delivery));
            } else if delivered == element.possible.len() {
                self.duplicated.push((value, delivery));
            } else {
                delivered += 1;
            }
        }

        // Deliveries count for the earliest enqueues, which leaves the fewest that a drain has missed.
        for enqueue in in_order(&element.acknowledged).into_iter().skip(delivered) {
            if self.queue.last_drain.is_some_and(|drain| enqueue.index < drain.index) {
                self.missed.push((value, enqueue));
            } else {
                self.undrained.push((value, enqueue));
            }
        }
    }

    fn result(&self) -> CheckResult {
        let witness = explain_all(self.explain_unexpected().chain(self.explain_loss()));
        if let (None, Some(error)) = (&witness, &self.queue.odd_result) {
            return CheckResult::failed(error.clone());
        }

        let (verdict, reason) = match witness {
            Some(witness) => (Verdict::Invalid, Some(witness)),
            None => self.doubt().map_or((Verdict::Valid, None), |doubt| (Verdict::Unknown, Some(doubt))),
        };
        let (explanation, evidence) = reason.unzip();

        CheckResult::new(verdict, self.fields())
            .explain(explanation)
            .prove(evidence.unwrap_or_default())
            .assume(self.assumption())
            .assume(self.queue.odd_result.as_ref().map(|error| error.as_assumption(self.history)))
    }

    /// Returns the enqueues whose elements are certainly lost: all of `missed`, unless indeterminate operations can have taken
    /// them all.
    fn lost(&self) -> &[Case<'h>] {
        let may_be_taken = self.queue.has_open_drain || self.missed.len() <= self.queue.open_dequeues;
        if may_be_taken { &[] } else { &self.missed }
    }

    /// Explains the unexpected deliveries, by kind: before the element's enqueue began, after it failed, or without any enqueue.
    fn explain_unexpected(&self) -> impl Iterator<Item = (String, Evidence)> {
        let mut kinds: [Vec<Case<'h>>; 3] = Default::default();
        let [early, failed, invented] = &mut kinds;

        for case @ (value, _) in &self.unexpected {
            match &self.queue.elements[value] {
                element if !element.possible.is_empty() => early.push(*case),
                element if !element.failed.is_empty() => failed.push(*case),
                _ => invented.push(*case),
            }
        }

        kinds.sort_by_key(|cases| first(cases).map(|(_, delivery)| delivery.index));
        kinds.into_iter().filter_map(|cases| self.explain_deliveries(&cases))
    }

    fn explain_deliveries(&self, cases: &[Case<'h>]) -> Option<(String, Evidence)> {
        let (value, delivery) = first(cases)?;
        let element = &self.queue.elements[value];

        let (enqueue, reason) = match (element.possible.first(), element.failed.first()) {
            (Some(later), _) => {
                (Some(later), format!("its enqueue began only at {}", self.history.moment(later)))
            }
            (_, Some(failed)) => {
                (Some(failed), format!("its enqueue failed at {}", self.history.moment(failed)))
            }
            _ => (None, "nobody enqueued it".to_owned()),
        };

        let shown = format::value(value);
        let others = format::others(cases.len() - 1, "element", "came unexpectedly");
        let text = format!("{shown} was delivered to {}, but {reason}{others}", self.describe(delivery));

        let evidence = Evidence::of([delivery].iter().chain(enqueue).map(|entry| entry.index));
        Some((text, evidence.about(value).titled(format!("unexpected element {shown}"))))
    }

    fn explain_loss(&self) -> Option<(String, Evidence)> {
        let (case @ (value, enqueue), drain) = first(self.lost()).zip(self.queue.last_drain)?;

        let others = format::others(self.missed.len() - 1, "element", "never came out either");
        let taken = match self.queue.open_dequeues {
            0 => String::new(),
            count => format!(", and indeterminate dequeues can have taken only {count}"),
        };
        let text = format!(
            "{}, though a drain that began at {} succeeded{others}{taken}",
            self.describe_missing(case),
            self.history.moment(drain)
        );

        // Of several missed elements, any one may be the one that such a dequeue took.
        let headline = if taken.is_empty() {
            format!("lost element {}", format::value(value))
        } else {
            "lost elements".to_owned()
        };
        Some((text, Evidence::of([enqueue.index, drain.index]).about(value).titled(headline)))
    }

    /// Returns why the verdict is unknown although there is no anomaly, or `None` if the history is valid.
    fn doubt(&self) -> Option<(String, Evidence)> {
        let (case @ (value, enqueue), reason) = match first(&self.missed) {
            Some(case) => (case, "an indeterminate dequeue or drain may have taken it"),
            None => (
                first(&self.undrained)?,
                "it may still be in the queue: end the test with a `drain` that succeeds",
            ),
        };

        let others =
            format::others(self.missed.len() + self.undrained.len() - 1, "element", "never came out either");
        let text = format!("{}, but {reason}{others}", self.describe_missing(case));
        Some((text, Evidence::of([enqueue.index]).about(value)))
    }

    fn assumption(&self) -> Option<String> {
        let (value, delivery) = first(&self.duplicated)?;
        let others = format::others(self.duplicated.len() - 1, "duplicate", "followed");

        Some(format!(
            "the queue may deliver an element more than once, as it did with {} to {}{others}",
            format::value(value),
            self.describe(delivery)
        ))
    }

    fn fields(&self) -> [(&'static str, Value); 10] {
        let sum = |count: fn(&Element<'h>) -> usize| self.queue.elements.values().map(count).sum::<usize>();
        let list =
            |cases: &[Case<'_>]| cases.iter().take(MAX_LISTED).map(|(value, _)| (*value).clone()).collect();

        let delivered = sum(|it| it.deliveries.len()) - self.unexpected.len() - self.duplicated.len();
        let missing = self.missed.len() + self.undrained.len();
        [
            ("attempt-count", sum(Element::attempts).into()),
            ("acknowledged-count", sum(|it| it.acknowledged.len()).into()),
            ("ok-count", delivered.into()),
            ("undecided-count", (missing - self.lost().len()).into()),
            ("lost-count", self.lost().len().into()),
            ("lost", list(self.lost())),
            ("unexpected-count", self.unexpected.len().into()),
            ("unexpected", list(&self.unexpected)),
            ("duplicated-count", self.duplicated.len().into()),
            ("duplicated", list(&self.duplicated)),
        ]
    }

    fn describe_missing(&self, (value, enqueue): Case<'_>) -> String {
        format!("{}, enqueued by {}, never came out", format::value(value), self.describe(enqueue))
    }

    fn describe(&self, entry: &Operation) -> String {
        format!("{} at {}", self.history.describe_process(entry.process), self.history.moment(entry))
    }
}

fn first<'h>(cases: &[Case<'h>]) -> Option<Case<'h>> {
    cases.iter().copied().min_by_key(|(_, completion)| completion.index)
}
