//! Hosts, clients and operators on loopback: over the direct transport, and with a real `nats-server`.
//!
//! | Prefix of a test's name | What it tests | Who runs it |
//! | --- | --- | --- |
//! | `direct::` | the direct transport, and all that needs no server | `cargo test` |
//! | `nats::` | what is about NATS itself: its servers, subjects, permissions and flags | `.ci/run hosts` |
//! | `nats_twin::` | the same as a `direct::` test, over NATS | `.ci/soak nats` |
//!
//! With the variable `TEST_NODE`, this program is a node.

#![allow(clippy::unwrap_used)]

/// Lists the tests of a module. Most are marked `both`, and take their transport. The others are about NATS, or marked `direct`.
macro_rules! trials {
    ($($test:ident $(: $mark:ident)?),* $(,)?) => {
        pub(crate) fn trials() -> Vec<libtest_mimic::Trial> {
            let module = module_path!().split_once("::").unwrap().1;
            [$(trials!(@ &format!("{module}::{}", stringify!($test)), $test $(, $mark)?)),*].into_iter().flatten().collect()
        }
    };
    (@ $name:expr, $test:ident) => {
        vec![crate::trial("nats", $name, Box::new(|| Box::pin($test())))]
    };
    (@ $name:expr, $test:ident, direct) => {
        vec![crate::trial("direct", $name, Box::new(|| Box::pin($test())))]
    };
    (@ $name:expr, $test:ident, both) => {
        crate::over_both($name, |transport| Box::pin($test(transport)))
    };
}

mod accounts;
mod any_bytes;
mod any_client;
mod backups;
mod clients;
mod connection;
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
mod interface;
mod interruptions;
mod json;
mod last_disk;
mod lin_kv;
mod long_replies;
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
mod security;
mod service;
mod shell;
mod slips;
mod slow_link;
mod slowness;
mod stored;
mod supervision;
mod support;
mod too_old;
mod waits;
#[allow(dead_code, reason = "the tests of `maelstrom-host` use the rest")]
#[path = "../../../../maelstrom-host/tests/direct/wire.rs"]
mod wire;

use std::{
    env,
    process::{ExitCode, Termination},
};

use futures_util::future::LocalBoxFuture;
use libtest_mimic::{Arguments, Trial};

use crate::network::Transport;

type Test = LocalBoxFuture<'static, ()>;

fn main() -> ExitCode {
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
        interface::trials(),
        interruptions::trials(),
        last_disk::trials(),
        lin_kv::trials(),
        long_replies::trials(),
        machines::trials(),
        manual::trials(),
        metrics::trials(),
        operators::trials(),
        outsiders::trials(),
        outages::trials(),
        payloads::trials(),
        permissions::trials(),
        security::trials(),
        slips::trials(),
        slowness::trials(),
        stored::trials(),
        supervision::trials(),
        too_old::trials(),
        waits::trials(),
    ];
    libtest_mimic::run(&Arguments::from_args(), trials.into_iter().flatten().collect()).exit()
}

fn over_both(name: &str, test: fn(Transport) -> Test) -> Vec<Trial> {
    vec![
        trial("direct", name, Box::new(move || test(Transport::Direct))),
        trial("nats_twin", name, Box::new(move || test(Transport::Nats))),
    ]
}

/// Wraps a test for the harness. Tests named `soak_…` take minutes or need a quiet machine, and `.ci/soak` runs them.
fn trial(prefix: &str, name: &str, test: Box<dyn FnOnce() -> Test + Send>) -> Trial {
    let run = move || {
        tokio::runtime::Builder::new_current_thread().enable_all().build()?.block_on(test());
        Ok(())
    };
    Trial::test(format!("{prefix}::{name}"), run)
        .with_ignored_flag(prefix != "direct" || name.contains("::soak_"))
}
