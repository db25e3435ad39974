//! Six protocols, each with a bug that was published for its design, and with the fix.
//!
//! A language model wrote them. It knew the bugs, and wrote the protocols from memory, so details differ from the sources.
//!
//! Each module's `cluster` is the test that an author would write without knowing the bug: the protocol's properties, a random
//! load, and the faults that the design claims to tolerate. Keep hints out of these tests, since they measure the search.
//!
//! The three hardest designs also have a test `guided`, which adds up to three `sometimes` properties. Their author knew the bugs.

#![allow(clippy::doc_markdown, reason = "it takes the names of systems for code")]

pub(crate) mod bookkeeper;
pub(crate) mod chord;
pub(crate) mod epaxos;
pub(crate) mod kafka;
pub(crate) mod raft;
pub(crate) mod viewstamped;

/// The switch between a bug and its fix. A comment that begins with `BUG:` marks each place where the two differ.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
pub(crate) enum Variant {
    Flawed,
    #[default]
    Fixed,
}
