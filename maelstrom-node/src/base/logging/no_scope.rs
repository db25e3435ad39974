//! A no-op replacement for `scope.rs`, used without the features `log` and `tracing`.

use std::rc::Rc;

use super::NodeLog;

pub(crate) struct Scope;

impl Scope {
    #[inline]
    pub(crate) fn enter(_node: &Rc<impl NodeLog + 'static>) -> Self {
        Self
    }

    #[inline]
    pub(crate) fn leave() -> Self {
        Self
    }
}

pub(crate) fn install_for_program(_print: fn(String)) {}
