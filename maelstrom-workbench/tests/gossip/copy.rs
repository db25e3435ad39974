//! The checks of `protocol.rs` find each mistake in a copy of the protocol.
//!
//! That the copy compiles here also shows that the protocol needs only the public API of the runtime.

use std::{
    panic::catch_unwind,
    sync::atomic::{AtomicUsize, Ordering},
};

use crate::mistakes::MISTAKES;

/// The index of the mistake that the copy makes. One test uses the copy, from several threads.
static PLANTED: AtomicUsize = AtomicUsize::new(usize::MAX);

pub(crate) fn is_planted(index: usize) -> bool {
    PLANTED.load(Ordering::Relaxed) == index
}

/// The crate `maelstrom`, with the copy in place of its gossip.
mod runtime {
    pub(crate) use maelstrom::*;

    pub(crate) mod __private {
        pub(crate) use maelstrom::__private::*;

        pub(crate) use super::gossip::field::generated as gossip;
    }

    #[allow(warnings, clippy::all, clippy::pedantic, reason = "it is a copy with mistakes")]
    pub(crate) mod gossip {
        pub(crate) use self::{
            field::Gossip,
            merge::{Merge, edit::Edit, replica::Replica},
            routing::peers::Peers,
            types::{AwMap, Counter, Register},
        };

        include!(concat!(env!("OUT_DIR"), "/gossip.rs"));
    }
}

mod protocol {
    use super::runtime;

    const IS_PLANTED: bool = true;

    macro_rules! checks {
        ($($(#[$attribute:meta])* $check:ident),* $(,)?) => {
            pub(super) const CHECKS: &[(&str, fn())] = &[$((stringify!($check), $check)),*];
        };
    }

    include!("protocol.rs");
}

#[test]
fn each_mistake_is_found() {
    let check = |name| protocol::CHECKS.iter().find(|(check, _)| *check == name).expect("the check exists").1;

    // Without a mistake the copy is right.
    check("every_graph_heals_behind_a_partition")();

    let is_missed = |index: &usize| {
        PLANTED.store(*index, Ordering::Relaxed);
        catch_unwind(check(MISTAKES[*index].found_by)).is_ok()
    };
    let missed: Vec<&str> = (0..MISTAKES.len()).filter(is_missed).map(|index| MISTAKES[index].name).collect();

    assert!(missed.is_empty(), "{missed:#?}");
}
