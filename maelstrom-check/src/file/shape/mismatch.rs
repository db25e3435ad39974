//! Finds the operations of a history that do not match a shape.

use super::{
    form::{Form, pair},
    table::{Function, Object, Shape, Success},
};
use crate::{
    Value,
    checker::format,
    history::{History, Kind, Operation},
};

/// An entry that does not match a shape, and the reason.
#[derive(Clone, Copy)]
pub(super) struct Mismatch {
    pub(super) position: usize,
    pub(super) problem: Problem,
}

#[derive(Clone, Copy)]
pub(super) enum Problem {
    Function,
    /// The value lacks this form.
    Value(Form),
    /// The completion has other arguments, or another key, than the invocation at this position.
    Differs(usize),
}

impl Shape {
    /// Returns the entries that don't fit, at most one of each operation.
    pub(super) fn mismatches(self, history: &History) -> impl Iterator<Item = Mismatch> {
        invocations(history).filter_map(move |(position, _)| self.mismatch(history, position))
    }

    /// Returns what does not fit in the operation that is invoked at this position.
    ///
    /// Only a success has a result. The value of any other completion is [replaced](Self::translate) if it does not fit.
    pub(super) fn mismatch(self, history: &History, invoked: usize) -> Option<Mismatch> {
        let entries = history.outline().operations();
        let invocation = &entries[invoked];
        let completed = history.other_half(invoked).filter(|completed| entries[*completed].kind == Kind::Ok);

        let Some(function) = self.function(&invocation.f) else {
            return Some(Mismatch { position: invoked, problem: Problem::Function });
        };

        // Programs that write the history afterwards put the result of a read into both entries.
        let has_its_result = || {
            function.name == "read"
                && self.object != Object::Bank
                && completed.is_some_and(|completed| history.entry(completed).value == invocation.value)
        };
        if !self.has_form(&invocation.value, function.arguments) && !has_its_result() {
            return Some(Mismatch { position: invoked, problem: Problem::Value(function.arguments) });
        }

        // The outline lacks long lists, which are worth unpacking only if null does not fit in their place, or if a
        // list does not.
        let completed = completed?;
        let problem = |result: &Value| self.problem_of_result(function, invoked, &invocation.value, result);
        if self.object != Object::Counter {
            problem(&entries[completed].value)?;
        }
        problem(&history.entry(completed).value).map(|problem| Mismatch { position: completed, problem })
    }

    /// Returns what is wrong with the value of a completion, given the position and the value of its invocation.
    pub(super) fn problem_of_result(
        self,
        function: &Function,
        invoked: usize,
        arguments: &Value,
        result: &Value,
    ) -> Option<Problem> {
        let key = |value| pair(value).map(|(key, _)| key).filter(|_| self.has_keys);

        match function.success {
            Success::Unread => None,
            Success::Repeats => {
                (!result.is_null() && result != arguments).then_some(Problem::Differs(invoked))
            }
            Success::Returns(form) if !self.has_form(result, form) => Some(Problem::Value(form)),
            Success::Returns(_) => (key(result) != key(arguments)).then_some(Problem::Differs(invoked)),
        }
    }

    /// Returns a value without its key. `None` if it lacks one.
    pub(super) fn without_key(self, value: &Value) -> Option<&Value> {
        if self.has_keys { pair(value).map(|(_, value)| value) } else { Some(value) }
    }

    /// Describes a mismatch, and what was expected instead. `place` formats the location of an entry in the file.
    pub(super) fn describe(
        self,
        mismatch: Mismatch,
        workload: &str,
        history: &History,
        place: impl Fn(usize) -> String,
    ) -> String {
        let entry = history.entry(mismatch.position);
        let (f, value) = (format::truncated(&entry.f, 60), format::value(&entry.value));
        let verb = if entry.kind == Kind::Invoke { "is invoked" } else { "completes" };

        match mismatch.problem {
            Problem::Function => {
                let own = self.functions.iter().filter(|function| function.translate.is_none());
                let names: Vec<_> = own.map(|function| function.name).collect();
                let names = format::list(&names, "or");
                format!("`{f}` is not an operation of the workload {workload}; expected {names}")
            }
            Problem::Value(Form { text, note, .. }) => {
                let form = if self.has_keys { format!("[key {text}]") } else { text.to_owned() };
                format!("`{f}` {verb} with {value}; expected `{form}` for {}{note}", self.title(workload))
            }
            Problem::Differs(invoked) => {
                let arguments = format::value(&history.entry(invoked).value);
                let rule = match self.function(&entry.f).map(|function| function.success) {
                    Some(Success::Repeats) => "the same value, or nil,",
                    _ => "the same key",
                };
                format!(
                    "`{f}` completes with {value}, but was invoked with {arguments} at {}; expected {rule} for {}",
                    place(invoked),
                    self.title(workload)
                )
            }
        }
    }

    /// Names the workload and this variant of it: `the workload g-set with keys`.
    fn title(self, workload: &str) -> String {
        let variant = match (self.object, self.has_keys) {
            (Object::Lock, false) => " with one lock",
            (Object::Lock, true) => " with a lock for each key",
            (Object::Register, false) => " without keys",
            (_, true) => " with keys",
            (_, false) => "",
        };
        format!("the workload {workload}{variant}")
    }

    fn has_form(self, value: &Value, form: Form) -> bool {
        self.without_key(value).is_some_and(form.fits)
    }
}

/// Returns the invocations of clients with their positions.
pub(super) fn invocations(history: &History) -> impl Iterator<Item = (usize, &Operation)> {
    history.outline().client_operations().filter(|(_, entry)| entry.kind == Kind::Invoke)
}
