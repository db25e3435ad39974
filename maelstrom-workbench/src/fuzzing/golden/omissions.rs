//! The call sequences that can't be stored in a golden file, and the warnings that name their handlers.

use std::collections::BTreeSet;

use maelstrom_check::__private::format;

use super::rendering::{Block, Renderings};
use crate::{
    fuzzing::sequence::Step,
    harness::derived::{Allowance, DerivedLoad},
};

/// Why a call sequence is left out of the golden file.
#[derive(Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Omission {
    /// The replays of this step differ only in the order of some values.
    Order(StepSource),
    /// The replays of this step differ in more than the order of values.
    Chance(StepSource),
    /// The node fails in this read, which the fuzzer had not tried.
    Failure { kind: String, text: String },
    /// The sequence's calls can't be stored in a golden file and replayed from it.
    Unfit,
}

#[derive(Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum StepSource {
    Handler(String),
    Timer,
    Start,
}

#[derive(Default)]
pub(super) struct Omissions(BTreeSet<Omission>);

impl Omission {
    /// Attributes the omission to the first step whose lines depend on the seed, if there is one.
    pub(super) fn of_chance(steps: &[Step], renderings: &[Renderings]) -> Option<Self> {
        steps[1..].iter().enumerate().find_map(|(index, step)| {
            let all = renderings.iter().flat_map(Renderings::all);
            let blocks: BTreeSet<Option<&Block>> = all.map(|blocks| blocks.get(index)).collect();
            if blocks.len() == 1 {
                return None;
            }

            let source = match step {
                Step::Call(call) => StepSource::Handler(call.kind.clone()),
                Step::Wait(_) => StepSource::Timer,
                Step::Start => StepSource::Start,
            };
            let contents: BTreeSet<_> = blocks.iter().map(|block| block.map(sorted_characters)).collect();
            Some(if contents.len() == 1 { Self::Order(source) } else { Self::Chance(source) })
        })
    }
}

impl Omissions {
    pub(super) fn extend(&mut self, omissions: impl IntoIterator<Item = Omission>) {
        self.0.extend(omissions);
    }

    /// Returns one warning for each cause, without the handlers that the test allows to be untested.
    pub(super) fn warnings(&self, load: &DerivedLoad) -> Vec<String> {
        let name = |source: &StepSource| match source {
            StepSource::Handler(kind) if load.allowed.contains(&(Allowance::Untested, kind.clone())) => None,
            StepSource::Handler(kind) => Some(format!("`{kind}`")),
            StepSource::Timer => Some("a timer".to_owned()),
            StepSource::Start => Some("a restart".to_owned()),
        };

        let (mut of_order, mut of_chance) = (Vec::new(), Vec::new());
        let mut failing = BTreeSet::new();
        let mut warnings = Vec::new();
        for omission in &self.0 {
            match omission {
                Omission::Order(source) => of_order.extend(name(source)),
                Omission::Chance(source) => of_chance.extend(name(source)),
                Omission::Failure { kind, text } if failing.insert(kind) => {
                    warnings.push(format!("leaves out a call in which `{kind}` fails: {text}"));
                }
                Omission::Failure { .. } | Omission::Unfit => {}
            }
        }

        // A random order also decides which item comes first, and that has the same remedy.
        of_chance.retain(|name| !of_order.contains(name));

        if !of_order.is_empty() {
            warnings.push(format!(
                "leaves out the series in which {} replies or stores a list in a random order, so the test misses changes there: \
                use a `BTreeSet` or a `BTreeMap` in place of a `HashSet` or a `HashMap`, or sort the list by something other than a random id. \
                Then delete the file, and record anew",
                format::list(&of_order, "or")
            ));
        }
        if !of_chance.is_empty() {
            warnings.push(format!(
                "leaves out the series in which the behaviour of {} depends on the seed, so the test misses changes there: \
                don't choose by the order of a `HashMap` or of random ids. If the randomness is intended, test those cases in another way",
                format::list(&of_chance, "or")
            ));
        }
        warnings
    }
}

/// Returns the sorted characters of a block, so that blocks compare equal if they differ only in the order of
/// a list.
fn sorted_characters(block: &Block) -> Vec<char> {
    let mut characters: Vec<char> = block.lines().collect::<String>().chars().collect();
    characters.sort_unstable();
    characters
}
