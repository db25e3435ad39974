//! The derived test of an upgrade also rolls it back.

use std::{collections::BTreeMap, time::Duration};

use maelstrom::{Bytes, Context, Durable, DurableMap, Node, Result};
use maelstrom_workbench::{Report, Simulation, checker::Verdict, nemesis::Nemesis};
use serde::{Deserialize, Serialize};

/// A release that stores an account for each name. `$change` is what a deposit does to it, beside counting.
macro_rules! release {
    ($release:ident ($($option:tt)*) $(#[$attribute:meta])* { $($field:tt)* } $change:expr) => {
        mod $release {
            use super::*;

            #[derive(Default, PartialEq, Serialize, Deserialize)]
            $(#[$attribute])*
            struct Account {
                deposits: u64,
                $($field)*
            }

            #[derive(Default)]
            pub(super) struct Bank {
                accounts: DurableMap<bool, Account>,
            }

            #[maelstrom::node($($option)*, durable(accounts))]
            impl Bank {
                #[rpc]
                fn deposit(&mut self, account: bool) {
                    let account = self.accounts.entry(account).or_default();
                    let change: fn(&mut Account) = $change;

                    account.deposits += 1;
                    change(account);
                }
            }
        }
    };
}

release!(old (atomic) {} |_| {});
release!(unset (atomic) { limit: Option<u64> } |_| {});
release!(defaulted (atomic) { #[serde(default)] is_frozen: bool } |_| {});
release!(set (atomic) { limit: Option<u64> } |account| account.limit = Some(7));
release!(old_not_atomic (not_atomic) {} |_| {});
release!(set_not_atomic (not_atomic) { limit: Option<u64> } |account| account.limit = Some(7));
release!(raised (atomic, version = 1) { limit: Option<u64> } |account| account.limit = Some(7));
release!(strict (atomic) #[serde(deny_unknown_fields)] {} |_| {});
release!(list (atomic) { photo: Vec<u8> } |_| {});
release!(bytes (atomic) { photo: Bytes } |_| {});

macro_rules! counter {
    ($name:ident, $field:ident, $($item:item)*) => {
        #[derive(Default)]
        struct $name {
            $field: Durable<u64>,
        }

        #[maelstrom::node(atomic, durable($field))]
        impl $name {
            #[rpc]
            fn add(&mut self) {
                *self.$field += 1;
            }

            $($item)*
        }
    };
}

counter!(Count, count,);
counter!(
    Total,
    total,
    #[loaded]
    fn move_count(&mut self, ctx: &Context<Self>) -> Result<()> {
        *self.total += ctx.storage().get::<u64>("count")?.unwrap_or_default();
        ctx.storage().remove("count");
        Ok(())
    }
);

macro_rules! flags {
    ($name:ident, $map:ty) => {
        #[derive(Default)]
        struct $name {
            flags: $map,
        }

        #[maelstrom::node(atomic, durable(flags))]
        impl $name {
            #[rpc]
            fn set(&mut self, key: String, flag: bool) {
                self.flags.insert(key, flag);
            }
        }
    };
}

flags!(OneValue, Durable<BTreeMap<String, bool>>);
flags!(Entries, DurableMap<String, bool>);

fn upgrade<Old: Node, New: Node>() -> Simulation<Old> {
    Simulation::<Old>::derived().upgrade::<Old, New>()
}

/// Returns the verdict, whether a run has rolled back, and whether a run warns that it can't.
fn outcome(report: &Report) -> (Verdict, bool, bool) {
    let runs = report.runs();
    let has_rolled_back = runs.iter().any(|run| run.schedule.to_string().contains("downgrade"));
    let has_warning =
        runs.iter().flat_map(|run| &run.warnings).any(|text| text.contains("can't be rolled back"));

    (report.verdict(), has_rolled_back, has_warning)
}

#[test]
fn a_compatible_upgrade_is_rolled_back() {
    assert_eq!(
        outcome(&upgrade::<old::Bank, unset::Bank>().seeds(0..4).run()),
        (Verdict::Valid, true, false)
    );
    upgrade::<old::Bank, unset::Bank>().find(20).assert_valid();

    let defaulted = upgrade::<old::Bank, defaulted::Bank>().seeds(0..4).run();
    assert_eq!(outcome(&defaulted), (Verdict::Valid, true, false));
}

#[test]
fn an_old_program_that_cannot_read_a_compatible_change_fails() {
    let shrunk = upgrade::<strict::Bank, unset::Bank>().find(20).shrink().unwrap();
    let text = shrunk.to_string();

    assert!(text.contains("downgrade") && text.contains("unknown field `limit`"), "{text}");
}

#[test]
fn a_raised_version_is_not_rolled_back() {
    assert_eq!(
        outcome(&upgrade::<old::Bank, raised::Bank>().seeds(0..4).run()),
        (Verdict::Valid, false, false)
    );
}

#[test]
fn a_one_way_change_gives_a_warning_unless_the_test_demands_the_rollback() {
    fn check<Old: Node, New: Node>() {
        let (verdict, _, has_warning) = outcome(&upgrade::<Old, New>().seeds(0..4).run());
        assert_eq!((verdict, has_warning), (Verdict::Valid, true));
        upgrade::<Old, New>().find(30).assert_valid();

        let demanding =
            upgrade::<Old, New>().nemesis(Nemesis::downgrades().recovery(Duration::ZERO)).find(30);
        assert_eq!(demanding.verdict(), Verdict::Invalid);
    }

    check::<old::Bank, set::Bank>();
    check::<old_not_atomic::Bank, set_not_atomic::Bank>();
    check::<list::Bank, bytes::Bank>();
    check::<Count, Total>();
    check::<OneValue, Entries>();
}

#[test]
fn a_dropped_field_fails_without_any_rollback() {
    assert_eq!(upgrade::<set::Bank, old::Bank>().find(20).verdict(), Verdict::Invalid);
}
