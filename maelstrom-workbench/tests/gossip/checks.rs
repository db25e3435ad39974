// The checks, and how they fail. This file is compiled twice: `runtime` is the crate, or a copy with mistakes.

/// Like `assert!`, with the symptom that a failure shows.
macro_rules! require {
    ($symptom:ident, $condition:expr, $($text:tt)+) => {
        if !$condition {
            super::note(crate::gossip::mistakes::Symptom::$symptom);
            panic!($($text)+);
        }
    };
}

macro_rules! require_eq {
    ($symptom:ident, $found:expr, $expected:expr) => {{
        let (found, expected) = ($found, $expected);
        require!($symptom, found == expected, "found {found:?} in place of {expected:?}");
    }};
}

mod protocol {
    use super::{IS_PLANTED, Symptom, note, runtime};

    include!("protocol.rs");
}

mod rules {
    use super::runtime;

    include!("rules.rs");
}
