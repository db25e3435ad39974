//! What the engine does for `maelstrom-host` and for `Replicated`.

pub(crate) mod openapi;
pub(super) mod supervised;
pub(crate) mod wrapper;
