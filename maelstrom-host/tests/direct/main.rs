//! Tests that are specific to the direct transport, with the real program on loopback. `tests/hosts` covers what both
//! transports share. With the variable `TEST_NODE`, this program is a node.

#![allow(clippy::unwrap_used)]

/// Lists the tests of a module.
macro_rules! trials {
    ($($test:ident),* $(,)?) => {
        pub(crate) fn trials() -> Vec<libtest_mimic::Trial> {
            vec![$(crate::trial(concat!(module_path!(), "::", stringify!($test)), || Box::pin($test()))),*]
        }
    };
}

mod awkward_keys;
mod changes;
mod compose;
mod copies;
mod disks;
mod limits;
mod nodes;
mod ports;
mod procedures;
mod roles;
mod service;
mod setup;
mod single;
mod support;
mod surroundings;
mod tables;
mod unknown_fields;
mod wire;

use futures_util::future::LocalBoxFuture;
use libtest_mimic::{Arguments, Trial};
use rustix::process::{Resource, Rlimit, getrlimit, setrlimit};

fn main() -> maelstrom::Result<()> {
    if let Ok(node) = std::env::var(nodes::VARIABLE) {
        return nodes::run(&node);
    }

    // One test takes all connections of a host.
    let maximum = getrlimit(Resource::Nofile).maximum;
    setrlimit(Resource::Nofile, Rlimit { current: maximum, maximum }).ok();

    // The tests mostly wait, so run several at once.
    let mut arguments = Arguments::from_args();
    arguments.test_threads.get_or_insert(4);

    let trials = [
        awkward_keys::trials(),
        changes::trials(),
        compose::trials(),
        copies::trials(),
        #[cfg(target_os = "linux")]
        copies::file_calls::trials(),
        disks::trials(),
        limits::trials(),
        procedures::trials(),
        roles::trials(),
        surroundings::trials(),
        setup::trials(),
        single::trials(),
        tables::trials(),
        tables::losses::trials(),
        unknown_fields::trials(),
    ];
    libtest_mimic::run(&arguments, trials.into_iter().flatten().collect()).exit()
}

fn trial(path: &str, test: impl FnOnce() -> LocalBoxFuture<'static, ()> + Send + 'static) -> Trial {
    let run = move || {
        let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build()?;
        Ok(runtime.block_on(async { tokio::time::timeout(5 * support::WAIT_TIMEOUT, test()).await })?)
    };
    Trial::test(path.trim_start_matches("direct::"), run)
}
