//! What only earlier releases need of the builder. It would be in `released`, if that were not below the builder.

use std::io;

use maelstrom::Node;

use super::Simulation;
use crate::{
    base::layout::Layout,
    diagnosis::repeat as inner,
    harness::workload::Workload,
    released::{Run, cluster::ClusterOptions, repeat::Simulator},
    timed::{config::RunConfig, transcript::Transcriber},
};

impl<N: Node> Simulation<N> {
    #[doc(hidden)]
    #[deprecated(note = "use `Simulation::new(workload).config(config)`")]
    pub fn with_config(
        workload: impl Workload + Send + Sync + 'static,
        config: impl Fn(usize) -> N::Config + Send + Sync + 'static,
    ) -> Self {
        Self::new(workload).config(config)
    }

    #[doc(hidden)]
    #[deprecated(note = "use `message_limit`")]
    #[must_use]
    pub fn budget(self, messages: u64) -> Self {
        self.message_limit(messages)
    }

    #[doc(hidden)]
    #[deprecated(note = "use `memory_limit`")]
    #[must_use]
    pub fn memory(self, bytes: u64) -> Self {
        self.memory_limit(bytes)
    }
}

impl<N: Node> Simulator for Simulation<N> {
    fn workload(&self) -> &dyn Workload {
        self.test.workload()
    }

    fn layout(&self) -> Layout {
        self.test.layout()
    }

    fn rerun(&self, options: ClusterOptions, transcriber: &mut Transcriber) -> io::Result<Run> {
        // The options can't have these.
        let RunConfig { client_timeout, recovery_time, silent_within, .. } = self.test.config;
        let config = RunConfig {
            layout: self.test.layout(),
            client_timeout,
            recovery_time,
            silent_within,
            ..options.into()
        };

        inner::Simulator::rerun(&self.test, config, transcriber).map(Run::from)
    }
}
