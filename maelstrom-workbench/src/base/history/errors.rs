//! Counts the errors with which the operations of a history have ended.

use std::{cmp::Reverse, collections::BTreeMap, fmt};

use maelstrom::ErrorCode;
use maelstrom_check::__private::{CompactSort, abridged, sent_requests};
use serde::{Deserialize, Serialize};

use crate::{
    Value,
    base::history::{History, Kind, Operation},
};

/// The name in histories of the error of an operation without a reply in time.
pub(crate) const NO_REPLY: &str = "net-timeout";
/// The name in histories of the error of an operation with a malformed reply.
pub(crate) const MALFORMED_REPLY: &str = "malformed-reply";
/// The name under which operations without a completion are counted beside the errors.
const STILL_OPEN: &str = "still-open";

/// The maximum number of different errors that are listed for a function.
const MAX_LISTED: usize = 3;
/// The maximum length of an error's text, in characters.
const MAX_TEXT: usize = 200;

/// Whether an error of this name may be due to a fault, so that a call retries after it.
pub(crate) fn is_transient(name: &str) -> bool {
    [NO_REPLY, ErrorCode::Timeout.name(), ErrorCode::TemporarilyUnavailable.name()].contains(&name)
}

/// The errors of one type of request.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct OperationErrors {
    /// The type, such as `broadcast`.
    pub f: String,
    /// The number of requests, with and without errors.
    pub operations: usize,
    /// The errors, the most frequent one first. The requests that were still open when the history ended come last, under the name
    /// `still-open`.
    pub errors: Vec<ErrorCount>,
}

/// An error, and how often it occurred.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ErrorCount {
    /// How often it occurred.
    pub count: usize,
    /// The error. Those whose texts differ in numbers only are counted together, with `…` in place of the numbers. So are all with
    /// one code, under their most frequent text.
    pub error: OperationError,
}

/// Why an operation did not succeed.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct OperationError {
    /// The error's name in the history, such as `malformed-request`, `net-timeout` or `malformed-reply`.
    pub name: String,
    /// The code of an error reply, if the history tells it.
    pub code: Option<i64>,
    /// The text of the error reply, after the `detail` of a typed error; or what is wrong with the reply.
    pub text: String,
}

impl OperationErrors {
    /// Counts the errors of a history, for each type of request that has had one.
    ///
    /// ```
    /// use maelstrom_workbench::{OperationErrors, history::History};
    ///
    /// let history = r#"{"process": 0, "type": "invoke", "f": "broadcast", "value": 7, "index": 0, "time": 0}
    /// {"process": 0, "type": "fail", "f": "broadcast", "value": 7, "index": 1, "time": 9,
    ///  "error": ["malformed-request", "the field `value` is missing"]}"#;
    /// let history = History::read(history.replace(",\n", ",").as_bytes())?;
    /// assert_eq!(
    ///     OperationErrors::of(&history)[0].to_string(),
    ///     "1 of 1 `broadcast` did not succeed: 1 × error 12 (malformed-request): the field `value` is missing",
    /// );
    /// # Ok::<(), Box<dyn std::error::Error>>(())
    /// ```
    pub fn of(history: &History) -> Vec<Self> {
        let mut functions: BTreeMap<&str, (usize, BTreeMap<OperationError, ErrorCount>)> = BTreeMap::new();
        let entries = history.outline().client_operations().map(|(_, entry)| entry);
        let completions = entries.filter(|entry| entry.kind != Kind::Invoke);
        let requests = completions.flat_map(|end| sent_requests(end).map(move |request| (end, request)));

        for (operation, request) in requests {
            let (operations, errors) = functions.entry(request.name).or_default();
            *operations += 1;
            if request.kind == Kind::Ok {
                continue;
            }
            let error = OperationError::of(operation);
            let alike = OperationError { text: without_numbers(&error.text), ..error.clone() };
            let known =
                errors.entry(alike.clone()).or_insert_with(|| ErrorCount { count: 0, error: error.clone() });
            known.count += 1;
            if known.error != error {
                known.error = alike;
            }
        }

        let mut open: BTreeMap<&str, usize> = BTreeMap::new();
        for (invocation, _) in history.outline().invocations().filter(|(_, end)| end.is_none()) {
            *open.entry(&invocation.f).or_default() += 1;
        }

        let with_errors = functions.into_iter().filter(|(_, (_, errors))| !errors.is_empty());
        with_errors
            .map(|(f, (ended, errors))| {
                let count = open.get(f).copied().unwrap_or_default();
                let error = OperationError { name: STILL_OPEN.to_owned(), code: None, text: String::new() };

                let mut errors = one_for_each_code(errors.into_values().collect());
                errors.extend((count > 0).then_some(ErrorCount { count, error }));
                Self { f: f.to_owned(), operations: ended + count, errors }
            })
            .collect()
    }
}

impl OperationError {
    /// Returns the error of a completion. In histories it is a name, or a list that begins with a name and a text.
    /// The other fields of the reply can follow.
    pub(crate) fn of(completion: &Operation) -> Self {
        let plain = |value: &Value| match value {
            Value::Null => String::new(),
            Value::String(text) => abridged(text, MAX_TEXT).into_owned(),
            other => abridged(&other.to_string(), MAX_TEXT).into_owned(),
        };
        let part = |k: usize| match &completion.error {
            Some(Value::List(parts)) => parts.get(k).map_or_default(plain),
            Some(name) if k == 0 => plain(name),
            _ => String::new(),
        };
        let (name, text) = (part(0), part(1));

        let fields = completion.error.as_ref().and_then(|error| error.as_list()?.get(2));
        let field = |field| fields.filter(|_| name != MALFORMED_REPLY)?.get(field);
        let text = match field("detail").map(plain) {
            Some(detail) if text.is_empty() || text == detail => detail,
            Some(detail) => format!("{detail}: {text}"),
            None => text,
        };
        Self { code: code_of(&name).or_else(|| field("code")?.as_i64()), name, text }
    }
}

/// Formats a summary with the most frequent errors: `28 of 28 … did not succeed: 28 × …`.
impl fmt::Display for OperationErrors {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let all: usize = self.errors.iter().map(|error| error.count).sum();
        write!(f, "{all} of {} `{}` did not succeed: ", self.operations, self.f)?;
        for (k, error) in self.errors.iter().take(MAX_LISTED).enumerate() {
            write!(f, "{}{error}", if k == 0 { "" } else { "; " })?;
        }
        let further: usize = self.errors.iter().skip(MAX_LISTED).map(|error| error.count).sum();
        if further > 0 { write!(f, "; {further} × other errors") } else { Ok(()) }
    }
}

impl fmt::Display for ErrorCount {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} × {}", self.count, self.error)
    }
}

impl fmt::Display for OperationError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match (&*self.name, self.code) {
            (NO_REPLY, _) => f.write_str("no reply in time")?,
            (STILL_OPEN, None) => f.write_str("still open at the end")?,
            (MALFORMED_REPLY, _) => f.write_str("malformed reply")?,
            (name, Some(code)) if code_of(name).is_none() => write!(f, "error {code}")?,
            (name, Some(code)) => write!(f, "error {code} ({name})")?,
            ("", None) => f.write_str("no reason given")?,
            (name, None) => write!(f, "error `{name}`")?,
        }
        if self.text.is_empty() { Ok(()) } else { write!(f, ": {}", self.text) }
    }
}

/// Joins the errors that have the same code, and puts the most frequent one first.
fn one_for_each_code(mut errors: Vec<ErrorCount>) -> Vec<ErrorCount> {
    // Within a code, an error with a text says more.
    errors.compact_sort_by_key(|it| (it.error.code, it.error.text.is_empty(), Reverse(it.count)));

    let join = |alike: &[ErrorCount]| {
        let mut error = alike[0].error.clone();
        if alike.len() > 1 {
            error.text.insert_str(0, "for example, ");
        }
        ErrorCount { count: alike.iter().map(|it| it.count).sum(), error }
    };
    let has_same_code =
        |one: &ErrorCount, other: &ErrorCount| one.error.code.is_some() && one.error.code == other.error.code;

    let mut joined: Vec<_> = errors.chunk_by(has_same_code).map(join).collect();
    joined.compact_sort_by_key(|it| (Reverse(it.count), it.error.name.clone()));
    joined
}

fn code_of(name: &str) -> Option<i64> {
    // Maelstrom's codes are below 100; those without a name are `unknown`.
    let mut codes = (0..100).map(ErrorCode::from);
    codes.find(|code| !matches!(code, ErrorCode::Other(_)) && code.name() == name).map(ErrorCode::number)
}

/// Replaces every number by `…`, so that the text is the same for any node, key and time.
pub(crate) fn without_numbers(text: &str) -> String {
    let mut out = String::with_capacity(text.len());
    for c in text.chars() {
        if !c.is_ascii_digit() {
            out.push(c);
        } else if !out.ends_with('…') {
            out.push('…');
        }
    }
    out
}

#[cfg(test)]
mod tests {
    use expect_test::expect;

    use super::*;
    use crate::base::history::Process;

    fn errors(outcomes: &[(&'static str, Kind, &str)]) -> String {
        let mut history = History::new();
        for (f, kind, error) in outcomes {
            for kind in [Kind::Invoke, *kind] {
                let mut operation =
                    Operation::new(history.len(), 0, Process::Client(0), kind, *f, Value::Null);
                operation.error = (kind != Kind::Invoke && !error.is_empty()).then(|| error.parse().unwrap());
                history.push(operation).unwrap();
            }
        }
        let errors = OperationErrors::of(&history);
        let json = serde_json::to_string(&errors).unwrap();
        assert_eq!(serde_json::from_str::<Vec<OperationErrors>>(&json).unwrap(), errors);
        errors.iter().map(ToString::to_string).collect::<Vec<_>>().join("\n")
    }

    #[test]
    fn errors_are_counted_by_function_and_reason() {
        let written = errors(&[
            ("read", Kind::Ok, ""),
            (
                "read",
                Kind::Info,
                r#"["malformed-reply", "it lacks the member `messages`", {"type": "read_ok"}]"#,
            ),
            ("read", Kind::Fail, r#""net-timeout""#),
            ("read", Kind::Fail, r#""net-timeout""#),
            ("write", Kind::Ok, ""),
            ("cas", Kind::Fail, r#"["precondition-failed", "current value 2 is not 13"]"#),
            ("cas", Kind::Fail, r#"["precondition-failed", "current value 4 is not 3"]"#),
            ("cas", Kind::Fail, r#"["precondition-failed", "the key is locked"]"#),
            ("cas", Kind::Info, r#"["unknown", null]"#),
            ("cas", Kind::Info, ""),
        ]);
        expect![[r#"
            5 of 5 `cas` did not succeed: 3 × error 22 (precondition-failed): for example, current value … is not …; 1 × no reason given; 1 × error `unknown`
            3 of 4 `read` did not succeed: 2 × no reply in time; 1 × malformed reply: it lacks the member `messages`"#]]
        .assert_eq(&written);
    }

    #[test]
    fn one_code_is_one_error_whatever_its_texts() {
        let written = errors(&[
            ("send", Kind::Fail, r#"["precondition-failed", "[1] is not []"]"#),
            ("send", Kind::Fail, r#"["precondition-failed", "[1 2] is not [1]"]"#),
            ("send", Kind::Fail, r#"["precondition-failed", "[1 2] is not [1]"]"#),
            ("send", Kind::Fail, r#"["precondition-failed", "[1 2 3] is not [1 2]"]"#),
            ("send", Kind::Fail, r#"["precondition-failed", null]"#),
            ("send", Kind::Info, r#"["unknown", "frozen", {"code": 1001}]"#),
            ("send", Kind::Info, r#"["unknown", "frozen", {"code": 1002}]"#),
            ("send", Kind::Info, r#"["unknown", "frozen", {"code": 1003}]"#),
        ]);
        expect!["8 of 8 `send` did not succeed: 5 × error 22 (precondition-failed): for example, [1 2] is not [1]; 1 × error 1001: frozen; 1 × error 1002: frozen; 1 × other errors"]
            .assert_eq(&written);
    }

    #[test]
    fn open_operations_count_beside_errors() {
        let mut history = History::new();
        let entries = [
            (0, Kind::Invoke, "cas"),
            (0, Kind::Fail, "cas"),
            (0, Kind::Invoke, "cas"),
            (1, Kind::Invoke, "read"),
        ];
        for (process, kind, f) in entries {
            history
                .push(Operation::new(history.len(), 0, Process::Client(process), kind, f, Value::Null))
                .unwrap();
        }

        let errors: Vec<String> = OperationErrors::of(&history).iter().map(ToString::to_string).collect();
        assert_eq!(errors, ["2 of 2 `cas` did not succeed: 1 × no reason given; 1 × still open at the end"]);
    }

    #[test]
    fn a_history_without_errors_has_none() {
        assert_eq!(errors(&[("read", Kind::Ok, "")]), "");
    }
}
