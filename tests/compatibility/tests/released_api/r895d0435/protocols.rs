//! `#[maelstrom::protocol]`, its options, and what it generates.

use ::maelstrom as renamed;
use maelstrom::{
    Context, Error, ErrorCode, Handle, Later, NodeId, Result,
    testing::{TestNode, json},
};
use serde::{Serialize, de::DeserializeOwned};

#[maelstrom::protocol]
pub trait Register {
    #[rpc(reply(value))]
    fn read(&self) -> Result<i64>;

    #[rpc]
    fn write(&mut self, value: i64) -> Result<()>;

    #[message]
    fn clear(&mut self);
}

#[maelstrom::protocol(names(payload = MirrorBody, client = MirrorStub), crate = renamed)]
pub trait Mirror<T: Serialize + DeserializeOwned + 'static> {
    #[rpc(reply(image))]
    fn reflect(&self, object: T) -> T;
}

#[derive(Debug, Default)]
pub struct Replica {
    value: Option<i64>,
}

#[maelstrom::node(protocols(Register, glass: Mirror<String>))]
impl Replica {}

#[maelstrom::handlers]
impl Register for Replica {
    fn read(&self) -> Result<i64> {
        self.value.ok_or_else(|| Error::key_does_not_exist("no value yet"))
    }

    async fn write(node: &Handle<Self>, _: &Context<Self>, value: i64) -> Result<()> {
        node.with(|replica| replica.value = Some(value));
        Ok(())
    }

    fn clear(&mut self) {
        self.value = None;
    }
}

#[maelstrom::handlers]
impl Mirror<String> for Replica {
    fn reflect(&self, ctx: &Context, object: String) -> Later<String> {
        let (reply, later) = ctx.later();
        reply.send(object);
        later
    }
}

async fn clients(ctx: &Context<Replica>) -> Result<()> {
    let register: RegisterClient<'_, NodeId> = ctx.peer_as::<dyn Register>("n2");
    let _: i64 = register.read().await?;
    register.clear();
    ctx.peer("n2").register().write(1).await?;

    let _: MirrorStub<'_, _, _> = ctx.peer_as::<dyn Mirror<String>>("n2");
    let _: String = ctx.peer("n2").glass().reflect(String::new()).await?;
    let _ = MirrorBody::Reflect { object: String::new() };
    Ok(())
}

#[test]
fn a_protocol_has_the_same_messages() {
    let mut node = TestNode::<Replica>::new("n1", ["n1"]);

    for (request, reply) in [
        (json!({"type": "write", "value": 3}), json!({"type": "write_ok"})),
        (json!({"type": "read"}), json!({"type": "read_ok", "value": 3})),
        (json!({"type": "reflect", "object": "a"}), json!({"type": "reflect_ok", "image": "a"})),
    ] {
        assert_eq!(node.request(request).unwrap(), reply);
    }

    assert_eq!(node.state().read().unwrap(), 3);
}

#[test]
fn its_payload_is_read_and_written_in_the_same_way() {
    let write = json!({"type": "write", "value": 3});
    let payload: RegisterPayload = serde_json::from_value(write.clone()).unwrap();
    assert_eq!(payload.kind(), "write");
    assert_eq!(json!(payload), write);

    let reply = RegisterPayload::from_reply(br#"{"type": "read_ok", "value": 3}"#);
    assert!(matches!(reply, Ok(RegisterPayload::ReadOk { value: 3 })));

    let error = RegisterPayload::from_reply(br#"{"type": "error", "code": 20}"#);
    assert!(error.is_err_and(|error| error.code() == ErrorCode::KeyDoesNotExist));
}
