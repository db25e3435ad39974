//! The node types that interpret protocols. `#[maelstrom::node]` looks at concrete types, so a macro writes them.

use std::{cell::Cell, fmt, marker::PhantomData, time::Duration};

use maelstrom::{Context, Later, lock::Mutex};

use crate::differential::{
    atomic,
    durable::{DurableFields, HighBits, LowBit},
    interpreter::{self, Config, Interpreter, Locals, Register, Spread, State, without_waiting},
    protocol::{Grains, HandlerId, NodeType, Visibility, duration},
    subject::{Subject, SubjectOf},
    with_handles,
};

/// All types have the same messages, so the client of this one serves for all.
pub(crate) type AnyNode = sync_shown::Generated;

/// With these, no two kinds of timers have the same duration.
const GOSSIP_INTERVAL: Grains = 3;
const GOSSIP_TIMEOUT: Grains = 2 * 17;

/// A value that `Debug` does not show.
#[derive(Default)]
pub(crate) struct Omitted(Cell<u8>);

/// Only its client is used, whose `run` has a field that the other types don't know.
#[derive(Default)]
pub(crate) struct Misspelling;

#[maelstrom::node]
impl Misspelling {
    #[rpc(reply(value))]
    pub(crate) fn run(_handler: HandlerId, value: u8, _stamp: Duration, _unknown: bool) -> u8 {
        value
    }
}

/// Completes a handler's future, in an async method or in a sync one.
macro_rules! complete {
    (async $future:expr) => {
        $future.await
    };
    ($future:expr) => {
        without_waiting($future)
    };
}

macro_rules! is_async {
    (async) => {
        true
    };
    () => {
        false
    };
}

macro_rules! node_types {
    ($($module:ident: $visibility:ident, $hidden:ty, [$($derive:ident),*], [$($async:tt)?], $ticks:tt, $gossips:tt, $durable:tt;)*) => {
        pub(crate) const SUBJECTS: &[&dyn Subject] = &[$(
            &SubjectOf::<$module::Generated> {
                node_type: NodeType {
                    visibility: Visibility::$visibility,
                    is_async: is_async!($($async)?),
                    ticks: $ticks,
                    gossips: $gossips,
                    has_tasks: false,
                    is_durable: $durable,
                    is_atomic: false,
                },
                node: PhantomData,
            },
        )* &with_handles::SUBJECT, &atomic::SUBJECT];

        $(pub(crate) mod $module {
            use super::*;

            #[derive($($derive),*)]
            pub(crate) struct Generated {
                state: State<$hidden>,
                #[cfg($gossips)]
                spread: Spread,
                #[cfg($durable)]
                low: LowBit,
                #[cfg($durable)]
                high: HighBits,
            }

            #[cfg_attr(not(any($gossips, $durable)), maelstrom::node)]
            #[cfg_attr($durable, maelstrom::node(not_atomic, deny_unknown_fields, idempotency_ttl = 1h, durable(low, high(rename = "bits")), volatile(state)))]
            #[cfg_attr($gossips, maelstrom::node(deny_unknown_fields, gossip(spread(
                interval = duration(GOSSIP_INTERVAL),
                timeout = duration(GOSSIP_TIMEOUT),
                durable = self.state.is_gossip_durable(),
                on_change = changed,
            ))))]
            impl Generated {
                #[init]
                fn new(ctx: &Context<Self>, config: Config) -> Self {
                    let node = Self {
                        state: State::new(config),
                        #[cfg($gossips)]
                        spread: Spread::default(),
                        #[cfg($durable)]
                        low: LowBit::default(),
                        #[cfg($durable)]
                        high: HighBits::default(),
                    };
                    if !$durable {
                        interpreter::init(&node, ctx);
                    }
                    node
                }

                #[cfg($durable)]
                #[loaded]
                fn loaded(&self, ctx: &Context<Self>) {
                    interpreter::init(self, ctx);
                }

                #[rpc(reply(value))]
                pub(crate) $($async)? fn run(
                    &self,
                    ctx: &Context<Self>,
                    handler: HandlerId,
                    value: u8,
                    stamp: Duration,
                ) -> u8 {
                    complete!($($async)? interpreter::handle(self, ctx, handler, Locals { value, stamp }))
                }

                #[rpc(reply(value))]
                pub(crate) fn defer(&self, ctx: &Context<Self>, value: u8, stamp: Duration) -> Later<u8> {
                    interpreter::defer(self, ctx, Locals { value, stamp })
                }

                #[rpc(peers_only, reply(value))]
                pub(crate) $($async)? fn confide(
                    &self,
                    ctx: &Context<Self>,
                    handler: HandlerId,
                    value: u8,
                    stamp: Duration,
                ) -> u8 {
                    complete!($($async)? interpreter::handle(self, ctx, handler, Locals { value, stamp }))
                }

                #[message]
                pub(crate) $($async)? fn tell(
                    &self,
                    ctx: &Context<Self>,
                    handler: HandlerId,
                    value: u8,
                    stamp: Duration,
                ) {
                    complete!($($async)? interpreter::handle(self, ctx, handler, Locals { value, stamp }));
                }

                #[message(reliable, peers_only)]
                pub(crate) fn insist(&self, ctx: &Context<Self>, handler: HandlerId, value: u8, stamp: Duration) {
                    without_waiting(interpreter::handle(self, ctx, handler, Locals { value, stamp }));
                }

                #[event]
                $($async)? fn alarm(&self, ctx: &Context<Self>, delay: Grains, handler: HandlerId, locals: Locals) {
                    complete!($($async)? interpreter::alarm(self, ctx, delay, handler, locals));
                }

                #[cfg($gossips)]
                #[event]
                fn changed(&self, ctx: &Context<Self>, elements: Vec<u8>) {
                    interpreter::changed(self, ctx, &elements);
                }

                #[cfg($ticks)]
                #[every(duration(self.state.interval()))]
                $($async)? fn tick(&self, ctx: &Context<Self>) {
                    complete!($($async)? interpreter::tick(self, ctx));
                }
            }

            impl Interpreter for Generated {
                type Hidden = $hidden;

                fn state(&self) -> &State<$hidden> {
                    &self.state
                }

                #[cfg($gossips)]
                fn spread(&self) -> &Spread {
                    &self.spread
                }

                #[cfg($durable)]
                fn durable(&self) -> Option<DurableFields<'_>> {
                    Some(DurableFields { low: &self.low, high: &self.high })
                }

                fn alarm_event(delay: Grains, handler: HandlerId, locals: Locals) -> GeneratedEvent {
                    GeneratedEvent::Alarm { delay, handler, locals }
                }
            }
        })*
    };
}

// Each type costs compile time, so not every combination has a recurring timer, gossips, or has durable fields.
node_types! {
    sync_shown: Shown, Cell<u8>, [Debug], [], false, false, false;
    sync_shown_ticking: Shown, Cell<u8>, [Debug], [], true, false, true;
    sync_omitted: Omitted, Omitted, [Debug], [], false, false, false;
    sync_omitted_ticking: Omitted, Omitted, [Debug], [], true, false, false;
    sync_opaque_ticking: Opaque, Cell<u8>, [], [], true, false, false;
    sync_hashed_ticking: Hashed, Omitted, [Debug, Hash], [], true, false, false;
    async_shown: Shown, Cell<u8>, [Debug], [async], false, false, false;
    async_shown_ticking: Shown, Cell<u8>, [Debug], [async], true, false, true;
    async_omitted: Omitted, Omitted, [Debug], [async], false, false, true;
    async_locked: Locked, Mutex<u8>, [Debug], [async], false, false, false;
    async_opaque: Opaque, Cell<u8>, [], [async], false, false, false;
    async_hashed: Hashed, Omitted, [Debug, Hash], [async], false, false, false;
    sync_shown_gossiping: Shown, Cell<u8>, [Debug], [], false, true, false;
    async_omitted_gossiping: Omitted, Omitted, [Debug], [async], false, true, false;
}

pub(crate) fn subject(node_type: NodeType) -> &'static dyn Subject {
    let found = SUBJECTS.iter().find(|subject| subject.node_type() == node_type);
    *found.expect("the generator draws from these types")
}

impl Register for Cell<u8> {
    fn get(&self) -> u8 {
        Cell::get(self)
    }

    fn set(&self, value: u8) {
        Cell::set(self, value);
    }
}

impl Register for Omitted {
    fn get(&self) -> u8 {
        self.0.get()
    }

    fn set(&self, value: u8) {
        self.0.set(value);
    }
}

impl Register for Mutex<u8> {
    fn get(&self) -> u8 {
        *self.try_lock().expect("it is not held across an `.await`")
    }

    fn set(&self, value: u8) {
        *self.try_lock().expect("it is not held across an `.await`") = value;
    }
}

/// Imitates a derived `Debug`, without the `..` that would reveal that a field is omitted.
impl fmt::Debug for Omitted {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Omitted").finish()
    }
}
