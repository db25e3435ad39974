//! Random loads: typed operations that are drawn from the seed.

use std::{fmt, pin::Pin, sync::Arc};

use maelstrom::{
    Call, Context, Error, NodeId,
    engine::{EngineOptions, Output},
    reply::Shape,
    testing::Participant,
};

use crate::{
    base::random::Stream,
    harness::{
        operation::op_of_call,
        reply::body_of,
        workload::{Generator, GeneratorContext},
    },
};

/// A call of a typed client, whatever it returns: `client.balance("a").into()`.
pub struct AnyCall(pub(super) Pin<Box<dyn Future<Output = ()>>>);

impl<T: 'static, S: Shape<T> + Unpin + 'static, E: From<Error> + 'static> From<Call<T, S, E>> for AnyCall {
    fn from(call: Call<T, S, E>) -> Self {
        Self(Box::pin(async { drop(call.await) }))
    }
}

impl fmt::Debug for AnyCall {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("AnyCall")
    }
}

/// Draws a call to a node, with a client in this context.
pub(super) type Draw = Arc<dyn Fn(&Context<Participant>, NodeId, &mut Stream) -> AnyCall + Send + Sync>;

/// Returns a generator of the operations that `draw` returns. The calls themselves are dropped: their requests are what
/// clients send.
pub(super) fn generator(draw: Draw) -> Box<dyn Generator> {
    let node = NodeId::from("n0");
    let (mut engine, ctx) =
        Participant::start(&"c0".into(), std::slice::from_ref(&node), EngineOptions::new(0));
    let mut output = Output::default();
    Box::new(move |random: &mut Stream, _: &GeneratorContext| {
        let AnyCall(mut call) = draw(&ctx, node.clone(), random);
        // The first poll writes the request.
        let _ = Participant::poll(call.as_mut());
        engine.take_output(&mut output);
        let (_, line) = output.messages().next().expect("the fields of a request can be serialized");
        op_of_call(body_of(line).expect("an engine writes messages"))
    })
}
