//! Tests that a read at another node is not a side effect, so a handler that has only read is still rolled back by its error.

use maelstrom::{
    Context, Durable, Error, Handle, Result,
    rand::{RngExt, seq::IndexedRandom},
};
use maelstrom_replicated::{__private::Limits, Replicated};
use serde_json::{Value, json};

use super::service::{Service, WORKER};
use crate::rig::keyed;

const READS: [&str; 6] = ["typed", "replicated", "several", "keyed", "declared", "own"];
const EFFECTS: [&str; 4] = ["write", "undeclared", "message", "change"];

#[derive(Default)]
struct Bank {
    total: Durable<u64>,
}

#[maelstrom::node(atomic, durable(total))]
impl Bank {
    #[init]
    fn new(_limits: Limits) -> Self {
        Self::default()
    }

    #[rpc(reply(total))]
    fn total(&self) -> u64 {
        *self.total
    }

    #[rpc]
    fn add(&mut self) {
        *self.total += 1;
    }

    #[rpc]
    async fn fail_after(node: &Handle<Self>, ctx: &Context<Self>, steps: Vec<String>) -> Result<()> {
        let untyped = || ctx.rpc::<Value, _>(WORKER, &json!({"type": "total"}));

        for step in steps {
            match &*step {
                "typed" => _ = ctx.peer(WORKER).total().await?,
                "replicated" => _ = ctx.peer_as::<Replicated<Self>>(WORKER).total().await?,
                "several" => _ = ctx.peers([WORKER]).total().quorum(1).await?,
                "keyed" => _ = ctx.peer(WORKER).total().at_most_once().await?,
                "declared" => _ = untyped().read_only().await?,
                "own" => _ = ctx.peer(ctx.id()).total().await?,
                "write" => ctx.peer(WORKER).add().await?,
                "undeclared" => _ = untyped().await?,
                "message" => ctx.send(WORKER, &json!({"type": "news"})),
                _ => node.with(Self::add),
            }
        }

        node.with(Self::add);
        Err(Error::abort("planned"))
    }
}

fn answer(body: &Value) -> Value {
    let kind = body.get("request").unwrap_or(body)["type"].as_str().unwrap();
    json!({"type": format!("{kind}_ok"), "total": 0})
}

#[test]
fn an_error_undoes_a_handler_unless_it_has_committed_more_than_reads() {
    for mut service in Service::cases::<Bank>(3) {
        let mut total = 0;

        for key in 0..40 {
            let choices = [&READS[..], &READS, &EFFECTS].concat();
            let length = service.rng.random_range(0..5);
            let steps: Vec<&str> = choices.sample(&mut service.rng, length).copied().collect();

            let last_call = steps.iter().rposition(|step| !["message", "change"].contains(step));
            let has_effect =
                last_call.is_some_and(|last| steps[..=last].iter().any(|step| EFFECTS.contains(step)));
            if has_effect {
                total += 1 + usize::from(steps.contains(&"change"));
            }

            let request = json!({"type": "fail_after", "steps": steps});
            let id = service.send(if key % 2 == 0 { request } else { keyed(&key.to_string(), request) });
            service.answer_with(answer);

            assert_eq!(service.rig.reply(id)["code"], if has_effect { 13 } else { 14 }, "{steps:?}");
            assert_eq!(service.call(json!({"type": "total"}))["total"], total, "{steps:?}");
        }
    }
}

#[test]
fn a_keyed_call_that_has_only_read_runs_again_after_a_kill() {
    for mut service in Service::cases::<Bank>(1) {
        for (step, code) in [("typed", 14), ("write", 13)] {
            let request = keyed(step, json!({"type": "fail_after", "steps": [step]}));
            service.send(request.clone());
            service.restart::<Bank>();

            let retry = service.send(request);
            service.answer_with(answer);
            assert_eq!(service.rig.reply(retry)["code"], code, "{step}");
        }
    }
}
