//! Intercepts the system's clocks and entropy on Linux.
//!
//! `symbols` takes the place of the C library's functions in the whole program. They answer from the current `step`,
//! if the calling thread is in one, and otherwise call the `real` ones. That is not enough, because std's hash keys and
//! `rand`'s generator ask for entropy only once on a thread. So each node gets a `thread` of its own, and a
//! further one when it is to draw anew.
//!
//! Stable Rust can't reset all these thread-local values, so only a new thread starts afresh. One thread for a whole
//! run would be faster. But then a map in a property or in the harness would change the nodes' hash keys, and the step
//! debugger and the model checker could not replay one node without the others.
//!
//! Three rules hold:
//!
//! - Outside the step of an intercepted node, each call goes to the C library unchanged.
//! - The time and the entropy that a node gets depend only on its seed and its own steps, never on the harness, another node or
//!   an earlier run.
//! - A node's threads live as long as the node, because its fields can point into their thread-local storage.

mod budget;
mod real;
mod step;
mod symbols;
mod thread;

use std::{panic::resume_unwind, sync::LazyLock};

use maelstrom::{
    driver_api::{NodeThreads, Surroundings},
    engine::Interceptor,
};

pub use self::step::SuspendedStep;
use self::thread::BorrowedThreads;
use crate::ClocksAndEntropy;

/// The most threads of one node. It stays on the last one, whose generators then go on from step to step.
const MAX_THREADS_PER_NODE: usize = 256;

impl Interceptor for ClocksAndEntropy {
    fn check(&self) -> Result<(), String> {
        static RESULT: LazyLock<Result<(), String>> = LazyLock::new(symbols::check);
        RESULT.clone()
    }

    fn spawn(&self, seed: u64) -> Box<dyn NodeThreads> {
        Box::new(InterceptedThreads::spawn(seed))
    }

    fn suspend(&self, work: &mut dyn FnMut()) {
        step::suspend(work);
    }
}

struct InterceptedThreads {
    threads: BorrowedThreads,
    generators: Generators,
    /// For the next step. `fastrand` would seed itself with the id of the thread, and never asks the system.
    fastrand_seed: Option<u64>,
}

/// The state of the current thread's generators.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Generators {
    /// The thread has not asked for entropy, so it is as good as a new one.
    Unseeded,
    Seeded,
    /// The generators should be replaced by a new thread's, but the node has reached its limit of threads.
    Outdated,
}

impl InterceptedThreads {
    fn spawn(seed: u64) -> Self {
        Self {
            threads: BorrowedThreads::spawn(),
            generators: Generators::Unseeded,
            fastrand_seed: Some(seed),
        }
    }
}

impl NodeThreads for InterceptedThreads {
    fn run(&mut self, surroundings: &mut Surroundings, work: &mut dyn FnMut()) {
        let Self { threads, generators, fastrand_seed } = self;

        threads.run(&mut || {
            if let Some(seed) = fastrand_seed.take() {
                fastrand::seed(seed);
            }
            let fastrand_state = fastrand::get_seed();

            let result = step::perform(surroundings, work);

            if surroundings.uses.rng && *generators == Generators::Unseeded {
                *generators = Generators::Seeded;
            }
            // A draw from a generator that is seeded already does not show.
            surroundings.uses.rng |= *generators == Generators::Outdated;
            surroundings.uses.rng |= fastrand::get_seed() != fastrand_state;

            if let Err(panic) = result {
                resume_unwind(panic);
            }
        });
    }

    fn renew(&mut self, seed: u64) {
        self.fastrand_seed = Some(seed);

        self.generators = match self.generators {
            Generators::Unseeded => Generators::Unseeded,
            _ if self.threads.count() == MAX_THREADS_PER_NODE => Generators::Outdated,
            _ => {
                self.threads.switch_to_new();
                Generators::Unseeded
            }
        };
    }

    fn is_short_of_threads(&self) -> bool {
        budget::is_exceeded()
    }
}
