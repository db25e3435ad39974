//! Tests of nodes that are separate programs. Only this layer starts a subprocess.
//!
//! | module | job |
//! | --- | --- |
//! | [`process`] | programs in any language, in real time |
//! | [`lockstep`] | programs that are built on `maelstrom::run`, in virtual time |
//! | [`program`] | those in the model checker and the step debugger |
//! | [`shrink`] | shrinking in real time, where runs are slow and may pass by chance |

pub mod lockstep;
pub(crate) mod process;
pub(crate) mod program;
pub(crate) mod shrink;
