//! The verdict on a file: validates it for its workload, checks it, and explains the result in the file's terms.

use super::{HistoryFile, initial_value, layout::Syntax, single_object, times};
use crate::{
    UnknownName, Value,
    checker::{
        Cause, CheckError, CheckResult, Options, Setup, SingleObject, Verdict, check_bank_with,
        check_recorded_registers, format,
    },
    checker_of,
    history::{History, Kind, Operation},
    registry::{LOCK, Workload},
    rule::{judge_history, judge_recorded},
};

/// The length of an explanation or a warning, which may quote a name of any length.
const MAX_CHARS: usize = 4000;

const BANK: &str = "bank";
const LIN_KV: &str = "lin-kv";

impl HistoryFile {
    /// Checks the history with the checker of this workload, as the command `check` does.
    ///
    /// Unlike [`check`](crate::check), it calls a history valid only if something in it succeeded, and `lin-kv` also takes a single register
    /// without keys, or a lock. If an entry does not fit the workload, the verdict is unknown, and the explanation names its
    /// line. Explanations name each operation by its place in the file, never by its time.
    ///
    /// # Errors
    /// If no checker has this name.
    pub fn check(mut self, workload: &str, options: &Options) -> Result<CheckResult, UnknownName> {
        drop(checker_of(workload)?);
        self.name_entries_by_places();

        let object = match self.validate(workload, options) {
            Ok(object) => object,
            Err(error) => return Ok(self.finish(CheckResult::failed(error))),
        };

        let result = judge(&mut self.history, workload, object, &self.setup, options)?;
        let result = self.finish(result);

        // Maelstrom does not look at times.
        let is_decided = result.verdict() != Verdict::Unknown && !options.compat;
        let Some(position) = self.out_of_order.filter(|_| is_decided) else { return Ok(result) };

        let (index, place) =
            (self.history.outline().operations()[position].index, self.place_in_file(position));
        let by_time =
            judge(&mut times::sorted(self.history), workload, object, &self.setup, options)?.verdict();
        if by_time == result.verdict() {
            return Ok(result);
        }

        let text = format!(
            "{place}: the time goes back, and that matters: the history is {} in the order of its entries, but {by_time} in \
             the order of their times; sort the entries by time, or remove the times",
            result.verdict(),
        );
        Ok(CheckResult::failed(CheckError::malformed(index, text)))
    }

    /// Fails if an entry contradicts others. Gives a single register its key, and returns the object if there is only one.
    fn validate(&mut self, name: &str, options: &Options) -> Result<Option<SingleObject>, CheckError> {
        if let Some(workload) = Workload::find_recorded(name) {
            self.check_arguments(workload, options)?;
            self.check_reads(workload, options)?;
        }
        if name != LIN_KV {
            return Ok(None);
        }

        let object = SingleObject::of(&self.history, |position| self.place(position))?;
        if object == Some(SingleObject::Lock) && self.setup.initial_value.is_some() {
            return Err(
                "the history is of a lock, which is free at first; `--initial-value` is for registers".into(),
            );
        }
        if object == Some(SingleObject::Register) {
            SingleObject::Register.add_key(&mut self.history);
        }
        Ok(object)
    }

    /// Fails if a completion has other arguments than its invocation. One that has none gets them.
    fn check_arguments(&mut self, workload: &Workload, options: &Options) -> Result<(), CheckError> {
        for completed in 0..self.history.len() {
            let Some(invoked) = self.history.other_half(completed).filter(|other| *other < completed) else {
                continue;
            };
            let [invocation, .., completion] = &mut self.history.outline_mut()[invoked..=completed] else {
                continue;
            };

            let is_repeated = workload.repeats_arguments(&invocation.f);
            if is_repeated && completion.value.is_null() {
                completion.value = invocation.value.clone();
            }

            let differs = is_repeated && completion.value != invocation.value
                || workload.name() == LIN_KV && reads_other_key(invocation, completion);
            if differs && completion.kind == Kind::Ok && !options.compat {
                let [now, before] = [&completion.value, &invocation.value].map(format::value);
                let (index, f) = (completion.index, completion.f.clone());

                let text = format!(
                    "`{f}` completes with {now}, but was invoked with {before} at {}",
                    self.place(invoked)
                );
                return Err(CheckError::malformed(index, text));
            }
        }
        Ok(())
    }

    /// Fails if a read of a whole set or counter has an argument, such as a key. Some programs write a placeholder there, or the result.
    fn check_reads(&self, workload: &Workload, options: &Options) -> Result<(), CheckError> {
        for (position, invocation) in self.history.outline().client_operations() {
            let is_blank =
                invocation.value.is_null() || invocation.value.as_list().is_some_and(<[_]>::is_empty);
            if invocation.kind != Kind::Invoke
                || !workload.reads_all(&invocation.f)
                || is_blank
                || options.compat
            {
                continue;
            }

            let completion = self.history.other_half(position).map(|other| self.history.entry(other));
            if completion.is_some_and(|it| it.kind == Kind::Ok && it.value != invocation.value) {
                let expected = format!(
                    "nil, as {} has one object; for a test with independent keys, check the entries of each key as a file",
                    workload.name()
                );
                return Err(CheckError::shape(invocation, &expected));
            }
        }
        Ok(())
    }

    /// Puts the texts of a result into the terms of the file.
    fn finish(&self, result: CheckResult) -> CheckResult {
        let result = result.truncate_texts(MAX_CHARS);

        let Some(explanation) = result.explanation() else { return result };
        let entry = result.evidence().operations.first().and_then(|index| self.history.position(*index));

        let last = self.history.last();
        let names_last = last.is_some_and(|last| result.evidence().operations.contains(&last.index));

        let explanation = match entry.filter(|_| result.result().contains_key("error")) {
            Some(position) => format!("{}: {explanation}", self.place_in_file(position)),
            None if self.syntax == Syntax::Text && result.cause() == Some(Cause::NoFinalRead) => {
                format!("{explanation}; a log does not say which reads are final, so check the history.edn")
            }
            None if self.may_be_cut_off && names_last => {
                format!("{explanation}; but the last line has no line break, so its number may be cut off")
            }
            None => return result,
        };
        result.explain(Some(explanation))
    }

    /// `history.edn: line 7`.
    fn place_in_file(&self, position: usize) -> String {
        let place = self.place(position);
        self.path.as_ref().map_or_else(|| place.clone(), |path| format!("{}: {place}", path.display()))
    }
}

fn judge(
    history: &mut History,
    name: &str,
    object: Option<SingleObject>,
    setup: &Setup,
    options: &Options,
) -> Result<CheckResult, UnknownName> {
    let own = match name {
        LIN_KV if object == Some(SingleObject::Lock) => return Ok(judge_lock(history, options)),
        LIN_KV => check_registers(history, object, setup, options),
        BANK => check_bank_with(setup, history),
        _ => return judge_history(name, history, options),
    };

    let workload = Workload::find_recorded(name).expect("the registry has both");
    Ok(judge_recorded(workload, own, history, options))
}

/// Checks registers with keys, or a single one that has been given its key.
fn check_registers(
    history: &History,
    object: Option<SingleObject>,
    setup: &Setup,
    options: &Options,
) -> CheckResult {
    if let Some(initial) = &setup.initial_value {
        return check_recorded_registers(object, initial, history, options);
    }

    let result = check_recorded_registers(object, &Value::Null, history, options);
    let assumption = initial_value::assumption(history, &result);
    result.assume(assumption)
}

fn judge_lock(history: &mut History, options: &Options) -> CheckResult {
    // Only the search needs a key. Whether there was enough to check is asked of `acquire` and `release`.
    SingleObject::Lock.add_key(history);
    let own = check_recorded_registers(Some(SingleObject::Lock), &Value::Null, history, options);
    single_object::restore_lock(history);

    judge_recorded(&LOCK, own, history, options)
}

/// Whether a read that is invoked with `[key nil]` returns the value of another key.
fn reads_other_key(invocation: &Operation, completion: &Operation) -> bool {
    match (invocation.value.as_list(), completion.value.as_list()) {
        (Some([asked, _]), Some([read, _])) => invocation.f == "read" && asked != read,
        _ => false,
    }
}
