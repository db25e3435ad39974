//! Tests that a handler with `&self` and the context stores its reply, unless no copy of its request could have an effect.

use std::cell::RefCell;

use maelstrom::{Context, Durable, Error, Result, rand::Rng, storage::Snapshot};
use serde_json::{Value, json};

use crate::support::Machine;

const READS: [&str; 5] = ["clock", "names", "logs", "looks_up", "ignores"];
const OTHERS: [&str; 9] = [
    "draws",
    "may_send",
    "may_store",
    "passes_on",
    "renames",
    "captures",
    "logs_effect",
    "audits",
    "writes_cell",
];

#[derive(Default)]
struct Reader {
    count: RefCell<Durable<u64>>,
}

mod audit {
    macro_rules! log {
        ($ctx:expr, $is_suspect:expr) => {
            if $is_suspect {
                $ctx.storage().put("seen", &true)?;
            }
        };
    }
    pub(super) use log;
}

fn outcome(fails: bool) -> Result<()> {
    if fails { Err(Error::key_does_not_exist("it has expired")) } else { Ok(()) }
}

fn same(ctx: &Context<Reader>) -> &Context<Reader> {
    ctx
}

#[maelstrom::node(atomic, durable(count))]
impl Reader {
    #[rpc]
    fn clock(&self, ctx: &Context<Self>, fails: bool) -> Result<()> {
        assert!(ctx.now() <= ctx.unix_time());
        outcome(fails)
    }

    #[rpc]
    fn names(&self, fails: bool, r#context: &Context) -> Result<()> {
        assert!(context.node_ids().contains(r#context.id()) && context.is_founder());
        assert!(context.others().chain(context.nodes_of("n")).all(|name| name != context.sender()));
        outcome(fails)
    }

    #[rpc]
    fn logs(&self, ctx: &Context<Self>, fails: bool) -> Result<()> {
        maelstrom::log!(ctx, "reading at {:?}", ctx.now());
        ctx.log("done");
        outcome(fails)
    }

    #[rpc]
    fn looks_up(&self, ctx: &Context<Self>, fails: bool) -> Result<()> {
        assert_eq!(ctx.storage().contains("seen"), ctx.storage().get::<bool>("seen")?.is_some());
        outcome(fails)
    }

    #[rpc]
    fn ignores(&self, _: &Context<Self>, fails: bool) -> Result<()> {
        outcome(fails)
    }

    #[rpc]
    fn draws(&self, ctx: &Context<Self>, fails: bool) -> Result<()> {
        ctx.rng().next_u32();
        outcome(fails)
    }

    #[rpc]
    fn may_send(&self, ctx: &Context<Self>, fails: bool) -> Result<()> {
        if ctx.storage().contains("seen") {
            ctx.send("c9", &json!({"type": "note"}));
        }
        outcome(fails)
    }

    #[rpc]
    fn may_store(&self, ctx: &Context<Self>, fails: bool) -> Result<()> {
        if ctx.storage().contains("seen") {
            ctx.storage().put("seen", &false)?;
        }
        outcome(fails)
    }

    #[rpc]
    fn passes_on(&self, ctx: &Context<Self>, fails: bool) -> Result<()> {
        same(ctx).now();
        outcome(fails)
    }

    #[rpc]
    fn renames(&self, ctx: &Context<Self>, fails: bool) -> Result<()> {
        let storage = ctx.storage();
        outcome(fails || storage.contains("seen"))
    }

    #[rpc]
    fn captures(&self, ctx: &Context<Self>, fails: bool) -> Result<()> {
        let stored: Option<bool> = ctx.storage().get("seen")?;
        stored.map_or_else(|| outcome(fails), |seen| r#ctx.storage().put("seen", &!seen))
    }

    #[rpc]
    fn logs_effect(&self, ctx: &Context<Self>, fails: bool) -> Result<()> {
        maelstrom::log!(ctx, "{}", same(ctx).id());
        outcome(fails)
    }

    #[rpc]
    fn audits(&self, ctx: &Context<Self>, fails: bool) -> Result<()> {
        audit::log!(ctx, false);
        outcome(fails)
    }

    #[rpc]
    fn writes_cell(&self, ctx: &Context<Self>, fails: bool) -> Result<()> {
        **self.count.borrow_mut() += ctx.now().as_secs() + 1;
        outcome(fails)
    }
}

/// Returns whether the node stores the key of a request.
fn stores_key(key: &Value, is_chosen: bool, kind: &str, fails: bool) -> bool {
    let mut machine = Machine::started::<Reader>(&Snapshot::default());
    let request = json!({"type": kind, "fails": fails});

    machine.receive(json!({"type": "$once", "key": key, "generated": !is_chosen, "request": request}));
    let reply = machine.flush().pop().unwrap();
    assert_eq!(reply["type"], if fails { "error".to_owned() } else { format!("{kind}_ok") });

    machine.disk.to_batch().to_string().contains("the-key")
}

#[test]
fn only_a_success_of_a_handler_that_can_have_no_effect_stores_no_key() {
    let keys = [(json!("the-key"), true), (json!("the-key"), false), (json!(["the-key", 1]), false)];

    for (key, is_chosen) in keys {
        for kind in READS.into_iter().chain(OTHERS) {
            for fails in [false, true] {
                let is_free = READS.contains(&kind) && !fails && !is_chosen;

                assert_eq!(
                    stores_key(&key, is_chosen, kind, fails),
                    !is_free,
                    "{kind} with {key}, chosen: {is_chosen}, fails: {fails}"
                );
            }
        }
    }
}

#[test]
fn after_the_first_such_read_nothing_is_written() {
    let mut machine = Machine::started::<Reader>(&Snapshot::default());

    for number in 0..20 {
        let request = json!({"type": READS[number % READS.len()], "fails": false});
        machine.receive(json!({"type": "$once", "key": ["session", number], "request": request}));
        machine.flush();

        // The first key of a node's life stores the version of the keys' format.
        assert_eq!(machine.output.writes.is_empty(), number > 0);
    }
}
