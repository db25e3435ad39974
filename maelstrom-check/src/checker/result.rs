//! The result of a checker.

use std::{collections::BTreeMap, fmt};

use serde::{Serialize, Serializer};

use super::Evidence;
#[cfg(feature = "edn")]
use crate::history::Operation;
use crate::{Difference, Quirk, Value, checker::compact::CompactCollect};

/// Whether a history is correct. Verdicts are ordered by severity, so that the greatest of several is the overall verdict.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, PartialOrd, Ord)]
pub enum Verdict {
    /// No error was found. In JSON, `true`.
    Valid,
    /// The history does not show whether the system is correct. In JSON, `"unknown"`.
    Unknown,
    /// There is an error. In JSON, `false`.
    Invalid,
}

impl Verdict {
    /// Returns the greatest of several verdicts; valid if there are none.
    pub fn all(verdicts: impl IntoIterator<Item = Self>) -> Self {
        verdicts.into_iter().max().unwrap_or(Self::Valid)
    }
}

impl fmt::Display for Verdict {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Valid => "valid",
            Self::Unknown => "unknown",
            Self::Invalid => "invalid",
        })
    }
}

impl From<Verdict> for Value {
    fn from(verdict: Verdict) -> Self {
        match verdict {
            Verdict::Valid => Self::Bool(true),
            Verdict::Unknown => Self::from("unknown"),
            Verdict::Invalid => Self::Bool(false),
        }
    }
}

impl Serialize for Verdict {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        Value::from(*self).serialize(serializer)
    }
}

/// The result of a checker: a verdict, and why.
#[derive(Clone, Debug, PartialEq)]
pub struct CheckResult {
    verdict: Verdict,
    result: BTreeMap<String, Value>,
    explanation: Option<String>,
    cause: Option<Cause>,
    evidence: Evidence,
    warnings: Vec<Warning>,
    assumptions: Vec<String>,
    maelstrom_would: Vec<Divergence>,
    fails_assertion: bool,
}

/// The cause of a verdict, for code that depends on it. Causes that only people need are in the explanation alone.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Cause {
    /// The checker can't judge the history at all.
    CheckerFailed,
    /// The search for a linearization has used up its budget.
    SearchExhausted,
    /// A reply is malformed, or says that the node does not know the request.
    WrongReply,
    /// The checker needs a read that is marked as final, and none succeeded.
    NoFinalRead,
    /// Too small a fraction of the operations succeeded. Not all of them had to, so no single operation proves the failure.
    SmallShare,
    /// The history has a result that no slow or late message explains, such as a value that nobody has sent. The checkers of the
    /// challenges report this cause, since other failures may disappear if the run gets more time.
    Impossible,
    /// The history has no operations.
    NoOperations,
    /// No request of some type was served.
    Unserved,
    /// Some nodes served no final operation.
    UnservedAtEnd,
    /// All operations at a node timed out.
    SilentNode,
    /// The cluster did not serve a repeated request, or a node did not reply to it, although all faults had ended.
    NoReply,
}

impl Cause {
    /// Returns the cause of a result, if code can depend on it.
    pub fn of(result: &CheckResult) -> Option<Self> {
        result.cause
    }

    /// Returns an unknown result that has this cause.
    pub fn unknown(self, explanation: String) -> CheckResult {
        CheckResult::new(Verdict::Unknown, [("error", explanation.as_str().into())])
            .explain(Some(explanation))
            .caused_by(Some(self))
    }

    /// Whether a result has this cause.
    pub fn explains(self, result: &CheckResult) -> bool {
        result.cause == Some(self)
    }
}

impl CheckResult {
    /// Creates a result of these fields. `valid?` is added.
    pub fn new<K: Into<String>>(verdict: Verdict, fields: impl IntoIterator<Item = (K, Value)>) -> Self {
        let mut result: BTreeMap<_, _> =
            fields.into_iter().map(|(key, value)| (key.into(), value)).compact_collect();
        result.insert("valid?".to_owned(), verdict.into());
        Self {
            verdict,
            result,
            explanation: None,
            cause: None,
            evidence: Evidence::default(),
            warnings: Vec::new(),
            assumptions: Vec::new(),
            maelstrom_would: Vec::new(),
            fails_assertion: false,
        }
    }

    /// Creates the result of a checker that can't judge the history: its verdict is unknown.
    pub fn failed(error: impl Into<CheckError>) -> Self {
        let CheckError { text, operation, fails_assertion } = error.into();
        let evidence = operation.map_or_default(|index| Evidence::of([index]));
        Self { fails_assertion, ..Self::new(Verdict::Unknown, [("error", text.as_str().into())]) }
            .explain(Some(text))
            .caused_by(Some(Cause::CheckerFailed))
            .prove(evidence)
    }

    /// Adds a field.
    #[doc(hidden)]
    #[must_use]
    pub fn with_field(mut self, name: &str, value: Value) -> Self {
        self.result.insert(name.to_owned(), value);
        self
    }

    /// Sets the explanation: one sentence without a full stop.
    #[must_use]
    pub fn explain(mut self, explanation: Option<String>) -> Self {
        self.explanation = explanation;
        self
    }

    /// Sets the cause that the explanation describes.
    #[must_use]
    pub(crate) fn caused_by(mut self, cause: Option<Cause>) -> Self {
        self.cause = cause;
        self
    }

    /// Sets the evidence for the explanation.
    #[must_use]
    pub fn prove(mut self, evidence: Evidence) -> Self {
        self.evidence = evidence;
        self
    }

    /// Adds warnings.
    #[must_use]
    pub fn warn(mut self, warnings: impl IntoIterator<Item = Warning>) -> Self {
        self.warnings.extend(warnings);
        self
    }

    /// Adds assumptions.
    #[must_use]
    pub(crate) fn assume(mut self, assumptions: impl IntoIterator<Item = String>) -> Self {
        self.assumptions.extend(assumptions);
        self
    }

    /// Adds divergences from Maelstrom.
    #[must_use]
    pub fn diverge(mut self, divergences: impl IntoIterator<Item = Divergence>) -> Self {
        self.maelstrom_would.extend(divergences);
        self
    }

    /// Removes the divergences, which say how Maelstrom's verdict would differ.
    #[cfg(feature = "edn")]
    pub(crate) fn clear_divergences(&mut self) {
        self.maelstrom_would.clear();
    }

    /// Truncates the explanation, and the texts of its evidence, of errors, warnings and divergences.
    #[cfg(feature = "edn")]
    #[must_use]
    pub(crate) fn truncate_texts(mut self, max_chars: usize) -> Self {
        let error = match self.result.get_mut("error") {
            Some(Value::String(error)) => Some(error),
            _ => None,
        };
        let warnings = self.warnings.iter_mut().map(|warning| &mut warning.text);
        let divergences = self.maelstrom_would.iter_mut().map(|divergence| &mut divergence.text);

        let texts = self.explanation.iter_mut().chain(self.evidence.texts());
        for text in texts.chain(error).chain(warnings).chain(divergences) {
            *text = super::format::truncated(text, max_chars);
        }
        self
    }

    /// The verdict, which is also the result's `valid?`.
    pub fn verdict(&self) -> Verdict {
        self.verdict
    }

    /// The fields of the result, with Maelstrom's names and values. Operations are given by their indices.
    pub fn result(&self) -> &BTreeMap<String, Value> {
        &self.result
    }

    /// The reason for the verdict: one sentence without a full stop. Every verdict but valid has one.
    pub fn explanation(&self) -> Option<&str> {
        self.explanation.as_deref()
    }

    /// The cause that the explanation describes, if any code depends on it.
    pub(crate) fn cause(&self) -> Option<Cause> {
        self.cause
    }

    /// Whether Maelstrom's checker fails an assertion on the history.
    pub(crate) fn fails_assertion(&self) -> bool {
        self.fails_assertion
    }

    /// The evidence for the explanation. Empty if there is no explanation.
    pub fn evidence(&self) -> &Evidence {
        &self.evidence
    }

    /// Likely errors that Maelstrom's checker does not see. They do not change the verdict.
    pub fn warnings(&self) -> &[Warning] {
        &self.warnings
    }

    /// What the history does not say, and the checker had to assume. Each is a sentence without a full stop.
    pub fn assumptions(&self) -> &[String] {
        &self.assumptions
    }

    /// What Maelstrom would answer, where its verdict differs.
    pub fn maelstrom_would(&self) -> &[Divergence] {
        &self.maelstrom_would
    }
}

/// Removes the warnings of one quirk from a result, and returns them.
pub fn take_warnings(result: &mut CheckResult, quirk: Quirk) -> Vec<Warning> {
    result.warnings.extract_if(.., |warning| warning.quirk == quirk).collect()
}

/// The reason why a checker can't judge a history.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct CheckError {
    pub(super) text: String,
    /// The index of the malformed operation, if there is one.
    operation: Option<usize>,
    fails_assertion: bool,
}

impl CheckError {
    /// Creates the error for an operation that the workload does not have, given by its index in the history.
    pub fn malformed(operation: usize, text: impl Into<String>) -> Self {
        Self { text: text.into(), operation: Some(operation), fails_assertion: false }
    }

    /// Marks the error as a failed assertion of Maelstrom's checker. Unlike an exception, that ends Maelstrom's whole analysis.
    pub(super) fn into_assertion(self) -> Self {
        Self { fails_assertion: true, ..self }
    }

    /// Creates the error for an entry whose value does not have the `expected` shape.
    #[cfg(feature = "edn")]
    pub(crate) fn shape(entry: &Operation, expected: &str) -> Self {
        let verb = if entry.kind == crate::history::Kind::Invoke { "is invoked" } else { "completes" };
        let value = super::format::value(&entry.value);

        Self::malformed(entry.index, format!("`{}` {verb} with {value}; expected {expected}", entry.f))
    }

    /// Rephrases this error about a malformed result as the assumption that the operation's outcome is unknown. This is for a
    /// history that is invalid even without that result.
    #[cfg(feature = "edn")]
    pub(crate) fn as_assumption(&self, history: &crate::history::History) -> String {
        let position = self.operation.and_then(|index| history.position(index));
        let place = position.map_or_default(|it| history.at_place(&history.entry(it)));

        format!(
            "an operation whose result is not understood has an unknown outcome, like the one{place}: {}",
            self.text
        )
    }

    /// Creates the error for an entry whose function is not one of the `expected` ones of a workload.
    #[cfg(feature = "edn")]
    pub(super) fn function(entry: &Operation, workload: &str, expected: &str) -> Self {
        let text =
            format!("`{}` is not an operation of the workload {workload}; expected {expected}", entry.f);
        Self::malformed(entry.index, text)
    }
}

impl<T: Into<String>> From<T> for CheckError {
    fn from(text: T) -> Self {
        Self { text: text.into(), operation: None, fails_assertion: false }
    }
}

/// A likely error in a history that Maelstrom's checker does not see.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Warning {
    /// The quirk because of which Maelstrom's checker misses the error.
    pub quirk: Quirk,
    /// Describes the first case.
    pub text: String,
    /// The number of cases.
    pub count: usize,
}

impl Warning {
    /// Creates a warning about `count` cases, of which `text` describes the first.
    pub fn new(quirk: Quirk, text: impl Into<String>, count: usize) -> Self {
        Self { quirk, text: text.into(), count }
    }
}

impl fmt::Display for Warning {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.text)?;
        if self.count > 1 { write!(f, " (the first of {})", self.count) } else { Ok(()) }
    }
}

/// Maelstrom's verdict where it differs.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Divergence {
    /// The quirk that causes it.
    pub quirk: Quirk,
    /// Maelstrom's verdict.
    pub verdict: Verdict,
    /// The reason, in words.
    pub text: String,
}

impl Divergence {
    /// Creates a divergence with Maelstrom's verdict and the reason for it.
    pub fn new(quirk: Quirk, verdict: Verdict, text: impl Into<String>) -> Self {
        Self { quirk, verdict, text: text.into() }
    }
}

impl fmt::Display for Divergence {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "Maelstrom would {}", Difference::from(self))
    }
}

impl From<&Divergence> for Difference {
    fn from(Divergence { quirk, verdict, text }: &Divergence) -> Self {
        Self { quirk: *quirk, text: format!("say {verdict}: {text}") }
    }
}

#[cfg(test)]
mod tests {
    use super::Verdict::{self, *};

    #[test]
    fn invalid_beats_unknown_beats_valid() {
        assert_eq!(Verdict::all([]), Valid);
        assert_eq!(Verdict::all([Valid, Unknown, Valid]), Unknown);
        assert_eq!(Verdict::all([Unknown, Invalid, Valid]), Invalid);
        assert_eq!(serde_json::to_string(&[Valid, Unknown, Invalid]).unwrap(), r#"[true,"unknown",false]"#);
    }
}
