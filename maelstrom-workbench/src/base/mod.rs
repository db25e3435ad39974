//! Utilities that every layer uses, and that know nothing about tests: file formats, names and random
//! numbers.
//!
//! | module | job |
//! | --- | --- |
//! | [`random`] | named random streams of one seed |
//! | [`format_version`] | the versions of stored formats, which readers check first |
//! | [`history`] | the histories of `maelstrom-check`, with Maelstrom's error codes |
//! | [`envelope`] | the sender, the receiver and the body of a message |
//! | [`keyed`] | the request within a message with an idempotency key |
//! | [`journal`] | the events of messages, and the one rule that names a message |
//! | [`debug_text`] | the parts of what `Debug` prints |
//! | [`edn`] | values in Clojure's notation |
//! | [`input`] | files that people write: bounded reading, and JSON whose parts know their lines |
//! | [`cargo`] | the directories of cargo's workspaces and builds |
//! | [`http`] | the one HTTP server |
//! | [`layout`] | roles, versions and spare nodes, and the rules for changing nodes |
//! | [`options`] | the table of a test's options |
//! | [`parallel`] | the pool of worker threads |
//! | [`pieces`] | one pass of delta debugging |
//! | [`clock`] | the clock of time limits, which leaves out suspensions |
//! | [`deadline`] | the one rule for the time of a search or a diagnosis |
//! | [`speed`] | what a build without optimisation changes |
//! | [`progress`] | the lines and the ticker by which long work shows that it goes on |
//! | [`signals`] | whether a signal is waiting for work to end |
//! | [`terminal`] | output that passes the capture of `cargo test`, and texts that can't control a terminal |

pub mod cargo;
pub(crate) mod clock;
pub(crate) mod deadline;
pub(crate) mod debug_text;
pub(crate) mod edn;
pub(crate) mod envelope;
pub mod format_version;
pub mod history;
pub mod http;
pub mod input;
pub mod journal;
pub(crate) mod keyed;
pub(crate) mod layout;
pub mod options;
pub mod parallel;
pub(crate) mod pieces;
pub(crate) mod progress;
pub mod random;
pub(crate) mod signals;
pub(crate) mod speed;
pub(crate) mod terminal;
