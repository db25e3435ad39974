//! Rewrites a history that has a shape in the terms that checkers know.

use std::collections::BTreeMap;

use super::table::{Function, Shape, Success};
use crate::{
    Value,
    history::{History, Kind, Operation, Process},
};

impl Shape {
    /// Gives each function its usual name, and each completion without a result the value of its invocation. Returns the
    /// assumptions that this makes.
    pub(super) fn translate(self, history: &mut History) -> Vec<String> {
        let mut renamed = BTreeMap::new();

        for position in 0..history.len() {
            let Some(completed) = history.other_half(position).filter(|other| *other > position) else {
                continue;
            };
            if let [invocation, .., completion] = &mut history.outline_mut()[position..=completed] {
                self.complete(position, invocation, completion);
            }
        }

        let is_client = |entry: &&mut Operation| entry.process != Process::Nemesis;
        for entry in history.outline_mut().iter_mut().filter(is_client) {
            let Some(function) = self.function(&entry.f).filter(|it| it.synonyms.contains(&&*entry.f)) else {
                continue;
            };

            renamed.entry(entry.f.clone()).or_insert(function);
            self.rename(entry, function);
        }

        renamed.into_iter().map(|(f, function)| meaning(&f, function)).collect()
    }

    /// Gives a completion the value of its invocation, unless it has a result. In its place programs write nil, or an error.
    fn complete(self, invoked: usize, invocation: &Operation, completion: &mut Operation) {
        let Some(function) = self.function(&invocation.f) else { return };
        let is_unfit =
            || self.problem_of_result(function, invoked, &invocation.value, &completion.value).is_some();

        let has_no_result = match function.success {
            Success::Repeats if completion.value.is_null() => true,
            Success::Unread => self.has_keys,
            Success::Repeats | Success::Returns(_) => completion.kind != Kind::Ok && is_unfit(),
        };
        if has_no_result {
            completion.value = invocation.value.clone();
        }
    }

    fn rename(self, entry: &mut Operation, function: &Function) {
        entry.f = function.name.into();
        let Some(translate) = function.translate else { return };

        match &mut entry.value {
            Value::List(pair) if self.has_keys && pair.len() == 2 => pair[1] = translate(&pair[1]),
            value => *value = translate(value),
        }
    }
}

fn meaning(f: &str, function: &Function) -> String {
    let name = function.name;

    match function.translate {
        Some(translate) => {
            let [five, nil] = [5.into(), Value::Null].map(|value| translate(&value));
            format!("`{f} 5` means `{name} {five}`, and `{f} nil` means `{name} {nil}`")
        }
        None => format!("`{f}` means `{name}`"),
    }
}
