#[allow(non_upper_case_globals)]
const _two_blocks_generate_CounterPayload__merge_them_or_move_one_into_a_module_of_its_own: () = ();
/// The messages that `Counter` receives or sends.
#[allow(dead_code, deprecated, private_bounds, private_interfaces, unreachable_pub)]
#[allow(clippy::all, clippy::pedantic)]
pub enum CounterPayload {
    /// The message `take`.
    Take,
    /// The reply to `take`.
    TakeOk {
        /// The field `total`.
        total: u64,
    },
    /// The message `collect`.
    Collect {
        /// The field `from`.
        from: NodeId,
    },
    /// The reply to `collect`.
    CollectOk,
}
#[automatically_derived]
#[allow(dead_code, deprecated, private_bounds, private_interfaces, unreachable_pub)]
#[allow(clippy::all, clippy::pedantic)]
impl CounterPayload
where
    for<'never> Self: ::maelstrom::__private::DerivesClone<'never>,
{
    #[doc(hidden)]
    pub(crate) fn clone(&self) {}
}
#[automatically_derived]
#[allow(dead_code, deprecated, private_bounds, private_interfaces, unreachable_pub)]
#[allow(clippy::all, clippy::pedantic)]
impl CounterPayload {
    /// Deserializes a message. Returns `None` if the node has no handler for its type.
    pub fn decode(
        incoming: &::maelstrom::RawPayload<'_>,
    ) -> ::maelstrom::Result<::core::option::Option<Self>> {
        ::core::result::Result::Ok(
            match incoming.kind() {
                "take" => ::core::option::Option::Some(Self::Take),
                "collect" => {
                    ::core::option::Option::Some(Self::Collect {
                        from: incoming.field::<NodeId>("from")?,
                    })
                }
                _ => ::core::option::Option::None,
            },
        )
    }
}
#[automatically_derived]
impl ::maelstrom::__private::Serialize for CounterPayload {
    fn serialize<S: ::maelstrom::__private::Serializer>(
        &self,
        serializer: S,
    ) -> ::core::result::Result<S::Ok, S::Error> {
        match self {
            Self::Take => ::maelstrom::PayloadSerializer::new(serializer, "take").end(),
            Self::TakeOk { total } => {
                ::maelstrom::PayloadSerializer::new(serializer, "take_ok")
                    .field::<u64>("total", total)
                    .end()
            }
            Self::Collect { from } => {
                ::maelstrom::PayloadSerializer::new(serializer, "collect")
                    .field::<NodeId>("from", from)
                    .end()
            }
            Self::CollectOk => {
                ::maelstrom::PayloadSerializer::new(serializer, "collect_ok").end()
            }
        }
    }
}
#[automatically_derived]
impl ::core::fmt::Debug for CounterPayload {
    fn fmt(&self, f: &mut ::core::fmt::Formatter<'_>) -> ::core::fmt::Result {
        ::maelstrom::__private::debug_payload(self, f)
    }
}
#[automatically_derived]
#[allow(dead_code, deprecated, private_bounds, private_interfaces, unreachable_pub)]
#[allow(clippy::all, clippy::pedantic)]
impl ::maelstrom::Node for Counter {
    type State = Self;
    type Event = CounterEvent;
    type Client<'c, To: ::maelstrom::Recipients> = CounterClient<'c, To>;
    fn receive(
        state: &mut Self,
        ctx: &::maelstrom::Context<Self>,
        message: &::maelstrom::RawMessage<'_>,
    ) -> ::maelstrom::Result<()> {
        let ::core::option::Option::Some(incoming) = CounterPayload::decode(
            &message.body.payload,
        )? else {
            return ::core::result::Result::Err(message.body.payload.not_supported());
        };
        match incoming {
            CounterPayload::Take => {
                ::maelstrom::__private::handler_runs(ctx, "take");
                let total = Self::take(state);
                ctx.send_reply(&CounterPayload::TakeOk { total });
            }
            CounterPayload::Collect { from } => {
                ::maelstrom::__private::run_with_handle(
                    ctx,
                    "collect",
                    async move |ctx: &::maelstrom::Context<Self>| {
                        ::maelstrom::__private::handler_runs(ctx, "collect");
                        ::maelstrom::__private::fallible::<
                            (),
                            _,
                        >(
                            Self::collect(
                                    &::maelstrom::__private::handle(&ctx),
                                    ctx,
                                    from,
                                )
                                .await,
                        )?;
                        ctx.send_reply(&CounterPayload::CollectOk);
                        ::core::result::Result::Ok(())
                    },
                );
            }
            _ => {}
        }
        ::core::result::Result::Ok(())
    }
    fn event(
        state: &mut Self,
        ctx: &::maelstrom::Context<Self>,
        event: CounterEvent,
    ) -> ::maelstrom::Result<()> {
        match event {
            CounterEvent::__Parameters(never, _) => match never {}
        }
    }
    fn __event_name(event: &CounterEvent) -> ::maelstrom::__private::EventName {
        match event {
            CounterEvent::__Parameters(never, _) => match *never {}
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
                    method: "take",
                    docs: &[],
                    message: ::maelstrom::__private::declared::Shape {
                        kind: "take",
                        fields: &[],
                    },
                    reply: ::core::option::Option::Some(::maelstrom::__private::declared::Shape {
                        kind: "take_ok",
                        fields: &[
                            ::maelstrom::__private::declared::Field {
                                name: "total",
                                ident: "total",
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
                    signature: ::maelstrom::__private::declared::Signature::Write,
                    is_deprecated: false,
                    is_peers_only: false,
                    denies_unknown_fields: false,
                    overrides: ::core::option::Option::None,
                },
                ::maelstrom::__private::declared::Handled {
                    method: "collect",
                    docs: &[],
                    message: ::maelstrom::__private::declared::Shape {
                        kind: "collect",
                        fields: &[
                            ::maelstrom::__private::declared::Field {
                                name: "from",
                                ident: "from",
                                aliases: &[],
                                docs: &[],
                                presence: ::maelstrom::__private::declared::TypeOf::<
                                    NodeId,
                                >::PRESENCE,
                                inner_names: ::maelstrom::__private::declared::NO_NAMES,
                                round_trip: ::maelstrom::__private::declared::TypeOf::<
                                    NodeId,
                                >::ROUND_TRIP,
                                type_name: ::core::any::type_name::<NodeId>,
                                has_own_encoding: false,
                                schema: ::maelstrom::__private::declared::TypeOf::<
                                    NodeId,
                                >::SCHEMA,
                            },
                        ],
                    },
                    reply: ::core::option::Option::Some(::maelstrom::__private::declared::Shape {
                        kind: "collect_ok",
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
            ],
            has_fallback: false,
            is_peers_only: false,
            denies_unknown_fields: false,
            parts: &[],
            handlers: ::core::option::Option::Some(&["take", "collect"]),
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
            ([], "take", 0) => {
                ::maelstrom::__private::parameters::Plain::<
                    u64,
                >::read_parameter(
                    ::maelstrom::__private::parameters::Input::into_static(incoming),
                )
            }
            ([], "collect", 0) => {
                ::maelstrom::__private::parameters::Plain::<
                    NodeId,
                >::read_parameter(incoming)
            }
            _ => ::core::result::Result::Ok(()),
        }
    }
    type Config = ();
    fn init(_: &::maelstrom::Context<Self>, (): ()) -> ::maelstrom::MaybeFuture<Self> {
        ::maelstrom::MaybeFuture::Ready(
            ::core::result::Result::Ok(<Self as ::maelstrom::__private::Init>::init()),
        )
    }
    fn debug(state: &Self) -> ::core::option::Option<&dyn ::core::fmt::Debug> {
        use ::maelstrom::__private::WithoutDebug as _;
        ::maelstrom::__private::DebugIfPossible::<
            Self,
        >(::core::borrow::Borrow::borrow(state))
            .as_debug()
    }
    fn hash_state(
        state: &Self,
        hasher: &mut dyn ::core::hash::Hasher,
    ) -> ::core::primitive::bool {
        use ::maelstrom::__private::WithoutHash as _;
        ::maelstrom::__private::HashIfPossible::<
            Self,
        >(::core::borrow::Borrow::borrow(state))
            .write_to(hasher)
    }
}
/// The events of timers and injectors for `Counter`.
#[allow(dead_code, deprecated, private_bounds, private_interfaces, unreachable_pub)]
#[allow(clippy::all, clippy::pedantic)]
pub enum CounterEvent {
    #[doc(hidden)]
    __Parameters(::core::convert::Infallible, ::core::marker::PhantomData<fn() -> ()>),
}
#[automatically_derived]
impl ::core::fmt::Debug for CounterEvent {
    fn fmt(&self, f: &mut ::core::fmt::Formatter<'_>) -> ::core::fmt::Result {
        match self {
            Self::__Parameters(never, _) => match *never {}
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
impl<'c, To: ::maelstrom::Recipients> CounterClient<'c, To> {}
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
    /// Requests `take`.
    pub fn take(&self) -> To::Call<u64, ::maelstrom::reply::Field, ::maelstrom::Error> {
        To::call(
            &self.0,
            &CounterPayload::Take,
            "take_ok",
            ::maelstrom::reply::Field("total"),
        )
    }
    /// Requests `collect`.
    pub fn collect(
        &self,
        from: NodeId,
    ) -> To::Call<(), ::maelstrom::reply::Empty, ::maelstrom::Error> {
        To::call(
            &self.0,
            &CounterPayload::Collect { from },
            "collect_ok",
            ::maelstrom::reply::Empty,
        )
    }
}
#[allow(unused_imports, clippy::wildcard_imports)]
use ::maelstrom::__private::stray_annotations::*;
#[allow(dead_code, deprecated, private_bounds, private_interfaces, unreachable_pub)]
#[allow(clippy::all, clippy::pedantic)]
impl ::maelstrom::__private::only_one_block_is_the_node__mark_the_others_with_maelstrom_handlers
for Counter {}
