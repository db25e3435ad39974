const _: () = {
    #[cfg(any())]
    use ::maelstrom::annotations::block::protocol::{};
    #[cfg(any())]
    use ::maelstrom::annotations::method::rpc;
    #[cfg(any())]
    use ::maelstrom::annotations::method::rpc::peers_only;
};
#[allow(dead_code, deprecated, private_bounds, private_interfaces, unreachable_pub)]
#[allow(clippy::all, clippy::pedantic)]
trait Switch {
    /// Sets the brightness.
    fn dim(&mut self, level: u8) {
        ::core::unimplemented!()
    }
}
const _: () = {
    #[cfg(any())]
    use ::maelstrom::annotations::block::node::{not_atomic, durable, r#async};
    #[cfg(any())]
    use ::maelstrom::annotations::block::node::durable::rename;
    #[cfg(any())]
    use ::maelstrom::annotations::method::every;
    #[cfg(any())]
    use ::maelstrom::annotations::method::every::jitter;
    {
        use ::maelstrom::annotations::method::*;
        #[cfg(any())]
        #[inline]
        fn method() {}
    }
    #[cfg(any())]
    use ::maelstrom::annotations::method::message;
    #[cfg(any())]
    use ::maelstrom::annotations::parameter::field;
    #[cfg(any())]
    use ::maelstrom::annotations::parameter::field::default;
};
/// The messages that `Lamp` receives or sends.
///
/// A lamp.
#[allow(dead_code, deprecated, private_bounds, private_interfaces, unreachable_pub)]
#[allow(clippy::all, clippy::pedantic)]
pub enum LampPayload {
    /// The message `note`.
    Note {
        /// The field `value`.
        value: u8,
    },
}
/// The events of timers and injectors for `Lamp`.
///
/// A lamp.
#[allow(dead_code, deprecated, private_bounds, private_interfaces, unreachable_pub)]
#[allow(clippy::all, clippy::pedantic)]
pub enum LampEvent {
    /// The timer `fade_out`.
    FadeOut,
}
/// Sends messages and requests to other `Lamp` nodes. Made by `ctx.peers` and `ctx.peer`.
///
/// A lamp.
#[allow(dead_code, deprecated, private_bounds, private_interfaces, unreachable_pub)]
#[allow(clippy::all, clippy::pedantic)]
pub struct LampClient<'c, To: ::maelstrom::Recipients>(
    ::maelstrom::PeerHandle<'c, Lamp, To>,
);
const _: () = {
    use LampEvent::FadeOut as fade_out;
    #[cfg(any())]
    use fade_out;
};
const _: () = {
    #[cfg(any())]
    use ::maelstrom::annotations::block::handlers::{};
};
#[allow(unused)]
impl Switch for Lamp {
    fn dim(&self, level: u8) {
        let _ = <<dyn Switch as ::maelstrom::Protocol>::Client<
            'static,
            ::maelstrom::NodeId,
        >>::dim;
        ::core::unimplemented!()
    }
}
#[automatically_derived]
#[allow(dead_code, deprecated, private_bounds, private_interfaces, unreachable_pub)]
#[allow(clippy::all, clippy::pedantic)]
impl ::maelstrom::__private::protocol::Implements<dyn Switch> for Lamp {
    #[allow(unreachable_patterns)]
    fn signature(
        request: &::core::primitive::str,
    ) -> ::maelstrom::__private::declared::Signature {
        match request {
            _ => ::maelstrom::__private::declared::Signature::Other,
        }
    }
    fn receive(
        state: &mut <Self as ::maelstrom::Node>::State,
        ctx: &::maelstrom::Context<Self>,
        message: &::maelstrom::RawMessage<'_>,
    ) -> ::maelstrom::Result<()> {
        ::maelstrom::__private::protocol::require_listed::<Lamp, dyn Switch>();
        ::core::unimplemented!()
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
            _ => ::core::unreachable!(),
        }
    }
}
