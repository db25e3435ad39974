//! Tests of which sources of nondeterminism are intercepted, and where.

use std::{
    collections::BTreeSet,
    sync::{Arc, Mutex},
    thread,
};

use maelstrom_deterministic::ClocksAndEntropy;
use maelstrom_workbench::{Simulation, workload::Echo};

use super::nodes::{CLOCKS, ENTROPY, Source, all_sources, logged, samplers};

pub(super) fn trials() -> Vec<test_support::Trial> {
    test_support::trials![
        each_source_repeats_with_the_seed,
        entropy_differs_between_seeds_nodes_restarts_and_draws,
        a_simulation_that_does_not_ask_is_not_intercepted,
        the_configuration_and_the_drop_are_intercepted,
        properties_and_threads_of_a_node_get_the_systems_answers,
    ]
}

fn each_source_repeats_with_the_seed() {
    for (name, source) in ENTROPY.into_iter().chain(CLOCKS) {
        let simulation = samplers(source).intercept(ClocksAndEntropy);
        let first = simulation.run_seed(1);

        // The test's thread has used the source in between.
        source();
        let again = simulation.run_seed(1);

        assert!(logged(&first).len() > 20, "{name}");
        assert_eq!(logged(&first), logged(&again), "{name}");
        assert_eq!(first.journal, again.journal, "{name}");
    }
}

fn entropy_differs_between_seeds_nodes_restarts_and_draws() {
    for (name, source) in ENTROPY {
        let simulation = samplers(source).intercept(ClocksAndEntropy);
        let runs = [simulation.run_seed(1), simulation.run_seed(2)];

        let values: Vec<&str> = runs.iter().flat_map(logged).collect();
        assert_eq!(values.iter().collect::<BTreeSet<_>>().len(), values.len(), "{name}");
    }
}

fn a_simulation_that_does_not_ask_is_not_intercepted() {
    samplers(all_sources).intercept(ClocksAndEntropy).run_seed(1);

    for (name, source) in ENTROPY.into_iter().chain(CLOCKS) {
        let simulation = samplers(source);
        assert_ne!(logged(&simulation.run_seed(1))[0], logged(&simulation.run_seed(1))[0], "{name}");
    }
}

type Samples = Arc<Mutex<Vec<String>>>;

struct SamplesInDrop(Samples);

#[maelstrom::node]
impl SamplesInDrop {
    #[init]
    fn new(config: (String, Samples)) -> Self {
        let (sample, samples) = config;
        samples.lock().unwrap().push(sample);
        Self(samples)
    }

    #[rpc(reply(echo))]
    fn echo(&self, echo: String) -> String {
        echo
    }
}

impl Drop for SamplesInDrop {
    fn drop(&mut self) {
        self.0.lock().unwrap().push(all_sources());
    }
}

fn the_configuration_and_the_drop_are_intercepted() {
    let samples = || {
        let samples = Samples::default();
        let shared = Arc::clone(&samples);
        let simulation =
            Simulation::<SamplesInDrop>::new(Echo).config(move |_| (all_sources(), shared.clone()));

        simulation.nodes(1).intercept(ClocksAndEntropy).run_seed(0);
        samples.lock().unwrap().clone()
    };

    let first = samples();
    assert_eq!(first.len(), 2);
    assert_eq!(first, samples());
}

fn properties_and_threads_of_a_node_get_the_systems_answers() {
    for (name, source) in ENTROPY.into_iter().chain(CLOCKS) {
        assert_ne!(first_sample_of_property(source), first_sample_of_property(source), "{name}");
    }

    let in_thread = samplers(|| thread::spawn(|| CLOCKS[1].1()).join().unwrap()).intercept(ClocksAndEntropy);
    assert_ne!(logged(&in_thread.run_seed(1))[0], logged(&in_thread.run_seed(1))[0]);
}

fn first_sample_of_property(source: Source) -> String {
    let samples = Samples::default();
    let shared = Arc::clone(&samples);
    let simulation = samplers(source).intercept(ClocksAndEntropy).sometimes("it is asked", move |_| {
        shared.lock().unwrap().push(source());
        true
    });

    simulation.run_seed(1);
    samples.lock().unwrap()[0].clone()
}
