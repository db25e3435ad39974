//! Mutation tests: the checks of `protocol.rs` and `rules.rs` must find each mistake planted in a copy of the
//! protocol.
//!
//! That the copy compiles here also shows that the protocol needs only the public API of the runtime, and `driver_api::steps`.

use std::{
    collections::BTreeSet,
    panic::catch_unwind,
    sync::{
        Mutex,
        atomic::{AtomicUsize, Ordering},
    },
};

use crate::gossip::mistakes::{MISTAKES, Symptom};

const IS_PLANTED: bool = true;

/// The index of the mistake that the copy makes. One test uses the copy, from several threads.
static PLANTED: AtomicUsize = AtomicUsize::new(usize::MAX);
/// The first symptom that the running check has seen.
static SEEN: Mutex<Option<Symptom>> = Mutex::new(None);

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
            types::{AwMap, Max, Register},
        };

        include!(concat!(env!("OUT_DIR"), "/gossip.rs"));
    }
}

fn note(symptom: Symptom) {
    SEEN.lock().expect("nothing panics with the lock").get_or_insert(symptom);
}

macro_rules! checks {
    ($($(#[$attribute:meta])* $check:ident),* $(,)?) => {
        pub(super) const CHECKS: &[(&str, fn())] = &[$((stringify!($check), $check)),*];
    };
}

include!("checks.rs");

#[test]
#[ignore = "run by `cargo deep-tests`"]
fn deep_each_mistake_shows_its_own_symptom() {
    let check = |name| {
        protocol::CHECKS
            .iter()
            .chain(rules::CHECKS)
            .find(|(check, _)| *check == name)
            .expect("the check exists")
            .1
    };

    // Without a mistake, the copy passes each check that is relied on.
    for name in MISTAKES.iter().map(|mistake| mistake.found_by).collect::<BTreeSet<_>>() {
        check(name)();
    }

    let mut surprises = Vec::new();
    for (index, mistake) in MISTAKES.iter().enumerate() {
        PLANTED.store(index, Ordering::Relaxed);
        let outcome = catch_unwind(check(mistake.found_by));

        let seen = SEEN.lock().unwrap().take();
        match outcome {
            Ok(()) => surprises.push(format!("{}: not found", mistake.name)),
            Err(_) if seen == Some(mistake.symptom) => {}
            Err(_) => surprises.push(format!("{}: {seen:?} in place of {:?}", mistake.name, mistake.symptom)),
        }
    }
    assert!(surprises.is_empty(), "{surprises:#?}");
}
