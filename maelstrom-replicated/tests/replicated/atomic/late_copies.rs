//! Tests that once a keyed call is answered, no copy of it has an effect, even if its handler writes only sometimes.

use maelstrom::{
    Context, Error, Result,
    rand::{RngExt, seq::IndexedRandom},
};
use maelstrom_replicated::__private::Limits;
use serde_json::{Value, json};

use super::service::{Service, WORKER};

const HANDLERS: [&str; 5] = ["lock", "try_lock", "lock_in_helper", "ship", "is_locked"];

struct Depot;

fn take_lock(ctx: &Context<Depot>) -> Result<bool> {
    if ctx.storage().contains("owner") {
        return Ok(false);
    }
    ctx.storage().put("owner", ctx.sender())?;
    Ok(true)
}

#[maelstrom::node(atomic)]
impl Depot {
    #[init]
    fn new(_limits: Limits) -> Self {
        Self
    }

    #[rpc(reply(done))]
    fn lock(&self, ctx: &Context<Self>) -> Result<bool> {
        if ctx.storage().contains("owner") {
            return Err(Error::precondition_failed("it is taken"));
        }
        ctx.storage().put("owner", ctx.sender()).map(|()| true)
    }

    #[rpc(reply(done))]
    fn try_lock(&self, ctx: &Context<Self>) -> Result<bool> {
        let is_free = !ctx.storage().contains("owner");
        if is_free {
            ctx.storage().put("owner", ctx.sender())?;
        }
        Ok(is_free)
    }

    #[rpc(reply(done))]
    fn lock_in_helper(&self, ctx: &Context<Self>) -> Result<bool> {
        take_lock(ctx)
    }

    #[rpc(reply(done))]
    fn ship(&self, ctx: &Context<Self>) -> bool {
        let is_free = !ctx.storage().contains("owner");
        if is_free {
            ctx.send(WORKER, &json!({"type": "parcel"}));
        }
        is_free
    }

    #[rpc(reply(locked))]
    fn is_locked(&self, ctx: &Context<Self>) -> bool {
        ctx.storage().contains("owner")
    }

    #[rpc]
    fn unlock(&self, ctx: &Context<Self>) {
        ctx.storage().remove("owner");
    }
}

#[test]
fn a_late_copy_of_an_answered_call_has_no_effect() {
    for mut service in Service::cases::<Depot>(4) {
        let mut answered = Vec::<Value>::new();
        let (mut is_locked, mut parcels) = (false, 0);

        for number in 0..80 {
            match service.rng.random_range(0..20) {
                0 => service.restart::<Depot>(),
                1..5 => {
                    service.call(json!({"type": "unlock"}));
                    is_locked = false;
                }
                5..12 if !answered.is_empty() => {
                    let copy = answered.choose(&mut service.rng).unwrap().clone();
                    service.call(copy);
                }
                _ => {
                    let kind = *HANDLERS.choose(&mut service.rng).unwrap();
                    let call = keyed_call(&mut service, number, kind);

                    let is_done = service.call(call.clone())["done"] == true;
                    assert_eq!(is_done, !is_locked && kind != "is_locked", "{call}");

                    is_locked |= is_done && kind != "ship";
                    parcels += usize::from(is_done && kind == "ship");
                    answered.push(call);
                }
            }

            assert_eq!(service.call(json!({"type": "is_locked"}))["locked"], is_locked, "step {number}");
            assert_eq!(service.rig.held.len(), parcels, "step {number}");
        }
    }
}

/// Makes a call with an idempotency key that is chosen, generated, the only one of a session, or the next one of a long session.
fn keyed_call(service: &mut Service, number: u64, kind: &str) -> Value {
    let name = format!("key-{number}");
    let (key, is_generated) = match service.rng.random_range(0..4) {
        0 => (json!(name), false),
        1 => (json!(name), true),
        2 => (json!([name, 0]), false),
        _ => (json!(["session", number]), false),
    };

    json!({"type": "$once", "key": key, "generated": is_generated, "request": {"type": kind}})
}
