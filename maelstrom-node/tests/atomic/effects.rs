//! Effects that pass through volatile fields, the keys of failed handlers, and the limit on a step.

use std::time::Duration;

use maelstrom::{Context, Durable, DurableMap, DurableTimers, Error, Handle, Later, Reply, Result, oneshot};
use serde_json::{Value, json};

use crate::support::{Machine, SECOND, keyed};

#[derive(Default)]
struct Desk {
    value: Durable<Option<Value>>,
    texts: DurableMap<usize, String>,
    timers: DurableTimers<usize>,
    replies: Vec<Reply<()>>,
    senders: Vec<oneshot::Sender<()>>,
    stray: Option<Durable<Option<Value>>>,
}

#[maelstrom::node(atomic, durable(value, texts, timers(on_due = fill)), volatile(replies, senders, stray))]
impl Desk {
    #[rpc]
    fn defer(&mut self, ctx: &Context<Self>, value: Value) -> Later<()> {
        let (reply, later) = ctx.later();

        *self.value = Some(value);
        self.replies.push(reply);
        later
    }

    #[rpc]
    fn apply(&mut self, ctx: &Context<Self>, stores: bool, is_refused: bool) -> Later<()> {
        let (reply, later) = ctx.later();
        self.replies.push(reply);

        if is_refused {
            self.refuse();
        }
        if stores {
            self.fill(0);
        }
        later
    }

    #[rpc]
    fn refuse(&mut self) {
        self.replies.drain(..).for_each(|reply| reply.fail(Error::abort("planned")));
    }

    #[rpc]
    async fn listen(node: &Handle<Self>) -> Result<()> {
        let (sender, receiver) = oneshot::channel();

        node.with(|desk| desk.senders.push(sender));
        Ok(receiver.await?)
    }

    #[rpc]
    fn write(&mut self, value: Value) {
        *self.value = Some(value);
        self.replies.drain(..).for_each(|reply| reply.send(()));
        self.senders.drain(..).for_each(|sender| sender.send(()).unwrap());
    }

    #[rpc]
    fn replace(&mut self, code: i64) -> Result<()> {
        self.value.replace(json!("replaced")).map(drop).ok_or_else(|| Error::new(code.into(), "it is empty"))
    }

    #[rpc]
    fn misplace(&mut self) {
        self.stray = Some(std::mem::take(&mut self.value));
    }

    #[rpc]
    fn spin(&mut self, ctx: &Context<Self>) {
        *self.value = None;
        ctx.callback(|()| DeskEvent::Again)(());
    }

    #[event]
    fn again(&mut self, ctx: &Context<Self>) {
        self.spin(ctx);
    }

    /// Stores five texts after a second, each in another way.
    #[rpc]
    async fn plan(node: &Handle<Self>, ctx: &Context<Self>, first: usize) {
        node.with(|desk| desk.timers.after(ctx, first, SECOND));
        ctx.after(SECOND, DeskEvent::Fill { key: first + 1 });
        ctx.spawn(async move |node, ctx| {
            ctx.sleep(SECOND).await;
            node.with(|desk| desk.fill(first + 2));
            Ok(())
        });

        assert!(node.until(2 * SECOND, |desk| !desk.texts.is_empty()).await);
        node.with(|desk| desk.fill(first + 3));
        ctx.after(Duration::ZERO, DeskEvent::Fill { key: first + 4 });
    }

    #[event]
    fn fill(&mut self, key: usize) {
        self.texts.insert(key, "x".repeat(1_500));
    }
}

fn write(value: &Value) -> Value {
    json!({"type": "write", "value": value})
}

#[test]
fn a_request_that_an_undone_handler_completes_gets_error_13() {
    for request in [json!({"type": "defer", "value": 1}), json!({"type": "listen"})] {
        for (value, code) in [(json!(2), None), (Value::Null, Some(13))] {
            let mut machine = Machine::new::<Desk>();
            let ids =
                [request.clone(), keyed("k", &request), keyed("k", &request)].map(|body| machine.send(body));

            machine.call(write(&value));
            assert_eq!(ids.map(|id| machine.replies[&id]["code"].as_i64()), [code; 3], "{request}");

            machine.restart();
            assert_eq!(machine.call(keyed("k", &request)), machine.replies[&ids[1]]);
        }
    }
}

#[test]
fn the_deferred_reply_of_an_undone_handler_is_an_error() {
    let mut machine = Machine::new::<Desk>();
    assert_eq!(machine.call(json!({"type": "defer", "value": null}))["code"], 13);

    machine.call(write(&json!(1)));
    assert!(machine.replies.is_empty());
}

#[test]
fn a_deferred_error_is_definite_only_if_its_handler_has_had_no_effect() {
    for (stores, is_refused, code) in
        [(false, false, 14), (false, true, 14), (true, false, 13), (true, true, 13)]
    {
        let request = json!({"type": "apply", "stores": stores, "is_refused": is_refused});

        for body in [keyed("k", &request), request] {
            let mut machine = Machine::new::<Desk>();
            let id = machine.send(body.clone());

            machine.call(json!({"type": "refuse"}));
            assert_eq!(machine.replies[&id]["code"], code, "{body}");
        }
    }
}

#[test]
fn only_error_11_frees_the_key_of_an_undone_handler() {
    for (code, retried) in [(11, "replace_ok"), (22, "error")] {
        let mut machine = Machine::new::<Desk>();
        let request = keyed("k", &json!({"type": "replace", "code": code}));
        assert_eq!(machine.call(request.clone())["code"], code);

        machine.call(write(&json!(1)));
        assert_eq!(machine.call(request)["type"], retried);
        assert_eq!(machine.failures, [""; 0]);
    }
}

#[test]
fn a_bug_is_undone_and_fails_a_test_once() {
    for (request, cause) in [
        (write(&Value::Null), "would read as another"),
        (json!({"type": "misplace"}), "a durable value is not stored"),
        (json!({"type": "spin"}), "end that loop"),
        (write(&json!("x".repeat(2_000))), "only 2000 can be committed"),
    ] {
        let mut machine = Machine::new::<Desk>();
        machine.engine.limit_step_bytes(2_000);
        machine.call(write(&json!(1)));

        let reply = machine.call(request);
        assert!(reply["text"].as_str().unwrap().contains(cause), "{reply}");
        assert_eq!(machine.failures.len(), 1);
        assert_eq!(*machine.node::<Desk>().value, Some(json!(1)));
        assert_eq!(machine.call(write(&json!(2)))["type"], "write_ok");
    }
}

#[test]
fn transactions_that_fit_alone_do_not_fail_together() {
    let mut machine = Machine::new::<Desk>();
    machine.engine.limit_step_bytes(2_000);

    for first in (0..100).step_by(5) {
        machine.send(keyed(&first.to_string(), &json!({"type": "plan", "first": first})));
    }
    machine.wait(SECOND);

    assert_eq!(machine.failures, [""; 0]);
    assert_eq!(machine.node::<Desk>().texts.len(), 100);
    assert!(machine.batches.iter().all(|bytes| *bytes <= 2_000));
}
