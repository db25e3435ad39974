//! Awaiting and cancelling the tasks of `ctx.spawn`.

use std::time::Duration;

use maelstrom::{
    Context, Error, ErrorCode, Handle, Result, Task,
    driver_api::{untyped, untyped_mut},
    engine::EngineOptions,
    testing::{TestNode, json},
};

use crate::support::{Host, INIT};

const SECOND: Duration = Duration::from_secs(1);

#[derive(Debug, Default)]
struct Worker {
    ticks: u64,
    task: Option<Task<u64>>,
}

#[maelstrom::node]
impl Worker {
    /// Ticks for three seconds, and then ends as told.
    #[rpc]
    fn start(&mut self, ctx: &Context<Self>, end: String) {
        let task = ctx.spawn(async move |node, ctx| {
            for _ in 0..3 {
                node.with(|worker| worker.ticks += 1);
                ctx.sleep(SECOND).await;
            }

            assert_ne!(end, "panic");
            end.parse().map_err(Error::abort)
        });
        self.task = Some(task);
    }

    /// Keeps a value in the task's result, and nowhere else.
    #[rpc]
    fn hide(&mut self, ctx: &Context<Self>) {
        self.task = Some(ctx.spawn(async |_, ctx| ctx.lin_kv().read("hidden").await));
    }

    #[rpc]
    fn cancel(&mut self) {
        self.task.iter().for_each(Task::cancel);
    }

    #[rpc(reply(value))]
    async fn join(node: &Handle<Self>) -> Result<u64> {
        node.with(|worker| worker.task.take()).unwrap().await
    }
}

fn started(end: &str) -> TestNode<Worker> {
    let mut node = TestNode::new("n1", ["n1"]).allow_failures();

    node.request(json!({"type": "start", "end": end})).unwrap();
    node
}

fn join(node: &mut TestNode<Worker>) -> Result<u64> {
    node.run(async |worker| worker.join().timeout(10 * SECOND).await)
}

#[test]
fn awaiting_yields_the_value_before_and_after_the_end() {
    for (wait, is_finished) in [(SECOND, false), (5 * SECOND, true)] {
        let mut node = started("7");
        node.advance(wait);

        assert_eq!(node.state().task.as_ref().unwrap().is_finished(), is_finished);
        assert_eq!(join(&mut node).unwrap(), 7);
    }
}

#[test]
fn an_error_is_logged_unless_it_is_awaited() {
    let mut awaited = started("no number");
    assert_eq!(join(&mut awaited).unwrap_err().code(), ErrorCode::Abort);
    assert_eq!(awaited.logs(), [""; 0]);

    let mut kept = started("no number");
    kept.advance(5 * SECOND);
    assert_eq!(
        crate::support::without_spawn_sites(kept.logs()),
        ["a spawned task failed: abort (14): invalid digit found in string"]
    );
}

#[test]
fn a_panic_is_a_failure_and_error_13() {
    let mut node = started("panic");

    assert_eq!(join(&mut node).unwrap_err().code(), ErrorCode::Crash);
    assert_eq!(node.failures().len(), 1);
}

#[test]
fn a_cancelled_task_runs_no_further_and_leaves_no_timer() {
    let mut node = started("7");

    node.request(json!({"type": "cancel"})).unwrap();
    assert_eq!(node.deadline(), None);
    node.advance(5 * SECOND);

    assert_eq!(node.state().ticks, 1);
    assert_eq!(join(&mut node).unwrap_err().to_string(), "crash (13): the task was cancelled");
    assert_eq!(node.logs(), [""; 0]);
}

#[test]
fn cancelling_an_ended_task_keeps_its_value() {
    let mut node = started("7");

    node.advance(5 * SECOND);
    node.request(json!({"type": "cancel"})).unwrap();

    assert_eq!(join(&mut node).unwrap(), 7);
}

#[test]
fn a_task_outlives_its_handle() {
    let mut node = started("7");

    node.state_mut().task = None;
    node.advance(5 * SECOND);

    assert_eq!(node.state().ticks, 3);
}

/// Returns the hashes of a node whose task has read this value, before and after that is awaited.
fn hashes_with_result(value: u64) -> [String; 2] {
    let mut host = Host::<Worker>::with_options(EngineOptions::new(0).fingerprints(false));
    let hashes = |host: &Host<Worker>| {
        format!("{:?} {:?}", untyped(&host.engine).hash_state(), untyped(&host.engine).hash_runtime(host.now))
    };
    host.line(INIT);

    untyped_mut(&mut host.engine).begin_observed_step(1, 0);
    let read: serde_json::Value = serde_json::from_str(&host.body(r#"{"type":"hide"}"#)[0]).unwrap();

    // The model checker names a step by its input.
    untyped_mut(&mut host.engine).begin_observed_step(value, 0);
    let body = json!({"type": "read_ok", "value": value, "in_reply_to": read["body"]["msg_id"]});
    host.line(json!({"src": "lin-kv", "dest": "n1", "body": body}).to_string());
    assert!(host.engine.state().unwrap().task.as_ref().unwrap().is_finished());
    let before = hashes(&host);

    untyped_mut(&mut host.engine).begin_observed_step(2, 0);
    host.body(r#"{"type":"join","msg_id":2}"#);
    [before, hashes(&host)]
}

#[test]
fn states_differ_by_the_result_of_a_task_until_that_is_awaited() {
    let [first, second] = [10, 20].map(hashes_with_result);

    assert_eq!(first, hashes_with_result(10));
    assert_ne!(first[0], second[0]);
    assert_eq!(first[1], second[1]);
}
