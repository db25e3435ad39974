//! The options of `check` for what a test had set up, which its history does not record.

use clap::Args;
use maelstrom_check::{Value, checker::Setup};
use maelstrom_workbench::__private::input::excerpt;

use crate::{arguments::ArgErrors, help};

/// What a test had set up.
#[derive(Debug, Args)]
pub(super) struct SetupOptions {
    /// Value that each register starts with, as JSON, for lin-kv [default: null]
    #[arg(long, value_name = "VALUE", help_heading = help::CHECKS)]
    initial_value: Option<String>,

    /// Sum of all balances, for bank. Without it, the reads only have to agree on a sum
    #[arg(long, value_name = "N", help_heading = help::CHECKS)]
    total: Option<String>,

    /// All accounts, for bank
    #[arg(long, value_name = "A1,A2", help_heading = help::CHECKS)]
    accounts: Option<String>,

    /// Whether negative balances are `allowed` or `forbidden`, for bank. Without it, a negative balance makes the verdict
    /// unknown
    #[arg(long, value_name = "RULE", help_heading = help::CHECKS)]
    negative_balances: Option<String>,
}

impl SetupOptions {
    /// Returns the options that are given, each with the workload that it is for.
    pub(super) fn given(&self) -> impl Iterator<Item = (&'static str, &'static str)> {
        let all = [
            (self.initial_value.is_some(), "--initial-value", "lin-kv"),
            (self.total.is_some(), "--total", "bank"),
            (self.accounts.is_some(), "--accounts", "bank"),
            (self.negative_balances.is_some(), "--negative-balances", "bank"),
        ];
        all.into_iter().filter_map(|(is_given, option, workload)| is_given.then_some((option, workload)))
    }

    /// Refuses the options of other workloads, which would have no effect.
    pub(super) fn check_workload(&self, workload: &str) -> Result<(), ArgErrors> {
        let mut errors = ArgErrors::default();

        for (option, own) in self.given().filter(|(_, own)| *own != workload) {
            errors.add(option, &format!("it is for {own}, but the workload is {workload}"));
        }
        errors.into_result()
    }

    pub(super) fn parse(&self) -> Result<Setup, ArgErrors> {
        let mut errors = ArgErrors::default();
        let mut setup = Setup::default();

        setup.initial_value =
            self.initial_value.as_deref().and_then(|text| errors.check("--initial-value", json(text)));
        setup.total = self.total.as_deref().and_then(|text| errors.check("--total", whole_number(text)));
        setup.accounts = self.accounts.as_deref().and_then(|text| errors.check("--accounts", names(text)));
        setup.negative_balances = self
            .negative_balances
            .as_deref()
            .and_then(|text| errors.check("--negative-balances", is_allowed(text)));

        errors.into_result().map(|()| setup)
    }
}

fn json(text: &str) -> Result<Value, String> {
    text.parse().map_err(|_| format!("`{}` is not JSON, such as 0, null or '\"text\"'", excerpt(text)))
}

fn whole_number(text: &str) -> Result<i64, String> {
    text.parse().map_err(|_| format!("`{}` is not a whole number of 64 bits", excerpt(text)))
}

fn names(text: &str) -> Result<Vec<String>, String> {
    let names: Vec<String> = text.split(',').map(|name| name.trim().to_owned()).collect();

    if names.iter().any(String::is_empty) {
        return Err(format!("`{}` is not a list of accounts, such as 0,1,2", excerpt(text)));
    }
    Ok(names)
}

fn is_allowed(text: &str) -> Result<bool, String> {
    match text {
        "allowed" => Ok(true),
        "forbidden" => Ok(false),
        _ => Err(format!("`{}` is neither allowed nor forbidden", excerpt(text))),
    }
}
