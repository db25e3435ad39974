#[allow(non_upper_case_globals)]
const _two_blocks_generate_BankPayload__merge_them_or_move_one_into_a_module_of_its_own: () = ();
/// The messages that `Bank` receives or sends.
#[allow(dead_code, deprecated, private_bounds, private_interfaces, unreachable_pub)]
#[allow(clippy::all, clippy::pedantic)]
pub enum BankPayload {
    /// The message `transfer`.
    Transfer {
        /// The field `from`.
        from: String,
        /// The field `to`.
        to: String,
        /// The field `amount`.
        amount: u64,
    },
    /// The reply to `transfer`.
    TransferOk,
}
#[automatically_derived]
#[allow(dead_code, deprecated, private_bounds, private_interfaces, unreachable_pub)]
#[allow(clippy::all, clippy::pedantic)]
impl BankPayload
where
    for<'never> Self: ::maelstrom::__private::DerivesClone<'never>,
{
    #[doc(hidden)]
    pub(crate) fn clone(&self) {}
}
#[automatically_derived]
#[allow(dead_code, deprecated, private_bounds, private_interfaces, unreachable_pub)]
#[allow(clippy::all, clippy::pedantic)]
impl BankPayload {
    /// Deserializes a message. Returns `None` if the node has no handler for its type.
    pub fn decode(
        incoming: &::maelstrom::RawPayload<'_>,
    ) -> ::maelstrom::Result<::core::option::Option<Self>> {
        ::core::result::Result::Ok(
            match incoming.kind() {
                "transfer" => {
                    ::core::option::Option::Some(Self::Transfer {
                        from: incoming.field::<String>("from")?,
                        to: incoming.field::<String>("to")?,
                        amount: incoming.field::<u64>("amount")?,
                    })
                }
                _ => ::core::option::Option::None,
            },
        )
    }
}
#[automatically_derived]
impl ::maelstrom::__private::Serialize for BankPayload {
    fn serialize<S: ::maelstrom::__private::Serializer>(
        &self,
        serializer: S,
    ) -> ::core::result::Result<S::Ok, S::Error> {
        match self {
            Self::Transfer { from, to, amount } => {
                ::maelstrom::PayloadSerializer::new(serializer, "transfer")
                    .field::<String>("from", from)
                    .field::<String>("to", to)
                    .field::<u64>("amount", amount)
                    .end()
            }
            Self::TransferOk => {
                ::maelstrom::PayloadSerializer::new(serializer, "transfer_ok").end()
            }
        }
    }
}
#[automatically_derived]
impl ::core::fmt::Debug for BankPayload {
    fn fmt(&self, f: &mut ::core::fmt::Formatter<'_>) -> ::core::fmt::Result {
        ::maelstrom::__private::debug_payload(self, f)
    }
}
#[automatically_derived]
#[allow(dead_code, deprecated, private_bounds, private_interfaces, unreachable_pub)]
#[allow(clippy::all, clippy::pedantic)]
impl ::maelstrom::Node for Bank {
    type State = ::std::rc::Rc<Self>;
    type Event = BankEvent;
    type Client<'c, To: ::maelstrom::Recipients> = BankClient<'c, To>;
    fn receive(
        state: &mut ::std::rc::Rc<Self>,
        ctx: &::maelstrom::Context<Self>,
        message: &::maelstrom::RawMessage<'_>,
    ) -> ::maelstrom::Result<()> {
        let ::core::option::Option::Some(incoming) = BankPayload::decode(
            &message.body.payload,
        )? else {
            return ::core::result::Result::Err(message.body.payload.not_supported());
        };
        match incoming {
            BankPayload::Transfer { from, to, amount } => {
                let node = ::std::rc::Rc::clone(state);
                ctx.run_async(
                    "transfer",
                    async move |ctx: &::maelstrom::Context<Self>| {
                        ::maelstrom::__private::handler_runs(ctx, "transfer");
                        ::maelstrom::__private::fallible::<
                            (),
                            _,
                        >(Self::transfer(&node, from, to, amount).await)?;
                        ctx.send_reply(&BankPayload::TransferOk);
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
        event: BankEvent,
    ) -> ::maelstrom::Result<()> {
        match event {
            BankEvent::Raft(__event) => {
                ::maelstrom::Part::event(Self::__raft(state), ctx, __event)
            }
            BankEvent::Detector(__event) => {
                ::maelstrom::Part::event(Self::__detector(state), ctx, __event)
            }
        }
    }
    fn __event_name(event: &BankEvent) -> ::maelstrom::__private::EventName {
        match event {
            BankEvent::Raft(__event) => {
                <Raft<Accounts> as ::maelstrom::Node>::__event_name(__event)
                    .in_part("Raft", "raft")
            }
            BankEvent::Detector(__event) => {
                <Detector as ::maelstrom::Node>::__event_name(__event)
                    .in_part("Detector", "detector")
            }
        }
    }
    const MESSAGES: &'static ::maelstrom::__private::Messages = {
        #[allow(unused_imports)]
        use ::maelstrom::__private::declared::AnyType as _;
        &::maelstrom::__private::Messages {
            name: "Bank",
            docs: &[],
            file: ::core::file!(),
            handled: &[
                ::maelstrom::__private::declared::Handled {
                    method: "transfer",
                    docs: &[],
                    message: ::maelstrom::__private::declared::Shape {
                        kind: "transfer",
                        fields: &[
                            ::maelstrom::__private::declared::Field {
                                name: "from",
                                ident: "from",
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
                                name: "to",
                                ident: "to",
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
                                name: "amount",
                                ident: "amount",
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
                        kind: "transfer_ok",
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
            parts: &[
                ::maelstrom::__private::PartMessages {
                    name: "raft",
                    prefix: "raft.",
                    messages: <Raft<Accounts> as ::maelstrom::Node>::MESSAGES,
                    kind: ::maelstrom::__private::PartKind::Node,
                    is_durable_gossip: false,
                    signature: |_| ::maelstrom::__private::declared::Signature::Other,
                    is_peers_only: false,
                },
                ::maelstrom::__private::PartMessages {
                    name: "detector",
                    prefix: "",
                    messages: <Detector as ::maelstrom::Node>::MESSAGES,
                    kind: ::maelstrom::__private::PartKind::Node,
                    is_durable_gossip: false,
                    signature: |_| ::maelstrom::__private::declared::Signature::Other,
                    is_peers_only: false,
                },
            ],
            handlers: ::core::option::Option::Some(&["transfer"]),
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
            ([], "transfer", 0) => {
                ::maelstrom::__private::parameters::Plain::<
                    String,
                >::read_parameter(incoming)
            }
            ([], "transfer", 1) => {
                ::maelstrom::__private::parameters::Plain::<
                    String,
                >::read_parameter(incoming)
            }
            ([], "transfer", 2) => {
                ::maelstrom::__private::parameters::Plain::<
                    u64,
                >::read_parameter(incoming)
            }
            ([0, ..], ..) => {
                <Raft<
                    Accounts,
                > as ::maelstrom::Node>::__read_parameter(request.in_part(), incoming)
            }
            ([1, ..], ..) => {
                <Detector as ::maelstrom::Node>::__read_parameter(
                    request.in_part(),
                    incoming,
                )
            }
            _ => ::core::result::Result::Ok(()),
        }
    }
    fn parts(&self) -> ::std::vec::Vec<::maelstrom::__private::BoundPart<Self>> {
        ::core::convert::From::from([
            ::maelstrom::Part::bind::<Self>(Self::__raft(self), BankEvent::Raft),
            ::maelstrom::Part::bind::<Self>(Self::__detector(self), BankEvent::Detector),
        ])
    }
    fn receive_part(
        state: &mut ::std::rc::Rc<Self>,
        ctx: &::maelstrom::Context<Self>,
        part: usize,
        message: &mut ::maelstrom::RawMessage<'_>,
    ) -> ::maelstrom::Result<()> {
        match part {
            0 => ::maelstrom::Part::receive(Self::__raft(state), ctx, message),
            1 => ::maelstrom::Part::receive(Self::__detector(state), ctx, message),
            _ => ::core::unreachable!(),
        }
    }
    type Config = ();
    fn init(
        _: &::maelstrom::Context<Self>,
        (): (),
    ) -> ::maelstrom::MaybeFuture<::std::rc::Rc<Self>> {
        ::maelstrom::MaybeFuture::Ready(
            ::core::result::Result::Ok(
                ::std::rc::Rc::new(<Self as ::maelstrom::__private::Init>::init()),
            ),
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
}
#[doc(hidden)]
impl Bank {
    fn __raft(&self) -> &::maelstrom::__private::PartOf<Raft<Accounts>> {
        &self.raft
    }
    fn __detector(&self) -> &::maelstrom::__private::PartOf<Detector> {
        &self.detector
    }
}
const _: () = {
    <Bank as ::maelstrom::Node>::MESSAGES.check_part(0);
    <Bank as ::maelstrom::Node>::MESSAGES.check_part(1);
};
/// The events of timers and injectors for `Bank`.
#[allow(dead_code, deprecated, private_bounds, private_interfaces, unreachable_pub)]
#[allow(clippy::all, clippy::pedantic)]
pub enum BankEvent {
    /// An event of the part `raft`.
    Raft(<Raft<Accounts> as ::maelstrom::Node>::Event),
    /// An event of the part `detector`.
    Detector(<Detector as ::maelstrom::Node>::Event),
}
#[automatically_derived]
impl ::core::fmt::Debug for BankEvent {
    fn fmt(&self, f: &mut ::core::fmt::Formatter<'_>) -> ::core::fmt::Result {
        match self {
            BankEvent::Raft(__event) => f.debug_tuple("Raft").field(__event).finish(),
            BankEvent::Detector(__event) => {
                f.debug_tuple("Detector").field(__event).finish()
            }
        }
    }
}
/// Sends messages and requests to other `Bank` nodes. Made by `ctx.peers` and `ctx.peer`.
#[allow(dead_code, deprecated, private_bounds, private_interfaces, unreachable_pub)]
#[allow(clippy::all, clippy::pedantic)]
pub struct BankClient<'c, To: ::maelstrom::Recipients>(
    ::maelstrom::PeerHandle<'c, Bank, To>,
);
#[automatically_derived]
#[allow(dead_code, deprecated, private_bounds, private_interfaces, unreachable_pub)]
#[allow(clippy::all, clippy::pedantic)]
impl<'c, To: ::maelstrom::Recipients> BankClient<'c, To> {
    /// Returns the client of the part `raft`.
    pub fn raft(&self) -> <Raft<Accounts> as ::maelstrom::Node>::Client<'c, To> {
        ::core::convert::From::from(self.0.part::<Raft<Accounts>>("raft."))
    }
    /// Returns the client of the part `detector`.
    pub fn detector(&self) -> <Detector as ::maelstrom::Node>::Client<'c, To> {
        ::core::convert::From::from(self.0.part::<Detector>(""))
    }
}
#[automatically_derived]
impl<
    'c,
    To: ::maelstrom::Recipients,
> ::core::convert::From<::maelstrom::PeerHandle<'c, Bank, To>> for BankClient<'c, To> {
    fn from(handle: ::maelstrom::PeerHandle<'c, Bank, To>) -> Self {
        Self(handle)
    }
}
#[automatically_derived]
impl<'c, To: ::maelstrom::Recipients> ::core::fmt::Debug for BankClient<'c, To> {
    fn fmt(&self, f: &mut ::core::fmt::Formatter<'_>) -> ::core::fmt::Result {
        ::core::fmt::Debug::fmt(&self.0, f)
    }
}
#[automatically_derived]
#[allow(dead_code, deprecated, private_bounds, private_interfaces, unreachable_pub)]
#[allow(clippy::all, clippy::pedantic)]
impl<To: ::maelstrom::CallTarget> BankClient<'_, To> {
    /// Requests `transfer`.
    pub fn transfer(
        &self,
        from: String,
        to: String,
        amount: u64,
    ) -> To::Call<(), ::maelstrom::reply::Empty, ::maelstrom::Error> {
        To::call(
            &self.0,
            &BankPayload::Transfer {
                from,
                to,
                amount,
            },
            "transfer_ok",
            ::maelstrom::reply::Empty,
        )
    }
}
#[allow(unused_imports, clippy::wildcard_imports)]
use ::maelstrom::__private::stray_annotations::*;
#[allow(dead_code, deprecated, private_bounds, private_interfaces, unreachable_pub)]
#[allow(clippy::all, clippy::pedantic)]
impl ::maelstrom::__private::only_one_block_is_the_node__mark_the_others_with_maelstrom_handlers
for Bank {}
