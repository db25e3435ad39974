//! The operations that a search has enumerated, so that a reader knows what "exhaustive" refers to.

use std::{
    collections::{BTreeMap, BTreeSet},
    fmt,
};

use crate::{
    Value,
    harness::{checker::format, workload::Domain},
};

const MAX_LISTED_PER_TYPE: usize = 12;
const MAX_CHARS_PER_OPERATION: usize = 120;

/// All operations that clients could choose at any position in a trace, and the known gaps among them.
#[derive(Clone, Debug, Default)]
pub(crate) struct EnumeratedOperations {
    by_type: BTreeMap<String, BTreeSet<Value>>,
    gaps: BTreeSet<String>,
}

impl EnumeratedOperations {
    pub(crate) fn add(&mut self, domain: &Domain) {
        for op in &domain.operations {
            self.by_type.entry(op.f.to_string()).or_default().insert(op.value.clone());
        }
        self.gaps.extend(domain.gaps.iter().cloned());
    }
}

/// A row of the result, with a line for each type and each gap.
impl fmt::Display for EnumeratedOperations {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let types = self.by_type.iter().map(|(name, values)| describe(name, values));
        let gaps = self.gaps.iter().map(|gap| format!("missing: {gap}"));

        let mut heading = "domain";
        for line in types.chain(gaps) {
            write!(f, "\n  {heading:<12} {line}")?;
            heading = "";
        }
        Ok(())
    }
}

fn describe(name: &str, values: &BTreeSet<Value>) -> String {
    if values.iter().all(Value::is_null) {
        return name.to_owned();
    }

    let listed = values.iter().take(MAX_LISTED_PER_TYPE);
    let mut texts: Vec<String> =
        listed.map(|value| format::truncated(&value.to_string(), MAX_CHARS_PER_OPERATION)).collect();
    if values.len() > texts.len() {
        texts.push(format!("and {} more", values.len() - texts.len()));
    }

    format!("{name} {}", texts.join(", "))
}
