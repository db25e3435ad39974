#[allow(non_upper_case_globals)]
const _two_blocks_generate_CounterPayload__merge_them_or_move_one_into_a_module_of_its_own: () = ();
/// The messages that `Counter` receives or sends.
#[allow(dead_code, deprecated, private_bounds, private_interfaces, unreachable_pub)]
#[allow(clippy::all, clippy::pedantic)]
pub enum CounterPayload<'m> {
    /// Adds to the total, which a service keeps.
    Add {
        /// The field `delta`.
        delta: u64,
    },
    /// The reply to `add`.
    AddOk,
    /// The message `read`.
    Read,
    /// The reply to `read`.
    ReadOk {
        /// The field `value`.
        value: u64,
    },
    /// Not `async`: no clone, no task.
    Cached,
    /// The reply to `cached`.
    CachedOk {
        /// The field `values`.
        values: Ref<'m, BTreeMap<NodeId, u64>>,
    },
    /// The message `gossip`.
    #[cfg(feature = "gossip")]
    Gossip {
        /// The field `totals`.
        totals: Vec<u64>,
    },
}
#[automatically_derived]
#[allow(dead_code, deprecated, private_bounds, private_interfaces, unreachable_pub)]
#[allow(clippy::all, clippy::pedantic)]
impl<'m> CounterPayload<'m>
where
    for<'never> Self: ::maelstrom::__private::DerivesClone<'never>,
{
    #[doc(hidden)]
    pub(crate) fn clone(&self) {}
}
#[automatically_derived]
#[allow(dead_code, deprecated, private_bounds, private_interfaces, unreachable_pub)]
#[allow(clippy::all, clippy::pedantic)]
impl<'m> CounterPayload<'m> {
    /// Deserializes a message. Returns `None` if the node has no handler for its type.
    pub fn decode(
        incoming: &::maelstrom::RawPayload<'m>,
    ) -> ::maelstrom::Result<::core::option::Option<Self>> {
        ::core::result::Result::Ok(
            match incoming.kind() {
                "add" => {
                    ::core::option::Option::Some(Self::Add {
                        delta: incoming.field::<u64>("delta")?,
                    })
                }
                "read" => ::core::option::Option::Some(Self::Read),
                "cached" => ::core::option::Option::Some(Self::Cached),
                #[cfg(feature = "gossip")]
                "gossip" => {
                    ::core::option::Option::Some(Self::Gossip {
                        totals: incoming.field::<Vec<u64>>("totals")?,
                    })
                }
                _ => ::core::option::Option::None,
            },
        )
    }
}
#[automatically_derived]
impl<'m> ::maelstrom::__private::Serialize for CounterPayload<'m> {
    fn serialize<S: ::maelstrom::__private::Serializer>(
        &self,
        serializer: S,
    ) -> ::core::result::Result<S::Ok, S::Error> {
        match self {
            Self::Add { delta } => {
                ::maelstrom::PayloadSerializer::new(serializer, "add")
                    .field::<u64>("delta", delta)
                    .end()
            }
            Self::AddOk => {
                ::maelstrom::PayloadSerializer::new(serializer, "add_ok").end()
            }
            Self::Read => ::maelstrom::PayloadSerializer::new(serializer, "read").end(),
            Self::ReadOk { value } => {
                ::maelstrom::PayloadSerializer::new(serializer, "read_ok")
                    .field::<u64>("value", value)
                    .end()
            }
            Self::Cached => {
                ::maelstrom::PayloadSerializer::new(serializer, "cached").end()
            }
            Self::CachedOk { values } => {
                ::maelstrom::PayloadSerializer::new(serializer, "cached_ok")
                    .field::<BTreeMap<NodeId, u64>>("values", values)
                    .end()
            }
            #[cfg(feature = "gossip")]
            Self::Gossip { totals } => {
                ::maelstrom::PayloadSerializer::new(serializer, "gossip")
                    .field::<Vec<u64>>("totals", totals)
                    .end()
            }
        }
    }
}
#[automatically_derived]
impl<'m> ::core::fmt::Debug for CounterPayload<'m> {
    fn fmt(&self, f: &mut ::core::fmt::Formatter<'_>) -> ::core::fmt::Result {
        ::maelstrom::__private::debug_payload(self, f)
    }
}
#[automatically_derived]
#[allow(dead_code, deprecated, private_bounds, private_interfaces, unreachable_pub)]
#[allow(clippy::all, clippy::pedantic)]
impl ::maelstrom::Node for Counter {
    type State = ::std::rc::Rc<Self>;
    type Event = CounterEvent;
    type Client<'c, To: ::maelstrom::Recipients> = CounterClient<'c, To>;
    fn receive(
        state: &mut ::std::rc::Rc<Self>,
        ctx: &::maelstrom::Context<Self>,
        message: &::maelstrom::RawMessage<'_>,
    ) -> ::maelstrom::Result<()> {
        let ::core::option::Option::Some(incoming) = CounterPayload::decode(
            &message.body.payload,
        )? else {
            return ::core::result::Result::Err(message.body.payload.not_supported());
        };
        match incoming {
            CounterPayload::Add { delta } => {
                let node = ::std::rc::Rc::clone(state);
                ctx.run_async(
                    "add",
                    async move |ctx: &::maelstrom::Context<Self>| {
                        ::maelstrom::__private::handler_runs(ctx, "add");
                        ::maelstrom::__private::fallible::<
                            (),
                            _,
                        >(Self::add(&node, ctx, delta).await)?;
                        ctx.send_reply(&CounterPayload::AddOk);
                        ::core::result::Result::Ok(())
                    },
                );
            }
            CounterPayload::Read => {
                let node = ::std::rc::Rc::clone(state);
                ctx.run_async(
                    "read",
                    async move |ctx: &::maelstrom::Context<Self>| {
                        ::maelstrom::__private::handler_runs(ctx, "read");
                        let value = ::maelstrom::__private::fallible::<
                            _,
                            _,
                        >(Self::read(&node, ctx).await)?;
                        ctx.send_reply(&CounterPayload::ReadOk { value });
                        ::core::result::Result::Ok(())
                    },
                );
            }
            CounterPayload::Cached => {
                ::maelstrom::__private::handler_runs(ctx, "cached");
                let values = Self::cached(state);
                ctx.send_reply(&CounterPayload::CachedOk { values });
            }
            #[cfg(feature = "gossip")]
            CounterPayload::Gossip { totals } => {
                let node = ::std::rc::Rc::clone(state);
                ctx.run_async(
                    "gossip",
                    async move |ctx: &::maelstrom::Context<Self>| {
                        ::maelstrom::__private::handler_runs(ctx, "gossip");
                        Self::gossip(&node, totals).await;
                        ::maelstrom::__private::one_way_handled(ctx, "gossip");
                        ::core::result::Result::Ok(())
                    },
                );
            }
            _ => {}
        }
        ::core::result::Result::Ok(())
    }
    fn event(
        state: &mut ::std::rc::Rc<Self>,
        ctx: &::maelstrom::Context<Self>,
        event: CounterEvent,
    ) -> ::maelstrom::Result<()> {
        match event {
            CounterEvent::Refresh => {
                let node = ::std::rc::Rc::clone(state);
                ctx.run_async(
                    "refresh",
                    async move |ctx: &::maelstrom::Context<Self>| {
                        ::maelstrom::__private::handler_runs(ctx, "refresh");
                        Self::refresh(&node, ctx).await;
                        ::core::result::Result::Ok(())
                    },
                );
                ::core::result::Result::Ok(())
            }
            CounterEvent::Arrived { total } => {
                let node = ::std::rc::Rc::clone(state);
                ctx.run_async(
                    "arrived",
                    async move |ctx: &::maelstrom::Context<Self>| {
                        ::maelstrom::__private::handler_runs(ctx, "arrived");
                        ::maelstrom::__private::fallible::<
                            (),
                            _,
                        >(Self::arrived(&node, total).await)?;
                        ::core::result::Result::Ok(())
                    },
                );
                ::core::result::Result::Ok(())
            }
        }
    }
    fn __event_name(event: &CounterEvent) -> ::maelstrom::__private::EventName {
        match event {
            CounterEvent::Refresh { .. } => {
                ::maelstrom::__private::EventName::of_timer("Refresh", "refresh")
            }
            CounterEvent::Arrived { .. } => {
                ::maelstrom::__private::EventName::of_method("Arrived", "arrived")
            }
        }
    }
    const MESSAGES: &'static ::maelstrom::__private::Messages = {
        #[allow(unused_imports)]
        use ::maelstrom::__private::declared::AnyType as _;
        &::maelstrom::__private::Messages {
            name: "Counter",
            docs: &[],
            file: ::core::file!(),
            handled: &[
                ::maelstrom::__private::declared::Handled {
                    method: "add",
                    docs: &[" Adds to the total, which a service keeps."],
                    message: ::maelstrom::__private::declared::Shape {
                        kind: "add",
                        fields: &[
                            ::maelstrom::__private::declared::Field {
                                name: "delta",
                                ident: "delta",
                                aliases: &[],
                                docs: &[],
                                presence: ::maelstrom::__private::declared::TypeOf::<
                                    u64,
                                >::PRESENCE,
                                inner_names: ::maelstrom::__private::declared::NO_NAMES,
                                round_trip: ::maelstrom::__private::declared::TypeOf::<
                                    u64,
                                >::ROUND_TRIP,
                                type_name: ::core::any::type_name::<u64>,
                                has_own_encoding: false,
                                schema: ::maelstrom::__private::declared::TypeOf::<
                                    u64,
                                >::SCHEMA,
                            },
                        ],
                    },
                    reply: ::core::option::Option::Some(::maelstrom::__private::declared::Shape {
                        kind: "add_ok",
                        fields: &[],
                    }),
                    detail: ::core::option::Option::None,
                    is_reliable: false,
                    signature: ::maelstrom::__private::declared::Signature::Other,
                    is_deprecated: false,
                    is_peers_only: false,
                    denies_unknown_fields: false,
                    overrides: ::core::option::Option::None,
                },
                ::maelstrom::__private::declared::Handled {
                    method: "read",
                    docs: &[],
                    message: ::maelstrom::__private::declared::Shape {
                        kind: "read",
                        fields: &[],
                    },
                    reply: ::core::option::Option::Some(::maelstrom::__private::declared::Shape {
                        kind: "read_ok",
                        fields: &[
                            ::maelstrom::__private::declared::Field {
                                name: "value",
                                ident: "value",
                                aliases: &[],
                                docs: &[],
                                presence: ::maelstrom::__private::declared::Presence::Required,
                                inner_names: ::maelstrom::__private::declared::NO_NAMES,
                                round_trip: ::maelstrom::__private::declared::NO_ROUND_TRIP,
                                type_name: ::core::any::type_name::<u64>,
                                has_own_encoding: false,
                                schema: ::maelstrom::__private::declared::TypeOf::<
                                    u64,
                                >::SCHEMA,
                            },
                        ],
                    }),
                    detail: ::core::option::Option::None,
                    is_reliable: false,
                    signature: ::maelstrom::__private::declared::Signature::Other,
                    is_deprecated: false,
                    is_peers_only: false,
                    denies_unknown_fields: false,
                    overrides: ::core::option::Option::None,
                },
                ::maelstrom::__private::declared::Handled {
                    method: "cached",
                    docs: &[" Not `async`: no clone, no task."],
                    message: ::maelstrom::__private::declared::Shape {
                        kind: "cached",
                        fields: &[],
                    },
                    reply: ::core::option::Option::Some(::maelstrom::__private::declared::Shape {
                        kind: "cached_ok",
                        fields: &[
                            ::maelstrom::__private::declared::Field {
                                name: "values",
                                ident: "values",
                                aliases: &[],
                                docs: &[],
                                presence: ::maelstrom::__private::declared::Presence::Required,
                                inner_names: ::maelstrom::__private::declared::NO_NAMES,
                                round_trip: ::maelstrom::__private::declared::NO_ROUND_TRIP,
                                type_name: ::core::any::type_name::<BTreeMap<NodeId, u64>>,
                                has_own_encoding: false,
                                schema: ::maelstrom::__private::declared::TypeOf::<
                                    BTreeMap<NodeId, u64>,
                                >::SCHEMA,
                            },
                        ],
                    }),
                    detail: ::core::option::Option::None,
                    is_reliable: false,
                    signature: ::maelstrom::__private::declared::Signature::Read,
                    is_deprecated: false,
                    is_peers_only: false,
                    denies_unknown_fields: false,
                    overrides: ::core::option::Option::None,
                },
                #[cfg(feature = "gossip")]
                ::maelstrom::__private::declared::Handled {
                    method: "gossip",
                    docs: &[],
                    message: ::maelstrom::__private::declared::Shape {
                        kind: "gossip",
                        fields: &[
                            ::maelstrom::__private::declared::Field {
                                name: "totals",
                                ident: "totals",
                                aliases: &[],
                                docs: &[],
                                presence: ::maelstrom::__private::declared::TypeOf::<
                                    Vec<u64>,
                                >::PRESENCE,
                                inner_names: ::maelstrom::__private::declared::NO_NAMES,
                                round_trip: ::maelstrom::__private::declared::TypeOf::<
                                    Vec<u64>,
                                >::ROUND_TRIP,
                                type_name: ::core::any::type_name::<Vec<u64>>,
                                has_own_encoding: false,
                                schema: ::maelstrom::__private::declared::TypeOf::<
                                    Vec<u64>,
                                >::SCHEMA,
                            },
                        ],
                    },
                    reply: ::core::option::Option::None,
                    detail: ::core::option::Option::None,
                    is_reliable: false,
                    signature: ::maelstrom::__private::declared::Signature::Other,
                    is_deprecated: false,
                    is_peers_only: false,
                    denies_unknown_fields: false,
                    overrides: ::core::option::Option::None,
                },
            ],
            has_fallback: false,
            is_peers_only: false,
            denies_unknown_fields: false,
            parts: &[],
            handlers: ::core::option::Option::Some(
                &[
                    "add",
                    "read",
                    "cached",
                    #[cfg(feature = "gossip")]
                    "gossip",
                    "refresh",
                    "arrived",
                ],
            ),
            embedded: ::core::option::Option::None,
            durable: &[],
            has_volatile: false,
            is_atomic: false,
            version: 0u32,
            migrations: &[],
            idempotency_ttl: ::core::time::Duration::ZERO,
            loaded: ::core::option::Option::None,
            invariants: &[],
            unchecked_size: ::core::mem::size_of::<Self>(),
            wrapped: ::core::option::Option::None,
            make_wrapped: ::core::option::Option::None,
        }
    };
    fn __read_parameter<'m, S: ::maelstrom::__private::parameters::Input<'m>>(
        request: ::maelstrom::__private::parameters::Parameter<'_, 'm>,
        incoming: S,
    ) -> ::core::result::Result<(), S::Error> {
        #[allow(unused_imports)]
        use ::maelstrom::__private::parameters::Unreadable as _;
        match (request.parts, request.kind, request.index) {
            ([], "add", 0) => {
                ::maelstrom::__private::parameters::Plain::<
                    u64,
                >::read_parameter(incoming)
            }
            ([], "read", 0) => {
                ::maelstrom::__private::parameters::Plain::<
                    u64,
                >::read_parameter(
                    ::maelstrom::__private::parameters::Input::into_static(incoming),
                )
            }
            ([], "cached", 0) => {
                ::maelstrom::__private::parameters::Plain::<
                    BTreeMap<NodeId, u64>,
                >::read_parameter(
                    ::maelstrom::__private::parameters::Input::into_static(incoming),
                )
            }
            #[cfg(feature = "gossip")]
            ([], "gossip", 0) => {
                ::maelstrom::__private::parameters::Plain::<
                    Vec<u64>,
                >::read_parameter(incoming)
            }
            _ => ::core::result::Result::Ok(()),
        }
    }
    type Config = Config;
    fn init(
        ctx: &::maelstrom::Context<Self>,
        config: Config,
    ) -> ::maelstrom::MaybeFuture<::std::rc::Rc<Self>> {
        let ctx = ctx.detached();
        ::maelstrom::MaybeFuture::Future(
            ::std::boxed::Box::pin(async move {
                ::core::result::Result::Ok(
                    ::std::rc::Rc::new(
                        ::maelstrom::__private::fallible::<
                            _,
                            _,
                        >(Self::new(&ctx, config).await)?,
                    ),
                )
            }),
        )
    }
    fn debug(
        state: &::std::rc::Rc<Self>,
    ) -> ::core::option::Option<&dyn ::core::fmt::Debug> {
        use ::maelstrom::__private::WithoutDebug as _;
        ::maelstrom::__private::DebugIfPossible::<
            Self,
        >(::core::borrow::Borrow::borrow(state))
            .as_debug()
    }
    fn hash_state(
        state: &::std::rc::Rc<Self>,
        hasher: &mut dyn ::core::hash::Hasher,
    ) -> ::core::primitive::bool {
        use ::maelstrom::__private::WithoutHash as _;
        ::maelstrom::__private::HashIfPossible::<
            Self,
        >(::core::borrow::Borrow::borrow(state))
            .write_to(hasher)
    }
    fn timers(&self) -> ::std::vec::Vec<::maelstrom::Every<CounterEvent>> {
        ::core::convert::From::from([
            ::maelstrom::Every::new(
                "refresh",
                ::core::time::Duration::from_millis(300u64),
                || CounterEvent::Refresh,
            ),
        ])
    }
    fn shutdown(
        state: &mut ::std::rc::Rc<Self>,
        ctx: &::maelstrom::Context<Self>,
    ) -> ::maelstrom::MaybeFuture<()> {
        let node = ::std::rc::Rc::clone(state);
        let ctx = ctx.detached();
        ::maelstrom::MaybeFuture::Future(
            ::std::boxed::Box::pin(async move {
                Self::close(&node, &ctx).await;
                ::core::result::Result::Ok(())
            }),
        )
    }
}
/// The events of timers and injectors for `Counter`.
#[allow(dead_code, deprecated, private_bounds, private_interfaces, unreachable_pub)]
#[allow(clippy::all, clippy::pedantic)]
pub enum CounterEvent {
    /// The timer `refresh`.
    Refresh,
    /// The event `arrived`.
    Arrived {
        /// The parameter `total`.
        total: u64,
    },
}
#[automatically_derived]
impl ::core::fmt::Debug for CounterEvent {
    fn fmt(&self, f: &mut ::core::fmt::Formatter<'_>) -> ::core::fmt::Result {
        match self {
            Self::Refresh { .. } => f.write_str("Refresh"),
            Self::Arrived { total: field_0 } if f.sign_minus() => {
                use ::maelstrom::__private::{WithoutDebug as _, WithoutHash as _};
                f.debug_tuple("Arrived")
                    .field(
                        &::maelstrom::__private::EventField::new(
                            &|hasher| {
                                ::maelstrom::__private::HashIfPossible(field_0)
                                    .write_to(hasher)
                            },
                            ::maelstrom::__private::DebugIfPossible(field_0).as_debug(),
                        ),
                    )
                    .finish()
            }
            Self::Arrived { .. } => f.write_str("Arrived"),
        }
    }
}
/// Sends messages and requests to other `Counter` nodes. Made by `ctx.peers` and `ctx.peer`.
#[allow(dead_code, deprecated, private_bounds, private_interfaces, unreachable_pub)]
#[allow(clippy::all, clippy::pedantic)]
pub struct CounterClient<'c, To: ::maelstrom::Recipients>(
    ::maelstrom::PeerHandle<'c, Counter, To>,
);
#[automatically_derived]
#[allow(dead_code, deprecated, private_bounds, private_interfaces, unreachable_pub)]
#[allow(clippy::all, clippy::pedantic)]
impl<'c, To: ::maelstrom::Recipients> CounterClient<'c, To> {
    /// Sends `gossip`.
    #[cfg(feature = "gossip")]
    pub fn gossip(&self, totals: Vec<u64>) {
        self.0.send(&CounterPayload::Gossip { totals });
    }
}
#[automatically_derived]
impl<
    'c,
    To: ::maelstrom::Recipients,
> ::core::convert::From<::maelstrom::PeerHandle<'c, Counter, To>>
for CounterClient<'c, To> {
    fn from(handle: ::maelstrom::PeerHandle<'c, Counter, To>) -> Self {
        Self(handle)
    }
}
#[automatically_derived]
impl<'c, To: ::maelstrom::Recipients> ::core::fmt::Debug for CounterClient<'c, To> {
    fn fmt(&self, f: &mut ::core::fmt::Formatter<'_>) -> ::core::fmt::Result {
        ::core::fmt::Debug::fmt(&self.0, f)
    }
}
#[automatically_derived]
#[allow(dead_code, deprecated, private_bounds, private_interfaces, unreachable_pub)]
#[allow(clippy::all, clippy::pedantic)]
impl<To: ::maelstrom::CallTarget> CounterClient<'_, To> {
    /// Adds to the total, which a service keeps.
    pub fn add(
        &self,
        delta: u64,
    ) -> To::Call<(), ::maelstrom::reply::Empty, ::maelstrom::Error> {
        To::call(
            &self.0,
            &CounterPayload::Add { delta },
            "add_ok",
            ::maelstrom::reply::Empty,
        )
    }
    /// Requests `read`.
    pub fn read(&self) -> To::Call<u64, ::maelstrom::reply::Field, ::maelstrom::Error> {
        To::call(
            &self.0,
            &CounterPayload::Read,
            "read_ok",
            ::maelstrom::reply::Field("value"),
        )
    }
    /// Not `async`: no clone, no task.
    pub fn cached(
        &self,
    ) -> To::Call<BTreeMap<NodeId, u64>, ::maelstrom::reply::Field, ::maelstrom::Error> {
        To::call(
            &self.0,
            &CounterPayload::Cached,
            "cached_ok",
            ::maelstrom::reply::Field("values"),
        )
    }
}
#[allow(unused_imports, clippy::wildcard_imports)]
use ::maelstrom::__private::stray_annotations::*;
#[allow(dead_code, deprecated, private_bounds, private_interfaces, unreachable_pub)]
#[allow(clippy::all, clippy::pedantic)]
impl ::maelstrom::__private::only_one_block_is_the_node__mark_the_others_with_maelstrom_handlers
for Counter {}
