//! Random loads: typed operations that are drawn from the seed.

use std::{
    collections::{BTreeMap, VecDeque},
    fmt,
    pin::Pin,
    sync::Arc,
    time::Duration,
};

use maelstrom::{
    Call, Context, Error, NodeId,
    driver_api::Patience,
    engine::{EngineOptions, Output},
    reply::Shape,
    testing::Participant,
};

use super::MAX_WAIT;
use crate::{
    base::random::Stream,
    harness::{
        operation::op_of_call,
        reply::body_of,
        workload::{Generator, GeneratorContext, Op, Sending},
    },
};

/// The default timeout of the engine in which calls are drawn. No call sets this value, so any timeout that a call sets can be
/// detected.
const UNSET_TIMEOUT: Duration = Duration::new(u64::MAX, 0);

/// A call of a typed client, whatever it returns: `client.balance("a").into()`. It keeps its options, such as
/// [`timeout`](Call::timeout) and [`retries`](Call::retries).
///
/// The conversion panics if the call has an [`idempotency_key`](Call::idempotency_key): use [`at_most_once`](Call::at_most_once).
pub struct AnyCall {
    pub(super) reply: Pin<Box<dyn Future<Output = ()>>>,
    call_options: Patience,
}

impl<T: 'static, S: Shape<T> + Unpin + 'static, E: From<Error> + 'static> From<Call<T, S, E>> for AnyCall {
    #[track_caller]
    fn from(call: Call<T, S, E>) -> Self {
        // A search repeats and varies draws, so keys from them would collide.
        assert!(
            !Patience::is_key_given(&call),
            "a load makes its own keys: replace `idempotency_key` with `at_most_once`, or make this call in a scenario"
        );

        let mut call_options = Patience::of(&call).unwrap_or_default();
        call_options.timeout = call_options.timeout.map(|timeout| timeout.min(MAX_WAIT));

        Self { reply: Box::pin(async { drop(call.await) }), call_options }
    }
}

impl fmt::Debug for AnyCall {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("AnyCall")
    }
}

/// Draws a call to a node, with a client in this context.
pub(super) type Draw = Arc<dyn Fn(&Context<Participant>, NodeId, &mut Stream) -> AnyCall + Send + Sync>;

/// Returns a load that draws from each of these with equal probability.
pub(super) fn mixed(loads: &[Draw]) -> Option<Draw> {
    if loads.len() < 2 {
        return loads.first().cloned();
    }

    let loads = loads.to_vec();
    Some(Arc::new(move |ctx, node, random| loads[random.index(loads.len())](ctx, node, random)))
}

/// Returns a generator of the operations of a load. A client sends all that one draw has sent before it draws again.
pub(super) fn generator(draw: Draw) -> Box<dyn Generator> {
    let mut next_draw = drawing(draw);
    let mut by_worker: BTreeMap<usize, VecDeque<Op>> = BTreeMap::new();

    Box::new(move |random: &mut Stream, context: &GeneratorContext| {
        let drawn = by_worker.entry(context.worker).or_default();
        if drawn.is_empty() {
            *drawn = next_draw(random);
        }
        drawn.pop_front().expect("the fields of a request can be serialized")
    })
}

/// Returns a function that makes one draw: any one-way messages, and then a call. The call itself is dropped: its request is
/// what a client sends.
pub(super) fn drawing(draw: Draw) -> impl FnMut(&mut Stream) -> VecDeque<Op> {
    let node = NodeId::from("n0");
    let options = EngineOptions::new(0).call_timeout(UNSET_TIMEOUT);
    let (mut engine, ctx) = Participant::start(&"c0".into(), std::slice::from_ref(&node), options);
    let mut output = Output::default();

    move |random| {
        let AnyCall { mut reply, call_options } = draw(&ctx, node.clone(), random);
        // The first poll writes the request.
        let _ = Participant::poll(reply.as_mut());
        engine.take_output(&mut output);

        let operation = |(_, line)| {
            let body = body_of(line).expect("an engine writes messages");
            let sending =
                if body.get("msg_id").is_some() { Sending::Call(call_options) } else { Sending::OneWay };
            sending.attach(op_of_call(body))
        };
        output.messages().map(operation).collect()
    }
}
