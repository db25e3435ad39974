//! Hosts, clients and operators on loopback: with a real `nats-server`, and over the direct transport.
//!
//! With the variable `TEST_NODE`, this program is a node.

#![allow(clippy::unwrap_used)]

/// Lists the tests of a module.
///
/// A test that is marked `both` takes its transport, and runs a second time with the prefix `direct::`. With `both_in_soak`, that
/// second run is left to `.ci/soak`.
macro_rules! trials {
    ($($test:ident $(: $mark:ident)?),* $(,)?) => {
        pub(crate) fn trials() -> Vec<libtest_mimic::Trial> {
            let module = module_path!().trim_start_matches("nats::");
            [$(trials!(@ format!("{module}::{}", stringify!($test)), $test $(, $mark)?)),*].into_iter().flatten().collect()
        }
    };
    (@ $name:expr, $test:ident) => {
        vec![crate::trial($name, false, Box::new(|| Box::pin($test())))]
    };
    (@ $name:expr, $test:ident, both) => {
        crate::over_both($name, false, |transport| Box::pin($test(transport)))
    };
    (@ $name:expr, $test:ident, both_in_soak) => {
        crate::over_both($name, true, |transport| Box::pin($test(transport)))
    };
}

mod accounts;
mod any_bytes;
mod any_client;
mod backups;
mod clients;
mod crashes;
mod curl;
mod direct;
mod exits;
mod folders;
mod gateway;
mod gossip;
mod health;
mod history;
mod hosts;
mod interruptions;
mod last_disk;
mod lin_kv;
mod machines;
mod manual;
mod metrics;
mod network;
mod nodes;
mod operators;
mod outages;
mod outsiders;
mod payloads;
mod permissions;
mod raw_client;
mod released;
mod security;
mod service;
mod slips;
mod slow_link;
mod slowness;
mod supervision;
mod support;
mod waits;

use std::{
    env,
    path::Path,
    process::{ExitCode, Termination},
};

use futures_util::future::LocalBoxFuture;
use libtest_mimic::{Arguments, Trial};

use crate::network::Transport;

type Test = LocalBoxFuture<'static, ()>;

fn main() -> ExitCode {
    if env::args_os().next().is_some_and(|program| Path::new(&program).ends_with(folders::PROGRAM_NAME)) {
        return maelstrom_host::__private::main();
    }
    if let Ok(node) = env::var(nodes::VARIABLE) {
        return nodes::run(&node).report();
    }

    let trials = [
        accounts::trials(),
        any_bytes::trials(),
        backups::trials(),
        clients::trials(),
        crashes::trials(),
        direct::trials(),
        exits::trials(),
        gateway::trials(),
        gossip::trials(),
        health::trials(),
        hosts::trials(),
        interruptions::trials(),
        last_disk::trials(),
        lin_kv::trials(),
        machines::trials(),
        manual::trials(),
        metrics::trials(),
        operators::trials(),
        outsiders::trials(),
        outages::trials(),
        payloads::trials(),
        permissions::trials(),
        released::trials(),
        security::trials(),
        slips::trials(),
        slowness::trials(),
        supervision::trials(),
        waits::trials(),
    ];
    libtest_mimic::run(&Arguments::from_args(), trials.into_iter().flatten().collect()).exit()
}

fn over_both(name: String, is_direct_for_soak: bool, test: fn(Transport) -> Test) -> Vec<Trial> {
    vec![
        trial(name.clone(), false, Box::new(move || test(Transport::Nats))),
        trial(format!("direct::{name}"), is_direct_for_soak, Box::new(move || test(Transport::Direct))),
    ]
}

/// Those whose names begin with `soak_` take minutes or need a quiet machine, and `.ci/soak` runs them.
fn trial(name: String, is_for_soak: bool, test: Box<dyn FnOnce() -> Test + Send>) -> Trial {
    let run = move || {
        tokio::runtime::Builder::new_current_thread().enable_all().build()?.block_on(test());
        Ok(())
    };
    Trial::test(&name, run).with_ignored_flag(is_for_soak || name.contains("::soak_"))
}
