//! Where to begin, by task. Each topic has a page in the manual, which is in the repository's `docs/` directory.
//!
//! Read it there, or as a book with `mdbook serve docs`.

/// Simulation and randomized search.
///
/// [`Simulation::run`](crate::Simulation::run) makes one run for each seed, in virtual time, with the operations of a
/// [workload](crate::workload) and the faults of each [`Nemesis`](crate::nemesis::Nemesis). For a bug that needs
/// well-timed faults, [`Simulation::find`](crate::Simulation::find) varies them from run to run. Both return a
/// [`Report`](crate::Report), whose `assert_valid` shrinks a failing run and writes a page about it.
///
/// See `docs/guide/simulation.md` and `docs/guide/search.md`.
pub mod testing {}

/// Tests of your own protocol.
///
/// Begin with [`Simulation::model`](crate::Simulation::model), and a node that serves one request after the other as
/// the specification. Operations come from a random [`load`](crate::Simulation::load) or a
/// [`scenario`](crate::Simulation::scenario). State invariants with [`always`](crate::Simulation::always), and liveness
/// properties with [`eventually`](crate::Simulation::eventually).
///
/// See `docs/guide/protocols.md`.
pub mod own_protocol {}

/// Bounded model checking.
///
/// [`Simulation::every_order`](crate::Simulation::every_order) tries every interleaving of messages, timers and faults
/// within [`Bounds`](crate::Bounds). Its [`Exploration`](crate::Exploration) has a counterexample, or says what was
/// covered. [`Simulation::in_order`](crate::Simulation::in_order) replays a counterexample as a regression test.
///
/// See `docs/guide/model-checking.md`.
pub mod every_order {}

/// The step debugger and guided tours.
///
/// With `MAELSTROM_STEP=1`, a failing test opens in the browser at its last good step, and you choose each further
/// event. The steps are saved as a trace, which [`Simulation::in_order`](crate::Simulation::in_order) replays.
///
/// See `docs/guide/debugger.md`.
pub mod by_hand {}

/// Tests of programs in any language.
///
/// [`Processes`](crate::process::Processes) runs a program as each node, in real time, and
/// [`conformance`](crate::conformance) checks that one follows the protocol. The program `maelstrom-workbench` does both
/// from the command line.
///
/// See `docs/guide/command-line.md` and `docs/guide/programs.md`.
pub mod command_line {}
