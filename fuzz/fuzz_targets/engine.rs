//! Sends arbitrary lines to an engine at arbitrary times, before and after the handshake.
//!
//! Findings are panics, including those that the engine catches, output that is not a message, failed handlers,
//! nodes that do not end, and log lines that grow with the input.

#![no_main]

use std::{borrow::Cow, cell::RefCell, collections::BTreeMap, time::Duration};

use libfuzzer_sys::fuzz_target;
use maelstrom::{
    Context, NodeId, RawMessage, Result,
    engine::{Engine, EngineOptions, Output},
};
use serde_json::value::RawValue;

/// A node with a handler of each kind.
#[derive(Default)]
struct Kitchen {
    values: RefCell<BTreeMap<u64, Option<String>>>,
}

#[maelstrom::node]
impl Kitchen {
    #[rpc(reply(echo))]
    fn echo<'m>(&self, echo: &'m RawValue) -> &'m RawValue {
        echo
    }

    #[rpc]
    fn broadcast(
        &self,
        ctx: &Context<Self>,
        message: u64,
        #[field(default)] note: Option<Cow<'_, str>>,
    ) -> Result<()> {
        self.values.borrow_mut().insert(message, note.map(Cow::into_owned));
        ctx.storage().put("values", &*self.values.borrow())?;
        ctx.storage().append(&message)?;
        ctx.peers(ctx.others()).gossip(&*self.values.borrow());
        Ok(())
    }

    #[message]
    fn gossip(&self, values: &BTreeMap<u64, Option<String>>) {
        self.values.borrow_mut().extend(values.clone());
    }

    #[rpc(reply(messages))]
    fn read(&self) -> Vec<u64> {
        self.values.borrow().keys().copied().collect()
    }

    /// Waits for a timer and for another node.
    #[rpc(reply(messages))]
    async fn ask(&self, ctx: &Context<Self>, node: NodeId, millis: u16) -> Result<Vec<u64>> {
        ctx.sleep(Duration::from_millis(millis.into())).await;
        ctx.peer(node).read().await
    }

    #[every(100ms)]
    fn tick(&self, ctx: &Context<Self>) {
        ctx.peers(ctx.others()).gossip(&*self.values.borrow());
    }

    #[fallback]
    fn other(&self, message: &RawMessage<'_>) -> Result<()> {
        Err(message.body.payload.not_supported())
    }
}

const INIT: &[u8] =
    br#"{"src":"c0","dest":"n0","body":{"type":"init","msg_id":1,"node_id":"n0","node_ids":["n0","n1"]}}"#;

fuzz_target!(|input: &[u8]| {
    run(input);
    run(&[INIT, b"\n", input].concat());
    if input.contains(&b'~') {
        let stretched = stretched(input);
        run(&stretched);
        run(&[INIT, b"\n", &stretched].concat());
    }
});

/// Replaces the first three `~` by half of the longest name, so that short inputs reach the limits on names and on quotations.
fn stretched(input: &[u8]) -> Vec<u8> {
    let pieces: Vec<&[u8]> = input.splitn(4, |byte| *byte == b'~').collect();
    pieces.join("é".repeat(1024).as_bytes())
}

fn run(input: &[u8]) {
    let mut engine = Engine::<Kitchen>::new((), EngineOptions::new(0).starts_with_cluster());
    let mut output = Output::default();
    let mut now = Duration::ZERO;
    for line in input.split(|byte| *byte == b'\n') {
        engine.receive(now, line);
        check(&mut engine, &mut output);
        now += Duration::from_millis(30);
        if engine.deadline().is_some_and(|deadline| deadline <= now) {
            engine.advance(now);
            check(&mut engine, &mut output);
        }
    }
    engine.shutdown(now);
    for _ in 0..1000 {
        check(&mut engine, &mut output);
        if engine.outcome().is_some() {
            return;
        }
        let deadline = engine.deadline().expect("a node that has not ended waits for something");
        engine.advance(deadline);
    }
    panic!("the node does not end: {engine:?}");
}

fn check(engine: &mut Engine<Kitchen>, output: &mut Output) {
    engine.take_output(output);
    assert!(output.failures.is_empty(), "{:?}", output.failures);
    for log in output.logs.iter().filter(|log| log.text.starts_with("ignored a line")) {
        assert!(log.text.chars().count() < 2_500, "too long: {}", log.text);
    }
    for (_, line) in output.messages() {
        assert!(serde_json::from_str::<RawMessage<'_>>(line).is_ok(), "not a message: {line}");
    }
}
