//! Pointers to the manual, which is in the repository's `docs/` directory.
//!
//! Read it there, or as a book with `mdbook serve docs`.

/// Unit tests, simulation and randomized search: see `docs/guide/simulation.md` in the repository.
pub mod testing {}

/// Models, scenarios, invariants and liveness: see `docs/guide/protocols.md` in the repository.
pub mod own_protocol {}

/// Bounded model checking: see `docs/guide/model-checking.md` in the repository.
pub mod every_order {}

/// The step debugger and guided tours: see `docs/guide/debugger.md` in the repository.
pub mod by_hand {}

/// Testing programs in any language: see `docs/guide/command-line.md` in the repository.
pub mod command_line {}
