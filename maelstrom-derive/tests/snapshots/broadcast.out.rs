#[allow(non_upper_case_globals)]
const _two_blocks_generate_BroadcastPayload__merge_them_or_move_one_into_a_module_of_its_own: () = ();
/// The messages that `Broadcast` receives or sends.
#[allow(dead_code, deprecated, private_bounds, private_interfaces, unreachable_pub)]
#[allow(clippy::all, clippy::pedantic)]
pub enum BroadcastPayload<'m> {
    /// `{"type": "broadcast", "message": 7}` → `{"type": "broadcast_ok"}`
    Broadcast {
        /// The field `message`.
        message: u64,
    },
    /// The reply to `broadcast`.
    BroadcastOk,
    /// The value goes under `messages`; a reference is serialised where it lies, nothing is cloned.
    Read,
    /// The reply to `read`.
    ReadOk {
        /// The field `messages`.
        messages: &'m BTreeSet<u64>,
    },
    /// The message `topology`.
    Topology {
        /// The field `topology`.
        topology: HashMap<NodeId, Vec<NodeId>>,
    },
    /// The reply to `topology`.
    TopologyOk,
    /// Node to node, no reply.
    Gossip {
        /// The field `seen`.
        seen: ::maelstrom::MaybeBorrowed<'m, ::std::vec::Vec<u64>, [u64]>,
    },
}
#[automatically_derived]
#[allow(dead_code, deprecated, private_bounds, private_interfaces, unreachable_pub)]
#[allow(clippy::all, clippy::pedantic)]
impl<'m> BroadcastPayload<'m>
where
    for<'never> Self: ::maelstrom::__private::DerivesClone<'never>,
{
    #[doc(hidden)]
    pub(crate) fn clone(&self) {}
}
#[automatically_derived]
#[allow(dead_code, deprecated, private_bounds, private_interfaces, unreachable_pub)]
#[allow(clippy::all, clippy::pedantic)]
impl<'m> BroadcastPayload<'m> {
    /// Deserializes a message. Returns `None` if the node has no handler for its type.
    pub fn decode(
        incoming: &::maelstrom::RawPayload<'m>,
    ) -> ::maelstrom::Result<::core::option::Option<Self>> {
        ::core::result::Result::Ok(
            match incoming.kind() {
                "broadcast" => {
                    ::core::option::Option::Some(Self::Broadcast {
                        message: incoming.field::<u64>("message")?,
                    })
                }
                "read" => ::core::option::Option::Some(Self::Read),
                "topology" => {
                    ::core::option::Option::Some(Self::Topology {
                        topology: incoming
                            .field::<HashMap<NodeId, Vec<NodeId>>>("topology")?,
                    })
                }
                "gossip" => {
                    ::core::option::Option::Some(Self::Gossip {
                        seen: ::maelstrom::MaybeBorrowed::Owned(
                            incoming.field::<::std::vec::Vec<u64>>("seen")?,
                        ),
                    })
                }
                _ => ::core::option::Option::None,
            },
        )
    }
}
#[automatically_derived]
impl<'m> ::maelstrom::__private::Serialize for BroadcastPayload<'m> {
    fn serialize<S: ::maelstrom::__private::Serializer>(
        &self,
        serializer: S,
    ) -> ::core::result::Result<S::Ok, S::Error> {
        match self {
            Self::Broadcast { message } => {
                ::maelstrom::PayloadSerializer::new(serializer, "broadcast")
                    .field::<u64>("message", message)
                    .end()
            }
            Self::BroadcastOk => {
                ::maelstrom::PayloadSerializer::new(serializer, "broadcast_ok").end()
            }
            Self::Read => ::maelstrom::PayloadSerializer::new(serializer, "read").end(),
            Self::ReadOk { messages } => {
                ::maelstrom::PayloadSerializer::new(serializer, "read_ok")
                    .field::<BTreeSet<u64>>("messages", messages)
                    .end()
            }
            Self::Topology { topology } => {
                ::maelstrom::PayloadSerializer::new(serializer, "topology")
                    .field::<HashMap<NodeId, Vec<NodeId>>>("topology", topology)
                    .end()
            }
            Self::TopologyOk => {
                ::maelstrom::PayloadSerializer::new(serializer, "topology_ok").end()
            }
            Self::Gossip { seen } => {
                ::maelstrom::PayloadSerializer::new(serializer, "gossip")
                    .field::<[u64]>("seen", seen)
                    .end()
            }
        }
    }
}
#[automatically_derived]
impl<'m> ::core::fmt::Debug for BroadcastPayload<'m> {
    fn fmt(&self, f: &mut ::core::fmt::Formatter<'_>) -> ::core::fmt::Result {
        ::maelstrom::__private::debug_payload(self, f)
    }
}
#[automatically_derived]
#[allow(dead_code, deprecated, private_bounds, private_interfaces, unreachable_pub)]
#[allow(clippy::all, clippy::pedantic)]
impl ::maelstrom::Node for Broadcast {
    type State = Self;
    type Event = BroadcastEvent;
    type Client<'c, To: ::maelstrom::Recipients> = BroadcastClient<'c, To>;
    fn receive(
        state: &mut Self,
        ctx: &::maelstrom::Context<Self>,
        message: &::maelstrom::RawMessage<'_>,
    ) -> ::maelstrom::Result<()> {
        let ::core::option::Option::Some(incoming) = BroadcastPayload::decode(
            &message.body.payload,
        )? else {
            return ::core::result::Result::Err(message.body.payload.not_supported());
        };
        match incoming {
            BroadcastPayload::Broadcast { message } => {
                ::maelstrom::__private::handler_runs(ctx, "broadcast");
                Self::broadcast(state, message);
                ctx.send_reply(&BroadcastPayload::BroadcastOk);
            }
            BroadcastPayload::Read => {
                ::maelstrom::__private::handler_runs(ctx, "read");
                let messages = Self::read(state);
                ctx.send_reply(
                    &BroadcastPayload::ReadOk {
                        messages,
                    },
                );
            }
            BroadcastPayload::Topology { topology } => {
                ::maelstrom::__private::handler_runs(ctx, "topology");
                Self::topology(state, ctx, topology);
                ctx.send_reply(&BroadcastPayload::TopologyOk);
            }
            BroadcastPayload::Gossip { seen } => {
                ::maelstrom::__private::handler_runs(ctx, "gossip");
                Self::gossip(state, ctx, &seen);
                ::maelstrom::__private::one_way_handled(ctx, "gossip");
            }
            _ => {}
        }
        ::core::result::Result::Ok(())
    }
    fn event(
        state: &mut Self,
        ctx: &::maelstrom::Context<Self>,
        event: BroadcastEvent,
    ) -> ::maelstrom::Result<()> {
        match event {
            BroadcastEvent::Spread => {
                ::maelstrom::__private::handler_runs(ctx, "spread");
                Self::spread(state, ctx);
                ::core::result::Result::Ok(())
            }
        }
    }
    fn __event_name(event: &BroadcastEvent) -> ::maelstrom::__private::EventName {
        match event {
            BroadcastEvent::Spread { .. } => {
                ::maelstrom::__private::EventName::of_timer("Spread", "spread")
            }
        }
    }
    const MESSAGES: &'static ::maelstrom::__private::Messages = {
        #[allow(unused_imports)]
        use ::maelstrom::__private::declared::AnyType as _;
        &::maelstrom::__private::Messages {
            name: "Broadcast",
            docs: &[],
            file: ::core::file!(),
            handled: &[
                ::maelstrom::__private::declared::Handled {
                    method: "broadcast",
                    docs: &[
                        " `{\"type\": \"broadcast\", \"message\": 7}` → `{\"type\": \"broadcast_ok\"}`",
                    ],
                    message: ::maelstrom::__private::declared::Shape {
                        kind: "broadcast",
                        fields: &[
                            ::maelstrom::__private::declared::Field {
                                name: "message",
                                ident: "message",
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
                        kind: "broadcast_ok",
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
                ::maelstrom::__private::declared::Handled {
                    method: "read",
                    docs: &[
                        " The value goes under `messages`; a reference is serialised where it lies, nothing is cloned.",
                    ],
                    message: ::maelstrom::__private::declared::Shape {
                        kind: "read",
                        fields: &[],
                    },
                    reply: ::core::option::Option::Some(::maelstrom::__private::declared::Shape {
                        kind: "read_ok",
                        fields: &[
                            ::maelstrom::__private::declared::Field {
                                name: "messages",
                                ident: "messages",
                                aliases: &[],
                                docs: &[],
                                presence: ::maelstrom::__private::declared::Presence::Required,
                                inner_names: ::maelstrom::__private::declared::NO_NAMES,
                                round_trip: ::maelstrom::__private::declared::NO_ROUND_TRIP,
                                type_name: ::core::any::type_name::<BTreeSet<u64>>,
                                has_own_encoding: false,
                                schema: ::maelstrom::__private::declared::TypeOf::<
                                    BTreeSet<u64>,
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
                ::maelstrom::__private::declared::Handled {
                    method: "topology",
                    docs: &[],
                    message: ::maelstrom::__private::declared::Shape {
                        kind: "topology",
                        fields: &[
                            ::maelstrom::__private::declared::Field {
                                name: "topology",
                                ident: "topology",
                                aliases: &[],
                                docs: &[],
                                presence: ::maelstrom::__private::declared::TypeOf::<
                                    HashMap<NodeId, Vec<NodeId>>,
                                >::PRESENCE,
                                inner_names: ::maelstrom::__private::declared::NO_NAMES,
                                round_trip: ::maelstrom::__private::declared::TypeOf::<
                                    HashMap<NodeId, Vec<NodeId>>,
                                >::ROUND_TRIP,
                                type_name: ::core::any::type_name::<
                                    HashMap<NodeId, Vec<NodeId>>,
                                >,
                                has_own_encoding: false,
                                schema: ::maelstrom::__private::declared::TypeOf::<
                                    HashMap<NodeId, Vec<NodeId>>,
                                >::SCHEMA,
                            },
                        ],
                    },
                    reply: ::core::option::Option::Some(::maelstrom::__private::declared::Shape {
                        kind: "topology_ok",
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
                ::maelstrom::__private::declared::Handled {
                    method: "gossip",
                    docs: &[" Node to node, no reply."],
                    message: ::maelstrom::__private::declared::Shape {
                        kind: "gossip",
                        fields: &[
                            ::maelstrom::__private::declared::Field {
                                name: "seen",
                                ident: "seen",
                                aliases: &[],
                                docs: &[],
                                presence: ::maelstrom::__private::declared::TypeOf::<
                                    [u64],
                                >::PRESENCE,
                                inner_names: ::maelstrom::__private::declared::NO_NAMES,
                                round_trip: ::maelstrom::__private::declared::TypeOf::<
                                    [u64],
                                >::ROUND_TRIP,
                                type_name: ::core::any::type_name::<[u64]>,
                                has_own_encoding: false,
                                schema: ::maelstrom::__private::declared::TypeOf::<
                                    [u64],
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
                &["broadcast", "read", "topology", "gossip", "spread"],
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
            ([], "broadcast", 0) => {
                ::maelstrom::__private::parameters::Plain::<
                    u64,
                >::read_parameter(incoming)
            }
            ([], "read", 0) => {
                ::maelstrom::__private::parameters::Plain::<
                    BTreeSet<u64>,
                >::read_parameter(
                    ::maelstrom::__private::parameters::Input::into_static(incoming),
                )
            }
            ([], "topology", 0) => {
                ::maelstrom::__private::parameters::Plain::<
                    HashMap<NodeId, Vec<NodeId>>,
                >::read_parameter(incoming)
            }
            ([], "gossip", 0) => {
                ::maelstrom::__private::parameters::Plain::<
                    ::std::vec::Vec<u64>,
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
    fn timers(&self) -> ::std::vec::Vec<::maelstrom::Every<BroadcastEvent>> {
        ::core::convert::From::from([
            ::maelstrom::Every::new(
                    "spread",
                    ::core::time::Duration::from_millis(300u64),
                    || BroadcastEvent::Spread,
                )
                .jitter(X),
        ])
    }
}
/// The events of timers and injectors for `Broadcast`.
#[allow(dead_code, deprecated, private_bounds, private_interfaces, unreachable_pub)]
#[allow(clippy::all, clippy::pedantic)]
pub enum BroadcastEvent {
    /// The timer `spread`.
    Spread,
}
#[automatically_derived]
impl ::core::fmt::Debug for BroadcastEvent {
    fn fmt(&self, f: &mut ::core::fmt::Formatter<'_>) -> ::core::fmt::Result {
        match self {
            Self::Spread { .. } => f.write_str("Spread"),
        }
    }
}
/// Sends messages and requests to other `Broadcast` nodes. Made by `ctx.peers` and `ctx.peer`.
#[allow(dead_code, deprecated, private_bounds, private_interfaces, unreachable_pub)]
#[allow(clippy::all, clippy::pedantic)]
pub struct BroadcastClient<'c, To: ::maelstrom::Recipients>(
    ::maelstrom::PeerHandle<'c, Broadcast, To>,
);
#[automatically_derived]
#[allow(dead_code, deprecated, private_bounds, private_interfaces, unreachable_pub)]
#[allow(clippy::all, clippy::pedantic)]
impl<'c, To: ::maelstrom::Recipients> BroadcastClient<'c, To> {
    /// Node to node, no reply.
    pub fn gossip(&self, seen: &[u64]) {
        self.0
            .send(
                &BroadcastPayload::Gossip {
                    seen: ::maelstrom::MaybeBorrowed::Borrowed(seen),
                },
            );
    }
}
#[automatically_derived]
impl<
    'c,
    To: ::maelstrom::Recipients,
> ::core::convert::From<::maelstrom::PeerHandle<'c, Broadcast, To>>
for BroadcastClient<'c, To> {
    fn from(handle: ::maelstrom::PeerHandle<'c, Broadcast, To>) -> Self {
        Self(handle)
    }
}
#[automatically_derived]
impl<'c, To: ::maelstrom::Recipients> ::core::fmt::Debug for BroadcastClient<'c, To> {
    fn fmt(&self, f: &mut ::core::fmt::Formatter<'_>) -> ::core::fmt::Result {
        ::core::fmt::Debug::fmt(&self.0, f)
    }
}
#[automatically_derived]
#[allow(dead_code, deprecated, private_bounds, private_interfaces, unreachable_pub)]
#[allow(clippy::all, clippy::pedantic)]
impl<To: ::maelstrom::CallTarget> BroadcastClient<'_, To> {
    /// `{"type": "broadcast", "message": 7}` → `{"type": "broadcast_ok"}`
    pub fn broadcast(
        &self,
        message: u64,
    ) -> To::Call<(), ::maelstrom::reply::Empty, ::maelstrom::Error> {
        To::call(
            &self.0,
            &BroadcastPayload::Broadcast {
                message,
            },
            "broadcast_ok",
            ::maelstrom::reply::Empty,
        )
    }
    /// The value goes under `messages`; a reference is serialised where it lies, nothing is cloned.
    pub fn read(
        &self,
    ) -> To::Call<BTreeSet<u64>, ::maelstrom::reply::Field, ::maelstrom::Error> {
        To::call(
            &self.0,
            &BroadcastPayload::Read,
            "read_ok",
            ::maelstrom::reply::Field("messages"),
        )
    }
    /// Requests `topology`.
    pub fn topology(
        &self,
        topology: HashMap<NodeId, Vec<NodeId>>,
    ) -> To::Call<(), ::maelstrom::reply::Empty, ::maelstrom::Error> {
        To::call(
            &self.0,
            &BroadcastPayload::Topology {
                topology,
            },
            "topology_ok",
            ::maelstrom::reply::Empty,
        )
    }
}
#[allow(unused_imports, clippy::wildcard_imports)]
use ::maelstrom::__private::stray_annotations::*;
#[allow(dead_code, deprecated, private_bounds, private_interfaces, unreachable_pub)]
#[allow(clippy::all, clippy::pedantic)]
impl ::maelstrom::__private::only_one_block_is_the_node__mark_the_others_with_maelstrom_handlers
for Broadcast {}
