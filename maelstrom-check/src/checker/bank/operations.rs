//! The reads and transfers of a bank's history.

use std::collections::{BTreeMap, BTreeSet};

use crate::{
    Value,
    checker::{CheckError, format},
    history::{History, Kind, Operation},
};

/// What a history says of a bank.
pub(super) struct Bank<'h> {
    /// In the order of their invocations.
    pub(super) reads: Vec<Read<'h>>,
    /// The accounts that transfers name, whatever their outcome.
    pub(super) named: BTreeSet<String>,
}

/// A successful read.
pub(super) struct Read<'h> {
    pub(super) completion: &'h Operation,
    /// By account. A balance is `None` if it was nil.
    pub(super) balances: BTreeMap<String, Option<i64>>,
}

impl<'h> Bank<'h> {
    /// Fails if an operation has another shape, or a transfer names none of these `accounts`.
    pub(super) fn of(history: &'h History, accounts: Option<&BTreeSet<&str>>) -> Result<Self, CheckError> {
        let mut bank = Self { reads: Vec::new(), named: BTreeSet::new() };

        for (invocation, completion) in history.invocations() {
            let success = completion.filter(|it| it.kind == Kind::Ok);

            match invocation.f.as_str() {
                "transfer" => bank.named.extend(accounts_of_transfer(invocation, accounts)?),
                // It may ask for some accounts only, or for one of several banks.
                "read" if !invocation.value.is_null() => {
                    return Err(CheckError::shape(invocation, "nil, as it reads all accounts of one bank"));
                }
                "read" => bank.reads.extend(success.map(Read::of).transpose()?),
                _ => return Err(CheckError::function(invocation, "bank", "transfer or read")),
            }
        }
        Ok(bank)
    }
}

impl<'h> Read<'h> {
    fn of(completion: &'h Operation) -> Result<Self, CheckError> {
        let malformed =
            || CheckError::shape(completion, "whole balances, as `{account balance, …}` or `[balance …]`");

        let entries: Vec<(String, &Value)> = match &completion.value {
            Value::Object(balances) => balances.iter().map(|(account, it)| (account.clone(), it)).collect(),
            // Older suites number the accounts from 0.
            Value::List(balances) => balances.iter().enumerate().map(|(n, it)| (n.to_string(), it)).collect(),
            _ => return Err(malformed()),
        };

        let mut balances = BTreeMap::new();
        for (account, balance) in entries {
            if !balance.is_null() && balance.as_i64().is_none() {
                return Err(malformed());
            }
            balances.insert(account, balance.as_i64());
        }
        Ok(Self { completion, balances })
    }

    /// Returns the sum of the balances, unless one is nil.
    pub(super) fn total(&self) -> Option<i128> {
        self.balances.values().map(|balance| balance.map(i128::from)).sum()
    }

    /// Returns an account with a negative balance.
    pub(super) fn overdrawn(&self) -> Option<(&str, i64)> {
        let mut balances = self.balances.iter().filter_map(|(account, it)| Some((account.as_str(), (*it)?)));
        balances.find(|(_, balance)| *balance < 0)
    }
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
