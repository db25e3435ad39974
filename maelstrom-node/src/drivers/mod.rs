//! Three ways to run an engine. A driver gives the engine its input and the time, and stores and sends what the engine puts out.
//!
//! This layer may use `engine` and all layers below it.
//!
//! | Module | Runs the engine |
//! | --- | --- |
//! | [`program`] | as a program on stdin and stdout, with `maelstrom::run`; `event_loop.rs` waits for input and for the next timer |
//! | [`host`] | on a thread of the user's own program |
//! | [`testing`] | in a unit test, with a virtual clock |

pub mod host;
pub(crate) mod program;
pub mod testing;
