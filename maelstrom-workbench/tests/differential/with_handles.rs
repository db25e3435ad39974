//! The node type whose async handlers take a `Handle`. Only it has tasks that can be awaited and cancelled.

use std::{marker::PhantomData, rc::Rc, time::Duration};

use maelstrom::{Context, Handle, Later, Task};

use crate::differential::{
    interpreter::{self, Config, Interpreter, Locals, State},
    nodes::Omitted,
    protocol::{Grains, HandlerId, NodeType, Visibility},
    subject::SubjectOf,
};

pub(crate) const SUBJECT: SubjectOf<Generated> = SubjectOf {
    node_type: NodeType {
        visibility: Visibility::Omitted,
        is_async: true,
        ticks: false,
        gossips: false,
        has_tasks: true,
        is_durable: false,
        is_atomic: false,
    },
    node: PhantomData,
};

/// The interpreter needs the state across an `.await`, so each handler takes a clone.
#[derive(Clone, Debug)]
pub(crate) struct Generated(Rc<State<Omitted>>);

#[maelstrom::node]
impl Generated {
    #[init]
    fn new(ctx: &Context<Self>, config: Config) -> Self {
        let node = Self(Rc::new(State::new(config)));
        interpreter::init(&node, ctx);
        node
    }

    #[rpc(reply(value))]
    async fn run(
        node: &Handle<Self>,
        ctx: &Context<Self>,
        handler: HandlerId,
        value: u8,
        stamp: Duration,
    ) -> u8 {
        interpreter::handle(&node.with(|node| node.clone()), ctx, handler, Locals { value, stamp }).await
    }

    #[rpc(reply(value))]
    fn defer(&mut self, ctx: &Context<Self>, value: u8, stamp: Duration) -> Later<u8> {
        interpreter::defer(self, ctx, Locals { value, stamp })
    }

    #[rpc(peers_only, reply(value))]
    async fn confide(
        node: &Handle<Self>,
        ctx: &Context<Self>,
        handler: HandlerId,
        value: u8,
        stamp: Duration,
    ) -> u8 {
        Self::run(node, ctx, handler, value, stamp).await
    }

    #[message(peers_only)]
    async fn tell(node: &Handle<Self>, ctx: &Context<Self>, handler: HandlerId, value: u8, stamp: Duration) {
        Self::run(node, ctx, handler, value, stamp).await;
    }

    #[event]
    async fn alarm(
        node: &Handle<Self>,
        ctx: &Context<Self>,
        delay: Grains,
        handler: HandlerId,
        locals: Locals,
    ) {
        interpreter::alarm(&node.with(|node| node.clone()), ctx, delay, handler, locals).await;
    }
}

impl Interpreter for Generated {
    type Hidden = Omitted;

    fn state(&self) -> &State<Omitted> {
        &self.0
    }

    fn spawn(ctx: &Context<Self>, handler: HandlerId, Locals { value, stamp }: Locals) -> Task<u8> {
        ctx.spawn(async move |node, ctx| Ok(Self::run(&node, &ctx, handler, value, stamp).await))
    }

    fn alarm_event(delay: Grains, handler: HandlerId, locals: Locals) -> GeneratedEvent {
        GeneratedEvent::Alarm { delay, handler, locals }
    }
}
