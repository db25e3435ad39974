//! An index of the library by task. Each topic has a page in the manual, which is in the repository's `docs/`
//! directory.
//!
//! Read it there, or as a book with `mdbook serve docs`.

/// Simulation and randomized search.
///
/// [`Simulation::run`](crate::Simulation::run) makes one run for each seed, in virtual time, with the operations of a
/// [workload](crate::workload) and the faults of each [`Nemesis`](crate::nemesis::Nemesis). For a bug that needs
/// well-timed faults, [`Simulation::find`](crate::Simulation::find) varies them from run to run. Both return a
/// [`Report`](crate::Report), whose `assert_valid` shrinks a failing run and writes an HTML report.
///
/// See `docs/guide/simulation.md`, `docs/guide/search.md` and `docs/guide/determinism.md`.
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
/// covered. [`Simulation::in_order`](crate::Simulation::in_order) replays a counterexample, so that you can study
/// the bug. Keep the model check as the regression test: after a fix, the old steps are often no longer possible.
///
/// See `docs/guide/model-checking.md`.
pub mod every_order {}

/// The step debugger and guided tours.
///
/// With `MAELSTROM_STEP=1`, a failing test opens in the browser before the last step that its failure needs. You follow the shrunk
/// run from there, or choose each further event. The steps are saved as a trace, which [`Simulation::in_order`](crate::Simulation::in_order) replays.
///
/// Each branch has a file of its own: `steps.txt`, `steps-2.txt` and so on, in the folder that the test prints. Random
/// continuations are repeatable, because their link carries a seed.
///
/// The command `step` saves to `steps.txt`, or to the file given with `--steps`, and resumes a file that exists. With
/// `test --in-order FILE`, `MAELSTROM_STEP=1` opens the trace without its final reads.
///
/// See `docs/guide/failures.md`.
pub mod by_hand {}

/// Tests of programs in any language.
///
/// [`Processes`](crate::process::Processes) runs a program as each node, in real time, and
/// [`conformance`](crate::conformance) checks that a program follows the protocol. The program `maelstrom-workbench`
/// does both from the command line.
///
/// See `docs/guide/command-line.md`.
pub mod command_line {}
