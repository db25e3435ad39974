//! Checks that transfers between accounts neither make nor destroy money.
//!
//! Source: `jepsen.tests.bank`, as read. Its checker is told the total, the accounts, and whether they may be overdrawn. A
//! history has none of these, so a read is wrong here only if it is under every [`Setup`] that has the given parts.

mod operations;

use std::collections::BTreeMap;

use self::operations::{Bank, Read, Timing, shown};
use super::{
    CheckError, CheckResult, Evidence, Options, Setup, Verdict, Warning, evidence::explain_all, format,
};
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
    bank: Bank<'h>,
    /// The given total, or else the one that the reads suggest.
    total: Option<i128>,
    /// Whether `total` was given, or was read before any transfer. If not, the reads with another total may be the right ones.
    is_total_known: bool,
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
        let bank = Bank::of(history, setup.accounts.as_deref())?;

        let has_empty_read = bank.reads.iter().any(|read| read.is_empty && !read.completion.value.is_null());
        let early = || bank.reads.iter().filter(|read| read.timing == Timing::BeforeTransfers);
        let known = setup.total.map(i128::from).or_else(|| most_frequent_total(early()));
        let total = known
            .or_else(|| settled_total(&bank.reads))
            .or_else(|| most_frequent_total(bank.reads.iter()))
            .or(has_empty_read.then_some(0));

        Ok(Self { history, setup, bank, total, is_total_known: known.is_some() })
    }

    fn result(&self) -> CheckResult {
        let reads = &self.bank.reads;
        let wrong: Vec<_> =
            reads.iter().filter_map(|read| Some((read, self.anomalies(read).next()?))).collect();

        let (verdict, reason) = match self.explain_each_kind() {
            Some(witness) => (Verdict::Invalid, Some(witness)),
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

    /// Returns the anomalies of a read. As in Jepsen, the result counts the read only under the first of them.
    fn anomalies<'r>(&self, read: &'r Read<'_>) -> impl Iterator<Item = Anomaly<'r>> {
        let wrong_total = read.total.zip(self.total).filter(|(found, expected)| found != expected);
        let overdrawn = read.overdrawn.as_ref().filter(|_| self.setup.negative_balances == Some(false));

        let all = [
            read.unexpected.as_deref().map(Anomaly::UnexpectedAccount),
            read.nil.as_deref().map(Anomaly::NilBalance),
            wrong_total.map(|(found, expected)| Anomaly::WrongTotal { found, expected }),
            overdrawn.map(|(account, balance)| Anomaly::NegativeBalance(account, *balance)),
        ];
        all.into_iter().flatten()
    }

    fn explain_each_kind(&self) -> Option<(String, Evidence)> {
        // The first case of each kind, and the number of the others.
        let mut kinds: Vec<(&Read<'_>, Anomaly<'_>, usize)> = Vec::new();

        for read in &self.bank.reads {
            for anomaly in self.anomalies(read) {
                match kinds.iter_mut().find(|(_, first, _)| first.name() == anomaly.name()) {
                    Some((.., others)) => *others += 1,
                    None => kinds.push((read, anomaly, 0)),
                }
            }
        }
        explain_all(kinds.into_iter().map(|(read, anomaly, others)| self.explain(read, anomaly, others)))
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
                let usual = self.bank.reads.iter().find(|other| other.total == Some(expected));
                let usual = usual.expect("a total that is not given is that of a read");

                evidence.operations.push(usual.completion.index);
                format!("has a total of {found}, but {} has {expected}", self.describe(usual))
            }
        };

        let may_be_right = matches!(anomaly, Anomaly::WrongTotal { .. }) && !self.is_total_known;
        let others =
            format::others(others, "read", if may_be_right { "differed from that" } else { "went wrong" });
        (format!("{} {finding}{others}", self.describe(read)), evidence)
    }

    /// Returns why the verdict is unknown although no read has an anomaly, or `None` if the history is valid.
    fn doubt(&self) -> Option<(String, Evidence)> {
        let reads = &self.bank.reads;
        let about = |read: &Read<'_>, text: String| {
            (format!("{} {text}", self.describe(read)), Evidence::of([read.completion.index]))
        };

        if self.setup.negative_balances.is_none()
            && let Some((read, (account, balance))) =
                reads.iter().find_map(|it| Some((it, it.overdrawn.as_ref()?)))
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
            [first, ..] if self.total.is_none() => {
                Some(about(first, "is nil, and so is any other; give `--total`".to_owned()))
            }
            [only] if self.setup.total.is_none() => Some(about(
                only,
                "is the only one, so its total can't be compared; give `--total`".to_owned(),
            )),
            _ => None,
        }
    }

    /// Returns an account that only some reads contain and no transfer names, with the first read that contains it. Accounts that
    /// transfers name may come and go, as some banks delete an account while it is empty.
    fn stray_account(&self) -> Option<(&Read<'h>, &str)> {
        if self.setup.accounts.is_some() {
            return None;
        }

        let Bank { reads, named, seen, .. } = &self.bank;
        let (account, occurrences) =
            seen.iter().find(|(account, it)| it.count < reads.len() && !named.contains(*account))?;

        Some((&reads[occurrences.first], account))
    }

    fn unobserved(&self) -> Option<Warning> {
        let text = "all reads have the same balances, so a bank that transfers nothing would pass, too";

        (!self.bank.has_changed).then(|| Warning::new(Quirk::SuccessOfEachKind, text, 1))
    }

    fn assumptions(&self) -> Vec<String> {
        let Some(total) = self.total else { return Vec::new() };
        let reads = &self.bank.reads;
        let mut assumptions = Vec::new();

        if self.setup.total.is_none() {
            let agreeing = reads.iter().filter(|read| read.total == Some(total)).count();
            let all = format::count(reads.len(), "read");
            assumptions
                .push(format!("the total is {total}, as in {agreeing} of {all}; `--total` gives another"));
        }
        if self.setup.accounts.is_none() {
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
    /// Returns the anomaly's name in Jepsen's results.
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

/// Returns the first total that was read while no transfer was in flight, if the next read confirms it. This is a better guess
/// than the most frequent total: once money is lost, all later reads are wrong, and they may be the majority.
fn settled_total(reads: &[Read<'_>]) -> Option<i128> {
    let mut reads =
        reads.iter().filter(|read| !read.is_empty).skip_while(|read| read.timing == Timing::Concurrent);
    let (first, next) = (reads.next()?, reads.next()?);

    first.total.filter(|_| first.total == next.total)
}

/// Returns the total that was read most often, or in a tie the one that was read first. Ignores reads without accounts.
fn most_frequent_total<'r>(reads: impl Iterator<Item = &'r Read<'r>>) -> Option<i128> {
    let totals: Vec<i128> = reads.filter(|read| !read.is_empty).filter_map(|read| read.total).collect();

    let mut counts: BTreeMap<i128, usize> = BTreeMap::new();
    for &total in &totals {
        *counts.entry(total).or_default() += 1;
    }
    totals.into_iter().rev().max_by_key(|total| counts[total])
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
