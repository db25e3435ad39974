//! Gives nodes virtual time and seeded entropy even if they ask the operating system.
//!
//! A simulation turns interception on by passing a value, rather than with a Cargo feature. Cargo would enable a
//! feature for every test in a workspace, and the linker drops a crate that no code refers to.

use maelstrom::{Node, driver_api::Interception, engine::Interceptor};

use super::Simulation;

impl<N: Node> Simulation<N> {
    /// Makes `HashMap`, `Instant`, `SystemTime` and `rand` follow the seed and each node's virtual clock, in dependencies too:
    /// `.intercept(maelstrom_deterministic::ClocksAndEntropy)`. It applies to all nodes of this simulation, and to no other code. The
    /// documentation of the crate `maelstrom-deterministic` says what is covered, and which rules a node has to keep.
    ///
    /// # Panics
    /// If the interceptor does not support this platform.
    #[must_use]
    #[track_caller]
    #[doc(alias = "deterministic")]
    pub fn intercept(mut self, interceptor: impl Interceptor) -> Self {
        let interception = Interception::new(interceptor);
        if let Err(reason) = interception.check() {
            panic!("{reason}");
        }

        self.test.roles.interception = Some(interception);
        self
    }
}
