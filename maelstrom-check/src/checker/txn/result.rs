//! The anomalies of a history with their cases, and the verdict on them.

use std::collections::BTreeMap;

use super::{
    Anomalies,
    Anomaly::{self, *},
    Transactions,
    cycles::ACYCLIC,
};
use crate::{
    Value,
    checker::{
        CheckResult, Evidence, Options, Verdict,
        compact::CompactSort,
        consistency::{Boundary, ConsistencyModels},
        format,
        result::Cause,
    },
};

/// How many cases of an anomaly are listed.
const MAX_LISTED: usize = 1000;

/// The anomalies of a history, with their cases.
#[derive(Debug, Default)]
pub(super) struct AnomalyCases {
    pub(super) by_anomaly: BTreeMap<Anomaly, Cases>,
    /// Further prohibited cycles. The result does not list them, but one may give a shorter explanation.
    pub(super) further: Vec<Witness>,
}

/// The cases of one anomaly.
#[derive(Debug, Default)]
pub(super) struct Cases {
    pub(super) count: usize,
    /// The first cases, as fields of the result.
    pub(super) listed: Vec<Value>,
    /// One case in words, and its evidence.
    pub(super) explanation: Option<(String, Evidence)>,
}

/// A case that can be explained.
#[derive(Clone, Debug)]
pub(super) struct Witness {
    pub(super) anomaly: Anomaly,
    text: String,
    evidence: Evidence,
}

impl Witness {
    /// Returns the key by which the shortest witness is chosen: the length of its cycle, then the number of transactions that it
    /// names.
    pub(super) fn length(&self) -> (usize, usize) {
        (cycle_length(&self.evidence), self.evidence.operations.len())
    }
}

impl AnomalyCases {
    /// If the list of cases of this anomaly is full, counts one more case and returns `true`. Otherwise does nothing.
    pub(super) fn count_only(&mut self, anomaly: Anomaly) -> bool {
        let full = self.by_anomaly.get_mut(&anomaly).filter(|cases| cases.listed.len() == MAX_LISTED);
        full.map(|cases| cases.count += 1).is_some()
    }

    /// Adds a case, as a field of the result, and in words.
    pub(super) fn add(
        &mut self,
        anomaly: Anomaly,
        field: impl FnOnce() -> Value,
        explain: impl FnOnce(&mut Evidence) -> String,
    ) {
        let cases = self.by_anomaly.entry(anomaly).or_default();
        cases.count += 1;
        if cases.listed.len() < MAX_LISTED {
            cases.listed.push(field());
        }
        cases.explanation.get_or_insert_with(|| {
            let mut evidence = Evidence::default();
            (explain(&mut evidence), evidence)
        });
    }

    /// Counts a case that has an explanation, but is not listed in the result.
    pub(super) fn add_unlisted(&mut self, anomaly: Anomaly, explain: impl FnOnce() -> String) {
        let cases = self.by_anomaly.entry(anomaly).or_default();
        cases.count += 1;
        cases.explanation.get_or_insert_with(|| (explain(), Evidence::default()));
    }

    /// Makes the next case of an anomaly the one that is explained in words, if the current one is a longer
    /// cycle.
    pub(super) fn forget_cycle_longer_than(&mut self, length: usize, anomaly: Anomaly) {
        if let Some(cases) = self.by_anomaly.get_mut(&anomaly) {
            cases.explanation.take_if(|(_, evidence)| cycle_length(evidence) > length);
        }
    }

    pub(super) fn witness(&self, anomaly: Anomaly) -> Option<Witness> {
        let (text, evidence) = self.by_anomaly.get(&anomaly)?.explanation.clone()?;
        Some(Witness { anomaly, text, evidence })
    }

    pub(super) fn anomalies(&self) -> Anomalies {
        self.by_anomaly.keys().copied().collect()
    }
}

/// The anomalies that are explained before others.
const EXPLAINED_FIRST: [Anomaly; 10] = [
    ResponseMismatch,
    PhantomRead,
    DuplicateElements,
    IncompatibleOrder,
    DirtyUpdate,
    G1a,
    G1b,
    Internal,
    FutureRead,
    LostUpdate,
];

/// The verdict on the anomalies of a history.
#[derive(Debug)]
pub(super) struct Outcome {
    pub(super) verdict: Verdict,
    /// The anomalies in the result, without those that others imply.
    pub(super) reported: Anomalies,
    /// The anomalies that the consistency models prohibit.
    pub(super) bad: Anomalies,
    models: ConsistencyModels,
}

impl Outcome {
    pub(super) fn new(cases: &AnomalyCases, options: &Options) -> Self {
        let prohibited = options.consistency_models.prohibited();
        let mut reported = cases.anomalies();
        let mut bad = reported.clone();
        bad.retain(|it| prohibited.contains(it) || matches!(it, PhantomRead | ResponseMismatch));
        reported.retain(|it| bad.contains(it) || matches!(it, EmptyTransactionGraph | CycleSearchTimeout));
        remove_redundant(&mut reported);
        let verdict = match (bad.is_empty(), reported.is_empty()) {
            (true, true) => Verdict::Valid,
            (true, false) => Verdict::Unknown,
            (false, _) => Verdict::Invalid,
        };
        Self { verdict, reported, bad, models: options.consistency_models }
    }

    pub(super) fn check_result(&self, all: &AnomalyCases, witness: Option<Witness>) -> CheckResult {
        let mut types: Vec<_> = self.reported.iter().map(|anomaly| anomaly.name()).collect();
        types.compact_sort();
        let mut fields = vec![("anomaly-types", types.into_iter().collect::<Value>())];
        if !self.reported.is_empty() {
            let Boundary { not, also_not } = Boundary::of(&all.anomalies());
            fields.push(("not", not.into_iter().collect()));
            fields.push(("also-not", also_not.into_iter().collect()));
            let reported = all.by_anomaly.iter().filter(|(anomaly, _)| self.reported.contains(*anomaly));
            let counts = reported.clone().map(|(anomaly, cases)| (anomaly.name(), cases.count.into()));
            fields.push(("counts", Value::object(counts)));
            let listed = reported.filter(|(_, cases)| !cases.listed.is_empty());
            let (cycles, others): (Vec<_>, Vec<_>) = listed.partition(|(anomaly, _)| anomaly.is_of_cycles());
            for (name, listed) in [("cases", others), ("cycles", cycles)] {
                if !listed.is_empty() {
                    let listed = listed
                        .into_iter()
                        .map(|(anomaly, cases)| (anomaly.name(), cases.listed.clone().into()));
                    fields.push((name, Value::object(listed)));
                }
            }
        }
        let (explanation, evidence) = witness.map(|witness| self.explanation(witness)).unzip();
        let cause = (self.verdict == Verdict::Invalid).then_some(Cause::Impossible);
        CheckResult::new(self.verdict, fields)
            .explain(explanation)
            .prove(evidence.unwrap_or_default())
            .caused_by(cause)
    }

    /// Returns the anomalies from which the one to explain is chosen.
    pub(super) fn candidates(&self) -> Anomalies {
        if self.bad.is_empty() { self.reported.clone() } else { &self.bad & &self.reported }
    }

    /// Returns a case of the worst anomaly.
    pub(super) fn worst(&self, all: &AnomalyCases) -> Option<Witness> {
        let candidates = self.candidates();
        let first = EXPLAINED_FIRST.into_iter().find(|anomaly| candidates.contains(anomaly));

        all.witness(first.or_else(|| candidates.first().copied())?)
    }

    /// Explains a case, and names the other anomalies and the models that were to hold.
    fn explanation(&self, Witness { anomaly: first, text, mut evidence }: Witness) -> (String, Evidence) {
        let others: Vec<_> = self.reported.iter().filter(|anomaly| **anomaly != first).collect();
        let others = if others.is_empty() {
            String::new()
        } else {
            format!("; there is {} as well", format::list(&others, "and"))
        };
        let models = if self.bad.is_empty() {
            String::new()
        } else {
            format!("; checked against {}", self.models.describe())
        };

        if evidence.headline.is_none() && !self.bad.is_empty() {
            evidence.headline = Some(headline(first, &evidence));
        }
        (format!("{first}: {text}{others}{models}"), evidence.of_anomaly(first.name()))
    }
}

/// Returns the number of transactions of a cycle. Evidence without one counts as longer than any.
fn cycle_length(evidence: &Evidence) -> usize {
    evidence.cycle.as_ref().map_or(usize::MAX, |cycle| cycle.transactions.len())
}

/// Names an anomaly in the words of Adya and of Elle.
fn headline(anomaly: Anomaly, evidence: &Evidence) -> String {
    match (anomaly, &evidence.cycle) {
        (_, Some(cycle)) => {
            format!(
                "dependency cycle of {} ({anomaly})",
                format::count(cycle.transactions.len(), "transaction")
            )
        }
        (G1a, _) => "aborted read (G1a)".to_owned(),
        (G1b, _) => "intermediate read (G1b)".to_owned(),
        (Internal, _) => "a transaction contradicts itself".to_owned(),
        _ if anomaly.is_of_cycles() => format!("a dependency cycle that {} rules out", anomaly.model()),
        _ => anomaly.name().replace('-', " "),
    }
}

/// Removes the anomalies that only say that a cycle exists, where another anomaly rules out the model as well.
fn remove_redundant(reported: &mut Anomalies) {
    let acyclic = |anomaly: Anomaly| ACYCLIC.iter().find(|acyclic| acyclic.anomaly == anomaly);
    let mut others = reported.clone();
    others.retain(|anomaly| acyclic(*anomaly).is_none());
    reported.retain(|it| acyclic(*it).is_none_or(|acyclic| acyclic.prohibited().is_disjoint(&others)));
}

/// Describes a transaction in an explanation, and adds it to the evidence: `process 3 from 20 ms to 31 ms`.
pub(super) fn describe(evidence: &mut Evidence, transactions: &Transactions<'_>, entry: u32) -> String {
    evidence.operations.push(transactions.operation(entry).index);
    let of = transactions.entry(entry);
    let process = transactions.process(entry);
    if of.is_open() {
        format!("{process} from {} on", transactions.moment(entry))
    } else {
        format!("{process} {}", format::during(transactions.moment(of.other), transactions.moment(entry)))
    }
}
