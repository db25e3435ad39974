//! The verdict on a file: validates it for its workload, checks it, and explains the result in the file's terms.

use super::{
    HistoryFile,
    independent::check_each_key,
    initial_value,
    layout::Syntax,
    shape::{Object, Reading, Shape, pair},
    single_object, times,
};
use crate::{
    UnknownName, Value,
    checker::{
        Cause, CheckError, CheckResult, Keywords, Options, Setup, SingleObject, Verdict, check_bank_with,
        check_queue_with, check_recorded_registers,
    },
    checker_of,
    history::History,
    registry::{LOCK, Workload},
    rule::judge_recorded,
};

/// The maximum length of an explanation or a warning, which may quote a name of any length.
const MAX_CHARS: usize = 4000;

/// The assumption that is reported for an invalid history of a lock. A correct lock of another kind would look wrong too.
const OF_LOCKS: &str =
    "a lock has one holder, who can't acquire it again; semaphores and reentrant locks are not checked";

const OF_READS: &str = "a read returns the register's value, whatever it is invoked with; reads that look up a value, as in \
                        a dirty-read test, are not checked";

impl HistoryFile {
    /// Checks the history with the checker of this workload, as the command `check` does.
    ///
    /// Unlike [`check`](crate::check), it calls a history valid only if something in it succeeded. `lin-kv` also takes a single
    /// register without keys, or locks, and workloads with one object also take one for each key. If an entry does not fit the
    /// workload, the verdict is unknown, and the explanation names its line and the value that it should have. Explanations
    /// name each operation by its place in the file, never by its time.
    ///
    /// # Explanations
    ///
    /// An operation is called `line 7` if no other entry begins on its line. Otherwise it is called `index 6` if all
    /// entries of clients have an index, or else `entry 7`, which counts from 1 and includes the nemesis. The result
    /// itself always uses indices.
    ///
    /// Explanations are shortened to 4,000 characters. For transactions they show the shortest forbidden cycle that is
    /// found. That cycle can be of a kind that the result omits because a listed anomaly implies it.
    ///
    /// # Operations that do not fit the workload
    ///
    /// If only a few results have another shape than the workload's, the other operations can still make the history
    /// invalid. Otherwise the verdict is unknown. It is also unknown in these cases:
    ///
    /// - Only some entries have keys, or the keys are in a field of their own.
    /// - A write completes with another value, or a read with another key.
    /// - All reads return collections where single values are written, or the reverse.
    /// - A dequeue returns another type than all elements have, such as a keyword among strings.
    /// - The registers of transactions seem to start with a value, or transactions read values but never write.
    ///
    /// # Unfinished operations
    ///
    /// An operation without a completion is indeterminate, and causes a warning. It makes the verdict unknown in two
    /// cases:
    ///
    /// - No other operation of its kind succeeded or, in `lin-kv`, was refused.
    /// - It belongs to a set, a counter or a log, and no final or later read succeeded.
    ///
    /// # Banks
    ///
    /// A read is invalid only if it is wrong under every setup that agrees with [`with_setup`](Self::with_setup). The
    /// result counts wrong reads under Jepsen's names:
    ///
    /// | Finding | Verdict if the setup does not decide it |
    /// | --- | --- |
    /// | `wrong-total` | invalid if two reads differ; unknown if there is only one read |
    /// | `negative-value` | unknown |
    /// | `unexpected-key` | unknown if no transfer names the account and another read lacks it |
    /// | `nil-balance` | invalid |
    ///
    /// If no total is given, it comes from a read that ended before the first transfer began.
    ///
    /// # Queues
    ///
    /// A queue starts empty, and a value may be enqueued several times. Elements are `unexpected` or `lost`, which is
    /// invalid, or `duplicated`, which is valid. The checker differs from Jepsen's `total-queue` in two ways:
    ///
    /// - An element is also unexpected if its enqueue failed, or began only after the element came out.
    /// - An element is lost only if it was acknowledged before a successful drain began, and indeterminate dequeues or
    ///   drains can't account for it. Other missing elements make the verdict unknown.
    ///
    /// # Errors
    /// If no checker has this name.
    pub fn check(mut self, workload: &str, options: &Options) -> Result<CheckResult, UnknownName> {
        let checker = checker_of(workload)?;
        self.name_entries_by_places();

        let reading = match Workload::find_recorded(workload).map(|it| self.prepare(it, options)).transpose()
        {
            Ok(reading) => reading,
            Err(error) => return Ok(self.finish(CheckResult::failed(error))),
        };

        // Maelstrom's workloads start with nothing.
        let is_start_known = options.compat || self.run.workload.is_some();
        let setup = self.setup.clone();
        let keywords = std::mem::take(&mut self.keywords);
        let judge = |history: &mut History| match &reading {
            Some(reading) => judge(history, reading, &setup, &keywords, is_start_known),
            // The common checkers look at no values.
            None => checker(history, options),
        };

        let result = judge(&mut self.history);
        let mut result = self.finish(result);
        if self.may_lack_parts(workload) {
            result.clear_divergences();
        }

        // Maelstrom does not look at times.
        let is_decided = result.verdict() != Verdict::Unknown && !options.compat;
        let Some(position) = self.out_of_order.filter(|_| is_decided) else { return Ok(result) };

        let (index, place) =
            (self.history.outline().operations()[position].index, self.place_in_file(position));
        let by_time = judge(&mut times::sorted(self.history)).verdict();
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

    /// Translates the history into the form that the workload's checker expects. Fails if it matches no shape of that workload.
    fn prepare(&mut self, workload: &'static Workload, options: &Options) -> Result<Reading, CheckError> {
        let reading = self.understand(workload, options)?;
        let Shape { object, has_keys, .. } = reading.shape;

        if object == Object::Lock && self.setup.initial_value.is_some() {
            return Err(
                "the history is of a lock, which is free at first; `--initial-value` is for registers".into(),
            );
        }

        self.check_free_memory(reading.shape)?;
        if object == Object::Register && !has_keys {
            SingleObject::Register.add_key(&mut self.history);
        }
        Ok(reading)
    }

    /// Truncates the texts of a result, and adds the location of a malformed entry or a hint about the file to its explanation.
    fn finish(&self, result: CheckResult) -> CheckResult {
        let result = result.truncate_texts(MAX_CHARS);

        let Some(explanation) = result.explanation() else { return result };
        let entry = result.evidence().operations.first().and_then(|index| self.history.position(*index));

        let last = self.history.last();
        let names_last = last.is_some_and(|last| result.evidence().operations.contains(&last.index));

        let explanation = match entry.filter(|_| result.cause() == Some(Cause::CheckerFailed)) {
            Some(position) => format!("{}: {explanation}", self.place_in_file(position)),
            None if self.syntax == Syntax::Text && result.cause() == Some(Cause::NoFinalRead) => {
                format!("{explanation}; a log does not say which reads are final, so check the history.edn")
            }
            None if result.cause() == Some(Cause::NoFinalRead) && !self.has_final_entries() => format!(
                "{explanation}; mark the reads that must have all adds with `:final? true`, as Jepsen's counter test, which has \
                 bounds for each read instead, is not checked"
            ),
            None if self.may_be_cut_off && names_last => {
                format!("{explanation}; but the last line has no line break, so its number may be cut off")
            }
            None => return result,
        };
        result.explain(Some(explanation))
    }

    /// Whether this file may lack information that Maelstrom's own check had. The text format does not say which reads are final,
    /// and a log has no completion for an operation that has crashed its client.
    fn may_lack_parts(&self, workload: &str) -> bool {
        let has_final_reads = Workload::find(workload).is_some_and(|it| it.final_read.is_some());
        let is_unfinished =
            || self.history.outline().invocations().any(|(_, completion)| completion.is_none());

        self.syntax == Syntax::Text && (has_final_reads || is_unfinished())
    }

    fn has_final_entries(&self) -> bool {
        self.history.outline().operations().iter().any(|entry| entry.is_final)
    }

    /// Formats the location of an entry, with the file's name if it has one: `history.edn: line 7`.
    fn place_in_file(&self, position: usize) -> String {
        let place = self.place(position);
        self.path.as_ref().map_or_else(|| place.clone(), |path| format!("{}: {place}", path.display()))
    }
}

fn judge(
    history: &mut History,
    reading: &Reading,
    setup: &Setup,
    keywords: &Keywords,
    is_start_known: bool,
) -> CheckResult {
    let Reading { workload, shape, assumptions, odd_result, options } = reading;

    let check = |history: &mut History| match shape.object {
        Object::Register => {
            let initial = setup.initial_value.as_ref().or(is_start_known.then_some(&Value::Null));
            check_registers(history, (!shape.has_keys).then_some(SingleObject::Register), initial, options)
        }
        Object::Lock => check_lock(history, options),
        Object::Set | Object::Counter if !is_start_known => {
            initial_value::check_collection(history, options, |history| workload.check(history, options))
        }
        Object::Bank => check_bank_with(setup, history),
        Object::Queue => check_queue_with(keywords, history),
        _ => workload.check(history, options),
    };
    let own = if shape.is_split() { check_each_key(history, check) } else { check(history) };

    if let Some(error) = odd_result.as_ref().filter(|_| own.verdict() != Verdict::Invalid) {
        return CheckResult::failed(error.clone());
    }

    let workload = if shape.object == Object::Lock { &LOCK } else { workload };
    judge_recorded(workload, own.assume(assumptions.iter().cloned()), history, options)
}

/// Checks registers with keys, or a single one that has been given its key.
fn check_registers(
    history: &History,
    object: Option<SingleObject>,
    initial: Option<&Value>,
    options: &Options,
) -> CheckResult {
    let result = match initial {
        Some(initial) => check_recorded_registers(object, &|_| initial, history, options),
        None => initial_value::check_registers(history, |by_key, other| {
            check_recorded_registers(
                object,
                &|key| by_key.get(key).copied().unwrap_or(other),
                history,
                options,
            )
        }),
    };

    let of_reads =
        (result.verdict() == Verdict::Invalid && reads_have_arguments(history)).then(|| OF_READS.to_owned());
    result.assume(of_reads)
}

/// Whether a history with keys has reads, and each is invoked with a value.
fn reads_have_arguments(history: &History) -> bool {
    let mut reads = history.invocations().filter(|(invocation, _)| invocation.f == "read").peekable();
    reads.peek().is_some()
        && reads.all(|(read, _)| pair(&read.value).is_some_and(|(_, value)| !value.is_null()))
}

fn check_lock(history: &mut History, options: &Options) -> CheckResult {
    // Only the search needs a key. Whether there was enough to check is asked of `acquire` and `release`.
    SingleObject::Lock.add_key(history);
    let result = check_recorded_registers(Some(SingleObject::Lock), &|_| &Value::Null, history, options);
    single_object::restore_lock(history);

    let assumption = (result.verdict() == Verdict::Invalid).then(|| OF_LOCKS.to_owned());
    result.assume(assumption)
}
