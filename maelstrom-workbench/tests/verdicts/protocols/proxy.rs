//! Proxies of `lin-kv`, which keep nothing themselves. Behind them is a node of another role, or a service.

use std::{cell::RefCell, collections::BTreeMap, time::Duration};

use maelstrom::{Context, Error, ErrorCode, Result};
use maelstrom_workbench::{Simulation, workload::LinKv};
use serde_json::{Value, json};

use super::store::Store;
use crate::verdicts::{
    coverage::using,
    draw::Draw,
    evidence,
    limits::Limits,
    protocol::{Clients, DELAYS, Facts, LOSSES, Planted, Protocol, Role, Tolerated},
};

pub(super) const PLANTED: &[Planted] = &[
    Planted { mistake: "a proxy reads from its cache", draw: |draw| protocol(Mistake::Caches, draw) },
    Planted { mistake: "a proxy calls a timeout a refusal", draw: |draw| protocol(Mistake::Denies, draw) },
    Planted { mistake: "a proxy uses `seq-kv`", draw: |draw| protocol(Mistake::UsesSeqKv, draw) },
];

/// The timeout of the proxy's calls, which is shorter than that of a client.
const CALL_TIMEOUT: Duration = Duration::from_millis(80);

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Mistake {
    Caches,
    Denies,
    UsesSeqKv,
}

#[derive(Debug)]
struct Proxy {
    mistake: Option<Mistake>,
    backend: &'static str,
    cache: RefCell<BTreeMap<u64, u64>>,
}

#[derive(serde::Deserialize)]
struct Reply {
    value: Option<u64>,
}

#[maelstrom::node]
impl Proxy {
    #[init]
    fn new(config: (&'static str, Option<Mistake>)) -> Self {
        let (backend, mistake) = config;
        let backend = if mistake == Some(Mistake::UsesSeqKv) { "seq-kv" } else { backend };

        Self { mistake, backend, cache: RefCell::default() }
    }

    #[rpc(reply(value))]
    async fn read(&self, ctx: &Context<Self>, key: u64) -> Result<Option<u64>> {
        let cached = self.cache.borrow().get(&key).copied();
        if cached.is_some() {
            return Ok(cached);
        }
        self.forward(ctx, json!({ "type": "read", "key": key })).await
    }

    #[rpc]
    async fn write(&self, ctx: &Context<Self>, key: u64, value: u64) -> Result<()> {
        self.forward(ctx, json!({ "type": "write", "key": key, "value": value })).await?;

        if self.mistake == Some(Mistake::Caches) {
            self.cache.borrow_mut().insert(key, value);
        }
        Ok(())
    }

    #[rpc]
    async fn cas(&self, ctx: &Context<Self>, key: u64, from: u64, to: u64) -> Result<()> {
        self.forward(ctx, json!({ "type": "cas", "key": key, "from": from, "to": to })).await.map(drop)
    }

    async fn forward(&self, ctx: &Context<Self>, request: Value) -> Result<Option<u64>> {
        match ctx.rpc::<Reply, _>(self.backend, &request).timeout(CALL_TIMEOUT).await {
            Err(error) if error.code() == ErrorCode::Timeout && self.mistake == Some(Mistake::Denies) => {
                Err(Error::temporarily_unavailable("the store did not get it"))
            }
            reply => Ok(reply?.value),
        }
    }
}

fn protocol(mistake: Mistake, draw: &mut Draw) -> Protocol {
    let has_store = mistake == Mistake::Denies || mistake == Mistake::Caches && draw.one_in(2);
    let proxies = Role { spares: draw.one_of(&[0, 1]), ..Role::new("proxy", 2) };

    let mut facts = Facts {
        tolerates: Tolerated::all(&[DELAYS, LOSSES, &["kill", "pause", "clock"]]),
        is_evident: evidence::has_lost_key,
        ..Facts::new(proxies, Clients::Workload)
    };

    facts.tolerates.push(Tolerated::any("disk-loss").at("proxy"));
    if proxies.spares > 0 {
        facts.tolerates.push(Tolerated::any("join").at("proxy"));
    }
    if has_store {
        facts.roles.push(Role::new("store", 1));
    }

    (facts.shown_by, facts.shown_within) = match mistake {
        Mistake::Caches => (&[][..], Some(Limits::new(3, &[]))),
        Mistake::Denies => (&["loss", "hold", "pause"][..], Some(Limits::new(2, &[]).timers(1))),
        Mistake::UsesSeqKv => (&[][..], Some(Limits::new(2, &[]))),
    };

    Protocol::new(facts, |is_wrong| {
        let config = (if has_store { "store0" } else { "lin-kv" }, is_wrong.then_some(mistake));
        let simulation = using!(
            Simulation::<Proxy>::new(LinKv)
                .named("proxy")
                .config(move |_| config)
                .fingerprint(|proxy| proxy.cache.borrow().clone())
        );

        if !has_store {
            return simulation;
        }
        using!(simulation.role_with::<Store>("store", 1, |_| None).clients_at("proxy"))
    })
}
