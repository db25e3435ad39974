/// A store of numbers.
#[allow(dead_code, deprecated, private_bounds, private_interfaces, unreachable_pub)]
#[allow(clippy::all, clippy::pedantic)]
pub trait Kv {
    #[cfg(doc)]
    fn get(&self, key: String) -> Result<u64> {
        ::core::unimplemented!()
    }
    #[cfg(doc)]
    fn put(&self, key: String, value: u64) -> () {
        ::core::unimplemented!()
    }
    #[doc(hidden)]
    fn __receive(
        dispatch: ::maelstrom::__private::protocol::Dispatch<'_, Self>,
        message: &::maelstrom::RawMessage<'_>,
    ) -> ::maelstrom::Result<()>
    where
        Self: ::maelstrom::Node,
    {
        match KvPayload::decode(&message.body.payload)? {
            ::core::option::Option::Some(request) if dispatch.has_fallback => {
                dispatch.fall_back(request)
            }
            ::core::option::Option::Some(KvPayload::Get { key }) => {
                dispatch
                    .call(
                        15339932239713171959,
                        (key,),
                        |ctx, returned: Result<u64>| {
                            let value = ::maelstrom::__private::fallible::<
                                _,
                                _,
                            >(returned)?;
                            ctx.send_reply(&KvPayload::GetOk { value });
                            ::core::result::Result::Ok(())
                        },
                    )
            }
            ::core::option::Option::Some(KvPayload::Put { key, value }) => {
                dispatch
                    .call(
                        8643375363983527406,
                        (key, value),
                        |ctx, returned: ()| {
                            let () = returned;
                            ::maelstrom::__private::one_way_handled(ctx, "put");
                            ::core::result::Result::Ok(())
                        },
                    )
            }
            _ => ::core::result::Result::Err(message.body.payload.not_supported()),
        }
    }
}
#[automatically_derived]
#[allow(dead_code, deprecated, private_bounds, private_interfaces, unreachable_pub)]
#[allow(clippy::all, clippy::pedantic)]
impl ::maelstrom::Protocol for dyn Kv {
    type Client<'c, To: ::maelstrom::Recipients> = KvClient<'c, To>;
}
#[automatically_derived]
#[allow(dead_code, deprecated, private_bounds, private_interfaces, unreachable_pub)]
#[allow(clippy::all, clippy::pedantic)]
impl ::maelstrom::__private::protocol::Declares for dyn Kv {
    type Receiver = ::core::marker::PhantomData<dyn Kv>;
    const DECLARED: &'static ::maelstrom::__private::Messages = {
        #[allow(unused_imports)]
        use ::maelstrom::__private::declared::AnyType as _;
        &::maelstrom::__private::Messages {
            name: "Kv",
            docs: &[" A store of numbers."],
            file: ::core::file!(),
            handled: &[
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
                    signature: ::maelstrom::__private::declared::Signature::Read,
                    is_deprecated: false,
                    is_peers_only: false,
                    denies_unknown_fields: false,
                    overrides: ::core::option::Option::None,
                },
                ::maelstrom::__private::declared::Handled {
                    method: "put",
                    docs: &[],
                    message: ::maelstrom::__private::declared::Shape {
                        kind: "put",
                        fields: &[
                            ::maelstrom::__private::declared::Field {
                                name: "key",
                                ident: "key",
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
                            ::maelstrom::__private::declared::Field {
                                name: "value",
                                ident: "value",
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
            handlers: ::core::option::Option::Some(&["get", "put"]),
            embedded: ::core::option::Option::None,
            durable: &[],
            has_volatile: false,
            is_atomic: false,
            version: 0u32,
            migrations: &[],
            idempotency_ttl: ::core::time::Duration::ZERO,
            loaded: ::core::option::Option::None,
            invariants: &[],
            unchecked_size: 0,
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
            ([], "get", 0) => {
                ::maelstrom::__private::parameters::Plain::<
                    String,
                >::read_parameter(incoming)
            }
            ([], "get", 1) => {
                ::maelstrom::__private::parameters::Plain::<
                    u64,
                >::read_parameter(
                    ::maelstrom::__private::parameters::Input::into_static(incoming),
                )
            }
            ([], "put", 0) => {
                ::maelstrom::__private::parameters::Plain::<
                    String,
                >::read_parameter(incoming)
            }
            ([], "put", 1) => {
                ::maelstrom::__private::parameters::Plain::<
                    u64,
                >::read_parameter(incoming)
            }
            _ => ::core::result::Result::Ok(()),
        }
    }
}
#[allow(dead_code, deprecated, private_bounds, private_interfaces, unreachable_pub)]
#[allow(clippy::all, clippy::pedantic)]
impl ::maelstrom::__private::protocol::Signature<
    15339932239713171959,
    (String,),
    Result<u64>,
> for dyn Kv {}
#[allow(dead_code, deprecated, private_bounds, private_interfaces, unreachable_pub)]
#[allow(clippy::all, clippy::pedantic)]
impl ::maelstrom::__private::protocol::Signature<8643375363983527406, (String, u64), ()>
for dyn Kv {}
#[allow(dead_code, deprecated, private_bounds, private_interfaces, unreachable_pub)]
#[allow(clippy::all, clippy::pedantic)]
impl ::maelstrom::__private::protocol::Signature<
    { ::maelstrom::__private::protocol::FALLBACK },
    (KvPayload,),
    ::maelstrom::Result<KvPayload>,
> for dyn Kv {}
#[automatically_derived]
#[allow(dead_code, deprecated, private_bounds, private_interfaces, unreachable_pub)]
#[allow(clippy::all, clippy::pedantic)]
#[allow(unreachable_code, unreachable_patterns)]
impl KvPayload {
    /// Returns its `type` on the wire.
    pub fn kind(&self) -> &'static ::core::primitive::str {
        match self {
            Self::Get { .. } => "get",
            Self::GetOk { .. } => "get_ok",
            Self::Put { .. } => "put",
        }
    }
    /// Reads the body of a reply. An error reply is the `Err`, and what can't be read is error 13.
    pub fn from_reply(incoming: &[::core::primitive::u8]) -> ::maelstrom::Result<Self> {
        ::maelstrom::__private::protocol::from_reply(incoming, Self::read)
    }
    fn read(
        incoming: &::maelstrom::RawPayload<'_>,
    ) -> ::maelstrom::Result<::core::option::Option<Self>> {
        ::core::result::Result::Ok(
            ::core::option::Option::Some(
                match incoming.kind() {
                    "get_ok" => {
                        Self::GetOk {
                            value: incoming.field::<u64>("value")?,
                        }
                    }
                    _ => return Self::decode(incoming),
                },
            ),
        )
    }
}
#[automatically_derived]
impl<'de> ::maelstrom::__private::Deserialize<'de> for KvPayload {
    fn deserialize<S: ::maelstrom::__private::Deserializer<'de>>(
        serializer: S,
    ) -> ::core::result::Result<Self, S::Error> {
        ::maelstrom::__private::protocol::deserialize(serializer, Self::read)
    }
}
/// The messages that `Kv` receives or sends.
#[allow(dead_code, deprecated, private_bounds, private_interfaces, unreachable_pub)]
#[allow(clippy::all, clippy::pedantic)]
pub enum KvPayload {
    /// The message `get`.
    Get {
        /// The field `key`.
        key: String,
    },
    /// The reply to `get`.
    GetOk {
        /// The field `value`.
        value: u64,
    },
    /// The message `put`.
    Put {
        /// The field `key`.
        key: String,
        /// The field `value`.
        value: u64,
    },
}
#[automatically_derived]
#[allow(dead_code, deprecated, private_bounds, private_interfaces, unreachable_pub)]
#[allow(clippy::all, clippy::pedantic)]
impl KvPayload
where
    for<'never> Self: ::maelstrom::__private::DerivesClone<'never>,
{
    #[doc(hidden)]
    pub(crate) fn clone(&self) {}
}
#[automatically_derived]
#[allow(dead_code, deprecated, private_bounds, private_interfaces, unreachable_pub)]
#[allow(clippy::all, clippy::pedantic)]
impl KvPayload {
    /// Deserializes a message. Returns `None` if the node has no handler for its type.
    pub fn decode(
        incoming: &::maelstrom::RawPayload<'_>,
    ) -> ::maelstrom::Result<::core::option::Option<Self>> {
        ::core::result::Result::Ok(
            match incoming.kind() {
                "get" => {
                    ::core::option::Option::Some(Self::Get {
                        key: incoming.field::<String>("key")?,
                    })
                }
                "put" => {
                    ::core::option::Option::Some(Self::Put {
                        key: incoming.field::<String>("key")?,
                        value: incoming.field::<u64>("value")?,
                    })
                }
                _ => ::core::option::Option::None,
            },
        )
    }
}
#[automatically_derived]
impl ::maelstrom::__private::Serialize for KvPayload {
    fn serialize<S: ::maelstrom::__private::Serializer>(
        &self,
        serializer: S,
    ) -> ::core::result::Result<S::Ok, S::Error> {
        match self {
            Self::Get { key } => {
                ::maelstrom::PayloadSerializer::new(serializer, "get")
                    .field::<String>("key", key)
                    .end()
            }
            Self::GetOk { value } => {
                ::maelstrom::PayloadSerializer::new(serializer, "get_ok")
                    .field::<u64>("value", value)
                    .end()
            }
            Self::Put { key, value } => {
                ::maelstrom::PayloadSerializer::new(serializer, "put")
                    .field::<String>("key", key)
                    .field::<u64>("value", value)
                    .end()
            }
        }
    }
}
#[automatically_derived]
impl ::core::fmt::Debug for KvPayload {
    fn fmt(&self, f: &mut ::core::fmt::Formatter<'_>) -> ::core::fmt::Result {
        ::maelstrom::__private::debug_payload(self, f)
    }
}
/// Sends messages and requests to other `Kv` nodes. Made by `ctx.peers` and `ctx.peer`.
#[allow(dead_code, deprecated, private_bounds, private_interfaces, unreachable_pub)]
#[allow(clippy::all, clippy::pedantic)]
pub struct KvClient<'c, To: ::maelstrom::Recipients>(
    ::maelstrom::PeerHandle<'c, ::core::marker::PhantomData<dyn Kv>, To>,
);
#[automatically_derived]
#[allow(dead_code, deprecated, private_bounds, private_interfaces, unreachable_pub)]
#[allow(clippy::all, clippy::pedantic)]
impl<'c, To: ::maelstrom::Recipients> KvClient<'c, To> {
    /// Sends `put`.
    pub fn put(&self, key: String, value: u64) {
        self.0.send(&KvPayload::Put { key, value });
    }
}
#[automatically_derived]
impl<
    'c,
    To: ::maelstrom::Recipients,
> ::core::convert::From<
    ::maelstrom::PeerHandle<'c, ::core::marker::PhantomData<dyn Kv>, To>,
> for KvClient<'c, To> {
    fn from(
        handle: ::maelstrom::PeerHandle<'c, ::core::marker::PhantomData<dyn Kv>, To>,
    ) -> Self {
        Self(handle)
    }
}
#[automatically_derived]
impl<'c, To: ::maelstrom::Recipients> ::core::fmt::Debug for KvClient<'c, To> {
    fn fmt(&self, f: &mut ::core::fmt::Formatter<'_>) -> ::core::fmt::Result {
        ::core::fmt::Debug::fmt(&self.0, f)
    }
}
#[automatically_derived]
#[allow(dead_code, deprecated, private_bounds, private_interfaces, unreachable_pub)]
#[allow(clippy::all, clippy::pedantic)]
impl<To: ::maelstrom::CallTarget> KvClient<'_, To> {
    /// Requests `get`.
    pub fn get(
        &self,
        key: String,
    ) -> To::Call<u64, ::maelstrom::reply::Field, ::maelstrom::Error> {
        To::call(
            &self.0,
            &KvPayload::Get { key },
            "get_ok",
            ::maelstrom::reply::Field("value"),
        )
    }
}
/// The methods of `KvClient`, for the client of a node that lists the protocol.
#[allow(dead_code, deprecated, private_bounds, private_interfaces, unreachable_pub)]
#[allow(clippy::all, clippy::pedantic)]
pub trait KvClientMethods<
    'c,
    To: ::maelstrom::Recipients,
>: ::maelstrom::__private::protocol::is_a_client__call_protocols_on_ctx_peer_or_on_a_concrete_node<
        'c,
        dyn Kv,
        To,
    > {
    /// Requests `get`.
    fn get(
        &self,
        key: String,
    ) -> To::Call<u64, ::maelstrom::reply::Field, ::maelstrom::Error>
    where
        To: ::maelstrom::CallTarget,
    {
        KvClient::get(
            &<Self as ::maelstrom::__private::protocol::is_a_client__call_protocols_on_ctx_peer_or_on_a_concrete_node<
                'c,
                dyn Kv,
                To,
            >>::client(self),
            key,
        )
    }
    /// Sends `put`.
    fn put(&self, key: String, value: u64) {
        KvClient::put(
            &<Self as ::maelstrom::__private::protocol::is_a_client__call_protocols_on_ctx_peer_or_on_a_concrete_node<
                'c,
                dyn Kv,
                To,
            >>::client(self),
            key,
            value,
        )
    }
}
#[allow(dead_code, deprecated, private_bounds, private_interfaces, unreachable_pub)]
#[allow(clippy::all, clippy::pedantic)]
impl<
    'c,
    To: ::maelstrom::Recipients,
    S: ::maelstrom::__private::protocol::is_a_client__call_protocols_on_ctx_peer_or_on_a_concrete_node<
            'c,
            dyn Kv,
            To,
        > + ?::core::marker::Sized,
> KvClientMethods<'c, To> for S {}
#[allow(
    missing_docs,
    private_interfaces,
    unreachable_pub,
    clippy::missing_errors_doc,
    clippy::missing_panics_doc,
    clippy::must_use_candidate,
    clippy::needless_pass_by_value,
    clippy::unnecessary_wraps,
    clippy::unused_self
)]
impl Store {
    pub async fn get(ctx: &Context<Self>, key: String) -> Result<u64> {
        ctx.lin_kv().read(key).await
    }
    pub fn put(&mut self, key: String, value: u64) {
        self.values.insert(key, value);
    }
}
#[automatically_derived]
#[allow(dead_code, deprecated, private_bounds, private_interfaces, unreachable_pub)]
#[allow(clippy::all, clippy::pedantic)]
impl Kv for Store {}
#[automatically_derived]
#[allow(dead_code, deprecated, private_bounds, private_interfaces, unreachable_pub)]
#[allow(clippy::all, clippy::pedantic)]
impl ::maelstrom::__private::protocol::Implements<dyn Kv> for Store {
    #[allow(unreachable_patterns)]
    fn signature(
        request: &::core::primitive::str,
    ) -> ::maelstrom::__private::declared::Signature {
        match request {
            "get" => ::maelstrom::__private::declared::Signature::Other,
            "put" => ::maelstrom::__private::declared::Signature::Write,
            _ => ::maelstrom::__private::declared::Signature::Other,
        }
    }
    fn receive(
        state: &mut <Self as ::maelstrom::Node>::State,
        ctx: &::maelstrom::Context<Self>,
        message: &::maelstrom::RawMessage<'_>,
    ) -> ::maelstrom::Result<()> {
        ::maelstrom::__private::protocol::require_listed::<Store, dyn Kv>();
        ::maelstrom::__private::protocol::declared::<
            dyn Kv,
            { 15339932239713171959 },
            _,
            _,
        >()
            .require::<(String,), Result<u64>>();
        ::maelstrom::__private::protocol::declared::<
            dyn Kv,
            { 8643375363983527406 },
            _,
            _,
        >()
            .require::<(String, u64), ()>();
        <Self as Kv>::__receive(
            ::maelstrom::__private::protocol::Dispatch {
                state: state,
                ctx: ctx,
                has_fallback: false,
                run: <Self as ::maelstrom::__private::protocol::Implements<dyn Kv>>::run,
            },
            message,
        )
    }
    #[allow(unused_variables)]
    fn run(
        state: &mut <Self as ::maelstrom::Node>::State,
        ctx: &::maelstrom::Context<Self>,
        request: ::maelstrom::__private::protocol::Request<'_>,
    ) -> ::maelstrom::Result<()> {
        let state = {
            let state = state;
            ::maelstrom::__private::SameState::<Self>::same(state)
        };
        match request.method {
            15339932239713171959 => {
                let ((argument_0,), respond) = request
                    .open::<Self, (String,), Result<u64>>();
                ctx.run_async(
                    "get",
                    async move |ctx: &::maelstrom::Context<Self>| {
                        ::maelstrom::__private::handler_runs(ctx, "get");
                        respond(ctx, Self::get(ctx, argument_0).await)?;
                        ::core::result::Result::Ok(())
                    },
                );
                ::core::result::Result::Ok(())
            }
            8643375363983527406 => {
                let ((argument_0, argument_1), respond) = request
                    .open::<Self, (String, u64), ()>();
                ::maelstrom::__private::handler_runs(ctx, "put");
                respond(ctx, Self::put(state, argument_0, argument_1))?;
                ::core::result::Result::Ok(())
            }
            _ => ::core::unreachable!(),
        }
    }
}
const _: () = {
    ::maelstrom::__private::protocol::check_method::<dyn Kv>("get", true, &["key"]);
};
const _: () = {
    ::maelstrom::__private::protocol::check_method::<
        dyn Kv,
    >("put", false, &["key", "value"]);
};
const _: () = {
    ::maelstrom::__private::protocol::check_complete::<dyn Kv>(&["get", "put"]);
};
