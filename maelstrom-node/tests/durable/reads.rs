//! A handler with `&self` and the context stores its reply only if a retry could tell the difference.

use std::time::Duration;

use maelstrom::{Context, Error, Result, rand::Rng, storage::Snapshot};
use serde_json::json;

use crate::support::Machine;

const STEPS: [&str; 10] =
    ["log", "name", "clock", "uptime", "draw", "ulid", "send", "store", "spawn", "timer"];

#[derive(Default)]
struct Reader;

#[maelstrom::node(atomic)]
impl Reader {
    #[rpc]
    fn read(&self, ctx: &Context<Self>, steps: Vec<String>, fails: bool) -> Result<()> {
        for step in steps {
            match &*step {
                "log" => maelstrom::log!(ctx, "reading"),
                "name" => _ = ctx.id(),
                "clock" => _ = ctx.unix_time(),
                "uptime" => _ = ctx.now(),
                "draw" => _ = ctx.rng().next_u32(),
                "ulid" => _ = ctx.ulid(),
                "send" => ctx.send("c9", &json!({"type": "note"})),
                "store" => ctx.storage().put("seen", &true)?,
                "spawn" => _ = ctx.spawn(async |_, _| Ok(())),
                _ => _ = ctx.after(Duration::from_secs(1), ReaderEvent::Ring),
            }
        }
        if fails { Err(Error::key_does_not_exist("it has expired")) } else { Ok(()) }
    }

    #[event]
    fn ring(&mut self) {}
}

#[test]
fn only_effects_draws_and_the_clock_under_a_chosen_key_are_stored() {
    for steps in STEPS.into_iter().flat_map(|first| STEPS.map(|second| [first, second])) {
        for (key, is_chosen) in [(json!("a"), true), (json!("a"), false), (json!(["session", 1]), false)] {
            for fails in [false, true] {
                let mut machine = Machine::started::<Reader>(&Snapshot::default());

                // The first key of a node's life stores the version of the keys' format.
                let first = json!({"type": "read", "steps": [], "fails": false});
                machine.receive(json!({"type": "$once", "key": "first", "request": first}));
                machine.flush();
                let before = machine.disk.clone();

                let request = json!({"type": "read", "steps": steps, "fails": fails});
                machine.receive(
                    json!({"type": "$once", "key": key, "generated": !is_chosen, "request": request}),
                );
                let reply = machine.flush().pop().unwrap();
                assert_eq!(reply["type"], if fails { "error" } else { "read_ok" });

                let harmless = &STEPS[..if is_chosen { 2 } else { 4 }];
                let is_read = steps.iter().all(|step| harmless.contains(step));
                assert_eq!(machine.disk == before, is_read, "{request} with {key}, chosen: {is_chosen}");
            }
        }
    }
}
