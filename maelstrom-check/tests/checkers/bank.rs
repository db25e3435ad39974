//! Compares the `bank` checker with a brute-force search of all setups, and runs it on histories of a correct
//! bank.

use expect_test::expect;
use maelstrom_check::checker::{Setup, Verdict};
use proptest::{option, prelude::*};

use super::file_verdicts::{check_lines, texts};

const TRANSFER: &str =
    "0 :invoke :transfer {:from 0, :to 1, :amount 2}; 0 :ok :transfer {:from 0, :to 1, :amount 2}";

/// The balances of the accounts 0, 1 and 2.
type Read = [Balance; 3];

#[derive(Clone, Copy, Debug, PartialEq)]
enum Balance {
    Absent,
    Nil,
    Of(i64),
}

fn setup(total: Option<i64>, accounts: Option<usize>, negative_balances: Option<bool>) -> Setup {
    let mut setup = Setup::default();
    setup.total = total;
    setup.accounts = accounts.map(|count| (0..count).map(|account| account.to_string()).collect());
    setup.negative_balances = negative_balances;
    setup
}

fn read(value: &str) -> String {
    format!("1 :invoke :read nil; 1 :ok :read {value}")
}

fn line_of(balances: &Read) -> String {
    let entries = balances.iter().enumerate().map(|(account, balance)| match balance {
        Balance::Absent => String::new(),
        Balance::Nil => format!("{account} nil "),
        Balance::Of(balance) => format!("{account} {balance} "),
    });
    read(&format!("{{{}}}", entries.collect::<String>()))
}

/// Reads of which most have a total of 3.
fn reads() -> impl Strategy<Value = Vec<Read>> {
    let third = prop_oneof![8 => Just(Balance::Absent), 4 => Just(Balance::Of(0)), 1 => Just(Balance::Of(1)), 1 => Just(Balance::Nil)];
    let read =
        (-1..4_i64, third).prop_map(|(first, third)| [Balance::Of(first), Balance::Of(3 - first), third]);
    prop::collection::vec(read, 0..4)
}

/// Whether a read is right in a bank of which all is known.
fn is_right(read: &Read, total: i64, accounts: usize, may_be_negative: bool) -> bool {
    let mut sum = 0;
    for (account, balance) in read.iter().enumerate() {
        match *balance {
            Balance::Absent => {}
            Balance::Of(balance) if account < accounts && (balance >= 0 || may_be_negative) => sum += balance,
            _ => return false,
        }
    }
    sum == total
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(2000))]

    #[test]
    fn a_history_is_invalid_exactly_if_no_setup_makes_it_right(
        reads in reads(),
        total in option::of(prop_oneof![4 => Just(3_i64), 1 => Just(4)]),
        accounts in option::of(2..4_usize),
        negative in option::of(any::<bool>()),
    ) {
        let lines: Vec<String> = [TRANSFER.to_owned()].into_iter().chain(reads.iter().map(line_of)).collect();
        let result = check_lines("bank", &setup(total, accounts, negative), &lines.join("; "));

        let mut is_possible = false;
        for total in total.map_or(0..=6, |it| it..=it) {
            for accounts in accounts.map_or(2..=3, |it| it..=it) {
                for negative in negative.map_or(vec![false, true], |it| vec![it]) {
                    is_possible |= reads.iter().all(|read| is_right(read, total, accounts, negative));
                }
            }
        }
        prop_assert_eq!(result.verdict() == Verdict::Invalid, !is_possible);

        if total.is_some() && accounts.is_some() && negative.is_some() {
            prop_assert_eq!(result.verdict() == Verdict::Unknown, reads.is_empty());
            prop_assert!(result.assumptions().is_empty());
        } else if result.verdict() == Verdict::Valid {
            let taken = result.result()["total"].as_i64().unwrap();
            prop_assert!(reads.iter().all(|read| is_right(read, taken, 3, negative == Some(true))));
            prop_assert_eq!(result.assumptions().len(), usize::from(total.is_none()) + usize::from(accounts.is_none()));
        }
    }

    #[test]
    fn a_bank_that_works_is_valid_whatever_it_began_with(
        mut balances in prop::array::uniform3(0..9_i64),
        transfers in prop::collection::vec((0..3_usize, 0..3_usize, 1..5_i64, any::<bool>()), 1..8),
        deletes_empty_accounts in any::<bool>(),
    ) {
        let read = |balances: [i64; 3]| {
            line_of(&balances.map(|it| if it == 0 && deletes_empty_accounts { Balance::Absent } else { Balance::Of(it) }))
        };

        let mut lines = vec![read(balances)];
        for (from, to, amount, is_answered) in transfers {
            let is_covered = balances[from] >= amount;
            if is_covered {
                balances[from] -= amount;
                balances[to] += amount;
            }

            let kind = if !is_answered { ":info" } else if is_covered { ":ok" } else { ":fail" };
            let transfer = format!(":transfer {{:from {from}, :to {to}, :amount {amount}}}");
            lines.extend([format!("0 :invoke {transfer}; 0 {kind} {transfer}"), read(balances)]);
        }

        prop_assert_eq!(check_lines("bank", &Setup::default(), &lines.join("; ")).verdict(), Verdict::Valid);
    }
}

#[test]
fn each_finding_names_its_read_and_what_was_assumed() {
    let judge = |setup: &Setup, values: &[&str]| {
        let reads: Vec<String> = values.iter().map(|value| read(value)).collect();
        texts(&check_lines("bank", setup, &format!("{TRANSFER}; {}", reads.join("; "))))
    };
    let (unknown, known) = (Setup::default(), setup(Some(10), Some(2), Some(false)));

    let said = [
        judge(&unknown, &["{0 5, 1 5}", "{0 3, 1 7}"]),
        judge(&unknown, &["{0 3, 1 5}", "{0 3, 1 7}", "{0 3, 1 7}"]),
        judge(&unknown, &["{0 5, 1 5}", "{0 -1, 1 11}"]),
        judge(&unknown, &["{0 5, 1 5}", "{0 3, 1 7, 9 0}"]),
        judge(&unknown, &["{0 5, 1 5}"]),
        judge(&known, &["[5 5]", "[5 5]"]),
        judge(&known, &["[3 5]", "[3 nil]"]),
        judge(&known, &["{0 nil, 1 10}"]),
        judge(&known, &["{0 -1, 1 11}"]),
        judge(&known, &["{0 3, 1 7, 9 0}"]),
    ];
    expect![[r#"
        valid: -
          assumed: the total is 10, as in 2 of 2 reads; `--total` gives another
          assumed: each account that was read is one of the bank's; `--accounts` lists them
        invalid: the read by process 1 that ended at line 4 has a total of 8, but the read by process 1 that ended at line 6 has 10
          assumed: the total is 10, as in 2 of 3 reads; `--total` gives another
          assumed: each account that was read is one of the bank's; `--accounts` lists them
        unknown: the read by process 1 that ended at line 6 has a balance of -1 in account 0, which only some tests allow; give `--negative-balances allowed` or `--negative-balances forbidden`
          assumed: the total is 10, as in 2 of 2 reads; `--total` gives another
          assumed: each account that was read is one of the bank's; `--accounts` lists them
        unknown: the read by process 1 that ended at line 6 has account 9, which another read lacks and no transfer names; list the bank's accounts with `--accounts`
          assumed: the total is 10, as in 2 of 2 reads; `--total` gives another
          assumed: each account that was read is one of the bank's; `--accounts` lists them
        unknown: the read by process 1 that ended at line 4 is the only one, so its total can't be compared; give `--total`
          assumed: the total is 10, as in 1 of 1 read; `--total` gives another
          assumed: each account that was read is one of the bank's; `--accounts` lists them
        valid: -
          warning: all reads have the same balances, so a bank that transfers nothing would pass, too
        invalid: the read by process 1 that ended at line 4 has a total of 8, but the bank has 10; also, the read by process 1 that ended at line 6 has nil for the balance of account 1
        invalid: the read by process 1 that ended at line 4 has nil for the balance of account 0
        invalid: the read by process 1 that ended at line 4 has a balance of -1 in account 0
        invalid: the read by process 1 that ended at line 4 has account 9, which the bank does not have
    "#]].assert_eq(&said.concat());
}

#[test]
fn other_shapes_are_refused_by_name() {
    let said = [
        "0 :invoke :transfer {:from 0, :amount 2}",
        "0 :invoke :transfer {:from 0, :to 2, :amount 2}",
        "0 :invoke :read 7",
        "0 :invoke :deposit 5",
        &read("[7 {0 5, 1 5}]"),
        &read("{0 4.5, 1 5.5}"),
        &read("nil"),
    ];

    let said = said.map(|lines| texts(&check_lines("bank", &setup(None, Some(2), None), lines)));
    expect![[r#"
        unknown: line 1: `transfer` is invoked with {"amount":2,"from":0}; expected `{:from account, :to account, :amount n}` for the workload bank
        unknown: line 1: a `transfer` names account 2, which `--accounts` lacks
        unknown: line 1: `read` is invoked with 7; expected `nil` for the workload bank
        unknown: line 1: `deposit` is not an operation of the workload bank; expected transfer or read; no other workload has that function either
        unknown: line 2: `read` completes with [7,{"0":5,"1":5}]; expected `{account integer, …}` for the workload bank; the history fits the workloads broadcast and g-set: name one with -w
        unknown: line 2: `read` completes with {"0":4.5,"1":5.5}; expected `{account integer, …}` for the workload bank
        unknown: the read by process 1 that ended at line 2 is nil, and so is any other; give `--total`
    "#]].assert_eq(&said.concat());
}
