//! Impls of the traits that the generated files can't implement, and uses of the items that they can't name.

use std::{
    borrow::Borrow,
    cell::RefCell,
    fmt,
    hash::{Hash, Hasher},
    rc::Weak,
    time::Duration,
};

use maelstrom::{
    CallTarget, Context, Error, Every, MaybeFuture, Node, NodeId, NodeState, Part, PayloadSerializer,
    PeerHandle, RawMessage, RawPayload, Recipients, Result, reply,
    testing::{TestNode, json},
};
use serde::{Serialize, Serializer};

/// A node with every method of `Node` that a user can write, in the form of the documented expansion.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
struct Ticks(u64);

enum TicksPayload {
    Read,
    ReadOk { ticks: u64 },
}

impl Serialize for TicksPayload {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        match self {
            Self::Read => PayloadSerializer::new(serializer, "read").end(),
            Self::ReadOk { ticks } => {
                PayloadSerializer::new(serializer, "read_ok").field("ticks", ticks).end()
            }
        }
    }
}

struct TicksClient<'c, To: Recipients>(PeerHandle<'c, Ticks, To>);

impl<'c, To: Recipients> From<PeerHandle<'c, Ticks, To>> for TicksClient<'c, To> {
    fn from(handle: PeerHandle<'c, Ticks, To>) -> Self {
        Self(handle)
    }
}

impl<To: CallTarget> TicksClient<'_, To> {
    fn read(&self) -> To::Call<u64, reply::Field, Error> {
        To::call(&self.0, &TicksPayload::Read, "read_ok", reply::Field("ticks"))
    }
}

impl Node for Ticks {
    type State = Self;
    type Config = ();
    type Event = ();
    type Client<'c, To: Recipients> = TicksClient<'c, To>;

    fn init(_: &Context<Self>, (): ()) -> MaybeFuture<Self> {
        MaybeFuture::Ready(Ok(Self::default()))
    }

    fn debug(state: &Self) -> Option<&dyn fmt::Debug> {
        Some(state)
    }

    fn status_text(node: &Self) -> Option<String> {
        Some(node.0.to_string())
    }

    fn hash_state(state: &Self, mut hasher: &mut dyn Hasher) -> bool {
        state.hash(&mut hasher);
        true
    }

    fn timers(&self) -> Vec<Every<()>> {
        vec![Every::new("tick", Duration::from_secs(1), || ())]
    }

    fn receive(state: &mut Self, ctx: &Context<Self>, message: &RawMessage<'_>) -> Result<()> {
        if message.body.payload.kind() != "read" {
            return Err(message.body.payload.not_supported());
        }

        ctx.send_reply(&TicksPayload::ReadOk { ticks: state.0 });
        Ok(())
    }

    fn receive_part(_: &mut Self, _: &Context<Self>, _: usize, _: &mut RawMessage<'_>) -> Result<()> {
        Ok(())
    }

    fn event(state: &mut Self, _: &Context<Self>, (): ()) -> Result<()> {
        state.0 += 1;
        Ok(())
    }

    fn shutdown(_: &mut Self, _: &Context<Self>) -> MaybeFuture<()> {
        MaybeFuture::Ready(Ok(()))
    }
}

struct BoxedTicks(Box<Ticks>);

impl Borrow<Ticks> for BoxedTicks {
    fn borrow(&self) -> &Ticks {
        &self.0
    }
}

impl NodeState<Ticks> for BoxedTicks {
    type Node = Ticks;
    type Cell = RefCell<Self>;

    fn into_cell(self) -> Self::Cell {
        RefCell::new(self)
    }

    fn access<R>(cell: &Self::Cell, work: impl FnOnce(&mut Self) -> R) -> Option<R> {
        Some(work(&mut cell.borrow_mut()))
    }

    fn shared(&self) -> Option<Weak<Ticks>> {
        None
    }
}

#[derive(Clone)]
struct Nobody;

impl Recipients for Nobody {
    fn ids(&self) -> &[NodeId] {
        &[]
    }
}

impl CallTarget for Nobody {
    type Call<T: ?Sized, S, E> = ();

    fn call<P: Serialize, T: ?Sized, S, E>(
        _: &PeerHandle<'_, impl Sized, Self>,
        _: &P,
        _: &'static str,
        _: S,
    ) {
    }
}

struct Count;

impl reply::Shape<u64> for Count {
    fn read(&self, reply: &RawPayload<'_>) -> Result<u64> {
        reply.field("count")
    }
}

/// Their signatures have types without a promised path, so only the names are frozen.
fn hidden_items<S: Serializer>(node: &Ticks, part: &Part<Ticks>, payload: PayloadSerializer<S>) {
    let _ = Ticks::MESSAGES;
    let _ = node.parts();
    let _ = Part::bind::<Ticks>(part, |()| ());
    let _ = PayloadSerializer::<S>::flattened::<u64>;
    let _ = RawPayload::flattened::<u64>;
    let _ = payload.field_with("name", |serializer| 1.serialize(serializer));
}

fn model() -> impl maelstrom_workbench::checker::Model {
    Ticks(0)
}

#[test]
fn a_manual_client_calls_a_manual_node() {
    let mut node = TestNode::<Ticks>::new("n1", ["n1"]);
    node.advance(Duration::from_millis(2500));

    assert_eq!(node.request(json!({"type": "read"})).unwrap(), json!({"type": "read_ok", "ticks": 2}));
    assert_eq!(node.run(async |ticks| ticks.read().await).unwrap(), 2);
}
