//! Tests that the derived test of an upgrade also rolls members back.

use maelstrom::{DurableMap, Node};
use maelstrom_replicated::Replicated;
use maelstrom_workbench::Simulation;
use serde::{Deserialize, Serialize};

macro_rules! release {
    ($node:ident, $version:literal, $account:ident { $($field:tt)* }) => {
        #[derive(Default, PartialEq, Serialize, Deserialize)]
        struct $account {
            deposits: u64,
            $($field)*
        }

        #[derive(Default)]
        struct $node {
            accounts: DurableMap<bool, $account>,
        }

        #[maelstrom::node(atomic, version = $version, durable(accounts))]
        impl $node {
            #[rpc]
            fn deposit(&mut self, account: bool) {
                self.accounts.entry(account).or_default().deposits += 1;
            }
        }
    };
}

release!(Old, 1, OldAccount {});
release!(New, 1, NewAccount { limit: Option<u64> });
release!(Raised, 2, RaisedAccount { limit: Option<u64> });

/// Returns whether a valid test of the upgrade to `N` has rolled back.
fn rolls_back<N: Node>() -> bool {
    let report = Simulation::<Replicated<Old>>::derived().upgrade::<Replicated<Old>, N>().seeds(0..4).run();
    report.assert_valid();

    report.runs().iter().any(|run| run.schedule.to_string().contains("downgrade"))
}

#[test]
fn members_are_rolled_back_unless_the_service_raises_its_version() {
    assert_eq!([rolls_back::<Replicated<New>>(), rolls_back::<Replicated<Raised>>()], [true, false]);
}
