//! A trace in which a client still waits gets a recovery, and a counterexample lists what has happened in it.

use std::{env, process::Command};

use maelstrom::{Context, Error, Later, Reply, Result};
use maelstrom_workbench::{Bounds, Simulation, checker::Verdict};
use test_support::time::ms;

use crate::support::counterexample::{assert_fails, assert_verdict};

#[derive(Debug, Default)]
struct Gate {
    waiting: Vec<Reply<()>>,
    charged: u64,
}

#[maelstrom::node]
impl Gate {
    /// Wrong: the signal is lost if it comes first.
    #[rpc]
    async fn pass(ctx: &Context<Self>) -> Result<()> {
        ctx.peer("n1").signal();
        ctx.peer("n1").wait().await
    }

    #[rpc]
    async fn pass_without_signal(ctx: &Context<Self>) -> Result<()> {
        ctx.peer("n1").wait().await
    }

    #[rpc]
    fn give_up() -> Result<()> {
        Err(Error::timeout("at once"))
    }

    #[rpc]
    fn wait(&mut self, ctx: &Context<Self>) -> Later<()> {
        let (reply, later) = ctx.later();
        self.waiting.push(reply);
        later
    }

    #[message]
    fn signal(&mut self) {
        self.waiting.drain(..).for_each(|reply| reply.send(()));
    }

    #[rpc]
    async fn order(ctx: &Context<Self>) {
        ctx.sleep(ms(700)).await;
        ctx.peer("n1").charge(4711);
    }

    #[rpc]
    fn order_at_once(ctx: &Context<Self>) {
        ctx.peer("n1").charge(4711);
    }

    #[message]
    fn charge(&mut self, amount: u64) {
        self.charged += amount;
    }

    #[every(300ms)]
    fn beat(ctx: &Context<Self>) {
        ctx.peer("n1").charge(0);
    }
}

fn gates() -> Simulation<Gate> {
    Simulation::<Gate>::without_model().nodes(2).always("true", |_| true)
}

#[test]
fn a_scenario_sees_the_timeout_after_a_lost_signal() {
    let test = gates().scenario(async |cluster| {
        assert!(cluster.client("n0").pass().await.is_ok(), "it is stuck");
        Ok(())
    });

    assert_fails(&test, Bounds::default(), "it is stuck");
}

#[test]
fn each_type_of_call_without_a_result_is_a_warning_with_its_trace() {
    let test =
        gates().load(|gate, random| if random.coin() { gate.wait().into() } else { gate.pass().into() });
    let result = test.every_order(Bounds::default().operations(2));

    assert_verdict(
        &result,
        Verdict::Valid,
        "`pass` from c0 to n0 waits without any fault until it gets the error",
    );
    assert_verdict(
        &result,
        Verdict::Valid,
        "`wait` from c0 to n0 gets no reply, even in the recovery. Unless it may block, the nodes are stuck after this \
         trace:\n    the clients choose their operations\n    c0 → n0: wait\n",
    );
    assert_verdict(&test.in_order("c0 → n0: wait"), Verdict::Valid, "`wait` from c0 to n0 gets no reply");
}

#[test]
fn a_scenario_that_passes_its_timeout_on_is_not_valid_in_silence() {
    const CHILD: &str = "WAITING_CLIENTS_CHILD";
    if env::var_os(CHILD).is_some() {
        let test = gates().scenario(async |cluster| Ok(cluster.client("n0").pass().await?));
        return test.every_order(Bounds::default()).assert_valid();
    }

    let mut command = Command::new(env::current_exe().unwrap());
    let child = command.arg("a_scenario_that_passes_its_timeout_on").env(CHILD, "1").output().unwrap();

    let shown = String::from_utf8(child.stderr).unwrap();
    assert!(child.status.success() && shown.contains("the nodes are stuck after this trace"), "{shown}");
}

#[test]
fn a_slow_call_and_a_call_to_a_killed_node_are_no_warning() {
    let result =
        gates().load(|gate, _| gate.order().into()).every_order(Bounds::default().operations(2).kills(1));

    result.assert_valid();
    assert!(!result.to_string().contains("warning"), "{result}");
}

#[test]
fn a_counterexample_lists_the_recovery_without_its_heartbeats_and_replays_as_printed() {
    let test = gates()
        .scenario(async |cluster| Ok(cluster.client("n0").order().await?))
        .always("within the limit", |nodes| nodes.iter().all(|node| node.charged < 100));

    for test in [test.clone(), test.eventually("true", |_| true)] {
        let output = test.every_order(Bounds::default()).to_string();
        assert!(output.contains(r#"0.700 s into the recovery, n0 → n1: charge {"amount":4711}"#), "{output}");
        assert!(!output.contains("beat") && !output.contains(r#""amount":0"#), "{output}");

        let steps: Vec<&str> = output.lines().skip(1).take_while(|line| !line.starts_with("  so")).collect();
        assert_verdict(&test.in_order(&steps.join("\n")), Verdict::Invalid, &steps.join("\n"));
    }
}

#[test]
fn a_replay_reports_what_its_messages_in_flight_cause_whether_or_not_a_client_waits() {
    let test = gates()
        .always("untouched", |nodes| nodes.iter().all(|node| node.waiting.is_empty() && node.charged == 0));

    assert_verdict(&test.in_order("c0 → n0: pass"), Verdict::Invalid, "into the recovery, n0 → n1: wait");
    assert_verdict(
        &test.in_order("c0 → n0: order_at_once"),
        Verdict::Invalid,
        "into the recovery, n0 → n1: charge",
    );
}

#[test]
fn a_search_shows_such_a_delivery_as_a_step() {
    let test = gates()
        .scenario(async |cluster| Ok(cluster.client("n0").pass().await?))
        .always("nobody waits", |nodes| nodes.iter().all(|node| node.waiting.is_empty()));

    let found = assert_fails(&test, Bounds::default(), "nobody waits");
    assert_eq!(found.steps.last().unwrap(), "n0 → n1: wait");
}

#[test]
fn an_indefinite_error_late_in_the_recovery_is_a_warning_if_the_call_has_waited() {
    for waits in [true, false] {
        let test = gates().scenario(async move |cluster| {
            let gate = cluster.client("n0");
            gate.order().await?;

            let result = if waits { gate.pass_without_signal().await } else { gate.give_up().await };
            Ok(result?)
        });

        let output = test.in_order("c0 → n0: order").to_string();
        assert_eq!(output.contains("waits without any fault until it gets the error"), waits, "{output}");
    }
}
