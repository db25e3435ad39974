//! Facts about where an [`Error`](super::error::Error) arose, from which the runtime makes log lines and advice.
//!
//! They stay within the node: they are not serialized, and neither `Display` nor `Debug` shows them. So they change no message, no stored
//! reply and no fingerprint.

use smol_str::SmolStr;

use crate::base::wire::NodeId;

#[derive(Clone)]
pub(crate) enum Origin {
    /// A call has timed out, or has got an error reply. `kind` is the type of its request.
    Request { kind: SmolStr, to: NodeId },
}
