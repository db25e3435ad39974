//! Tests of `gossip(field)` in whole clusters.
//!
//! `RUNS` sets the number of runs of `find`.

mod annotation;
mod copy;
mod generated;
#[expect(dead_code, reason = "the build script reads the rest")]
mod mistakes;
mod rename;
mod verbatim;
mod waiting;
mod wire;

/// The checks of `protocol.rs`, on the runtime as it is.
mod protocol {
    use maelstrom as runtime;

    const IS_PLANTED: bool = false;

    macro_rules! checks {
        ($($(#[$attribute:meta])* $check:ident),* $(,)?) => {
            mod test {
                $(#[test] $(#[$attribute])* fn $check() { super::$check() })*
            }
        };
    }

    include!("protocol.rs");
}
