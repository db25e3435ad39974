//! Hosts, clients and operators, with a real `nats-server` on loopback. With the variable `TEST_NODE`, this program is a node.

#![allow(clippy::unwrap_used)]

/// Lists the tests of a module.
macro_rules! trials {
    ($($test:ident),* $(,)?) => {
        pub(crate) fn trials() -> Vec<libtest_mimic::Trial> {
            vec![$(crate::trial(concat!(module_path!(), "::", stringify!($test)), || Box::pin($test()))),*]
        }
    };
}

mod accounts;
mod any_bytes;
mod backups;
mod clients;
mod crashes;
mod curl;
mod exits;
mod gateway;
mod health;
mod history;
mod hosts;
mod interruptions;
mod last_disk;
mod lin_kv;
mod machines;
mod metrics;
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

use futures_util::future::LocalBoxFuture;
use libtest_mimic::{Arguments, Trial};

fn main() -> maelstrom::Result<()> {
    if let Ok(node) = std::env::var(nodes::VARIABLE) {
        return nodes::run(&node);
    }

    let trials = [
        accounts::trials(),
        any_bytes::trials(),
        backups::trials(),
        clients::trials(),
        crashes::trials(),
        exits::trials(),
        gateway::trials(),
        health::trials(),
        hosts::trials(),
        interruptions::trials(),
        last_disk::trials(),
        lin_kv::trials(),
        machines::trials(),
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

/// Those whose names begin with `soak_` take minutes, and `.ci/soak` runs them.
fn trial(path: &str, test: fn() -> LocalBoxFuture<'static, ()>) -> Trial {
    let run = move || {
        tokio::runtime::Builder::new_current_thread().enable_all().build()?.block_on(test());
        Ok(())
    };
    Trial::test(path.trim_start_matches("nats::"), run).with_ignored_flag(path.contains("::soak_"))
}
