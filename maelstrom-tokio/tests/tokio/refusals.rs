//! Tests that unsupported uses fail with a message that names the fix.

use std::{
    panic::{AssertUnwindSafe, catch_unwind},
    process::Command,
};

use maelstrom::{Context, testing::TestNode};
use maelstrom_deterministic::ClocksAndEntropy;
use maelstrom_tokio::Remote;
use maelstrom_workbench::{Bounds, Simulation, nemesis::Nemesis, workload::Echo};

use crate::job::Worker;

pub(crate) fn trials() -> Vec<test_support::Trial> {
    test_support::trials![
        a_simulation_needs_interception_for_any_of_its_types,
        the_model_checker_and_test_nodes_refuse,
        time_does_not_jump,
        a_remote_needs_the_option,
        a_closure_that_waits_for_a_task_ends_the_test,
        the_compiler_asks_for_the_flag,
    ]
}

#[derive(Debug, Default)]
struct Plain;

#[maelstrom::node]
impl Plain {
    #[rpc(reply(echo))]
    fn echo<'m>(&self, ctx: &Context<Self>, echo: &'m str) -> &'m str {
        let _ = Remote::new(ctx);
        echo
    }
}

#[derive(Debug, Default)]
pub(crate) struct Waiting;

#[maelstrom::node(tokio)]
impl Waiting {
    #[rpc(reply(echo))]
    async fn echo(&self, echo: String) -> String {
        let (sender, receiver) = tokio::sync::oneshot::channel();
        let closure = tokio::task::spawn_blocking(|| receiver.blocking_recv().unwrap_or_default());

        tokio::time::sleep(std::time::Duration::from_millis(1)).await;
        sender.send(echo).unwrap();
        closure.await.unwrap()
    }
}

pub(crate) fn panic_of<T>(work: impl FnOnce() -> T) -> String {
    let Err(panic) = catch_unwind(AssertUnwindSafe(work)) else { panic!("it was not refused") };
    *panic.downcast().unwrap()
}

fn time_does_not_jump() {
    let test = Simulation::<Worker>::new(Echo).intercept(ClocksAndEntropy).nemesis(Nemesis::time_jumps());
    let refusal = panic_of(|| test.run());

    assert!(refusal.contains("`time-jump` does not work on a node that runs"), "{refusal}");
}

fn a_simulation_needs_interception_for_any_of_its_types() {
    let plain = || Simulation::<Plain>::new(Echo);
    let refusals = [
        panic_of(|| Simulation::<Worker>::new(Echo).run()),
        panic_of(|| Simulation::<Worker>::new(Echo).find(1)),
        panic_of(|| Simulation::<Worker>::new(Echo).shrink(0)),
        panic_of(|| Simulation::<Worker>::new(Echo).turning_point(0)),
        panic_of(|| plain().role::<Worker>("worker", 1).run_seed(0)),
        panic_of(|| plain().upgrade::<Plain, Worker>().run()),
    ];

    for refusal in refusals {
        assert!(
            refusal.contains("call `.intercept(maelstrom_deterministic::ClocksAndEntropy)`"),
            "{refusal}"
        );
    }
}

fn the_model_checker_and_test_nodes_refuse() {
    let simulation = Simulation::<Worker>::new(Echo).intercept(ClocksAndEntropy);

    for refusal in
        [panic_of(|| simulation.every_order(Bounds::default())), panic_of(|| simulation.in_order(""))]
    {
        assert!(refusal.starts_with("the model checker does not take a node that runs tokio"), "{refusal}");
    }

    let refusal = panic_of(|| TestNode::<Worker>::new("n0", ["n0"]));
    assert!(refusal.ends_with("use a `Simulation` with a `scenario`"), "{refusal}");
}

fn a_remote_needs_the_option() {
    let problems = Simulation::<Plain>::new(Echo).run_seed(0).problems;
    assert!(problems[0].text.contains("declare it with `#[maelstrom::node(tokio)]`"), "{problems:?}");
}

fn a_closure_that_waits_for_a_task_ends_the_test() {
    let refusal = panic_of(|| Simulation::<Waiting>::new(Echo).intercept(ClocksAndEntropy).run_seed(0));
    assert!(refusal.starts_with("the node can't be simulated: a closure of `spawn_blocking`"), "{refusal}");
}

/// Without the flag the crate uses no dependency, so rustc alone gives what cargo would.
fn the_compiler_asks_for_the_flag() {
    let mut rustc = Command::new("rustc");
    rustc.args(["--edition=2024", "--crate-type=lib", "--emit=metadata=-", "src/lib.rs"]);

    let errors = String::from_utf8(rustc.output().unwrap().stderr).unwrap();
    assert!(errors.contains(r#"rustflags = ["--cfg", "tokio_unstable"]"#), "{errors}");
    assert!(errors.contains("due to 1 previous error"), "{errors}");
}
