//! Checks that transfers between accounts neither make nor destroy money.
//!
//! Source: `jepsen.tests.bank`, as read. Its checker is told the total, the accounts, and whether they may be overdrawn. A
//! history has none of these, so a read is wrong here only if it is under every [`Setup`] that has the given parts.

mod operations;

use std::collections::{BTreeMap, BTreeSet};

use self::operations::{Bank, Read, shown};
use super::{CheckError, CheckResult, Evidence, Options, Setup, Verdict, Warning, format};
use crate::{Quirk, Value, history::History};

/// The checker of `bank`, for a test whose setup is not known.
pub(crate) fn check_bank(history: &History, _: &Options) -> CheckResult {
    check_bank_with(&Setup::default(), history)
}

/// The checker of `bank`: each read has the same total, and no balance that is nil, negative or of an unexpected account.
pub(crate) fn check_bank_with(setup: &Setup, history: &History) -> CheckResult {
    Checker::new(setup, history).map_or_else(CheckResult::failed, |checker| checker.result())
}

struct Checker<'h> {
    history: &'h History,
    setup: &'h Setup,
    accounts: Option<BTreeSet<&'h str>>,
    bank: Bank<'h>,
    /// The given total, or else the most frequent one.
    total: Option<i128>,
}

/// What is wrong with a read.
#[derive(Clone, Copy)]
enum Anomaly<'r> {
    UnexpectedAccount(&'r str),
    NilBalance(&'r str),
    WrongTotal { found: i128, expected: i128 },
    NegativeBalance(&'r str, i64),
}

impl<'h> Checker<'h> {
    fn new(setup: &'h Setup, history: &'h History) -> Result<Self, CheckError> {
        let accounts = setup.accounts.as_ref().map(|accounts| accounts.iter().map(String::as_str).collect());
        let bank = Bank::of(history, accounts.as_ref())?;
        let total = setup.total.map(i128::from).or_else(|| most_frequent_total(&bank.reads));

        Ok(Self { history, setup, accounts, bank, total })
    }

    fn result(&self) -> CheckResult {
        let reads = &self.bank.reads;
        let wrong: Vec<_> = reads.iter().filter_map(|read| Some((read, self.anomaly(read)?))).collect();

        let (verdict, reason) = match wrong.first() {
            Some((read, anomaly)) => (Verdict::Invalid, Some(self.explain(read, *anomaly, wrong.len() - 1))),
            None => self.doubt().map_or((Verdict::Valid, None), |doubt| (Verdict::Unknown, Some(doubt))),
        };
        let (explanation, evidence) = reason.unzip();

        let fields = [
            ("read-count", reads.len().into()),
            ("error-count", wrong.len().into()),
            ("errors", errors(&wrong)),
            ("total", self.total.into()),
        ];
        CheckResult::new(verdict, fields)
            .explain(explanation)
            .prove(evidence.unwrap_or_default())
            .warn(self.unobserved().filter(|_| verdict == Verdict::Valid))
            .assume(self.assumptions())
    }

    fn anomaly<'r>(&self, read: &'r Read<'_>) -> Option<Anomaly<'r>> {
        let is_unexpected =
            |account: &&String| self.accounts.as_ref().is_some_and(|all| !all.contains(account.as_str()));
        if let Some(account) = read.balances.keys().find(is_unexpected) {
            return Some(Anomaly::UnexpectedAccount(account));
        }
        if let Some((account, _)) = read.balances.iter().find(|(_, balance)| balance.is_none()) {
            return Some(Anomaly::NilBalance(account));
        }

        let (found, expected) = read.total().zip(self.total)?;
        if found != expected {
            return Some(Anomaly::WrongTotal { found, expected });
        }

        let (account, balance) = read.overdrawn().filter(|_| self.setup.negative_balances == Some(false))?;
        Some(Anomaly::NegativeBalance(account, balance))
    }

    fn explain(&self, read: &Read<'_>, anomaly: Anomaly<'_>, others: usize) -> (String, Evidence) {
        let mut evidence = Evidence::of([read.completion.index]).titled(anomaly.headline());

        let finding = match anomaly {
            Anomaly::UnexpectedAccount(account) => {
                format!("has account {}, which the bank does not have", shown(account))
            }
            Anomaly::NilBalance(account) => format!("has nil for the balance of account {}", shown(account)),
            Anomaly::NegativeBalance(account, balance) => {
                format!("has a balance of {balance} in account {}", shown(account))
            }
            Anomaly::WrongTotal { found, expected } if self.setup.total.is_some() => {
                format!("has a total of {found}, but the bank has {expected}")
            }
            // The two reads are a witness, whichever of them is right.
            Anomaly::WrongTotal { found, expected } => {
                let usual = self.bank.reads.iter().find(|other| other.total() == Some(expected));
                let usual = usual.expect("a total that is not given is that of a read");

                evidence.operations.push(usual.completion.index);
                format!("has a total of {found}, but {} has {expected}", self.describe(usual))
            }
        };

        let others = format::others(others, "read", "went wrong");
        (format!("{} {finding}{others}", self.describe(read)), evidence)
    }

    /// Returns why reads without an anomaly don't show that the bank is right.
    fn doubt(&self) -> Option<(String, Evidence)> {
        let reads = &self.bank.reads;
        let about = |read: &Read<'_>, text: String| {
            (format!("{} {text}", self.describe(read)), Evidence::of([read.completion.index]))
        };

        if self.setup.negative_balances.is_none()
            && let Some((read, (account, balance))) = reads.iter().find_map(|it| Some((it, it.overdrawn()?)))
        {
            let text = format!(
                "has a balance of {balance} in account {}, which only some tests allow; give `--negative-balances \
                 allowed` or `--negative-balances forbidden`",
                shown(account)
            );
            return Some(about(read, text));
        }

        if let Some((read, account)) = self.stray_account() {
            let text = format!(
                "has account {}, which another read lacks and no transfer names; list the bank's accounts with \
                 `--accounts`",
                shown(account)
            );
            return Some(about(read, text));
        }

        match &reads[..] {
            [] => Some(("no `read` succeeded, so no total was checked".to_owned(), Evidence::default())),
            [only] if self.setup.total.is_none() => Some(about(
                only,
                "is the only one, so its total can't be compared; give `--total`".to_owned(),
            )),
            _ => None,
        }
    }

    /// Returns an account that may be unexpected, with a read of it. One that transfers name may come and go, as some banks
    /// delete an account while it is empty.
    fn stray_account(&self) -> Option<(&Read<'h>, &str)> {
        if self.accounts.is_some() {
            return None;
        }

        let mut counts: BTreeMap<&str, usize> = BTreeMap::new();
        for account in self.bank.reads.iter().flat_map(|read| read.balances.keys()) {
            *counts.entry(account).or_default() += 1;
        }
        counts.retain(|account, count| *count < self.bank.reads.len() && !self.bank.named.contains(*account));

        let (account, _) = counts.pop_first()?;
        let read = self.bank.reads.iter().find(|read| read.balances.contains_key(account))?;
        Some((read, account))
    }

    fn unobserved(&self) -> Option<Warning> {
        let text = "all reads have the same balances, so a bank that transfers nothing would pass, too";
        let is_constant = self.bank.reads.windows(2).all(|pair| pair[0].balances == pair[1].balances);

        is_constant.then(|| Warning::new(Quirk::SuccessOfEachKind, text, 1))
    }

    fn assumptions(&self) -> Vec<String> {
        let Some(total) = self.total else { return Vec::new() };
        let reads = &self.bank.reads;
        let mut assumptions = Vec::new();

        if self.setup.total.is_none() {
            let agreeing = reads.iter().filter(|read| read.total() == Some(total)).count();
            let all = format::count(reads.len(), "read");
            assumptions
                .push(format!("the total is {total}, as in {agreeing} of {all}; `--total` gives another"));
        }
        if self.accounts.is_none() {
            assumptions
                .push("each account that was read is one of the bank's; `--accounts` lists them".to_owned());
        }
        assumptions
    }

    fn describe(&self, read: &Read<'_>) -> String {
        let process = self.history.describe_process(read.completion.process);
        format!("the read by {process} that ended at {}", self.history.moment(read.completion))
    }
}

impl Anomaly<'_> {
    /// Its name in Jepsen's results.
    fn name(self) -> &'static str {
        match self {
            Self::UnexpectedAccount(_) => "unexpected-key",
            Self::NilBalance(_) => "nil-balance",
            Self::WrongTotal { .. } => "wrong-total",
            Self::NegativeBalance(..) => "negative-value",
        }
    }

    fn headline(self) -> &'static str {
        match self {
            Self::UnexpectedAccount(_) => "unexpected account",
            Self::NilBalance(_) => "nil balance",
            Self::WrongTotal { .. } => "wrong total",
            Self::NegativeBalance(..) => "negative balance",
        }
    }
}

/// Of totals that are equally frequent, returns the one that was read first.
fn most_frequent_total(reads: &[Read<'_>]) -> Option<i128> {
    let totals = || reads.iter().filter_map(Read::total);

    let mut counts: BTreeMap<i128, usize> = BTreeMap::new();
    for total in totals() {
        *counts.entry(total).or_default() += 1;
    }
    totals().rev().max_by_key(|total| counts[total])
}

/// Returns for each kind of anomaly its count, and the indices of its first and last read.
fn errors(wrong: &[(&Read<'_>, Anomaly<'_>)]) -> Value {
    let mut by_name: BTreeMap<&str, Vec<usize>> = BTreeMap::new();
    for (read, anomaly) in wrong {
        by_name.entry(anomaly.name()).or_default().push(read.completion.index);
    }

    Value::object(by_name.into_iter().map(|(name, reads)| {
        let (first, last) = (reads.first().copied(), reads.last().copied());
        (name, Value::object([("count", reads.len().into()), ("first", first.into()), ("last", last.into())]))
    }))
}
