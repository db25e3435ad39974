//! Describes the first step in which two runs differ, and lists the usual causes of nondeterminism.

use std::{collections::BTreeMap, fmt, io, time::Duration};

use crate::{
    harness::{
        checker::format::count,
        record::{Diagnostic, DiagnosticKind, HistoryClock, Severity},
    },
    timed::transcript::{Actor, Description, Digest, Finding, MAX_STEPS},
};

const CAUSES: &str = "the order of a `HashMap` or `HashSet`, `Instant` and `SystemTime`, random generators such as \
     `rand::rng()`, addresses, files, threads, and statics or thread-locals that outlive a run";
const CRATE: &str = "the crate `maelstrom-deterministic`, if you don't yet. It makes hash orders, clocks and `rand` follow the \
     seed, also in dependencies, but not files, threads, or statics such as the generator of `futures::select!` \
     (docs/guide/determinism.md)";

/// The maximum length of a quotation, in characters.
const MAX_CHARS: usize = 200;
/// The number of characters of context that a quotation shows before a difference that lies far into the text.
const CHARS_BEFORE: usize = 60;

/// The finding that two runs with the same options differ.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Divergence {
    time: Duration,
    clock: HistoryClock,
    text: Text,
}

#[derive(Clone, Debug, PartialEq, Eq)]
enum Text {
    /// Where two runs with one seed differ, in several lines.
    Seed(String),
    /// Where two runs of a shrunk schedule differ, in several lines.
    ShrunkRun(String),
    /// The complete message, as it appears among the problems of a run.
    Whole(String),
}

impl Divergence {
    /// Describes the difference between two steps that have the same index in two runs.
    pub(super) fn between(one: &Finding, other: &Description, clock: HistoryClock) -> Self {
        let (index, one) = (one.index, &one.description);

        if one.event != other.event {
            // The one that has ended, or whose scenario has, shows why.
            let (one, other) = if other.is_end() { (other, one) } else { (one, other) };
            let with_first_effect = |step: &Description| match step.effects.first() {
                Some(effect) if step.actor != Actor::Node => format!("{}: {}", step.event, quote(effect, 0)),
                _ => step.event.clone(),
            };

            let sides = [("one run", with_first_effect(one)), ("another", with_first_effect(other))];
            let actor = if one.actor == Actor::Node { other.actor } else { one.actor };
            return Self::new(
                index,
                one.time.min(other.time),
                "first in what happened next",
                &sides,
                actor,
                clock,
            );
        }

        let [only_one, only_other] =
            [(one, other), (other, one)].map(|(a, b)| without(&a.effects, &b.effects));
        let (place, [only_one, only_other]) = if only_one.is_empty() && only_other.is_empty() {
            let common = one.effects.iter().zip(&other.effects).take_while(|(a, b)| a == b).count();
            let next = [one, other].map(|step| step.effects.iter().skip(common).take(1).collect());
            (format!("first when {} and did the same in another order", one.event), next)
        } else {
            (format!("first when {}", one.event), [only_one, only_other])
        };

        let common = match (only_one.first(), only_other.first()) {
            (Some(a), Some(b)) => a.chars().zip(b.chars()).take_while(|(a, b)| a == b).count(),
            _ => 0,
        };
        let sides = [("one run", summary(&only_one, common)), ("another", summary(&only_other, common))];
        Self::new(index, one.time, &place, &sides, one.actor, clock)
    }

    /// Describes a step in which all reruns agree with each other, but differ from the first run. Only the digest of the first
    /// run's step is known.
    pub(super) fn from_first(rerun: &Finding, first: Digest, clock: HistoryClock) -> Self {
        let Finding { index, digest, description, .. } = rerun;
        let effects = summary(&description.effects.iter().collect::<Vec<_>>(), 0);

        let counts = |digest: Digest| {
            let sent = format!("sent {}", count(digest.messages.into(), "message"));
            match (first.records, rerun.digest.records) {
                (0, 0) => sent,
                _ => format!("{sent} and stored {}", count(digest.records.into(), "record")),
            }
        };
        let sides = if description.actor == Actor::Node && counts(first) != counts(*digest) {
            [("the first run", counts(first)), ("the reruns", counts(*digest))]
        } else {
            [
                ("the reruns", effects),
                ("the first run", "something else, of which only a hash was kept".to_owned()),
            ]
        };

        Self::new(
            *index,
            description.time,
            &format!("first when {}", description.event),
            &sides,
            description.actor,
            clock,
        )
    }

    fn new(
        index: usize,
        time: Duration,
        place: &str,
        sides: &[(&str, String); 2],
        actor: Actor,
        clock: HistoryClock,
    ) -> Self {
        let (place, actor) = match index {
            MAX_STEPS.. => (format!("after their first {MAX_STEPS} steps, and before the end"), Actor::Node),
            _ => (place.to_owned(), actor),
        };
        let (culprit, remedy) = match actor {
            Actor::Node => ("", "`BTreeMap`, `ctx.now()` and `ctx.rng()`"),
            Actor::Scenario => (", in the scenario", "`BTreeMap`, `cluster.now()` and `cluster.rng()`"),
            Actor::Load => {
                (", in the load or the workload", "`BTreeMap`, and the random stream that the load is given")
            }
            Actor::Checks => (
                ", in a property or the model, or in state that only they see",
                "`BTreeMap`, `ctx.now()` and `ctx.rng()`, and properties that depend on the nodes alone",
            ),
        };

        let mut lines = vec![place];
        if index < MAX_STEPS {
            lines.extend(sides.iter().map(|(run, text)| format!("{run}: {text}")));
        }
        lines.push(format!("usual causes{culprit}: {CAUSES}"));
        lines.push(if actor == Actor::Node {
            format!("remedy: use {remedy}; or use {CRATE}")
        } else {
            format!("remedy: use {remedy} (docs/guide/determinism.md)")
        });

        Self { time, clock, text: Text::Seed(lines.join("\n  ")) }
    }

    /// Marks the divergence as one between two runs of a shrunk schedule, rather than of the whole run.
    #[must_use]
    pub(crate) fn of_shrunk_run(self) -> Self {
        match self.text {
            Text::Seed(details) => Self { text: Text::ShrunkRun(details), ..self },
            Text::ShrunkRun(_) | Text::Whole(_) => self,
        }
    }

    /// The inverse of [`to_problem`](Self::to_problem).
    pub(crate) fn of_problem(
        Diagnostic { time, kind, text, .. }: &Diagnostic,
        clock: HistoryClock,
    ) -> Option<Self> {
        (*kind == DiagnosticKind::DoesNotRepeat).then(|| Self {
            time: *time,
            clock,
            text: Text::Whole(text.clone()),
        })
    }

    /// Converts the divergence to a problem that makes a run invalid.
    pub(crate) fn to_problem(&self) -> Diagnostic {
        let opening = Diagnostic::DOES_NOT_REPEAT;
        let text = match &self.text {
            Text::Seed(details) => format!("{opening}two runs with this seed differ, {details}"),
            Text::ShrunkRun(details) => {
                format!("{opening}while it was shrunk, two runs of the same schedule differed, {details}")
            }
            Text::Whole(text) => text.clone(),
        };

        Diagnostic::new(DiagnosticKind::DoesNotRepeat, text).at(self.time)
    }

    pub(crate) fn to_warning(&self) -> Diagnostic {
        Diagnostic::new(DiagnosticKind::DoesNotRepeat, self.to_string()).with_severity(Severity::Warning)
    }
}

impl fmt::Display for Divergence {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.clock.reason(&self.to_problem()).fmt(f)
    }
}

impl From<Divergence> for io::Error {
    fn from(divergence: Divergence) -> Self {
        Self::other(divergence.to_string())
    }
}

/// Returns the multiset difference: the `effects` that are left after removing one for each equal entry of `others`.
fn without<'e>(effects: &'e [String], others: &[String]) -> Vec<&'e String> {
    let mut left: BTreeMap<&str, usize> = BTreeMap::new();
    for other in others {
        *left.entry(other).or_default() += 1;
    }

    let is_unmatched = |effect: &&String| {
        let matching = left.get_mut(effect.as_str()).filter(|count| **count > 0);
        matching.map(|count| *count -= 1).is_none()
    };
    effects.iter().filter(is_unmatched).collect()
}

/// Quotes the first effect, and counts the others.
fn summary(effects: &[&String], differs_at: usize) -> String {
    match effects {
        [] => "did not".to_owned(),
        [only] => quote(only, differs_at),
        [first, more @ ..] => format!("{} (and {} more)", quote(first, differs_at), more.len()),
    }
}

/// Returns one line with the beginning of a text, and what surrounds the character at which it differs from another.
fn quote(text: &str, differs_at: usize) -> String {
    let mut chars = text.chars().map(|c| if c.is_control() { ' ' } else { c });
    let mut quoted: String = chars.by_ref().take(CHARS_BEFORE).collect();

    if differs_at > MAX_CHARS - CHARS_BEFORE {
        chars.nth(differs_at - 2 * CHARS_BEFORE - 1);
        quoted.push('…');
    }
    quoted.extend(chars.by_ref().take(MAX_CHARS - CHARS_BEFORE));
    quoted.extend(chars.next().map(|_| '…'));
    quoted
}

#[cfg(test)]
mod tests {
    use super::*;

    fn sides(one: &[&str], other: &[&str]) -> Vec<String> {
        let step = |effects: &[&str]| Description {
            actor: Actor::Node,
            time: Duration::ZERO,
            event: "n1 handled `a` from n2".to_owned(),
            effects: effects.iter().map(ToString::to_string).collect(),
        };
        let one = Finding { index: 0, digest: Digest::default(), description: step(one), differs: true };

        let text = Divergence::between(&one, &step(other), HistoryClock::default()).to_problem().text;
        text.lines().skip(1).take(2).map(|line| line.trim().to_owned()).collect()
    }

    #[test]
    fn only_the_effects_that_differ_are_quoted() {
        assert_eq!(sides(&["a", "b", "c"], &["a", "c"]), ["one run: b", "another: did not"]);
        assert_eq!(sides(&["a", "a"], &["a", "x", "y"]), ["one run: a", "another: x (and 1 more)"]);
        assert_eq!(sides(&["a", "b", "c"], &["a", "c", "b"]), ["one run: b", "another: c"]);
    }

    #[test]
    fn a_difference_is_quoted_wherever_it_is_in_a_long_message() {
        for before in [0, 59, 60, 140, 141, 199, 200, 5_000] {
            let text = |middle: &str| format!("{}{middle}{}", "é".repeat(before), "z".repeat(1_000));
            let sides = sides(&[&text("<1>")], &[&text("<2>")]);

            assert!(sides[0].contains("<1>") && sides[1].contains("<2>"), "{before}: {sides:?}");
            assert!(sides[0].chars().count() < MAX_CHARS + 20, "{before}: {sides:?}");
        }
    }
}
