#[allow(non_upper_case_globals)]
const _two_blocks_generate_EverythingPayload__merge_them_or_move_one_into_a_module_of_its_own: () = ();
/// The messages that `Everything` receives or sends.
#[allow(dead_code, deprecated, private_bounds, private_interfaces, unreachable_pub)]
#[allow(clippy::all, clippy::pedantic)]
pub enum EverythingPayload<'m, K: Key + 'static, const N: usize>
where
    K: 'static,
{
    /// Two fields from a tuple; the second is a guard.
    GetAll,
    /// The reply to `get_all`.
    All {
        /// The field `version`.
        version: u64,
        /// The field `entries`.
        entries: Ref<'m, BTreeMap<K, u64>>,
    },
    /// The message `status`.
    Status {
        /// The field `how-much`.
        depth: u8,
    },
    /// The reply to `status`.
    StatusOk(Status<'m>),
    /// The message `get`.
    Get {
        /// The field `key`.
        key: K,
    },
    /// The reply to `get`.
    GetOk {
        /// The field `value`.
        value: <Everything<K, N>>::Value,
    },
    /// The message `echo`.
    Echo {
        /// The field `echo`.
        echo: &'m RawValue,
        /// The field `prefix`.
        prefix: Cow<'m, str>,
        /// The field `in`.
        r#in: ::std::borrow::Cow<'m, str>,
    },
    /// The reply to `echo`.
    EchoOk {
        /// The field `echo`.
        echo: &'m RawValue,
    },
    /// The message `merge`.
    #[cfg(feature = "merge")]
    Merge {
        /// The field `entries`.
        entries: ::maelstrom::MaybeBorrowed<'m, ::std::vec::Vec<(K, u64)>, [(K, u64)]>,
        /// The field `state`.
        state: ::maelstrom::MaybeBorrowed<'m, Clock>,
    },
    #[doc(hidden)]
    __Parameters(::core::convert::Infallible, ::core::marker::PhantomData<(&'m (), K)>),
}
#[automatically_derived]
#[allow(dead_code, deprecated, private_bounds, private_interfaces, unreachable_pub)]
#[allow(clippy::all, clippy::pedantic)]
impl<'m, K: Key + 'static, const N: usize> EverythingPayload<'m, K, N>
where
    K: 'static,
    for<'never> Self: ::maelstrom::__private::DerivesClone<'never>,
{
    #[doc(hidden)]
    pub(crate) fn clone(&self) {}
}
#[automatically_derived]
#[allow(dead_code, deprecated, private_bounds, private_interfaces, unreachable_pub)]
#[allow(clippy::all, clippy::pedantic)]
impl<'m, K: Key + 'static, const N: usize> EverythingPayload<'m, K, N>
where
    K: 'static,
{
    /// Deserializes a message. Returns `None` if the node has no handler for its type.
    pub fn decode(
        incoming: &::maelstrom::RawPayload<'m>,
    ) -> ::maelstrom::Result<::core::option::Option<Self>> {
        ::core::result::Result::Ok(
            match incoming.kind() {
                "get-all" => ::core::option::Option::Some(Self::GetAll),
                "status" => {
                    ::core::option::Option::Some(Self::Status {
                        depth: incoming.field_or_else::<u8>("how-much", usual)?,
                    })
                }
                "get" => {
                    ::core::option::Option::Some(Self::Get {
                        key: incoming.field::<K>("key")?,
                    })
                }
                "echo" => {
                    ::core::option::Option::Some(Self::Echo {
                        echo: incoming.field::<&'m RawValue>("echo")?,
                        prefix: incoming.str_field("prefix")?,
                        r#in: incoming
                            .str_field_or_else(
                                "in",
                                || ::core::default::Default::default(),
                            )?,
                    })
                }
                #[cfg(feature = "merge")]
                "merge" => {
                    ::core::option::Option::Some(Self::Merge {
                        entries: ::maelstrom::MaybeBorrowed::Owned(
                            incoming.field::<::std::vec::Vec<(K, u64)>>("entries")?,
                        ),
                        state: ::maelstrom::MaybeBorrowed::Owned(
                            incoming.field::<Clock>("state")?,
                        ),
                    })
                }
                _ => ::core::option::Option::None,
            },
        )
    }
}
#[automatically_derived]
impl<'m, K: Key + 'static, const N: usize> ::maelstrom::__private::Serialize
for EverythingPayload<'m, K, N>
where
    K: 'static,
{
    fn serialize<S: ::maelstrom::__private::Serializer>(
        &self,
        serializer: S,
    ) -> ::core::result::Result<S::Ok, S::Error> {
        match self {
            Self::GetAll => {
                ::maelstrom::PayloadSerializer::new(serializer, "get-all").end()
            }
            Self::All { version, entries } => {
                ::maelstrom::PayloadSerializer::new(serializer, "all")
                    .field::<u64>("version", version)
                    .field::<BTreeMap<K, u64>>("entries", entries)
                    .end()
            }
            Self::Status { depth } => {
                ::maelstrom::PayloadSerializer::new(serializer, "status")
                    .field::<u8>("how-much", depth)
                    .end()
            }
            Self::StatusOk(incoming) => {
                ::maelstrom::PayloadSerializer::new(serializer, "status_ok")
                    .returned::<
                        Status<'m>,
                    >(
                        incoming,
                        {
                            use ::maelstrom::__private::Otherwise as _;
                            ::maelstrom::__private::Probe::<
                                Status<'static>,
                            >::empty_is_null
                        },
                    )
                    .end()
            }
            Self::Get { key } => {
                ::maelstrom::PayloadSerializer::new(serializer, "get")
                    .field::<K>("key", key)
                    .end()
            }
            Self::GetOk { value } => {
                ::maelstrom::PayloadSerializer::new(serializer, "get_ok")
                    .field::<<Everything<K, N>>::Value>("value", value)
                    .end()
            }
            Self::Echo { echo, prefix, r#in } => {
                ::maelstrom::PayloadSerializer::new(serializer, "echo")
                    .field::<RawValue>("echo", echo)
                    .field("prefix", prefix)
                    .field("in", r#in)
                    .end()
            }
            Self::EchoOk { echo } => {
                ::maelstrom::PayloadSerializer::new(serializer, "echo_ok")
                    .field::<RawValue>("echo", echo)
                    .end()
            }
            #[cfg(feature = "merge")]
            Self::Merge { entries, state } => {
                ::maelstrom::PayloadSerializer::new(serializer, "merge")
                    .field::<[(K, u64)]>("entries", entries)
                    .field::<Clock>("state", state)
                    .end()
            }
            Self::__Parameters(never, _) => match *never {}
        }
    }
}
#[automatically_derived]
impl<'m, K: Key + 'static, const N: usize> ::core::fmt::Debug
for EverythingPayload<'m, K, N>
where
    K: 'static,
{
    fn fmt(&self, f: &mut ::core::fmt::Formatter<'_>) -> ::core::fmt::Result {
        ::maelstrom::__private::debug_payload(self, f)
    }
}
#[automatically_derived]
#[allow(dead_code, deprecated, private_bounds, private_interfaces, unreachable_pub)]
#[allow(clippy::all, clippy::pedantic)]
impl<K: Key + 'static, const N: usize> ::maelstrom::Node for Everything<K, N>
where
    K: 'static,
{
    type State = Self;
    type Event = EverythingEvent<K, N>;
    type Client<'c, To: ::maelstrom::Recipients> = EverythingClient<'c, K, N, To>;
    fn receive(
        state: &mut Self,
        ctx: &::maelstrom::Context<Self>,
        message: &::maelstrom::RawMessage<'_>,
    ) -> ::maelstrom::Result<()> {
        let ::core::option::Option::Some(incoming) = EverythingPayload::<
            K,
            N,
        >::decode(&message.body.payload)? else {
            ::maelstrom::__private::handler_runs(ctx, "other");
            Self::other(state, ctx, message);
            return ::core::result::Result::Ok(());
        };
        match incoming {
            EverythingPayload::GetAll => {
                ::maelstrom::__private::handler_runs(ctx, "get_all");
                let (version, entries) = ::maelstrom::__private::fallible::<
                    _,
                    _,
                >(Self::get_all(state))?;
                ctx.send_reply::<
                        EverythingPayload<'_, K, N>,
                    >(
                    &EverythingPayload::All {
                        version,
                        entries,
                    },
                );
            }
            EverythingPayload::Status { depth } => {
                ::maelstrom::__private::handler_runs(ctx, "status");
                {
                    use ::maelstrom::__private::Otherwise as _;
                    ::maelstrom::__private::require_plain_value::<
                        _,
                    >(::maelstrom::__private::Probe::<Status<'_>>::KIND);
                }
                let reply = Self::status(state, depth);
                ctx.send_reply::<
                        EverythingPayload<'_, K, N>,
                    >(&EverythingPayload::StatusOk(reply));
            }
            EverythingPayload::Get { key } => {
                ::maelstrom::__private::handler_runs(ctx, "get");
                {
                    use ::maelstrom::__private::Otherwise as _;
                    ::maelstrom::__private::require_plain_value::<
                        _,
                    >(::maelstrom::__private::Probe::<<Everything<K, N>>::Value>::KIND);
                }
                ctx.try_reply_later::<
                        _,
                        EverythingPayload<'_, K, N>,
                    >(
                    Self::get(state, ctx, key),
                    |reply| {
                        let value = reply;
                        ::core::result::Result::Ok(EverythingPayload::GetOk { value })
                    },
                );
            }
            EverythingPayload::Echo { echo, prefix, r#in } => {
                ::maelstrom::__private::handler_runs(ctx, "echo");
                let echo = Self::echo(state, echo, prefix, &r#in);
                ctx.send_reply::<
                        EverythingPayload<'_, K, N>,
                    >(&EverythingPayload::EchoOk { echo });
            }
            #[cfg(feature = "merge")]
            EverythingPayload::Merge { entries, state } => {
                ::maelstrom::__private::handler_runs(ctx, "merge");
                ::maelstrom::__private::fallible::<
                    (),
                    _,
                >(Self::merge(state, &entries, &state))?;
                ::maelstrom::__private::one_way_handled(ctx, "merge");
            }
            _ => {}
        }
        ::core::result::Result::Ok(())
    }
    fn event(
        state: &mut Self,
        ctx: &::maelstrom::Context<Self>,
        event: EverythingEvent<K, N>,
    ) -> ::maelstrom::Result<()> {
        match event {
            EverythingEvent::Tick => {
                ::maelstrom::__private::handler_runs(ctx, "tick");
                Self::tick(state);
                ::core::result::Result::Ok(())
            }
            EverythingEvent::Timeout { term } => {
                ::maelstrom::__private::handler_runs(ctx, "timeout");
                ::maelstrom::__private::fallible::<
                    (),
                    _,
                >(Self::timeout(state, ctx, term))?;
                ::core::result::Result::Ok(())
            }
            EverythingEvent::__Parameters(never, _) => match never {}
        }
    }
    fn __event_name(event: &EverythingEvent<K, N>) -> ::maelstrom::__private::EventName {
        match event {
            EverythingEvent::Tick { .. } => {
                ::maelstrom::__private::EventName::of_timer("Tick", "tick")
            }
            EverythingEvent::Timeout { .. } => {
                ::maelstrom::__private::EventName::of_method("Timeout", "timeout")
            }
            EverythingEvent::__Parameters(never, _) => match *never {}
        }
    }
    const MESSAGES: &'static ::maelstrom::__private::Messages = {
        #[allow(unused_imports)]
        use ::maelstrom::__private::declared::AnyType as _;
        &::maelstrom::__private::Messages {
            name: "Everything",
            docs: &[],
            file: ::core::file!(),
            handled: &[
                ::maelstrom::__private::declared::Handled {
                    method: "get_all",
                    docs: &[" Two fields from a tuple; the second is a guard."],
                    message: ::maelstrom::__private::declared::Shape {
                        kind: "get-all",
                        fields: &[],
                    },
                    reply: ::core::option::Option::Some(::maelstrom::__private::declared::Shape {
                        kind: "all",
                        fields: &[
                            ::maelstrom::__private::declared::Field {
                                name: "version",
                                ident: "version",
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
                            ::maelstrom::__private::declared::Field {
                                name: "entries",
                                ident: "entries",
                                aliases: &[],
                                docs: &[],
                                presence: ::maelstrom::__private::declared::Presence::Required,
                                inner_names: ::maelstrom::__private::declared::NO_NAMES,
                                round_trip: ::maelstrom::__private::declared::NO_ROUND_TRIP,
                                type_name: ::core::any::type_name::<BTreeMap<K, u64>>,
                                has_own_encoding: false,
                                schema: ::maelstrom::__private::declared::TypeOf::<
                                    BTreeMap<K, u64>,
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
                    method: "status",
                    docs: &[],
                    message: ::maelstrom::__private::declared::Shape {
                        kind: "status",
                        fields: &[
                            ::maelstrom::__private::declared::Field {
                                name: "how-much",
                                ident: "depth",
                                aliases: &[],
                                docs: &[],
                                presence: ::maelstrom::__private::declared::Presence::Optional,
                                inner_names: ::maelstrom::__private::declared::NO_NAMES,
                                round_trip: ::maelstrom::__private::declared::TypeOf::<
                                    u8,
                                >::ROUND_TRIP,
                                type_name: ::core::any::type_name::<u8>,
                                has_own_encoding: false,
                                schema: ::maelstrom::__private::declared::TypeOf::<
                                    u8,
                                >::SCHEMA,
                            },
                        ],
                    },
                    reply: ::core::option::Option::Some(::maelstrom::__private::declared::Shape {
                        kind: "status_ok",
                        fields: &[
                            ::maelstrom::__private::declared::Field {
                                name: "$value",
                                ident: "$value",
                                aliases: &[],
                                docs: &[],
                                presence: ::maelstrom::__private::declared::Presence::Flattened,
                                inner_names: ::maelstrom::__private::declared::NO_NAMES,
                                round_trip: ::maelstrom::__private::declared::NO_ROUND_TRIP,
                                type_name: ::core::any::type_name::<Status<'static>>,
                                has_own_encoding: false,
                                schema: ::maelstrom::__private::declared::TypeOf::<
                                    Status<'static>,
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
                    method: "get",
                    docs: &[],
                    message: ::maelstrom::__private::declared::Shape {
                        kind: "get",
                        fields: &[
                            ::maelstrom::__private::declared::Field {
                                name: "key",
                                ident: "key",
                                aliases: &[],
                                docs: &[],
                                presence: ::maelstrom::__private::declared::TypeOf::<
                                    K,
                                >::PRESENCE,
                                inner_names: ::maelstrom::__private::declared::NO_NAMES,
                                round_trip: ::maelstrom::__private::declared::TypeOf::<
                                    K,
                                >::ROUND_TRIP,
                                type_name: ::core::any::type_name::<K>,
                                has_own_encoding: false,
                                schema: ::maelstrom::__private::declared::TypeOf::<
                                    K,
                                >::SCHEMA,
                            },
                        ],
                    },
                    reply: ::core::option::Option::Some(::maelstrom::__private::declared::Shape {
                        kind: "get_ok",
                        fields: &[
                            ::maelstrom::__private::declared::Field {
                                name: "value",
                                ident: "value",
                                aliases: &[],
                                docs: &[],
                                presence: ::maelstrom::__private::declared::Presence::Required,
                                inner_names: ::maelstrom::__private::declared::NO_NAMES,
                                round_trip: ::maelstrom::__private::declared::NO_ROUND_TRIP,
                                type_name: ::core::any::type_name::<
                                    <Everything<K, N>>::Value,
                                >,
                                has_own_encoding: false,
                                schema: ::maelstrom::__private::declared::TypeOf::<
                                    <Everything<K, N>>::Value,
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
                    method: "echo",
                    docs: &[],
                    message: ::maelstrom::__private::declared::Shape {
                        kind: "echo",
                        fields: &[
                            ::maelstrom::__private::declared::Field {
                                name: "echo",
                                ident: "echo",
                                aliases: &[],
                                docs: &[],
                                presence: ::maelstrom::__private::declared::TypeOf::<
                                    RawValue,
                                >::PRESENCE,
                                inner_names: ::maelstrom::__private::declared::NO_NAMES,
                                round_trip: ::maelstrom::__private::declared::TypeOf::<
                                    RawValue,
                                >::ROUND_TRIP,
                                type_name: ::core::any::type_name::<RawValue>,
                                has_own_encoding: false,
                                schema: ::maelstrom::__private::declared::TypeOf::<
                                    RawValue,
                                >::SCHEMA,
                            },
                            ::maelstrom::__private::declared::Field {
                                name: "prefix",
                                ident: "prefix",
                                aliases: &[],
                                docs: &[],
                                presence: ::maelstrom::__private::declared::TypeOf::<
                                    Cow<'static, str>,
                                >::PRESENCE,
                                inner_names: ::maelstrom::__private::declared::NO_NAMES,
                                round_trip: ::maelstrom::__private::declared::NO_ROUND_TRIP,
                                type_name: ::core::any::type_name::<Cow<'static, str>>,
                                has_own_encoding: false,
                                schema: ::maelstrom::__private::declared::TypeOf::<
                                    Cow<'static, str>,
                                >::SCHEMA,
                            },
                            ::maelstrom::__private::declared::Field {
                                name: "in",
                                ident: "in",
                                aliases: &[],
                                docs: &[],
                                presence: ::maelstrom::__private::declared::Presence::Optional,
                                inner_names: ::maelstrom::__private::declared::NO_NAMES,
                                round_trip: ::maelstrom::__private::declared::TypeOf::<
                                    str,
                                >::ROUND_TRIP,
                                type_name: ::core::any::type_name::<str>,
                                has_own_encoding: false,
                                schema: ::maelstrom::__private::declared::TypeOf::<
                                    str,
                                >::SCHEMA,
                            },
                        ],
                    },
                    reply: ::core::option::Option::Some(::maelstrom::__private::declared::Shape {
                        kind: "echo_ok",
                        fields: &[
                            ::maelstrom::__private::declared::Field {
                                name: "echo",
                                ident: "echo",
                                aliases: &[],
                                docs: &[],
                                presence: ::maelstrom::__private::declared::Presence::Required,
                                inner_names: ::maelstrom::__private::declared::NO_NAMES,
                                round_trip: ::maelstrom::__private::declared::NO_ROUND_TRIP,
                                type_name: ::core::any::type_name::<
                                    ::std::boxed::Box<RawValue>,
                                >,
                                has_own_encoding: false,
                                schema: ::maelstrom::__private::declared::TypeOf::<
                                    ::std::boxed::Box<RawValue>,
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
                #[cfg(feature = "merge")]
                ::maelstrom::__private::declared::Handled {
                    method: "merge",
                    docs: &[],
                    message: ::maelstrom::__private::declared::Shape {
                        kind: "merge",
                        fields: &[
                            ::maelstrom::__private::declared::Field {
                                name: "entries",
                                ident: "entries",
                                aliases: &[],
                                docs: &[],
                                presence: ::maelstrom::__private::declared::TypeOf::<
                                    [(K, u64)],
                                >::PRESENCE,
                                inner_names: ::maelstrom::__private::declared::NO_NAMES,
                                round_trip: ::maelstrom::__private::declared::TypeOf::<
                                    [(K, u64)],
                                >::ROUND_TRIP,
                                type_name: ::core::any::type_name::<[(K, u64)]>,
                                has_own_encoding: false,
                                schema: ::maelstrom::__private::declared::TypeOf::<
                                    [(K, u64)],
                                >::SCHEMA,
                            },
                            ::maelstrom::__private::declared::Field {
                                name: "state",
                                ident: "state",
                                aliases: &[],
                                docs: &[],
                                presence: ::maelstrom::__private::declared::TypeOf::<
                                    Clock,
                                >::PRESENCE,
                                inner_names: ::maelstrom::__private::declared::NO_NAMES,
                                round_trip: ::maelstrom::__private::declared::TypeOf::<
                                    Clock,
                                >::ROUND_TRIP,
                                type_name: ::core::any::type_name::<Clock>,
                                has_own_encoding: false,
                                schema: ::maelstrom::__private::declared::TypeOf::<
                                    Clock,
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
            has_fallback: true,
            is_peers_only: false,
            denies_unknown_fields: false,
            parts: &[],
            handlers: ::core::option::Option::Some(
                &[
                    "get_all",
                    "status",
                    "get",
                    "echo",
                    #[cfg(feature = "merge")]
                    "merge",
                    "tick",
                    "timeout",
                    "other",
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
            ([], "get-all", 0) => {
                ::maelstrom::__private::parameters::Plain::<
                    u64,
                >::read_parameter(
                    ::maelstrom::__private::parameters::Input::into_static(incoming),
                )
            }
            ([], "get-all", 1) => {
                ::maelstrom::__private::parameters::Plain::<
                    BTreeMap<K, u64>,
                >::read_parameter(
                    ::maelstrom::__private::parameters::Input::into_static(incoming),
                )
            }
            ([], "status", 0) => {
                ::maelstrom::__private::parameters::Plain::<u8>::read_parameter(incoming)
            }
            ([], "status", 1) => {
                ::maelstrom::__private::parameters::Plain::<
                    Status<'static>,
                >::read_parameter(
                    ::maelstrom::__private::parameters::Input::into_static(incoming),
                )
            }
            ([], "get", 0) => {
                ::maelstrom::__private::parameters::Plain::<K>::read_parameter(incoming)
            }
            ([], "get", 1) => {
                ::maelstrom::__private::parameters::Plain::<
                    <Everything<K, N>>::Value,
                >::read_parameter(
                    ::maelstrom::__private::parameters::Input::into_static(incoming),
                )
            }
            ([], "echo", 0) => {
                ::maelstrom::__private::parameters::Plain::<
                    &'m RawValue,
                >::read_parameter(incoming)
            }
            ([], "echo", 1) => {
                ::maelstrom::__private::parameters::Plain::<
                    Cow<'m, str>,
                >::read_parameter(incoming)
            }
            ([], "echo", 2) => {
                ::maelstrom::__private::parameters::Plain::<
                    ::std::string::String,
                >::read_parameter(incoming)
            }
            ([], "echo", 3) => {
                ::maelstrom::__private::parameters::Plain::<
                    ::std::boxed::Box<RawValue>,
                >::read_parameter(
                    ::maelstrom::__private::parameters::Input::into_static(incoming),
                )
            }
            #[cfg(feature = "merge")]
            ([], "merge", 0) => {
                ::maelstrom::__private::parameters::Plain::<
                    ::std::vec::Vec<(K, u64)>,
                >::read_parameter(incoming)
            }
            #[cfg(feature = "merge")]
            ([], "merge", 1) => {
                ::maelstrom::__private::parameters::Plain::<
                    Clock,
                >::read_parameter(incoming)
            }
            _ => ::core::result::Result::Ok(()),
        }
    }
    type Config = Config;
    fn init(
        ctx: &::maelstrom::Context<Self>,
        config: Config,
    ) -> ::maelstrom::MaybeFuture<Self> {
        ::maelstrom::MaybeFuture::Ready(
            ::maelstrom::__private::fallible::<_, _>(Self::new(ctx, config)),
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
    fn status_text(__node: &Self) -> ::core::option::Option<::std::string::String> {
        ::core::option::Option::Some(
            ::maelstrom::__private::status_text(&Self::role(__node)),
        )
    }
    fn timers(&self) -> ::std::vec::Vec<::maelstrom::Every<EverythingEvent<K, N>>> {
        ::core::convert::From::from([
            ::maelstrom::Every::new("tick", self.interval, || EverythingEvent::Tick)
                .jitter(::core::time::Duration::from_millis(50u64)),
        ])
    }
    fn shutdown(
        state: &mut Self,
        ctx: &::maelstrom::Context<Self>,
    ) -> ::maelstrom::MaybeFuture<()> {
        Self::close(state);
        ::maelstrom::MaybeFuture::Ready(::core::result::Result::Ok(()))
    }
}
/// The events of timers and injectors for `Everything`.
#[allow(dead_code, deprecated, private_bounds, private_interfaces, unreachable_pub)]
#[allow(clippy::all, clippy::pedantic)]
pub enum EverythingEvent<K: Key + 'static, const N: usize>
where
    K: 'static,
{
    /// The timer `tick`.
    Tick,
    /// The time is up.
    Timeout {
        /// The parameter `term`.
        term: u64,
    },
    #[doc(hidden)]
    __Parameters(::core::convert::Infallible, ::core::marker::PhantomData<fn() -> (K,)>),
}
#[automatically_derived]
impl<K: Key + 'static, const N: usize> ::core::fmt::Debug for EverythingEvent<K, N>
where
    K: 'static,
{
    fn fmt(&self, f: &mut ::core::fmt::Formatter<'_>) -> ::core::fmt::Result {
        match self {
            Self::Tick { .. } => f.write_str("Tick"),
            Self::Timeout { term: field_0 } if f.sign_minus() => {
                use ::maelstrom::__private::{WithoutDebug as _, WithoutHash as _};
                f.debug_tuple("Timeout")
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
            Self::Timeout { .. } => f.write_str("Timeout"),
            Self::__Parameters(never, _) => match *never {}
        }
    }
}
/// Sends messages and requests to other `Everything` nodes. Made by `ctx.peers` and `ctx.peer`.
#[allow(dead_code, deprecated, private_bounds, private_interfaces, unreachable_pub)]
#[allow(clippy::all, clippy::pedantic)]
pub struct EverythingClient<
    'c,
    K: Key + 'static,
    const N: usize,
    To: ::maelstrom::Recipients,
>(
    ::maelstrom::PeerHandle<'c, Everything<K, N>, To>,
)
where
    K: 'static;
#[automatically_derived]
#[allow(dead_code, deprecated, private_bounds, private_interfaces, unreachable_pub)]
#[allow(clippy::all, clippy::pedantic)]
impl<
    'c,
    K: Key + 'static,
    const N: usize,
    To: ::maelstrom::Recipients,
> EverythingClient<'c, K, N, To>
where
    K: 'static,
{
    /// Sends `merge`.
    #[cfg(feature = "merge")]
    pub fn merge(&self, entries: &[(K, u64)], state: &Clock) {
        self.0
            .send::<
                EverythingPayload<'_, K, N>,
            >(
                &EverythingPayload::Merge {
                    entries: ::maelstrom::MaybeBorrowed::Borrowed(entries),
                    state: ::maelstrom::MaybeBorrowed::Borrowed(state),
                },
            );
    }
}
#[automatically_derived]
impl<
    'c,
    K: Key + 'static,
    const N: usize,
    To: ::maelstrom::Recipients,
> ::core::convert::From<::maelstrom::PeerHandle<'c, Everything<K, N>, To>>
for EverythingClient<'c, K, N, To>
where
    K: 'static,
{
    fn from(handle: ::maelstrom::PeerHandle<'c, Everything<K, N>, To>) -> Self {
        Self(handle)
    }
}
#[automatically_derived]
impl<
    'c,
    K: Key + 'static,
    const N: usize,
    To: ::maelstrom::Recipients,
> ::core::fmt::Debug for EverythingClient<'c, K, N, To>
where
    K: 'static,
{
    fn fmt(&self, f: &mut ::core::fmt::Formatter<'_>) -> ::core::fmt::Result {
        ::core::fmt::Debug::fmt(&self.0, f)
    }
}
#[automatically_derived]
#[allow(dead_code, deprecated, private_bounds, private_interfaces, unreachable_pub)]
#[allow(clippy::all, clippy::pedantic)]
impl<
    K: Key + 'static,
    const N: usize,
    To: ::maelstrom::CallTarget,
> EverythingClient<'_, K, N, To>
where
    K: 'static,
{
    /// Two fields from a tuple; the second is a guard.
    pub fn get_all(
        &self,
    ) -> To::Call<
        (u64, BTreeMap<K, u64>),
        ::maelstrom::reply::Fields<2>,
        ::maelstrom::Error,
    > {
        To::call::<
            EverythingPayload<'_, K, N>,
            _,
            _,
            _,
        >(
            &self.0,
            &EverythingPayload::GetAll,
            "all",
            ::maelstrom::reply::Fields(["version", "entries"]),
        )
    }
    /// Requests `status`.
    pub fn status(
        &self,
        depth: u8,
    ) -> To::Call<Status<'static>, ::maelstrom::reply::Flat, ::maelstrom::Error> {
        To::call::<
            EverythingPayload<'_, K, N>,
            _,
            _,
            _,
        >(
            &self.0,
            &EverythingPayload::Status { depth },
            "status_ok",
            ::maelstrom::reply::Flat,
        )
    }
    /// Requests `get`.
    pub fn get(
        &self,
        key: K,
    ) -> To::Call<
        <Everything<K, N>>::Value,
        ::maelstrom::reply::Field,
        ::maelstrom::Error,
    > {
        To::call::<
            EverythingPayload<'_, K, N>,
            _,
            _,
            _,
        >(
            &self.0,
            &EverythingPayload::Get { key },
            "get_ok",
            ::maelstrom::reply::Field("value"),
        )
    }
    /// Requests `echo`.
    pub fn echo(
        &self,
        echo: &'_ RawValue,
        prefix: Cow<'_, str>,
        r#in: &str,
    ) -> To::Call<
        ::std::boxed::Box<RawValue>,
        ::maelstrom::reply::Field,
        ::maelstrom::Error,
    > {
        To::call::<
            EverythingPayload<'_, K, N>,
            _,
            _,
            _,
        >(
            &self.0,
            &EverythingPayload::Echo {
                echo,
                prefix,
                r#in: ::std::borrow::Cow::Borrowed(r#in),
            },
            "echo_ok",
            ::maelstrom::reply::Field("echo"),
        )
    }
}
#[allow(unused_imports, clippy::wildcard_imports)]
use ::maelstrom::__private::stray_annotations::*;
#[allow(dead_code, deprecated, private_bounds, private_interfaces, unreachable_pub)]
#[allow(clippy::all, clippy::pedantic)]
impl<
    K: Key + 'static,
    const N: usize,
> ::maelstrom::__private::only_one_block_is_the_node__mark_the_others_with_maelstrom_handlers
for Everything<K, N>
where
    K: 'static,
{}
