//! Deterministic simulation, fault injection and bounded model checking for [`maelstrom`] nodes.
//!
//! The workbench runs a whole cluster inside `cargo test`: your nodes, their clients and a faulty network. Time is
//! virtual, so a test never waits, and a seed decides everything that is random, so a failure can be reproduced.
//!
//! This page builds a test step by step. To follow along, add this crate to your `[dev-dependencies]`, and put the
//! statements of each step into a `#[test]` function.
//!
//! # 1. Write a node
//!
//! Clients hand numbers to any node, and every node must eventually know all of them. This node keeps the numbers in a
//! set, which it sends to its peers twice a second. It has no code for testing, and runs unchanged as a program.
//!
//! ```
//! use std::collections::BTreeSet;
//!
//! use maelstrom::Context;
//!
//! #[derive(Debug, Default, Hash)]
//! struct Replica {
//!     seen: BTreeSet<u64>,
//! }
//!
//! #[maelstrom::node]
//! impl Replica {
//!     /// The workload suggests neighbours. This node talks to everyone instead.
//!     #[rpc]
//!     fn topology(&mut self) {}
//!
//!     #[rpc]
//!     fn broadcast(&mut self, message: u64) {
//!         self.seen.insert(message);
//!     }
//!
//!     #[rpc(reply(messages))]
//!     fn read(&self) -> &BTreeSet<u64> {
//!         &self.seen
//!     }
//!
//!     #[every(500ms)]
//!     fn spread(&self, ctx: &Context<Self>) {
//!         ctx.peers(ctx.others()).gossip(&self.seen);
//!     }
//!
//!     #[message]
//!     fn gossip(&mut self, seen: &BTreeSet<u64>) {
//!         self.seen.extend(seen);
//!     }
//! }
//! ```
//!
//! # 2. Simulate a cluster
//!
//! A [`Simulation`] describes a test. Its [`workload`] decides what the clients ask, and checks the replies. The
//! workload `Broadcast` adds and reads numbers, and checks in the end that no acknowledged number was lost.
//!
//! ```
#![doc = include_str!("simulation/gossip.txt")]
//! use maelstrom_workbench::{Simulation, workload};
//!
//! Simulation::<Replica>::new(workload::Broadcast)
//!     .nodes(3)
//!     .latency(std::time::Duration::from_millis(100))
//!     .seeds(0..3)
//!     .run()
//!     .assert_valid();
//! ```
//!
//! [`run`](Simulation::run) simulates one minute for each seed. A seed always gives the same run, as long as the node
//! takes time and randomness from its context, and does not depend on the order of a `HashMap`.
//!
//! # 3. Inject faults
//!
//! A [`Nemesis`](nemesis::Nemesis) switches one kind of fault on and off at random times. Before the final reads, all
//! faults end, and the cluster gets ten seconds to recover. This node survives partitions and lost messages, because it
//! keeps sending its set.
//!
//! ```
#![doc = include_str!("simulation/gossip.txt")]
//! use maelstrom_workbench::nemesis::Nemesis;
//!
//! Simulation::<Replica>::new(workload::Broadcast)
//!     .nemesis(Nemesis::partitions())
//!     .nemesis(Nemesis::loss().probability(0.1))
//!     .run()
//!     .assert_valid();
//! ```
//!
//! # 4. Check properties
//!
//! A workload sees only what clients see, while a property looks at the nodes' fields. A property must hold after every
//! step ([`always`](Simulation::always)), after the recovery ([`eventually`](Simulation::eventually)), or at least once
//! ([`sometimes`](Simulation::sometimes)). The last kind shows that the test reaches an interesting situation.
//!
//! ```
#![doc = include_str!("simulation/gossip.txt")]
//! # use maelstrom_workbench::nemesis::Nemesis;
//! fn agree(nodes: &[&Replica]) -> bool {
//!     nodes.windows(2).all(|pair| pair[0].seen == pair[1].seen)
//! }
//!
//! Simulation::<Replica>::new(workload::Broadcast)
//!     .nemesis(Nemesis::partitions())
//!     .sometimes("the sets differ", |nodes| !agree(nodes))
//!     .eventually("the sets are equal", agree)
//!     .run()
//!     .assert_valid();
//! ```
//!
//! # 5. Read a failure
//!
//! The node has a bug: it acknowledges a number that exists only in its own memory. Killing nodes reveals this.
//!
//! ```
#![doc = include_str!("simulation/gossip.txt")]
//! # use maelstrom_workbench::nemesis::Nemesis;
//! use maelstrom_workbench::checker::Verdict;
//!
//! let report = Simulation::<Replica>::new(workload::Broadcast).nodes(3).nemesis(Nemesis::kills()).run();
//! assert_eq!(report.verdict(), Verdict::Invalid);
//! ```
//!
//! If you call [`assert_valid`](Report::assert_valid) on this report, it shrinks the run to the operations and faults
//! that matter, and panics with them:
//!
//! ```text
//! the broadcast test is invalid with seed 0 (1 of 1 seeds failed)
//!   the same failure with 4 of 317 operations, 1 of 3 faults, …
//!     28.930 s  process 0 (at n0): broadcast 143 → ok after 0.7 ms
//!     28.971 s  n0 was killed
//!     28.971 s  n0 restarted
//!     38.971 s  process 0 (at n0): read → ok [] after 2.9 ms
//!     …
//!     so value 143, acknowledged to process 0 (at n0) at 28.93 s, was missing from the final read …
//! ```
//!
//! The message also has the path of an [HTML report](run_report), and a command that opens the run in the [step
//! debugger](guide::by_hand). To fix the bug, keep the numbers in the node's [storage](maelstrom::Context::storage).
//!
//! # 6. Search for rare bugs
//!
//! Some bugs need a fault at one exact moment. [`find`](Simulation::find) makes many runs, and times their faults by
//! watching the nodes. [`survives`](Simulation::survives) names the faults that it may inject. A serious search takes
//! thousands of runs, with `cargo test --release`.
//!
//! ```
#![doc = include_str!("simulation/gossip.txt")]
//! # use maelstrom_workbench::nemesis::Nemesis;
//! Simulation::<Replica>::new(workload::Broadcast)
//!     .nodes(3)
//!     .survives([Nemesis::partitions(), Nemesis::duplication()])
//!     .find(20)
//!     .assert_valid();
//! ```
//!
//! # 7. Model check
//!
//! Simulations and searches try only a sample of the possible runs.
//! The model checker, [`every_order`](Simulation::every_order), tries every
//! interleaving of messages, timers and faults within small [`Bounds`]. It needs no luck to find the lost number.
//!
//! ```
#![doc = include_str!("simulation/gossip.txt")]
//! use maelstrom_workbench::Bounds;
//!
//! let cluster = Simulation::<Replica>::new(workload::Broadcast).nodes(3);
//! cluster.every_order(Bounds::default().operations(1).timers(1).losses(1)).assert_valid();
//!
//! let result = cluster.every_order(Bounds::default().operations(1).kills(1));
//! let counterexample = result.failure.expect("a kill loses the number");
//! assert_eq!(counterexample.steps.last().unwrap(), "n0 is killed, and restarts");
//! ```
//!
//! A pass holds only within the bounds. The manual's page `docs/limits.md` lists what a passing test does not show.
//!
//! # Next steps
//!
//! - Test your own protocol with a [`model`](Simulation::model), a random [`load`](Simulation::load) and
//!   [scenarios](Simulation::scenario).
//! - Test clusters with several [roles](Simulation::role) and rolling [upgrades](Simulation::upgrade).
//! - Check a recorded history with [`check`], or with the crate [`maelstrom_check`] alone.
//! - Find the manual's page for each task in [`guide`].
//!
//! # Cargo features
//!
//! All four features are on by default. Turn off those that you don't need for a shorter build. A crate made by an
//! installed `maelstrom-workbench new` has only the feature of its workload. If the compiler says that an item is
//! "gated behind" a feature, add that feature.
//!
//! | Feature | Provides |
//! | --- | --- |
//! | `kafka` | `workload::Kafka` and its checker |
//! | `lin-kv` | `workload::LinKv` and its checker; a check against your own model does not need it |
//! | `txn` | `workload::TxnListAppend`, `workload::TxnRwRegister` and their checkers |
//! | `programs` | programs as nodes (`process`, `lockstep`, `Program`, `conformance`), `Store::create` and `Recorder` |
//!
//! On Windows, nodes can run only inside the test's process. To test programs there, use WSL.

#![forbid(unsafe_code)]
#![warn(clippy::missing_errors_doc, clippy::missing_panics_doc)]
// A feature that is turned off leaves helpers unused, for which the compiler generates no code.
#![cfg_attr(
    not(all(unix, feature = "kafka", feature = "lin-kv", feature = "programs", feature = "txn")),
    allow(dead_code, unused_imports, unreachable_pub)
)]

// The layers, from the bottom up. Each imports only from those before it, which `tests/library/modules.rs` checks.
mod base;

mod harness;

mod timed;

mod report;

mod diagnosis;

mod model_check;

#[cfg(all(unix, feature = "programs"))]
mod programs;

mod released;

mod simulation;

#[doc(hidden)]
pub mod __private;
pub mod guide;

pub use maelstrom_check::{
    COMMON_CHECKERS, CheckFn, Difference, Integer, Quirk, UnknownName, Value, check, checker_of,
};

#[doc(hidden)]
pub use self::released::{diagnose, hidden::*, repeat, search};
pub use self::{
    base::{
        history::{self, ErrorCount, OperationError, OperationErrors},
        journal, random,
    },
    harness::{
        checker,
        network::{self, topology},
        observer::RunObserver,
        possible_cause::{PossibleCause, StaleAnswer},
        properties::with_values,
        record::{MessageBytes, MinorityActivity, NodeState, TypeBytes, judge},
        schedule::ParseScheduleError,
        service, workload,
    },
    model_check::{Bounds, debugger::ByHand},
    released::{
        Exploration, FailingOrder, Reason, Run, Schedule, Scheduled, Step, cluster, nemesis, results,
        run_report, shrink, turning_point,
    },
    simulation::{Acknowledged, AnyCall, ClusterView, NodeStates, NodeView, Report, Simulation, TestCluster},
    timed::{backend::ScenarioError, search::Coverage},
};
#[cfg(all(unix, feature = "programs"))]
pub use self::{
    programs::process::conformance,
    released::{Program, lockstep, process},
};
