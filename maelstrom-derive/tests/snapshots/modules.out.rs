impl Raft {
    fn heartbeat(&self) {}
}
#[allow(non_upper_case_globals)]
const _two_blocks_generate_RaftPayload__merge_them_or_move_one_into_a_module_of_its_own: () = ();
/// The messages that `Raft` receives or sends.
#[allow(dead_code, deprecated, private_bounds, private_interfaces, unreachable_pub)]
#[allow(clippy::all, clippy::pedantic)]
pub enum RaftPayload {
    #[doc(hidden)]
    __Parameters(::core::convert::Infallible, ::core::marker::PhantomData<()>),
}
#[automatically_derived]
#[allow(dead_code, deprecated, private_bounds, private_interfaces, unreachable_pub)]
#[allow(clippy::all, clippy::pedantic)]
impl RaftPayload
where
    for<'never> Self: ::maelstrom::__private::DerivesClone<'never>,
{
    #[doc(hidden)]
    pub(crate) fn clone(&self) {}
}
#[automatically_derived]
#[allow(dead_code, deprecated, private_bounds, private_interfaces, unreachable_pub)]
#[allow(clippy::all, clippy::pedantic)]
impl RaftPayload {
    /// Deserializes a message. Returns `None` if the node has no handler for its type.
    pub fn decode(
        incoming: &::maelstrom::RawPayload<'_>,
    ) -> ::maelstrom::Result<::core::option::Option<Self>> {
        ::core::result::Result::Ok(
            match incoming.kind() {
                _ => ::core::option::Option::None,
            },
        )
    }
}
#[automatically_derived]
impl ::maelstrom::__private::Serialize for RaftPayload {
    fn serialize<S: ::maelstrom::__private::Serializer>(
        &self,
        serializer: S,
    ) -> ::core::result::Result<S::Ok, S::Error> {
        match self {
            Self::__Parameters(never, _) => match *never {}
        }
    }
}
#[automatically_derived]
impl ::core::fmt::Debug for RaftPayload {
    fn fmt(&self, f: &mut ::core::fmt::Formatter<'_>) -> ::core::fmt::Result {
        ::maelstrom::__private::debug_payload(self, f)
    }
}
#[automatically_derived]
#[allow(dead_code, deprecated, private_bounds, private_interfaces, unreachable_pub)]
#[allow(clippy::all, clippy::pedantic)]
impl ::maelstrom::Node for Raft {
    type State = Self;
    type Event = RaftEvent;
    type Client<'c, To: ::maelstrom::Recipients> = RaftClient<'c, To>;
    fn receive(
        state: &mut Self,
        ctx: &::maelstrom::Context<Self>,
        message: &::maelstrom::RawMessage<'_>,
    ) -> ::maelstrom::Result<()> {
        return ::core::result::Result::Err(message.body.payload.not_supported());
    }
    fn event(
        state: &mut Self,
        ctx: &::maelstrom::Context<Self>,
        event: RaftEvent,
    ) -> ::maelstrom::Result<()> {
        match event {
            RaftEvent::Heartbeat => {
                ::maelstrom::__private::handler_runs(ctx, "heartbeat");
                Self::heartbeat(state);
                ::core::result::Result::Ok(())
            }
            event => <RaftEvent>::__handle(state, ctx, event),
        }
    }
    fn __event_name(event: &RaftEvent) -> ::maelstrom::__private::EventName {
        match event {
            RaftEvent::Heartbeat { .. } => {
                ::maelstrom::__private::EventName::of_timer("Heartbeat", "heartbeat")
            }
            event => <RaftEvent>::__name(event),
        }
    }
    const MESSAGES: &'static ::maelstrom::__private::Messages = {
        #[allow(unused_imports)]
        use ::maelstrom::__private::declared::AnyType as _;
        &::maelstrom::__private::Messages {
            name: "Raft",
            docs: &[],
            file: ::core::file!(),
            handled: &[],
            has_fallback: false,
            is_peers_only: false,
            denies_unknown_fields: false,
            parts: &[
                ::maelstrom::__private::PartMessages {
                    name: "election",
                    prefix: "",
                    messages: <Raft as ::maelstrom::__private::Handlers<
                        election::RaftHandlers,
                    >>::MESSAGES,
                    kind: ::maelstrom::__private::PartKind::Module,
                    is_durable_gossip: false,
                    signature: |_| ::maelstrom::__private::declared::Signature::Other,
                    is_peers_only: false,
                },
            ],
            handlers: ::core::option::Option::Some(&["heartbeat"]),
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
            ([0, ..], ..) => {
                <Raft as ::maelstrom::__private::Handlers<
                    election::RaftHandlers,
                >>::__read_parameter(request.in_part(), incoming)
            }
            _ => ::core::result::Result::Ok(()),
        }
    }
    fn parts(&self) -> ::std::vec::Vec<::maelstrom::__private::BoundPart<Self>> {
        ::core::convert::From::from([
            ::maelstrom::__private::BoundPart::handlers::<
                election::RaftHandlers,
            >(<RaftEvent>::__of_election),
        ])
    }
    fn receive_part(
        state: &mut Self,
        ctx: &::maelstrom::Context<Self>,
        part: usize,
        message: &mut ::maelstrom::RawMessage<'_>,
    ) -> ::maelstrom::Result<()> {
        match part {
            0 => {
                <Raft as ::maelstrom::__private::Handlers<
                    election::RaftHandlers,
                >>::receive(Self::__election(state), ctx, message)
            }
            _ => ::core::unreachable!(),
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
    fn timers(&self) -> ::std::vec::Vec<::maelstrom::Every<RaftEvent>> {
        ::core::convert::From::from([
            ::maelstrom::Every::new(
                "heartbeat",
                ::core::time::Duration::from_millis(50u64),
                || RaftEvent::Heartbeat,
            ),
        ])
    }
}
#[doc(hidden)]
impl Raft {
    fn __election(
        state: &mut Self,
    ) -> &mut <Raft as ::maelstrom::__private::Handlers<election::RaftHandlers>>::State {
        ::maelstrom::__private::OwnedState::<
            <Raft as ::maelstrom::__private::Handlers<election::RaftHandlers>>::State,
        >::same(state)
    }
}
const _: () = {
    <Raft as ::maelstrom::Node>::MESSAGES.check_part(0);
};
election::RaftHandlers__put_maelstrom_handlers_above_the_impl_in_this_module! {
    [::maelstrom::__private::modules::link_modules] { handlers(election) } { impl Raft {
    #[every(50ms)] fn heartbeat(& self) {} } }
}
/// Sends messages and requests to other `Raft` nodes. Made by `ctx.peers` and `ctx.peer`.
#[allow(dead_code, deprecated, private_bounds, private_interfaces, unreachable_pub)]
#[allow(clippy::all, clippy::pedantic)]
pub struct RaftClient<'c, To: ::maelstrom::Recipients>(
    election::RaftHandlersClient<
        ::maelstrom::__private::modules::Innermost<'c, Raft, To>,
    >,
);
#[automatically_derived]
#[allow(dead_code, deprecated, private_bounds, private_interfaces, unreachable_pub)]
#[allow(clippy::all, clippy::pedantic)]
impl<'c, To: ::maelstrom::Recipients> RaftClient<'c, To> {
    /// Returns the client of the module `election`.
    #[must_use = "this is the client of the module `election`, and sends nothing. To call a handler `election`, rename that module, or write `.election().election(…)`"]
    pub fn election(
        &self,
    ) -> <Raft as ::maelstrom::__private::Handlers<
        election::RaftHandlers,
    >>::Client<'c, To> {
        ::core::convert::From::from(
            (*::maelstrom::__private::modules::HasHandle::handle(&self.0))
                .part::<Raft>(""),
        )
    }
}
#[automatically_derived]
impl<
    'c,
    To: ::maelstrom::Recipients,
> ::core::convert::From<::maelstrom::PeerHandle<'c, Raft, To>> for RaftClient<'c, To> {
    fn from(handle: ::maelstrom::PeerHandle<'c, Raft, To>) -> Self {
        Self(::core::convert::From::from(handle))
    }
}
#[automatically_derived]
impl<'c, To: ::maelstrom::Recipients> ::core::fmt::Debug for RaftClient<'c, To> {
    fn fmt(&self, f: &mut ::core::fmt::Formatter<'_>) -> ::core::fmt::Result {
        ::core::fmt::Debug::fmt(
            &(*::maelstrom::__private::modules::HasHandle::handle(&self.0)),
            f,
        )
    }
}
#[automatically_derived]
#[allow(dead_code, deprecated, private_bounds, private_interfaces, unreachable_pub)]
#[allow(clippy::all, clippy::pedantic)]
impl<'c, To: ::maelstrom::Recipients, S> ::core::ops::Deref for RaftClient<'c, To>
where
    election::RaftHandlersClient<
        ::maelstrom::__private::modules::Innermost<'c, Raft, To>,
    >: ::maelstrom::__private::modules::Itself<Type = S>,
{
    type Target = S;
    fn deref(&self) -> &Self::Target {
        ::maelstrom::__private::modules::Itself::itself(&self.0)
    }
}
#[allow(unused_imports, clippy::wildcard_imports)]
use ::maelstrom::__private::stray_annotations::*;
#[allow(dead_code, deprecated, private_bounds, private_interfaces, unreachable_pub)]
#[allow(clippy::all, clippy::pedantic)]
impl ::maelstrom::__private::only_one_block_is_the_node__mark_the_others_with_maelstrom_handlers
for Raft {}
const _: () = <election::RaftHandlers>::DOES_NOT_SHARE_THE_NODE;
impl Raft {
    fn resign(&mut self, term: u64) {}
    /// Starts an election.
    fn expire(&mut self, term: u64) {}
}
#[allow(non_upper_case_globals)]
const _two_blocks_generate_RaftPayload__merge_them_or_move_one_into_a_module_of_its_own: () = ();
/// The messages that `Raft` receives or sends.
#[allow(dead_code, deprecated, private_bounds, private_interfaces, unreachable_pub)]
#[allow(clippy::all, clippy::pedantic)]
pub enum RaftPayload {
    /// The message `resign`.
    Resign {
        /// The field `term`.
        term: u64,
    },
}
#[automatically_derived]
#[allow(dead_code, deprecated, private_bounds, private_interfaces, unreachable_pub)]
#[allow(clippy::all, clippy::pedantic)]
impl RaftPayload
where
    for<'never> Self: ::maelstrom::__private::DerivesClone<'never>,
{
    #[doc(hidden)]
    pub(crate) fn clone(&self) {}
}
#[automatically_derived]
#[allow(dead_code, deprecated, private_bounds, private_interfaces, unreachable_pub)]
#[allow(clippy::all, clippy::pedantic)]
impl RaftPayload {
    /// Deserializes a message. Returns `None` if the node has no handler for its type.
    pub fn decode(
        incoming: &::maelstrom::RawPayload<'_>,
    ) -> ::maelstrom::Result<::core::option::Option<Self>> {
        ::core::result::Result::Ok(
            match incoming.kind() {
                "resign" => {
                    ::core::option::Option::Some(Self::Resign {
                        term: incoming.field::<u64>("term")?,
                    })
                }
                _ => ::core::option::Option::None,
            },
        )
    }
}
#[automatically_derived]
impl ::maelstrom::__private::Serialize for RaftPayload {
    fn serialize<S: ::maelstrom::__private::Serializer>(
        &self,
        serializer: S,
    ) -> ::core::result::Result<S::Ok, S::Error> {
        match self {
            Self::Resign { term } => {
                ::maelstrom::PayloadSerializer::new(serializer, "resign")
                    .field::<u64>("term", term)
                    .end()
            }
        }
    }
}
#[automatically_derived]
impl ::core::fmt::Debug for RaftPayload {
    fn fmt(&self, f: &mut ::core::fmt::Formatter<'_>) -> ::core::fmt::Result {
        ::maelstrom::__private::debug_payload(self, f)
    }
}
#[automatically_derived]
#[allow(dead_code, deprecated, private_bounds, private_interfaces, unreachable_pub)]
#[allow(clippy::all, clippy::pedantic)]
impl ::maelstrom::__private::Handlers<RaftHandlers> for Raft {
    type State = Self;
    type Event = __RaftHandlersEvent;
    type Client<'c, To: ::maelstrom::Recipients> = RaftClient<'c, To>;
    fn receive(
        state: &mut Self,
        ctx: &::maelstrom::Context<Self>,
        message: &::maelstrom::RawMessage<'_>,
    ) -> ::maelstrom::Result<()> {
        let ::core::option::Option::Some(incoming) = RaftPayload::decode(
            &message.body.payload,
        )? else {
            return ::core::result::Result::Err(message.body.payload.not_supported());
        };
        match incoming {
            RaftPayload::Resign { term } => {
                ::maelstrom::__private::handler_runs(ctx, "resign");
                Self::resign(state, term);
                ::maelstrom::__private::one_way_handled(ctx, "resign");
            }
        }
        ::core::result::Result::Ok(())
    }
    fn event(
        state: &mut Self,
        ctx: &::maelstrom::Context<Self>,
        event: __RaftHandlersEvent,
    ) -> ::maelstrom::Result<()> {
        match event {
            __RaftHandlersEvent::Expire { term } => {
                ::maelstrom::__private::handler_runs(ctx, "expire");
                Self::expire(state, term);
                ::core::result::Result::Ok(())
            }
            _ => ::core::unreachable!(),
        }
    }
    fn __event_name(event: &__RaftHandlersEvent) -> ::maelstrom::__private::EventName {
        match event {
            __RaftHandlersEvent::Expire { .. } => {
                ::maelstrom::__private::EventName::of_method("Expire", "expire")
            }
            _ => ::core::unreachable!(),
        }
    }
    fn fmt_event(
        event: &__RaftHandlersEvent,
        f: &mut ::core::fmt::Formatter<'_>,
    ) -> ::core::fmt::Result {
        match event {
            __RaftHandlersEvent::Expire { term: field_0 } if f.sign_minus() => {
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
            __RaftHandlersEvent::Expire { .. } => f.write_str("Expire"),
            _ => ::core::unreachable!(),
        }
    }
    const MESSAGES: &'static ::maelstrom::__private::Messages = {
        #[allow(unused_imports)]
        use ::maelstrom::__private::declared::AnyType as _;
        &::maelstrom::__private::Messages {
            name: "Raft",
            docs: &[],
            file: ::core::file!(),
            handled: &[
                ::maelstrom::__private::declared::Handled {
                    method: "resign",
                    docs: &[],
                    message: ::maelstrom::__private::declared::Shape {
                        kind: "resign",
                        fields: &[
                            ::maelstrom::__private::declared::Field {
                                name: "term",
                                ident: "term",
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
            handlers: ::core::option::Option::Some(&["resign", "expire"]),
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
            ([], "resign", 0) => {
                ::maelstrom::__private::parameters::Plain::<
                    u64,
                >::read_parameter(incoming)
            }
            _ => ::core::result::Result::Ok(()),
        }
    }
}
/// Other handlers of `Raft`.
#[allow(dead_code, deprecated, private_bounds, private_interfaces, unreachable_pub)]
#[allow(clippy::all, clippy::pedantic)]
pub struct RaftHandlers;
#[warn(
    unused_macros,
    reason = "these handlers never run: add their module to the node, as in `#[maelstrom::node(handlers(module))] impl Raft`"
)]
macro_rules! add_this_module_to_the_handlers_of_its_node {
    ([$($next:tt)*] $($input:tt)*) => {
        $($next)* ! { $($input)* { ["term"] #[doc = " Starts an election."] expire(#[doc
        = " The parameter `term`."] term) } }
    };
}
#[allow(unused_imports)]
pub(crate) use add_this_module_to_the_handlers_of_its_node as RaftHandlers__put_maelstrom_handlers_above_the_impl_in_this_module;
/// The events of timers and injectors for `Raft`.
#[allow(dead_code, deprecated, private_bounds, private_interfaces, unreachable_pub)]
#[allow(clippy::all, clippy::pedantic)]
pub type __RaftHandlersEvent = ::maelstrom::__private::modules::Choice<
    {
        use ::maelstrom::__private::modules::NotMerged as _;
        RaftHandlers::EVENTS_ARE_MERGED
    },
    <Raft as ::maelstrom::Node>::Event,
    __RaftHandlersEventSeparate,
>;
#[doc(hidden)]
#[allow(dead_code, deprecated, private_bounds, private_interfaces, unreachable_pub)]
#[allow(clippy::all, clippy::pedantic)]
pub enum __RaftHandlersEventSeparate {
    /// Starts an election.
    Expire {
        /// The parameter `term`.
        term: u64,
    },
}
#[allow(dead_code, deprecated, private_bounds, private_interfaces, unreachable_pub)]
#[allow(clippy::all, clippy::pedantic)]
impl<S> ::maelstrom::__private::modules::EventParameter<RaftHandlers, 0> for Raft
where
    u64: ::maelstrom::__private::modules::Itself<Type = S>,
{
    type Type = S;
}
#[allow(dead_code, unreachable_pub, unused_imports)]
mod __RaftHandlersEventImport {
    mod parent {
        pub(crate) use super::super::super::*;
        pub(crate) fn __RaftEvent() {}
    }
    mod fallback {
        pub(crate) mod __RaftEvent {
            pub mod alias {
                pub use super::super::super::super::__RaftHandlersEvent as RaftEvent;
            }
        }
    }
    pub(crate) use self::{fallback::*, parent::__RaftEvent};
}
#[allow(unreachable_pub, unused_imports)]
pub use self::__RaftHandlersEventImport::__RaftEvent::{alias::RaftEvent, *};
/// Sends the messages of this module to other `Raft` nodes.
#[allow(dead_code, deprecated, private_bounds, private_interfaces, unreachable_pub)]
#[allow(clippy::all, clippy::pedantic)]
pub struct RaftHandlersClient<S>(S);
/// Sends the messages of this module to other `Raft` nodes.
#[allow(dead_code, deprecated, private_bounds, private_interfaces, unreachable_pub)]
#[allow(clippy::all, clippy::pedantic)]
pub type RaftClient<'c, To> = RaftHandlersClient<
    ::maelstrom::__private::modules::Innermost<'c, Raft, To>,
>;
#[automatically_derived]
#[allow(dead_code, deprecated, private_bounds, private_interfaces, unreachable_pub)]
#[allow(clippy::all, clippy::pedantic)]
impl<
    'c,
    To: ::maelstrom::Recipients,
    S: ::maelstrom::__private::modules::HasHandle<
            Handle = ::maelstrom::PeerHandle<'c, Raft, To>,
        >,
> RaftHandlersClient<S> {
    /// Sends `resign`.
    pub fn resign(&self, term: u64) {
        (*::maelstrom::__private::modules::HasHandle::handle(&self.0))
            .send(&RaftPayload::Resign { term });
    }
}
#[automatically_derived]
#[allow(dead_code, deprecated, private_bounds, private_interfaces, unreachable_pub)]
#[allow(clippy::all, clippy::pedantic)]
impl<
    'c,
    To: ::maelstrom::CallTarget,
    S: ::maelstrom::__private::modules::HasHandle<
            Handle = ::maelstrom::PeerHandle<'c, Raft, To>,
        >,
> RaftHandlersClient<S> {}
#[automatically_derived]
#[allow(dead_code, deprecated, private_bounds, private_interfaces, unreachable_pub)]
#[allow(clippy::all, clippy::pedantic)]
impl<S> ::core::ops::Deref for RaftHandlersClient<S> {
    type Target = S;
    fn deref(&self) -> &Self::Target {
        ::maelstrom::__private::modules::Itself::itself(&self.0)
    }
}
#[automatically_derived]
impl<
    S: ::maelstrom::__private::modules::HasHandle,
> ::maelstrom::__private::modules::HasHandle for RaftHandlersClient<S> {
    type Handle = S::Handle;
    fn handle(&self) -> &Self::Handle {
        S::handle(&self.0)
    }
}
#[automatically_derived]
impl<'c, N, To, S> ::core::convert::From<::maelstrom::PeerHandle<'c, N, To>>
for RaftHandlersClient<S>
where
    S: ::core::convert::From<::maelstrom::PeerHandle<'c, N, To>>,
{
    fn from(handle: ::maelstrom::PeerHandle<'c, N, To>) -> Self {
        Self(::core::convert::From::from(handle))
    }
}
#[automatically_derived]
impl<S: ::maelstrom::__private::modules::HasHandle> ::core::fmt::Debug
for RaftHandlersClient<S> {
    fn fmt(&self, f: &mut ::core::fmt::Formatter<'_>) -> ::core::fmt::Result {
        ::core::fmt::Debug::fmt(S::handle(&self.0), f)
    }
}
#[allow(unused_imports, clippy::wildcard_imports)]
use ::maelstrom::__private::stray_annotations::*;
#[allow(dead_code, deprecated, private_bounds, private_interfaces, unreachable_pub)]
#[allow(clippy::all, clippy::pedantic)]
impl RaftHandlers {
    pub(crate) const DOES_NOT_SHARE_THE_NODE: () = ();
}
/// The events of timers and injectors for `Raft`.
#[allow(dead_code, deprecated, private_bounds, private_interfaces, unreachable_pub)]
#[allow(clippy::all, clippy::pedantic)]
pub enum RaftEvent {
    /// The timer `heartbeat`.
    Heartbeat,
    /// Starts an election.
    Expire {
        term: <Raft as ::maelstrom::__private::modules::EventParameter<
            election::RaftHandlers,
            0,
        >>::Type,
    },
}
#[automatically_derived]
impl ::core::fmt::Debug for RaftEvent {
    fn fmt(&self, f: &mut ::core::fmt::Formatter<'_>) -> ::core::fmt::Result {
        match self {
            Self::Heartbeat { .. } => f.write_str("Heartbeat"),
            event @ RaftEvent::Expire { .. } => {
                f.debug_tuple("Election")
                    .field(
                        &::core::fmt::from_fn(|f| <Raft as ::maelstrom::__private::Handlers<
                            election::RaftHandlers,
                        >>::fmt_event(event, f)),
                    )
                    .finish()
            }
        }
    }
}
#[doc(hidden)]
#[allow(dead_code, deprecated, private_bounds, private_interfaces, unreachable_pub)]
#[allow(clippy::all, clippy::pedantic)]
impl RaftEvent {
    fn __handle(
        state: &mut <Raft as ::maelstrom::Node>::State,
        ctx: &::maelstrom::Context<Raft>,
        event: Self,
    ) -> ::maelstrom::Result<()> {
        match event {
            event @ RaftEvent::Expire { .. } => {
                <Raft as ::maelstrom::__private::Handlers<
                    election::RaftHandlers,
                >>::event(<Raft>::__election(state), ctx, event)
            }
            _ => ::core::unreachable!(),
        }
    }
    fn __name(event: &Self) -> ::maelstrom::__private::EventName {
        match event {
            event @ RaftEvent::Expire { .. } => {
                <Raft as ::maelstrom::__private::Handlers<
                    election::RaftHandlers,
                >>::__event_name(event)
                    .in_part("Election", "election")
            }
            _ => ::core::unreachable!(),
        }
    }
    fn __of_election(
        event: <Raft as ::maelstrom::__private::Handlers<election::RaftHandlers>>::Event,
    ) -> Self {
        event
    }
}
impl election::RaftHandlers {
    pub(crate) const EVENTS_ARE_MERGED: ::core::primitive::bool = true;
}
#[doc(hidden)]
#[allow(dead_code, unreachable_pub, unused_imports)]
pub(crate) mod __RaftEvent {
    pub use super::RaftEvent;
    pub mod alias {
        #[doc(hidden)]
        pub fn RaftEvent() {}
    }
}
#[allow(dead_code, deprecated, private_bounds, private_interfaces, unreachable_pub)]
#[allow(clippy::all, clippy::pedantic)]
impl RaftEvent {
    /// Returns an event of the module `election` unchanged.
    #[doc(hidden)]
    pub const fn Election(event: Self) -> Self {
        event
    }
}
