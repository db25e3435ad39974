#[allow(non_upper_case_globals)]
const _two_blocks_generate_LocksPayload__merge_them_or_move_one_into_a_module_of_its_own: () = ();
/// The messages that `Locks` receives or sends.
#[allow(dead_code, deprecated, private_bounds, private_interfaces, unreachable_pub)]
#[allow(clippy::all, clippy::pedantic)]
pub enum LocksPayload {
    /// The message `is_held`.
    IsHeld {
        /// The field `lock`.
        lock: String,
    },
    /// The reply to `is_held`.
    IsHeldOk {
        /// The field `is_held`.
        is_held: bool,
    },
}
#[automatically_derived]
#[allow(dead_code, deprecated, private_bounds, private_interfaces, unreachable_pub)]
#[allow(clippy::all, clippy::pedantic)]
impl LocksPayload
where
    for<'never> Self: ::maelstrom::__private::DerivesClone<'never>,
{
    #[doc(hidden)]
    pub(crate) fn clone(&self) {}
}
#[automatically_derived]
#[allow(dead_code, deprecated, private_bounds, private_interfaces, unreachable_pub)]
#[allow(clippy::all, clippy::pedantic)]
impl LocksPayload {
    /// Deserializes a message. Returns `None` if the node has no handler for its type.
    pub fn decode(
        incoming: &::maelstrom::RawPayload<'_>,
    ) -> ::maelstrom::Result<::core::option::Option<Self>> {
        ::core::result::Result::Ok(
            match incoming.kind() {
                "is_held" => {
                    ::core::option::Option::Some(Self::IsHeld {
                        lock: incoming.field::<String>("lock")?,
                    })
                }
                _ => ::core::option::Option::None,
            },
        )
    }
}
#[automatically_derived]
impl ::maelstrom::__private::Serialize for LocksPayload {
    fn serialize<S: ::maelstrom::__private::Serializer>(
        &self,
        serializer: S,
    ) -> ::core::result::Result<S::Ok, S::Error> {
        match self {
            Self::IsHeld { lock } => {
                ::maelstrom::PayloadSerializer::new(serializer, "is_held")
                    .field::<String>("lock", lock)
                    .end()
            }
            Self::IsHeldOk { is_held } => {
                ::maelstrom::PayloadSerializer::new(serializer, "is_held_ok")
                    .field::<bool>("is_held", is_held)
                    .end()
            }
        }
    }
}
#[automatically_derived]
impl ::core::fmt::Debug for LocksPayload {
    fn fmt(&self, f: &mut ::core::fmt::Formatter<'_>) -> ::core::fmt::Result {
        ::maelstrom::__private::debug_payload(self, f)
    }
}
#[automatically_derived]
#[allow(dead_code, deprecated, private_bounds, private_interfaces, unreachable_pub)]
#[allow(clippy::all, clippy::pedantic)]
impl ::maelstrom::Node for Locks {
    type State = Self;
    type Event = LocksEvent;
    type Client<'c, To: ::maelstrom::Recipients> = LocksClient<'c, To>;
    fn receive(
        state: &mut Self,
        ctx: &::maelstrom::Context<Self>,
        message: &::maelstrom::RawMessage<'_>,
    ) -> ::maelstrom::Result<()> {
        let ::core::option::Option::Some(incoming) = LocksPayload::decode(
            &message.body.payload,
        )? else {
            return ::core::result::Result::Err(message.body.payload.not_supported());
        };
        match incoming {
            LocksPayload::IsHeld { lock } => {
                ::maelstrom::__private::handler_runs(ctx, "is_held");
                let is_held = Self::is_held(state, lock);
                ctx.send_reply(&LocksPayload::IsHeldOk { is_held });
            }
            _ => {}
        }
        ::core::result::Result::Ok(())
    }
    fn event(
        state: &mut Self,
        ctx: &::maelstrom::Context<Self>,
        event: LocksEvent,
    ) -> ::maelstrom::Result<()> {
        match event {
            LocksEvent::Expire { lock } => {
                ::maelstrom::__private::handler_runs(ctx, "expire");
                Self::expire(state, lock);
                ::core::result::Result::Ok(())
            }
        }
    }
    fn __event_name(event: &LocksEvent) -> ::maelstrom::__private::EventName {
        match event {
            LocksEvent::Expire { .. } => {
                ::maelstrom::__private::EventName::of_method("Expire", "expire")
            }
        }
    }
    const MESSAGES: &'static ::maelstrom::__private::Messages = {
        #[allow(unused_imports)]
        use ::maelstrom::__private::declared::AnyType as _;
        &::maelstrom::__private::Messages {
            name: "Locks",
            docs: &[],
            file: ::core::file!(),
            handled: &[
                ::maelstrom::__private::declared::Handled {
                    method: "is_held",
                    docs: &[],
                    message: ::maelstrom::__private::declared::Shape {
                        kind: "is_held",
                        fields: &[
                            ::maelstrom::__private::declared::Field {
                                name: "lock",
                                ident: "lock",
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
                        kind: "is_held_ok",
                        fields: &[
                            ::maelstrom::__private::declared::Field {
                                name: "is_held",
                                ident: "is_held",
                                aliases: &[],
                                docs: &[],
                                presence: ::maelstrom::__private::declared::Presence::Required,
                                inner_names: ::maelstrom::__private::declared::NO_NAMES,
                                round_trip: ::maelstrom::__private::declared::NO_ROUND_TRIP,
                                type_name: ::core::any::type_name::<bool>,
                                has_own_encoding: false,
                                schema: ::maelstrom::__private::declared::TypeOf::<
                                    bool,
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
            ],
            has_fallback: false,
            is_peers_only: false,
            denies_unknown_fields: false,
            parts: &[],
            handlers: ::core::option::Option::Some(&["is_held", "expire"]),
            embedded: ::core::option::Option::None,
            durable: &[
                ::maelstrom::__private::durable::Listed {
                    field: "leases",
                    name: "leases",
                    size: ::maelstrom::__private::durable::size_of_field::<
                        Self,
                        _,
                    >(|state| &state.leases),
                    lend: |state, work| ::maelstrom::__private::durable::TimersField::<
                        String,
                    >::lend(
                        &mut ::maelstrom::__private::durable::state::<Self>(state)
                            .leases,
                        work,
                    ),
                    on_due: ::core::option::Option::Some(|key| ::maelstrom::__private::durable::due_event::<
                        Self,
                        String,
                    >(key, |key| LocksEvent::Expire { lock: key })),
                    update_indexes: ::core::option::Option::None,
                },
            ],
            has_volatile: false,
            is_atomic: true,
            version: 2u32,
            migrations: &[
                ::maelstrom::__private::durable::Migration {
                    version: 1u32,
                    run: to_cents,
                },
                ::maelstrom::__private::durable::Migration {
                    version: 2u32,
                    run: Self::split_names,
                },
            ],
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
            ([], "is_held", 0) => {
                ::maelstrom::__private::parameters::Plain::<
                    String,
                >::read_parameter(incoming)
            }
            ([], "is_held", 1) => {
                ::maelstrom::__private::parameters::Plain::<
                    bool,
                >::read_parameter(
                    ::maelstrom::__private::parameters::Input::into_static(incoming),
                )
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
/// The events of timers and injectors for `Locks`.
#[allow(dead_code, deprecated, private_bounds, private_interfaces, unreachable_pub)]
#[allow(clippy::all, clippy::pedantic)]
pub enum LocksEvent {
    /// The event `expire`.
    Expire {
        /// The parameter `lock`.
        lock: String,
    },
}
#[automatically_derived]
impl ::core::fmt::Debug for LocksEvent {
    fn fmt(&self, f: &mut ::core::fmt::Formatter<'_>) -> ::core::fmt::Result {
        match self {
            Self::Expire { lock: field_0 } if f.sign_minus() => {
                use ::maelstrom::__private::{WithoutDebug as _, WithoutHash as _};
                f.debug_tuple("Expire")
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
            Self::Expire { .. } => f.write_str("Expire"),
        }
    }
}
/// Sends messages and requests to other `Locks` nodes. Made by `ctx.peers` and `ctx.peer`.
#[allow(dead_code, deprecated, private_bounds, private_interfaces, unreachable_pub)]
#[allow(clippy::all, clippy::pedantic)]
pub struct LocksClient<'c, To: ::maelstrom::Recipients>(
    ::maelstrom::PeerHandle<'c, Locks, To>,
);
#[automatically_derived]
#[allow(dead_code, deprecated, private_bounds, private_interfaces, unreachable_pub)]
#[allow(clippy::all, clippy::pedantic)]
impl<'c, To: ::maelstrom::Recipients> LocksClient<'c, To> {}
#[automatically_derived]
impl<
    'c,
    To: ::maelstrom::Recipients,
> ::core::convert::From<::maelstrom::PeerHandle<'c, Locks, To>> for LocksClient<'c, To> {
    fn from(handle: ::maelstrom::PeerHandle<'c, Locks, To>) -> Self {
        Self(handle)
    }
}
#[automatically_derived]
impl<'c, To: ::maelstrom::Recipients> ::core::fmt::Debug for LocksClient<'c, To> {
    fn fmt(&self, f: &mut ::core::fmt::Formatter<'_>) -> ::core::fmt::Result {
        ::core::fmt::Debug::fmt(&self.0, f)
    }
}
#[automatically_derived]
#[allow(dead_code, deprecated, private_bounds, private_interfaces, unreachable_pub)]
#[allow(clippy::all, clippy::pedantic)]
impl<To: ::maelstrom::CallTarget> LocksClient<'_, To> {
    /// Requests `is_held`.
    pub fn is_held(
        &self,
        lock: String,
    ) -> To::Call<bool, ::maelstrom::reply::Field, ::maelstrom::Error> {
        To::call(
            &self.0,
            &LocksPayload::IsHeld { lock },
            "is_held_ok",
            ::maelstrom::reply::Field("is_held"),
        )
    }
}
#[allow(unused_imports, clippy::wildcard_imports)]
use ::maelstrom::__private::stray_annotations::*;
#[allow(dead_code, deprecated, private_bounds, private_interfaces, unreachable_pub)]
#[allow(clippy::all, clippy::pedantic)]
impl ::maelstrom::__private::only_one_block_is_the_node__mark_the_others_with_maelstrom_handlers
for Locks {}
#[allow(dead_code, deprecated, private_bounds, private_interfaces, unreachable_pub)]
#[allow(clippy::all, clippy::pedantic)]
impl ::maelstrom::__private::Atomic for Locks {}
const _: () = <Locks as ::maelstrom::Node>::MESSAGES.check_atomic_fields();
