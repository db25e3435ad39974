//! Tests of `gossip(field)` in whole clusters.
//!
//! `RUNS` sets the number of runs of `find`.

mod annotation;
mod copy;
mod generated;
#[expect(dead_code, reason = "the build script reads the rest")]
mod mistakes;
mod network;
mod progress;
mod rename;
mod upgrades;
mod verbatim;
mod waiting;
mod wire;

/// The checks of `protocol.rs` and `rules.rs`, on the runtime as it is.
mod unplanted {
    use maelstrom as runtime;

    use crate::gossip::mistakes::Symptom;

    const IS_PLANTED: bool = false;

    fn note(_: Symptom) {}

    macro_rules! checks {
        ($($(#[$attribute:meta])* $check:ident),* $(,)?) => {
            mod test {
                $(#[test] $(#[$attribute])* fn $check() { super::$check() })*
            }
        };
    }

    include!("checks.rs");
}
