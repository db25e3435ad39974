#[allow(non_upper_case_globals)]
const _two_blocks_generate_ShopPayload__merge_them_or_move_one_into_a_module_of_its_own: () = ();
/// The messages that `Shop` receives or sends.
#[allow(dead_code, deprecated, private_bounds, private_interfaces, unreachable_pub)]
#[allow(clippy::all, clippy::pedantic)]
pub enum ShopPayload {
    /// The message `restock`.
    Restock {
        /// The field `itemName`.
        item_name: String,
    },
    /// The reply to `restock`.
    RestockOk,
}
#[automatically_derived]
#[allow(dead_code, deprecated, private_bounds, private_interfaces, unreachable_pub)]
#[allow(clippy::all, clippy::pedantic)]
impl ShopPayload
where
    for<'never> Self: ::maelstrom::__private::DerivesClone<'never>,
{
    #[doc(hidden)]
    pub(crate) fn clone(&self) {}
}
#[automatically_derived]
#[allow(dead_code, deprecated, private_bounds, private_interfaces, unreachable_pub)]
#[allow(clippy::all, clippy::pedantic)]
impl ShopPayload {
    /// Deserializes a message. Returns `None` if the node has no handler for its type.
    pub fn decode(
        incoming: &::maelstrom::RawPayload<'_>,
    ) -> ::maelstrom::Result<::core::option::Option<Self>> {
        ::core::result::Result::Ok(
            match incoming.kind() {
                "restock" => {
                    ::core::option::Option::Some(Self::Restock {
                        item_name: incoming.field::<String>("itemName")?,
                    })
                }
                _ => ::core::option::Option::None,
            },
        )
    }
}
#[automatically_derived]
impl ::maelstrom::__private::Serialize for ShopPayload {
    fn serialize<S: ::maelstrom::__private::Serializer>(
        &self,
        serializer: S,
    ) -> ::core::result::Result<S::Ok, S::Error> {
        match self {
            Self::Restock { item_name } => {
                ::maelstrom::PayloadSerializer::new(serializer, "restock")
                    .field::<String>("itemName", item_name)
                    .end()
            }
            Self::RestockOk => {
                ::maelstrom::PayloadSerializer::new(serializer, "restock_ok").end()
            }
        }
    }
}
#[automatically_derived]
impl ::core::fmt::Debug for ShopPayload {
    fn fmt(&self, f: &mut ::core::fmt::Formatter<'_>) -> ::core::fmt::Result {
        ::maelstrom::__private::debug_payload(self, f)
    }
}
#[automatically_derived]
#[allow(dead_code, deprecated, private_bounds, private_interfaces, unreachable_pub)]
#[allow(clippy::all, clippy::pedantic)]
impl ::maelstrom::Node for Shop {
    type State = Self;
    type Event = ShopEvent;
    type Client<'c, To: ::maelstrom::Recipients> = ShopClient<'c, To>;
    fn receive(
        state: &mut Self,
        ctx: &::maelstrom::Context<Self>,
        message: &::maelstrom::RawMessage<'_>,
    ) -> ::maelstrom::Result<()> {
        let ::core::option::Option::Some(incoming) = ShopPayload::decode(
            &message.body.payload,
        )? else {
            return ::core::result::Result::Err(message.body.payload.not_supported());
        };
        match incoming {
            ShopPayload::Restock { item_name } => {
                ::maelstrom::__private::handler_runs(ctx, "restock");
                Self::restock(state, item_name);
                ctx.send_reply(&ShopPayload::RestockOk);
            }
            _ => {}
        }
        ::core::result::Result::Ok(())
    }
    fn event(
        state: &mut Self,
        ctx: &::maelstrom::Context<Self>,
        event: ShopEvent,
    ) -> ::maelstrom::Result<()> {
        match event {
            ShopEvent::__Parameters(never, _) => match never {}
        }
    }
    fn __event_name(event: &ShopEvent) -> ::maelstrom::__private::EventName {
        match event {
            ShopEvent::__Parameters(never, _) => match *never {}
        }
    }
    const MESSAGES: &'static ::maelstrom::__private::Messages = {
        #[allow(unused_imports)]
        use ::maelstrom::__private::declared::AnyType as _;
        &::maelstrom::__private::Messages {
            name: "Shop",
            docs: &[],
            file: ::core::file!(),
            handled: &[
                ::maelstrom::__private::declared::Handled {
                    method: "restock",
                    docs: &[],
                    message: ::maelstrom::__private::declared::Shape {
                        kind: "restock",
                        fields: &[
                            ::maelstrom::__private::declared::Field {
                                name: "itemName",
                                ident: "item_name",
                                aliases: &[],
                                docs: &[],
                                presence: ::maelstrom::__private::declared::TypeOf::<
                                    String,
                                >::PRESENCE,
                                inner_names: ::maelstrom::__private::declared::NO_NAMES,
                                round_trip: ::maelstrom::__private::declared::TypeOf::<
                                    String,
                                >::ROUND_TRIP,
                                type_name: ::core::any::type_name::<String>,
                                has_own_encoding: false,
                                schema: ::maelstrom::__private::declared::TypeOf::<
                                    String,
                                >::SCHEMA,
                            },
                        ],
                    },
                    reply: ::core::option::Option::Some(::maelstrom::__private::declared::Shape {
                        kind: "restock_ok",
                        fields: &[],
                    }),
                    detail: ::core::option::Option::None,
                    is_reliable: false,
                    signature: ::maelstrom::__private::declared::Signature::Write,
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
            handlers: ::core::option::Option::Some(&["restock"]),
            embedded: ::core::option::Option::None,
            durable: &[
                ::maelstrom::__private::durable::Listed {
                    field: "sold",
                    name: "sold",
                    size: ::maelstrom::__private::durable::size_of_field::<
                        Self,
                        _,
                    >(|state| &state.sold),
                    lend: |state, work| ::maelstrom::__private::durable::DurableField::lend(
                        &mut ::maelstrom::__private::durable::state::<Self>(state).sold,
                        work,
                    ),
                    on_due: ::core::option::Option::None,
                    update_indexes: ::core::option::Option::None,
                },
                ::maelstrom::__private::durable::Listed {
                    field: "items",
                    name: "stock",
                    size: ::maelstrom::__private::durable::size_of_field::<
                        Self,
                        _,
                    >(|state| &state.items),
                    lend: |state, work| ::maelstrom::__private::durable::DurableField::lend(
                        &mut ::maelstrom::__private::durable::state::<Self>(state).items,
                        work,
                    ),
                    on_due: ::core::option::Option::None,
                    update_indexes: ::core::option::Option::None,
                },
            ],
            has_volatile: false,
            is_atomic: false,
            version: 0u32,
            migrations: &[],
            idempotency_ttl: ::core::time::Duration::ZERO,
            loaded: ::core::option::Option::Some(|state, ctx| {
                let state = ::maelstrom::__private::durable::state::<Self>(state);
                let ctx = ctx.of::<Self>();
                ::maelstrom::__private::fallible::<(), _>(Self::resume(state, &ctx))?;
                ::core::result::Result::Ok(())
            }),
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
            ([], "restock", 0) => {
                ::maelstrom::__private::parameters::Plain::<
                    String,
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
/// The events of timers and injectors for `Shop`.
#[allow(dead_code, deprecated, private_bounds, private_interfaces, unreachable_pub)]
#[allow(clippy::all, clippy::pedantic)]
pub enum ShopEvent {
    #[doc(hidden)]
    __Parameters(::core::convert::Infallible, ::core::marker::PhantomData<fn() -> ()>),
}
#[automatically_derived]
impl ::core::fmt::Debug for ShopEvent {
    fn fmt(&self, f: &mut ::core::fmt::Formatter<'_>) -> ::core::fmt::Result {
        match self {
            Self::__Parameters(never, _) => match *never {}
        }
    }
}
/// Sends messages and requests to other `Shop` nodes. Made by `ctx.peers` and `ctx.peer`.
#[allow(dead_code, deprecated, private_bounds, private_interfaces, unreachable_pub)]
#[allow(clippy::all, clippy::pedantic)]
pub struct ShopClient<'c, To: ::maelstrom::Recipients>(
    ::maelstrom::PeerHandle<'c, Shop, To>,
);
#[automatically_derived]
#[allow(dead_code, deprecated, private_bounds, private_interfaces, unreachable_pub)]
#[allow(clippy::all, clippy::pedantic)]
impl<'c, To: ::maelstrom::Recipients> ShopClient<'c, To> {}
#[automatically_derived]
impl<
    'c,
    To: ::maelstrom::Recipients,
> ::core::convert::From<::maelstrom::PeerHandle<'c, Shop, To>> for ShopClient<'c, To> {
    fn from(handle: ::maelstrom::PeerHandle<'c, Shop, To>) -> Self {
        Self(handle)
    }
}
#[automatically_derived]
impl<'c, To: ::maelstrom::Recipients> ::core::fmt::Debug for ShopClient<'c, To> {
    fn fmt(&self, f: &mut ::core::fmt::Formatter<'_>) -> ::core::fmt::Result {
        ::core::fmt::Debug::fmt(&self.0, f)
    }
}
#[automatically_derived]
#[allow(dead_code, deprecated, private_bounds, private_interfaces, unreachable_pub)]
#[allow(clippy::all, clippy::pedantic)]
impl<To: ::maelstrom::CallTarget> ShopClient<'_, To> {
    /// Requests `restock`.
    pub fn restock(
        &self,
        item_name: String,
    ) -> To::Call<(), ::maelstrom::reply::Empty, ::maelstrom::Error> {
        To::call(
            &self.0,
            &ShopPayload::Restock { item_name },
            "restock_ok",
            ::maelstrom::reply::Empty,
        )
    }
}
#[allow(unused_imports, clippy::wildcard_imports)]
use ::maelstrom::__private::stray_annotations::*;
#[allow(dead_code, deprecated, private_bounds, private_interfaces, unreachable_pub)]
#[allow(clippy::all, clippy::pedantic)]
impl ::maelstrom::__private::only_one_block_is_the_node__mark_the_others_with_maelstrom_handlers
for Shop {}
