//! A failing run and the runs that repeat it.

use std::{
    collections::{BTreeSet, HashSet},
    time::Duration,
};

use maelstrom::Context;
use maelstrom_deterministic::ClocksAndEntropy;
use maelstrom_workbench::{Simulation, checker::Verdict, workload::Echo};

use super::nodes::{all_sources, any_two, logged, samplers};

pub(super) fn trials() -> Vec<test_support::Trial> {
    test_support::trials![
        what_a_test_does_between_steps_does_not_shift_what_nodes_get,
        a_failure_that_depends_on_the_order_of_a_set_repeats_and_shrinks,
        the_turning_point_is_the_draw_from_the_threads_generator,
        a_trace_continues_with_the_nodes_of_its_timed_run,
    ]
}

fn what_a_test_does_between_steps_does_not_shift_what_nodes_get() {
    // With any property a run ends with a recovery, in which nodes go on drawing.
    let plain = samplers(all_sources).intercept(ClocksAndEntropy).always("it uses none", |_| true);
    let busy = plain.clone().check_determinism().always("it uses all sources", |_| !all_sources().is_empty());

    assert_eq!(logged(&plain.run_seed(3)), logged(&busy.run_seed(3)));
}

fn a_failure_that_depends_on_the_order_of_a_set_repeats_and_shrinks() {
    let report = any_two().seeds(0..12).check_determinism().run();
    assert!(report.runs().iter().all(|run| run.problems.is_empty()));
    assert!(report.runs().iter().any(|run| run.verdict() == Verdict::Valid));

    let failure = report.first_failure().unwrap();
    let shrunk = any_two().shrink(failure.seed).unwrap();
    assert_eq!(shrunk.run.verdict(), Verdict::Invalid);
    assert!(shrunk.run.schedule.steps.len() < failure.schedule.steps.len());
}

/// Draws at its start, and breaks if a second draw, after a second, is unlucky.
struct Unlucky {
    is_broken: bool,
}

#[maelstrom::node]
impl Unlucky {
    #[init]
    fn new(ctx: &Context<Self>) -> Self {
        rand_08::random::<u8>();
        ctx.after(Duration::from_secs(1), UnluckyEvent::Draw);
        Self { is_broken: false }
    }

    #[event]
    fn draw(&mut self, ctx: &Context<Self>) {
        self.is_broken = rand_08::random::<u8>() < 32;
        ctx.peer(ctx.id()).drawn();
    }

    #[message]
    fn drawn(&self) {}

    #[rpc(reply(echo))]
    fn echo(&self, echo: String) -> String {
        if self.is_broken { String::new() } else { echo }
    }
}

fn the_turning_point_is_the_draw_from_the_threads_generator() {
    let simulation = Simulation::<Unlucky>::new(Echo).nodes(1).rate(10.0).time_limit(Duration::from_secs(3));
    let simulation = simulation.intercept(ClocksAndEntropy);

    let point = (0..100).find_map(|seed| simulation.turning_point(seed)).unwrap();
    assert_eq!(point.event.unwrap().text, "n0 sent `drawn` to n0");
}

/// Keeps all that it has got from the system.
#[derive(Default)]
struct Collector {
    samples: BTreeSet<String>,
}

#[maelstrom::node]
impl Collector {
    #[every(300ms)]
    fn sample(&mut self) {
        self.samples.insert(all_sources());
    }

    #[rpc(reply(echo))]
    fn echo(&self, echo: String) -> String {
        echo
    }
}

fn a_trace_continues_with_the_nodes_of_its_timed_run() {
    let simulation = Simulation::<Collector>::new(Echo).nodes(3).time_limit(Duration::from_secs(2));
    let simulation = simulation.intercept(ClocksAndEntropy);

    let (sender, receiver) = std::sync::mpsc::channel();
    let simulation = simulation.always("it is watched", move |nodes| {
        nodes.iter().all(|node| sender.send(node.samples.clone()).is_ok())
    });

    simulation.run_seed(5);
    let timed: HashSet<_> = receiver.try_iter().collect();

    let _ =
        simulation.in_order("the run of seed 5 is left after 1000000000 ns\nc0 → n0: echo {\"echo\":\"a\"}");
    let continued: HashSet<_> = receiver.try_iter().filter(|samples| samples.len() == 3).collect();

    assert_eq!(continued.len(), 3);
    assert!(continued.is_subset(&timed));
}
