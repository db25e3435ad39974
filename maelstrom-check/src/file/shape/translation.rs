//! Translates a history that matches a shape into the operations that the checkers know.

use std::collections::BTreeMap;

use super::{
    form::pair,
    table::{Function, Object, Shape, Success},
};
use crate::{
    Value,
    checker::Options,
    history::{History, Kind, Operation, Process},
};

impl Shape {
    /// Gives each function its usual name, and each completion without a result the value of its invocation. Returns the
    /// assumptions that this makes.
    pub(super) fn translate(self, history: &mut History, options: &Options) -> Vec<String> {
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

        let of_nil = if self.object == Object::Counter && !options.compat {
            self.make_integers(history)
        } else {
            None
        };
        renamed.into_iter().map(|(f, function)| meaning(&f, function)).chain(of_nil).collect()
    }

    /// Makes the amounts of a counter integers. Returns the assumption that this makes, if any.
    fn make_integers(self, history: &mut History) -> Option<String> {
        let mut has_nil = false;

        for entry in history.outline_mut().iter_mut().filter(|entry| entry.process != Process::Nemesis) {
            let value = self.without_key_mut(&mut entry.value);

            if let Some(amount) = value.as_amount() {
                *value = amount.into();
            } else if value.is_null() && entry.kind == Kind::Ok {
                *value = 0.into();
                has_nil = true;
            }
        }
        has_nil.then(|| "a counter that is read as nil does not exist yet, and is 0".to_owned())
    }

    fn without_key_mut(self, value: &mut Value) -> &mut Value {
        let has_key = self.has_keys && pair(value).is_some();

        match (has_key, value) {
            (true, Value::List(pair)) => &mut pair[1],
            (_, value) => value,
        }
    }

    /// Copies the value of an invocation to its completion, unless that has a result. Programs record nil or an error there
    /// instead.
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

        let value = self.without_key_mut(&mut entry.value);
        *value = translate(value);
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
