//! Parses the reads and transfers of a bank's history.

use std::collections::{BTreeMap, BTreeSet};

use crate::{
    Value,
    checker::{CheckError, format},
    history::{History, Kind, Operation},
    limits::fits_into_memory,
};

/// A summary of the reads and transfers of a bank's history. It does not copy the balances, which make up nearly all of it.
#[derive(Default)]
pub(super) struct Bank<'h> {
    /// The successful reads, in the order of their invocations.
    pub(super) reads: Vec<Read<'h>>,
    /// The accounts that transfers name, whatever their outcome.
    pub(super) named: BTreeSet<String>,
    /// The accounts that reads have.
    pub(super) seen: BTreeMap<String, Occurrences>,
    /// Whether two reads differ.
    pub(super) has_changed: bool,
}

/// The first read that contains an account, and the number of reads that do.
pub(super) struct Occurrences {
    /// The index of the first such read in [`Bank::reads`].
    pub(super) first: usize,
    pub(super) count: usize,
}

/// A successful read, with the first account of each kind that may be wrong.
pub(super) struct Read<'h> {
    /// The entry that completes the read. Its value may be missing.
    pub(super) completion: &'h Operation,
    pub(super) timing: Timing,
    pub(super) is_empty: bool,
    /// The sum of the balances, unless one is nil.
    pub(super) total: Option<i128>,
    pub(super) unexpected: Option<String>,
    pub(super) nil: Option<String>,
    pub(super) overdrawn: Option<(String, i64)>,
}

/// When a read happened.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Timing {
    BeforeTransfers,
    BetweenTransfers,
    Concurrent,
}

/// An account, and its balance unless that is nil.
type Balance = (String, Option<i64>);

impl<'h> Bank<'h> {
    /// Summarizes a history. Fails if an operation is malformed, or if `accounts` does not match the accounts in the history.
    pub(super) fn of(history: &'h History, accounts: Option<&[String]>) -> Result<Self, CheckError> {
        let known: Option<BTreeSet<&str>> = accounts.map(|all| all.iter().map(String::as_str).collect());
        let mut bank = Self::default();

        for (invocation, _) in history.outline().invocations() {
            match invocation.f.as_str() {
                "transfer" => bank.named.extend(accounts_of_transfer(invocation, known.as_ref())?),
                // A read with an argument may ask for only some accounts, or for one of several banks.
                "read" if !invocation.value.is_null() => {
                    return Err(CheckError::shape(invocation, "nil, as it reads all accounts of one bank"));
                }
                "read" => {}
                _ => return Err(CheckError::function(invocation, "bank", "transfer or read")),
            }
        }

        // Lists have numbered accounts in ascending order.
        let mut listed = accounts.unwrap_or_default().to_vec();
        listed.sort_by_key(|account| account.parse::<i64>().ok());
        listed.dedup();

        let mut previous = None;
        for (position, timing) in timed_reads(history) {
            let balances = bank.balances(&history.entry(position), &listed)?;
            let completion = &history.outline().operations()[position];

            bank.count_accounts(&balances)?;
            bank.reads.push(Read::of(completion, timing, &balances, known.as_ref()));
            bank.has_changed |= previous.is_some_and(|previous| previous != balances);
            previous = Some(balances);
        }

        if let Some((account, occurrences)) = bank.seen.first_key_value()
            && known.is_some_and(|all| all.iter().all(|account| !bank.seen.contains_key(*account)))
        {
            let text = format!("reads have accounts such as {}, but none of `--accounts`", shown(account));
            return Err(CheckError::malformed(bank.reads[occurrences.first].completion.index, text));
        }
        Ok(bank)
    }

    fn balances(&self, completion: &Operation, listed: &[String]) -> Result<Vec<Balance>, CheckError> {
        let malformed =
            || CheckError::shape(completion, "whole balances, as `{account balance, …}` or `[balance …]`");
        let balance = |(account, value): (String, &Value)| match value {
            Value::Null => Ok((account, None)),
            value => Ok((account, Some(value.as_amount().ok_or_else(malformed)?))),
        };

        match &completion.value {
            Value::Null => Ok(Vec::new()),
            Value::Object(all) => all.keys().cloned().zip(all.values()).map(balance).collect(),
            Value::List(all) => self.accounts_of_list(all.len(), listed).zip(all).map(balance).collect(),
            _ => Err(malformed()),
        }
    }

    /// Returns the account names for a read that is a plain list of balances: the `listed` accounts, and then consecutive
    /// numbers. Without listed numbers, these begin at 0, unless transfers count from 1.
    fn accounts_of_list(&self, length: usize, listed: &[String]) -> impl Iterator<Item = String> {
        let counts_from_one = !self.named.contains("0") && self.named.contains(&length.to_string());
        let last = listed.last().and_then(|last| last.parse::<i64>().ok());
        let next = last.map_or(i128::from(counts_from_one), |last| i128::from(last) + 1);

        listed.iter().cloned().chain((next..).map(|number| number.to_string()))
    }

    /// Counts the accounts of the next read.
    fn count_accounts(&mut self, balances: &[Balance]) -> Result<(), CheckError> {
        const BYTES_PER_ACCOUNT: usize = 300;

        if !fits_into_memory((self.seen.len() + balances.len()) * BYTES_PER_ACCOUNT) {
            return Err(
                "the reads have more accounts than fit into memory; check a part of the history".into()
            );
        }

        for (account, _) in balances {
            self.seen
                .entry(account.clone())
                .or_insert(Occurrences { first: self.reads.len(), count: 0 })
                .count += 1;
        }
        Ok(())
    }
}

impl<'h> Read<'h> {
    fn of(
        completion: &'h Operation,
        timing: Timing,
        balances: &[Balance],
        accounts: Option<&BTreeSet<&str>>,
    ) -> Self {
        let unexpected =
            balances.iter().find(|(account, _)| accounts.is_some_and(|all| !all.contains(&**account)));
        let nil = balances.iter().find(|(_, balance)| balance.is_none());
        let overdrawn = balances.iter().find(|(_, balance)| balance.is_some_and(i64::is_negative));

        Self {
            completion,
            timing,
            is_empty: balances.is_empty(),
            total: balances.iter().map(|(_, balance)| balance.map(i128::from)).sum(),
            unexpected: unexpected.map(|(account, _)| account.clone()),
            nil: nil.map(|(account, _)| account.clone()),
            overdrawn: overdrawn.and_then(|(account, balance)| Some((account.clone(), (*balance)?))),
        }
    }
}

/// Returns the positions of the completions of successful reads, in the order of their invocations.
fn timed_reads(history: &History) -> Vec<(usize, Timing)> {
    let mut reads = Vec::new();
    let mut in_flight = 0_usize;
    let mut last_of_transfer = None;

    for (position, entry) in history.outline().client_operations() {
        if entry.f == "transfer" {
            in_flight = if entry.kind == Kind::Invoke { in_flight + 1 } else { in_flight - 1 };
            last_of_transfer = Some(position);
        } else if entry.kind == Kind::Ok {
            let timing = match last_of_transfer {
                None => Timing::BeforeTransfers,
                last if in_flight == 0 && last < history.other_half(position) => Timing::BetweenTransfers,
                _ => Timing::Concurrent,
            };
            reads.push((position, timing));
        }
    }

    reads.sort_unstable_by_key(|(position, _)| history.other_half(*position));
    reads
}

/// Returns an account's name for an explanation: short, and without control characters.
pub(super) fn shown(account: &str) -> String {
    format::truncated(account, 60).escape_debug().to_string()
}

fn accounts_of_transfer(
    transfer: &Operation,
    accounts: Option<&BTreeSet<&str>>,
) -> Result<[String; 2], CheckError> {
    let [Some(from), Some(to), Some(_)] = ["from", "to", "amount"].map(|name| transfer.value.get(name))
    else {
        return Err(CheckError::shape(transfer, "`{:from account, :to account, :amount n}`"));
    };
    let names = [from, to].map(|account| account.as_str().map_or_else(|| account.to_string(), str::to_owned));

    // Then the list is wrong, and not the bank.
    if let Some(other) = names.iter().find(|name| accounts.is_some_and(|all| !all.contains(name.as_str()))) {
        let text = format!("a `transfer` names account {}, which `--accounts` lacks", shown(other));
        return Err(CheckError::malformed(transfer.index, text));
    }
    Ok(names)
}
