//! Runs openraft's own test suites on this crate's storage and runtime.

use std::rc::Rc;

use maelstrom::{engine::EngineOptions, testing::Participant};
use openraft::{AsyncRuntime, StorageError, testing::log::StoreBuilder};

use super::{Types, log::Log, machine::Machine};
use crate::{limits::Limits, replica::Replica, runtime::Runtime};

struct NewDisk;

impl StoreBuilder<Types, Log, Machine> for NewDisk {
    async fn build(&self) -> Result<((), Log, Machine), StorageError<Types>> {
        let (_, node) = Participant::start(&"n0".into(), &[], EngineOptions::new(0));
        let node = Rc::new(node);
        let replica = Rc::new(Replica::open(Rc::clone(&node), Limits::USUAL).unwrap());

        Ok(((), Log { member: 0, node, replica: Rc::clone(&replica) }, Machine::new(replica)))
    }
}

#[test]
fn the_storage_passes() {
    Runtime::run(Box::pin(openraft::testing::log::Suite::test_all(NewDisk))).unwrap();
}

#[test]
fn the_runtime_passes() {
    openraft::rt::testing::Suite::<Runtime>::test_all();
}
