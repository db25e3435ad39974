//! Nodes that use every annotation with each of its options, and every generated item.

use std::{
    borrow::Cow,
    cell::{Ref, RefCell},
    collections::BTreeMap,
    rc::Rc,
    time::Duration,
};

use maelstrom::{
    Call, Context, Error, Later, Node, NodeId, Part, RawMessage, RawPayload, Result, reply,
    testing::{TestNode, json},
};
use serde::{Deserialize, Serialize, de::DeserializeOwned};
use serde_json::value::RawValue;

#[derive(Debug, Serialize, Deserialize)]
pub struct Status {
    depth: u8,
}

#[derive(Debug, Serialize, Deserialize)]
pub enum Role {
    Leader { term: u64 },
}

pub struct Missing;

impl From<Missing> for Error {
    fn from(_: Missing) -> Self {
        Error::key_does_not_exist("missing")
    }
}

#[derive(Debug, Default)]
pub struct Store {
    entries: BTreeMap<String, u64>,
    interval: Duration,
}

#[maelstrom::node]
impl Store {
    #[init]
    fn new(ctx: &Context<Self>) -> Result<Self> {
        maelstrom::log!(ctx, "{} entries", 0);
        Ok(Self { interval: Duration::from_secs(1), ..Self::default() })
    }

    #[rpc]
    fn put(&mut self, key: &str, #[field(default)] value: u64, _note: Option<Cow<'_, str>>) {
        self.entries.insert(key.to_owned(), value);
    }

    #[rpc(reply(value))]
    fn get(&self, key: String) -> std::result::Result<u64, Missing> {
        self.entries.get(&key).copied().ok_or(Missing)
    }

    #[rpc(name = "get-all", reply = "all", reply(count, entries))]
    fn get_all(&self) -> (usize, &BTreeMap<String, u64>) {
        (self.entries.len(), &self.entries)
    }

    #[rpc]
    fn status(&self, #[field(rename = "how-deep", default = Self::usual_depth)] depth: u8) -> Status {
        Status { depth }
    }

    #[rpc]
    fn role(&self) -> Role {
        Role::Leader { term: 2 }
    }

    #[rpc(reply(echo))]
    fn echo<'m>(&self, r#in: &'m RawValue) -> &'m RawValue {
        r#in
    }

    #[rpc(reply(value))]
    fn later(&mut self, ctx: &Context) -> Later<u64> {
        let (reply, later) = ctx.later();
        reply.send(9);
        later
    }

    #[message(name = "merge-entries")]
    fn merge(&mut self, entries: &[(String, u64)]) -> Result<()> {
        self.entries.extend(entries.iter().cloned());
        Ok(())
    }

    #[every(self.interval, jitter = 500us)]
    fn tick(&mut self) {}

    #[every(1min, jitter = 1s)]
    fn expire(&mut self) {}

    #[event]
    fn remove(&mut self, key: String) {
        self.entries.remove(&key);
    }

    #[shutdown]
    fn close(&mut self) {}

    #[fallback]
    fn other(&mut self, ctx: &Context<Self>, message: &RawMessage<'_>) {
        ctx.reply(&json!({"type": "other_ok", "kind": message.kind()}));
    }

    fn usual_depth() -> u8 {
        3
    }
}

fn main() -> Result<()> {
    maelstrom::run::<Store>()?;
    maelstrom::run_with::<Owner>(7)
}

fn payloads<'m>(raw: &RawPayload<'m>) -> Result<Option<StorePayload<'m>>> {
    let _ = StorePayload::PutOk;
    let _ = StorePayload::Get { key: String::new() };
    let _ = StorePayload::GetOk { value: 1 };
    let _ = StorePayload::GetAll;
    let _ = StorePayload::All { count: 0, entries: &BTreeMap::new() };
    let _ = StorePayload::Status { depth: 1 };
    let _ = StorePayload::StatusOk(Status { depth: 1 });
    let _ = StorePayload::LaterOk { value: 1 };
    StorePayload::decode(raw)
}

fn events(event: <Store as Node>::Event) {
    match event {
        StoreEvent::Tick | StoreEvent::Expire | StoreEvent::Remove { key: _ } => {}
    }
}

async fn clients(ctx: &Context<Store>, raw: &RawValue) -> Result<()> {
    let client: StoreClient<'_, NodeId> = ctx.peer("n2");
    let _: Call<u64, reply::Field> = client.later();
    let _: () = client.put("a", 1, None).await?;
    let _: Result<u64> = client.get(String::new()).await;
    let _: (usize, BTreeMap<String, u64>) = client.get_all().await?;
    let _: Status = client.status(1).await?;
    let _: Role = client.role().await?;
    let _: Box<RawValue> = client.echo(raw).await?;
    let _: () = ctx.peers(ctx.others()).merge(&[]);
    Ok(())
}

#[derive(Debug, Default)]
pub struct Register<T>(T);

#[maelstrom::node(crate = ::maelstrom)]
impl<T: Default + std::fmt::Debug + Serialize + DeserializeOwned + 'static> Register<T> {
    #[rpc(reply(value))]
    fn read(&self) -> &T {
        &self.0
    }

    #[event]
    fn reset(&mut self) {}
}

#[derive(Debug, Default)]
pub struct Owner {
    first: Part<Register<u64>>,
    second: Part<Register<u64>>,
    values: RefCell<Vec<u64>>,
}

#[maelstrom::node(async, parts(first: Register<u64>, second: Register<u64> as "second."), handlers(cache))]
impl Owner {
    #[init]
    async fn new(config: u64) -> Self {
        Self::default()
    }

    #[rpc(reply(sum))]
    async fn sum(&self, ctx: &Context<Self>) -> Result<u64> {
        let peer = ctx.peer("n2");
        let _: Vec<u64> = peer.cache().cached().await?;
        Ok(peer.first().read().await? + peer.second().read().await?)
    }

    #[message]
    async fn gossip(&self, values: Vec<u64>) {}

    #[every(300ms)]
    async fn refresh(&self) {}

    #[event]
    async fn arrived(&self, value: u64) -> Result<()> {
        Ok(())
    }

    #[shutdown]
    async fn close(&self, ctx: &Context<Self>) {}
}

mod cache {
    use super::*;

    #[maelstrom::handlers(async, crate = ::maelstrom)]
    impl Owner {
        #[rpc(reply(values))]
        fn cached(&self) -> Ref<'_, Vec<u64>> {
            self.values.borrow()
        }
    }
}

fn parts(state: <Owner as Node>::State) -> (Rc<Owner>, OwnerEvent) {
    (state, OwnerEvent::First(RegisterEvent::Reset))
}

#[test]
fn annotations_give_the_same_messages() {
    let mut node = TestNode::<Store>::new("n1", ["n1", "n2"]);
    node.send("n2", json!({"type": "merge-entries", "entries": [["b", 2], ["c", 3]]}));
    node.inject(StoreEvent::Remove { key: "c".to_owned() });

    for (request, reply) in [
        (json!({"type": "put", "key": "a"}), json!({"type": "put_ok"})),
        (json!(StorePayload::Get { key: "b".to_owned() }), json!({"type": "get_ok", "value": 2})),
        (json!({"type": "get-all"}), json!({"type": "all", "count": 2, "entries": {"a": 0, "b": 2}})),
        (json!({"type": "status"}), json!({"type": "status_ok", "depth": 3})),
        (json!({"type": "status", "how-deep": 1}), json!({"type": "status_ok", "depth": 1})),
        (json!({"type": "role"}), json!({"type": "role_ok", "Leader": {"term": 2}})),
        (json!({"type": "echo", "in": [1]}), json!({"type": "echo_ok", "echo": [1]})),
        (json!({"type": "later"}), json!({"type": "later_ok", "value": 9})),
        (json!({"type": "unknown"}), json!({"type": "other_ok", "kind": "unknown"})),
    ] {
        assert_eq!(node.request(request).unwrap(), reply);
    }

    let error = node.request(json!({"type": "get", "key": "c"})).unwrap_err();
    assert_eq!(error.code(), maelstrom::ErrorCode::KeyDoesNotExist);
}
