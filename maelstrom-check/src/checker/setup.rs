//! What a test had set up before its history began.

use crate::Value;

/// The setup of a test, which its history does not record. Needs the feature `edn`.
///
/// Each part belongs to one workload, and the others ignore it. For a part that is left out, the result lists its
/// [`assumptions`](super::CheckResult::assumptions).
///
/// ```
/// use maelstrom_check::{HistoryFile, checker::{Options, Setup, Verdict}};
///
/// let mut setup = Setup::default();
/// setup.initial_value = Some(0.into());
///
/// let file = HistoryFile::read("0 :invoke :read nil\n0 :ok :read 0\n".as_bytes())?;
/// assert_eq!(file.with_setup(setup).check("lin-kv", &Options::default())?.verdict(), Verdict::Valid);
/// # Ok::<(), Box<dyn std::error::Error>>(())
/// ```
#[derive(Clone, Debug, Default, PartialEq)]
#[non_exhaustive]
pub struct Setup {
    /// The value that each register of `lin-kv` has at first, if that is not null.
    pub initial_value: Option<Value>,
    /// The sum of all balances of `bank`.
    pub total: Option<i64>,
    /// The accounts of `bank`, as the keys of a JSON object would name them: `"0"` for the number 0.
    pub accounts: Option<Vec<String>>,
    /// Whether the balances of `bank` may be negative.
    pub negative_balances: Option<bool>,
}
