//! Tests that a start runs the migrations above the stored version in order, and stores all of their writes or none.

use std::cell::Cell;

use maelstrom::{
    Durable, Error, Node, Result,
    storage::{Snapshot, Storage},
};

use crate::support::{Machine, refusal};

thread_local! {
    static FAILING_VERSION: Cell<u32> = const { Cell::new(0) };
}

fn note<const VERSION: u32>(storage: Storage<'_>) -> Result<()> {
    let mut migrations: Vec<u32> = storage.get("migrations")?.unwrap_or_default();
    migrations.push(VERSION);
    storage.put("migrations", &migrations)?;

    if FAILING_VERSION.get() == VERSION { Err(Error::abort("on purpose")) } else { Ok(()) }
}

macro_rules! program {
    ($name:ident, $($option:tt)*) => {
        #[derive(Default)]
        struct $name {
            migrations: Durable<Vec<u32>>,
        }

        #[maelstrom::node(atomic, durable(migrations), $($option)*)]
        impl $name {
            #[rpc]
            fn ping() {}
        }
    };
}

// Version 3 needs no migration, and the last list is out of order.
program!(V0, version = 0);
program!(V1, version = 1, convert(1 = note::<1>));
program!(V2, version = 2, convert(1 = note::<1>, 2 = note::<2>));
program!(V3, version = 3, convert(1 = note::<1>, 2 = note::<2>));
program!(V4, version = 4, convert(4 = note::<4>, 1 = note::<1>, 2 = note::<2>));

const STARTS: [fn(&Snapshot) -> Snapshot; 5] =
    [start::<V0>, start::<V1>, start::<V2>, start::<V3>, start::<V4>];

fn start<N: Node<Config = ()>>(disk: &Snapshot) -> Snapshot {
    Machine::started::<N>(disk).disk
}

#[test]
fn each_migration_runs_once_on_any_path_of_upgrades() {
    for installed in 1..1_u32 << STARTS.len() {
        let versions: Vec<u32> = (0..5).filter(|version| installed & (1 << version) != 0).collect();
        let mut disk = Snapshot::default();

        for version in versions.iter().flat_map(|version| [*version; 2]) {
            disk = STARTS[version as usize](&disk);

            let expected: Vec<u32> =
                [1, 2, 4].into_iter().filter(|it| (versions[0] + 1..=version).contains(it)).collect();
            assert_eq!(disk.get("migrations").unwrap().read::<Vec<u32>>().unwrap(), expected, "{versions:?}");
        }
    }
}

#[test]
fn a_failure_of_any_migration_drops_the_writes_of_all() {
    let old = start::<V0>(&Snapshot::default());

    for version in [1, 2, 4] {
        FAILING_VERSION.set(version);
        assert_eq!(
            refusal::<V4>(&old),
            format!("migrating the data of `V4` to version {version}: on purpose")
        );
    }
}
