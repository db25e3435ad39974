//! The checker of `lin-kv`, whose objects are registers.

#[cfg(feature = "edn")]
use super::SingleObject;
use super::{
    budget::{Budget, SharedBudget},
    compat,
    objects::{Object, check_objects},
    register::Register,
};
#[cfg(feature = "edn")]
use crate::Value;
use crate::{
    checker::{CheckError, CheckResult, Options},
    history::History,
};

/// The checker of `lin-kv`: each key is a register that is null at first, and its operations have to be linearizable.
///
/// It needs the feature `lin-kv`, which is on by default.
///
/// Failed operations did not happen. Indeterminate ones may have, at any time after their invocation. A read of null is
/// legal where the value is null; to Maelstrom's checker it always is (`Quirk::NullReads`).
///
/// Two errors are observations, which have to be linearizable like reads: `key-does-not-exist` says that the value is null, and
/// `precondition-failed` that it is not the one which a `cas` expects. Maelstrom's checker ignores them.
///
/// The result's `counterexamples` have for each invalid key `op`, the first completion up to which the operations are not
/// linearizable; `previous-ok`, the last success before it; and `configs`, up to ten states that are possible before `op`,
/// each with the operations that could come next and why none leads on. The first key to go wrong can also have
/// `suspects`: operations without one of which it would be linearizable, or failed operations, if it would be linearizable
/// had one taken effect.
///
/// The search is by Wing and Gong ("Testing and verifying concurrent objects", 1993), with the memoization of Lowe
/// ("Testing for linearizability", 2017). A key that it does not decide quickly goes to a search for registers, which
/// copes with many clients and time-outs. The budget is counted in steps and bytes, so that verdicts do not depend on the
/// machine. Keys get what others leave of it, and one that exhausts it is unknown.
///
/// # Stages
///
/// Each key goes through three stages, until one decides it. A model of your own has only the first, with the whole
/// budget.
///
/// - The general search gets about 30 steps per operation, which is enough if few operations overlap.
/// - One pass looks for a read or `cas` of a value that no write can have provided.
/// - The register search keeps a few candidate orders. It drops the other candidates to find a legal order, or merges
///   them to prove that none exists. If neither works, it tries again with twice as many.
///
/// The register search handles up to 128 concurrent operations, not counting those that timed out. With more, the
/// general search takes its place. The hardest histories have tens or hundreds of distinct values, many timeouts, and
/// an anomaly that the timed-out operations almost explain.
///
/// # Budget
///
/// All keys share 400 million steps. A key gets at least 1,000 steps per operation, and an object of a model at least
/// 10 million. Each search may use 1 GiB, or less if memory is scarce. From 30,000 operations on, one key per core is
/// searched at a time.
///
/// Explaining an invalid key has a separate budget of 20 million steps, plus 1,000 per operation. If that runs out, the
/// explanation may name a later completion than the first wrong one, and list values that the register could not hold.
pub fn check_lin_kv(history: &History, options: &Options) -> CheckResult {
    check(history, options, budget(options)).unwrap_or_else(CheckResult::failed)
}

/// Like [`check_lin_kv`], but `initial` returns the initial value of each key. If `object` is given, the history has a single key
/// that represents that object, and explanations name the object instead of the key.
#[cfg(feature = "edn")]
pub(crate) fn check_recorded_registers<'h>(
    object: Option<SingleObject>,
    initial: &dyn Fn(&Value) -> &'h Value,
    history: &'h History,
    options: &Options,
) -> CheckResult {
    Register::of_history(history, object, initial)
        .and_then(|keys| check_registers(history, keys, options, budget(options)))
        .unwrap_or_else(CheckResult::failed)
}

fn budget(options: &Options) -> SharedBudget {
    // A call takes some tens of steps with few clients, and some hundreds with many.
    SharedBudget { total: Budget::default(), per_object: 0, per_call: 1_000, is_quick: options.quick }
}

fn check(history: &History, options: &Options, budget: SharedBudget) -> Result<CheckResult, CheckError> {
    check_registers(history, Register::of_keys(history)?, options, budget)
}

fn check_registers<'h>(
    history: &'h History,
    mut keys: Vec<Object<'h, Register<'h>>>,
    options: &Options,
    budget: SharedBudget,
) -> Result<CheckResult, CheckError> {
    if options.compat {
        for key in &mut keys {
            compat::remove_unchecked(&mut key.calls, &key.data);
        }
    }
    let (result, results) = check_objects(history, &keys, |register| register, budget)?;
    let divergence = if options.compat { None } else { compat::divergence(&keys, &results, budget) };
    Ok(result.diverge(divergence))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{
        Value,
        checker::{
            Verdict,
            linearizability::{search, single_object::SingleObject},
        },
        history::{Kind, Operation, Process},
    };

    /// Indeterminate writes and cas, and then reads of these values. Each other key has one write.
    fn history(writes: usize, reads: impl IntoIterator<Item = usize>, other_keys: usize) -> History {
        let mut history = History::new();
        let mut push = |process: usize, kind, f: &str, key: usize, value: Value| {
            let process = Process::Client(process as u64);
            let index = history.len();
            let value = Value::List(vec![key.into(), value]);
            history.push(Operation::new(index, index as u64 * 10_000_000, process, kind, f, value)).unwrap();
        };

        for write in 0..writes {
            push(write, Kind::Invoke, "cas", 0, vec![write, write + 1].into());
            push(1000 + write, Kind::Invoke, "write", 0, write.into());
        }
        for value in reads {
            push(5000, Kind::Invoke, "read", 0, Value::Null);
            push(5000, Kind::Ok, "read", 0, value.into());
        }
        for key in 1..=other_keys {
            push(5000, Kind::Invoke, "write", key, 1.into());
            push(5000, Kind::Ok, "write", key, 1.into());
        }
        history
    }

    fn check_within(history: &History, steps: u64, bytes: u64) -> CheckResult {
        let budget =
            SharedBudget { total: Budget { steps, bytes }, per_object: 0, per_call: 0, is_quick: false };
        check(history, &Options::default(), budget).unwrap()
    }

    #[test]
    fn a_search_that_takes_too_long_is_given_up_and_says_how_far_it_came() {
        let history = history(300, (0..300).rev(), 0);

        let check_result = check_within(&history, 1_000, 1 << 30);
        assert_eq!(check_result.verdict(), Verdict::Unknown);
        let text = check_result.explanation().unwrap();
        assert!(text.starts_with("the verdict on key 0 is unknown: "), "{text}");
        assert_eq!(check_result.result()["failures"], Value::List(Vec::new()));
        assert_eq!(check_result.result()["errors"].get("0").and_then(Value::as_str), Some(text));

        assert_eq!(check_within(&history, 1 << 40, 500).verdict(), Verdict::Unknown);
        assert_eq!(check_within(&history, 1 << 40, 1 << 30).verdict(), Verdict::Valid);
    }

    #[test]
    fn an_unknown_single_register_has_no_key_in_its_error() {
        let history = history(300, (0..300).rev(), 0);
        let keys = Register::of_history(&history, Some(SingleObject::Register), &|_| &Value::Null).unwrap();
        let total = Budget { steps: 1_000, bytes: 1 << 30 };
        let budget = SharedBudget { total, per_object: 0, per_call: 0, is_quick: false };

        let result = check_registers(&history, keys, &Options::default(), budget).unwrap();

        let error = result.result()["errors"].get("0").and_then(Value::as_str).unwrap();
        assert!(error.starts_with("the verdict on the register is unknown: "), "{error}");
    }

    #[test]
    fn a_busy_key_gets_the_steps_that_other_keys_leave() {
        let history = history(300, (0..300).rev(), 2_000);

        assert_eq!(check_within(&history, 1_000_000, 1 << 30).verdict(), Verdict::Valid);
    }

    #[test]
    fn a_value_that_nobody_wrote_is_found_without_any_budget() {
        assert_eq!(check_within(&history(300, [999], 0), 1, 1 << 30).verdict(), Verdict::Invalid);
    }

    #[test]
    fn open_operations_that_are_not_needed_do_not_multiply() {
        let history = history(10, [999], 0);
        let keys = Register::of_keys(&history).unwrap();

        let outcome = search::search(&&keys[0].data, &keys[0].calls, &mut Budget::default());
        assert_eq!(outcome.is_linearizable(), Some(false));
    }
}
