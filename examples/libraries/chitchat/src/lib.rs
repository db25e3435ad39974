//! The crate `chitchat`, unmodified, as a node. It is Quickwit's gossip: each member has a map, which all others replicate.
//!
//! `member.rs` is the node, `transport.rs` its socket, and `searches.rs` has its tests. They are compiled once for each version of
//! the library. From 0.12 on, the encoding of its messages is private, so no other crate can send them to another process.
//! `docs/case-studies.md` has the results.

#![allow(clippy::duplicate_mod, reason = "the versions share their node")]

/// `chitchat` 0.10.0.
#[path = "."]
pub mod v0_10 {
    mod member;
    pub mod searches;
    mod transport;

    use chitchat_0_10 as chitchat;

    pub use self::member::Member;
}

/// `chitchat` 0.11.2.
#[path = "."]
pub mod v0_11 {
    mod member;
    pub mod searches;
    mod transport;

    use chitchat_0_11 as chitchat;

    pub use self::member::Member;
}
