//! Intercepts clocks and entropy in a node's own program. The node's threads never end there.
//!
//! The caller of [`run_with`](crate::run_with) can share an `Rc` with the configuration, and so get values from the node
//! that outlive it. They may point into the locals of its threads.

use std::mem::ManuallyDrop;

use maelstrom::{
    driver_api::{NodeThreads, Surroundings},
    engine::Interceptor,
};

use crate::ClocksAndEntropy;

pub(crate) struct InProgram;

/// A program has one node, so this keeps a bounded number of threads. They never run again after it.
struct LeakedThreads(ManuallyDrop<Box<dyn NodeThreads>>);

impl Interceptor for InProgram {
    fn check(&self) -> Result<(), String> {
        ClocksAndEntropy.check()
    }

    fn spawn(&self, seed: u64) -> Box<dyn NodeThreads> {
        Box::new(LeakedThreads(ManuallyDrop::new(ClocksAndEntropy.spawn(seed))))
    }

    fn suspend(&self, work: &mut dyn FnMut()) {
        ClocksAndEntropy.suspend(work);
    }
}

impl NodeThreads for LeakedThreads {
    fn run(&mut self, surroundings: &mut Surroundings, work: &mut dyn FnMut()) {
        self.0.run(surroundings, work);
    }

    fn renew(&mut self, seed: u64) {
        self.0.renew(seed);
    }
}
