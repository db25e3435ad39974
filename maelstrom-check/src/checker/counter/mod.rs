//! Checks that a counter is the sum of its adds.

mod compat;
mod sums;

use std::collections::BTreeMap;

use self::sums::Sums;
use super::{
    Cause, CheckError, CheckResult, Evidence, Options, Verdict, Warning, evidence::explain_all, format,
};
use crate::{
    Integer, Quirk, Value,
    history::{History, Kind, Operation},
};

/// The checker of `g-counter` and `pn-counter`. Invalid if a read of the final phase is not the sum of all acknowledged adds
/// and any of the indeterminate ones, or if an earlier read is less or more than any of the adds begun until then can make.
///
/// Unknown if no final read succeeded. Indeterminate adds of very many different sizes have too many sums to list. Then the
/// check is too lenient, and the verdict is unknown where it would be valid.
///
/// Maelstrom's checker does not look at earlier reads, is valid without final ones (`Quirk::UncheckedCounterReads`), and
/// ignores adds without a completion.
pub fn check_counter(history: &History, options: &Options) -> CheckResult {
    check_counter_from(0, history, options)
}

/// Like [`check_counter`], for a counter with the initial value `start`. In Maelstrom, a counter always starts at 0.
pub(crate) fn check_counter_from(start: i128, history: &History, options: &Options) -> CheckResult {
    let result = if options.compat { compat::check(history) } else { check(start, history) };
    result.unwrap_or_else(CheckResult::failed)
}

fn check(start: i128, history: &History) -> Result<CheckResult, CheckError> {
    let finals = FinalReads::of(start, history, true)?;
    let mut result = finals.check(history);
    let mut divergence = None;

    let early = early_reads(start, history);
    let is_impossible = early.is_some() || finals.have_too_much(history);
    if finals.wrong.is_empty() {
        if let Some((Warning { text, count, .. }, evidence)) = early {
            let text = text + &format::others(count - 1, "read", "went wrong as well");
            result = finals.result(Verdict::Invalid).explain(Some(text)).prove(evidence);
            divergence = Some("it does not look at reads before the final phase");
        } else if finals.reads.is_empty() {
            let text = "no final read succeeded";
            result = finals.result(Verdict::Unknown).explain(Some(text.to_owned()));
            result = result.caused_by(Some(Cause::NoFinalRead));
            divergence = Some(text);
        }
    } else if let Some((early, evidence)) = early {
        let of_finals = result.explanation().map(|text| (text.to_owned(), result.evidence().clone()));
        let (text, evidence) =
            explain_all(of_finals.into_iter().chain([(early.to_string(), evidence)])).unzip();
        result = result.explain(text).prove(evidence.unwrap_or_default());
    }
    if is_impossible {
        result = result.caused_by(Some(Cause::Impossible));
    }

    let divergence = compat::divergence(history, result.verdict(), divergence)?;
    Ok(result.diverge(divergence))
}

/// The reads of the final phase, and what they should be.
struct FinalReads<'h> {
    sums: Sums,
    reads: Vec<&'h Operation>,
    wrong: Vec<(&'h Operation, &'h Integer)>,
}

impl<'h> FinalReads<'h> {
    /// Finds the final reads. If `has_open_adds` is set, adds without a completion count as indeterminate instead of being
    /// ignored.
    fn of(start: i128, history: &'h History, has_open_adds: bool) -> Result<Self, CheckError> {
        let sums = possible_sums(start, history, has_open_adds)?;
        let operations = history.client_operations().map(|(_, operation)| operation);
        let is_read = |it: &&Operation| it.kind == Kind::Ok && it.f == "read" && it.is_final;
        let reads: Vec<_> = operations.filter(is_read).collect();
        let mut wrong = Vec::new();
        for read in &reads {
            let sum = read.value.as_integer().ok_or_else(|| {
                let (process, value) = (history.describe_process(read.process), format::value(&read.value));
                let text = format!("the final read of {process} is {value}, which is not an integer");
                CheckError::malformed(read.index, text).into_assertion()
            })?;
            if !sum.as_i128().is_some_and(|sum| sums.contains(sum)) {
                wrong.push((*read, sum));
            }
        }
        Ok(Self { sums, reads, wrong })
    }

    /// Whether no add is negative, and a final read exceeds the greatest possible sum. A delayed add can't explain such a read,
    /// because it only makes the value smaller.
    fn have_too_much(&self, history: &History) -> bool {
        let number = |value: &Value| value.as_integer().and_then(Integer::as_i128);
        let mut adds = history.client_operations().filter(|(_, operation)| operation.f == "add");

        let most = self.sums.ranges().last().map(|(_, high)| *high);
        self.wrong.iter().any(|(_, sum)| sum.as_i128() > most)
            && adds.all(|(_, add)| number(&add.value) >= Some(0))
    }

    /// Judges the final reads only.
    fn check(&self, history: &History) -> CheckResult {
        if let Some((read, sum)) = self.wrong.first() {
            let text = explain(history, read, sum, &self.sums, self.wrong.len() - 1);
            let evidence = Evidence::of([read.index])
                .titled("wrong final value of the counter")
                .of_anomaly("final-read");
            return self.result(Verdict::Invalid).explain(Some(text)).prove(evidence);
        }
        if self.reads.is_empty() || self.sums.is_exact() {
            return self.result(Verdict::Valid);
        }
        let text = "the indeterminate adds have too many sums to tell whether the final reads are among them";
        self.result(Verdict::Unknown).explain(Some(text.to_owned()))
    }

    fn result(&self, verdict: Verdict) -> CheckResult {
        let range = |&(low, high): &(i128, i128)| Value::from(vec![low, high]);
        let errors = (!self.wrong.is_empty())
            .then(|| self.wrong.iter().map(|(read, _)| read.index).collect::<Value>());
        let fields = [
            ("errors", errors.into()),
            ("final-reads", self.reads.iter().map(|read| read.value.clone()).collect()),
            ("acceptable", self.sums.ranges().iter().map(range).collect()),
        ];
        CheckResult::new(verdict, fields)
    }
}

/// Returns the sums of the acknowledged adds with any of the indeterminate ones.
fn possible_sums(start: i128, history: &History, has_open_adds: bool) -> Result<Sums, CheckError> {
    let too_large = || CheckError::from("the sums of the adds do not fit 128 bits");
    let mut sum = start;
    // Equal adds are taken together, and those of the same size one after the other.
    let mut indeterminate: BTreeMap<(u128, bool, i128), usize> = BTreeMap::new();
    for (position, add) in history.client_operations().filter(|(_, operation)| operation.f == "add") {
        let is_open = add.kind == Kind::Invoke && history.other_half(position).is_none();
        if !(is_open && has_open_adds || matches!(add.kind, Kind::Ok | Kind::Info)) {
            continue;
        }
        let delta = add.value.as_integer().and_then(Integer::as_i128).ok_or_else(|| {
            let (process, value) = (history.describe_process(add.process), format::value(&add.value));
            let text = format!("{process} added {value}, which is not an integer of 128 bits");
            CheckError::malformed(add.index, text)
        })?;
        if add.kind == Kind::Ok {
            sum = sum.checked_add(delta).ok_or_else(too_large)?;
        } else {
            *indeterminate.entry((delta.unsigned_abs(), delta < 0, delta)).or_default() += 1;
        }
    }
    let mut sums = Sums::of(sum, Sums::MAX_RANGES);
    for ((.., delta), count) in indeterminate {
        sums.maybe_times(delta, count).map_err(|_| too_large())?;
    }
    Ok(sums)
}

fn explain(history: &History, read: &Operation, sum: &Integer, sums: &Sums, others: usize) -> String {
    const MAX_RANGES: usize = 4;
    let range = |&(low, high): &(i128, i128)| {
        if low == high { low.to_string() } else { format!("{low} to {high}") }
    };
    let possible = match sums.ranges() {
        [(low, high)] if low == high => format!("the acknowledged adds make {low}"),
        ranges if ranges.len() <= MAX_RANGES => {
            let ranges: Vec<_> = ranges.iter().map(range).collect();
            format!("the adds, with or without the indeterminate ones, make {}", format::list(&ranges, "or"))
        }
        ranges => {
            let above = ranges.partition_point(|&(_, high)| Integer::from(high) < *sum);
            let below = above.checked_sub(1).map(|below| ranges[below].1);
            let nearest: Vec<_> = below.into_iter().chain(ranges.get(above).map(|range| range.0)).collect();
            format!("the nearest sums that the adds can make are {}", format::list(&nearest, "and"))
        }
    };
    let (process, at) = (history.describe_process(read.process), history.moment(read));
    let others = format::others(others, "final read", "went wrong as well");
    format!("the final read of {process} at {at} is {sum}, but {possible}{others}")
}

/// Finds the reads before the final phase that no choice of adds explains. Describes the first one.
fn early_reads(start: i128, history: &History) -> Option<(Warning, Evidence)> {
    let (mut low, mut high) = (start, start);
    let mut first = None;
    let mut count = 0;
    for (position, operation) in history.client_operations() {
        let value = operation.value.as_integer().and_then(Integer::as_i128);
        let has_failed = || {
            let completion = history.other_half(position);
            completion.is_some_and(|completion| history.operations()[completion].kind == Kind::Fail)
        };
        match (operation.f.as_str(), operation.kind) {
            ("add", Kind::Invoke) if !has_failed() => {
                let delta = value.unwrap_or_default();
                low = low.saturating_add(delta.min(0));
                high = high.saturating_add(delta.max(0));
            }
            ("read", Kind::Ok)
                if !operation.is_final && !value.is_some_and(|sum| (low..=high).contains(&sum)) =>
            {
                count += 1;
                first.get_or_insert((operation, low, high));
            }
            _ => {}
        }
    }
    let (read, low, high) = first?;
    let (process, at) = (history.describe_process(read.process), history.moment(read));
    let value = format::value(&read.value);
    let possible = if low == high { low.to_string() } else { format!("{low} to {high}") };
    let text = format!("{process} read {value} at {at}, but the adds begun by then can only make {possible}");
    Some((
        Warning::new(Quirk::UncheckedCounterReads, text, count),
        Evidence::of([read.index]).titled("impossible value of the counter").of_anomaly("early-read"),
    ))
}
