//! The single register or lock of a history without keys, and the words that explanations use for it.

use super::specification::State;

/// The only object of a history without keys, as Knossos has them. It is checked as the register of one key.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[cfg_attr(not(feature = "edn"), expect(dead_code, reason = "only files have such histories"))]
pub(crate) enum SingleObject {
    /// `read` and `write` of a value, and `cas` of `[from to]`.
    Register,
    /// `acquire` and `release`. It is a register that is null while it is free, and each operation is a `cas`.
    Lock,
}

/// What a call does to a lock.
#[derive(Clone, Copy)]
pub(super) enum LockCall {
    Acquire,
    Release,
}

/// The state of a lock that nobody holds: null, the first value of each register.
const FREE: State = 0;

impl SingleObject {
    /// Returns the object's name in explanations.
    pub(super) fn name(self) -> &'static str {
        match self {
            Self::Register => "the register",
            Self::Lock => "the lock",
        }
    }
}

impl LockCall {
    /// Returns the call after which a lock is in this state.
    pub(super) fn leading_to(state: State) -> Self {
        if state == FREE { Self::Release } else { Self::Acquire }
    }

    pub(super) fn name(self) -> &'static str {
        match self {
            Self::Acquire => "acquire",
            Self::Release => "release",
        }
    }

    pub(super) fn past_tense(self) -> &'static str {
        match self {
            Self::Acquire => "acquired",
            Self::Release => "released",
        }
    }
}

/// Describes the state of a lock.
pub(super) fn lock_state(state: State) -> &'static str {
    if state == FREE { "free" } else { "held" }
}
