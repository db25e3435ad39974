//! Checks linearizability: each operation has to take effect at one moment between its invocation and its completion. The
//! objects are the registers of `lin-kv`, or what a model specifies.
//!
//! Source: Maelstrom 0.2.5, as read and run, whose checker is Knossos.

mod compat;
mod counterexample;
pub mod model;
mod model_run;
mod objects;
mod overlaps;
pub(super) mod refusals;
mod register;
mod search;
mod specification;

use self::{objects::check_objects, register::Register, search::Budget};
use super::{CheckError, CheckResult, Options};
use crate::history::History;

/// The checker of `lin-kv`: each key is a register that is null at first, and its operations have to be linearizable.
///
/// Failed operations did not happen. Indeterminate ones may have, at any time after their invocation. A read of null is
/// legal where the value is null; to Maelstrom's checker it always is (quirk Q-23).
///
/// The result's `counterexamples` have for each invalid key `op`, the first completion up to which the operations are not
/// linearizable; `previous-ok`, the last success before it; and `configs`, up to ten states that are possible before `op`,
/// each with the operations that could come next and why none leads on. The first key to go wrong can also have
/// `suspects`: operations without one of which it would be linearizable, or failed operations, if it would be linearizable
/// had one taken effect.
///
/// The search is by Wing and Gong ("Testing and verifying concurrent objects", 1993), with the memoization of Lowe
/// ("Testing for linearizability", 2017). Its budget is counted in steps and bytes, so that verdicts do not depend on the
/// machine. A key that exhausts it is unknown.
pub fn check_lin_kv(history: &History, options: &Options) -> CheckResult {
    check(history, options, Budget::default()).unwrap_or_else(CheckResult::failed)
}

fn check(history: &History, options: &Options, budget: Budget) -> Result<CheckResult, CheckError> {
    let mut keys = Register::of_keys(history)?;
    if options.compat {
        for key in &mut keys {
            compat::remove_null_reads(&mut key.calls, &key.data);
        }
    }
    let budget = budget.split(keys.len());
    let (result, results) = check_objects(history, &keys, |register| register, budget, options.quick)?;
    let divergence = if options.compat { None } else { compat::divergence(&keys, &results, budget) };
    Ok(result.diverge(divergence))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{
        Value,
        checker::Verdict,
        history::{Kind, Operation, Process},
    };

    /// Writes of different values whose outcomes are open, and a read of what nobody wrote.
    fn hard(writes: usize) -> History {
        let mut history = History::new();
        let mut push = |process: usize, kind, f: &str, value: Value| {
            let process = Process::Client(process as u64);
            let index = history.len();
            let operation = Operation::new(index, index as u64 * 10_000_000, process, kind, f, value);
            history.push(operation).unwrap();
        };
        let pair = |value: Value| Value::List(vec![0.into(), value]);
        for write in 0..writes {
            let value = vec![write, write + 1];
            push(
                write,
                Kind::Invoke,
                if write == 0 { "write" } else { "cas" },
                pair(if write == 0 { 1.into() } else { value.into() }),
            );
            push(1000 + write, Kind::Invoke, "write", pair(write.into()));
        }
        push(5000, Kind::Invoke, "read", pair(Value::Null));
        push(5000, Kind::Ok, "read", pair("nobody's".into()));
        history
    }

    #[test]
    fn a_search_that_takes_too_long_is_given_up_and_says_how_far_it_came() {
        let check_result =
            check(&hard(300), &Options::default(), Budget { steps: 10_000, bytes: 1 << 30 }).unwrap();
        assert_eq!(check_result.verdict(), Verdict::Unknown);
        let text = check_result.explanation().unwrap();
        assert!(text.starts_with("key 0 is undecided: "), "{text}");
        assert_eq!(check_result.result()["failures"], Value::List(Vec::new()));
        assert_eq!(check_result.result()["errors"].get("0").and_then(Value::as_str), Some(text));

        let check_result =
            check(&hard(300), &Options::default(), Budget { steps: u64::MAX, bytes: 50_000 }).unwrap();
        assert_eq!(check_result.verdict(), Verdict::Unknown);
    }

    #[test]
    fn open_operations_that_are_not_needed_do_not_multiply() {
        let check_result = check(&hard(10), &Options::default(), Budget::default()).unwrap();
        assert_eq!(check_result.verdict(), Verdict::Invalid);
    }
}
