//! Handling of `init`, and of messages before it.

use crate::support::{Host, INIT, INIT_OK};
use maelstrom::{Context, Error, NodeId, Result};

/// Records the order of events.
struct Recorder {
    events: Vec<String>,
}

#[maelstrom::node]
impl Recorder {
    #[init]
    fn new(ctx: &Context<Self>) -> Self {
        ctx.log("made");
        Recorder { events: vec![format!("init {} of {:?}", ctx.id(), ctx.node_ids())] }
    }

    #[rpc(reply(events))]
    fn record(&mut self, event: String) -> &[String] {
        self.events.push(event);
        &self.events
    }
}

#[test]
fn init_ok_follows_the_init_handler_and_has_id_zero() {
    let mut host = Host::<Recorder>::new();
    assert_eq!(host.line(INIT), [INIT_OK]);
    assert_eq!(host.logs(), ["made"]);
    assert_eq!(host.engine.id(), Some(&NodeId::from("n1")));
    assert_eq!(host.engine.state().unwrap().events, [r#"init n1 of ["n1", "n2", "n3"]"#]);
}

#[test]
fn messages_before_init_are_queued_and_handled_after_it() {
    let mut host = Host::<Recorder>::new();
    assert!(host.body(r#"{"type":"record","event":"a","msg_id":1}"#).is_empty());
    assert!(host.body(r#"{"type":"record","event":"b","msg_id":2}"#).is_empty());
    let lines = host.line(INIT);
    assert_eq!(lines[0], INIT_OK);
    assert!(
        lines[1].contains(r#""init n1 of [\"n1\", \"n2\", \"n3\"]","a"],"msg_id":1,"in_reply_to":1"#),
        "{}",
        lines[1]
    );
    assert!(lines[2].contains(r#""a","b"],"msg_id":2,"in_reply_to":2"#), "{}", lines[2]);
}

#[test]
fn a_second_init_is_an_error_and_has_no_effect() {
    let mut host = Host::<Recorder>::ready();
    let again = host.body(r#"{"type":"init","node_id":"n9","node_ids":["n9"],"msg_id":5}"#);
    assert_eq!(
        again,
        [concat!(
            r#"{"src":"n1","dest":"c1","body":{"type":"error","code":22,"#,
            r#""text":"this node is already initialized, as n1","msg_id":1,"in_reply_to":5}}"#
        )]
    );
    assert_eq!(host.engine.id(), Some(&NodeId::from("n1")));
    assert!(host.body(r#"{"type":"record","event":"a","msg_id":6}"#)[0].contains("record_ok"));
}

#[test]
fn an_init_with_missing_fields_is_an_error_and_has_no_effect() {
    let mut host = Host::<Recorder>::new();
    host.body(r#"{"type":"record","event":"early","msg_id":1}"#);
    for (body, missing) in [
        (r#"{"type":"init","node_ids":["n1"],"msg_id":2}"#, "node_id"),
        (r#"{"type":"init","node_id":"n1","msg_id":3}"#, "node_ids"),
        (r#"{"type":"init","node_id":1,"node_ids":["n1"],"msg_id":4}"#, "node_id"),
    ] {
        let lines = host.body(body);
        assert!(
            lines[0].starts_with(r#"{"src":"n1","dest":"c1","body":{"type":"error","code":12,"#),
            "{}",
            lines[0]
        );
        assert!(lines[0].contains(&format!("the field `{missing}`")), "{}", lines[0]);
        assert_eq!(host.engine.id(), None);
    }
    // A valid one still works, and the queued messages are handled.
    let lines = host.line(INIT);
    assert!(lines[0].contains("init_ok") && lines[1].contains("early"), "{lines:?}");
}

#[test]
fn an_init_without_an_id_has_no_reply() {
    let mut host = Host::<Recorder>::new();
    assert!(host.body(r#"{"type":"init","node_id":"n1","node_ids":["n1"]}"#).is_empty());
    assert_eq!(host.engine.id(), Some(&NodeId::from("n1")));
}

struct Refuses;

#[maelstrom::node]
impl Refuses {
    #[init]
    fn new(ctx: &Context<Self>) -> Result<Self> {
        Err(Error::temporarily_unavailable(format_args!("{} has no disk", ctx.id())))
    }

    #[rpc]
    fn ping(&self) {}
}

#[test]
fn an_error_of_the_init_handler_is_the_reply_and_ends_the_node() {
    let mut host = Host::<Refuses>::new();
    let lines = host.line(INIT);
    assert!(lines[0].contains(r#""type":"error","code":11,"text":"n1 has no disk""#), "{}", lines[0]);
    let error = host.engine.outcome().unwrap().as_ref().unwrap_err();
    assert_eq!(error.text(), "`init` failed: n1 has no disk");
    assert!(host.body(r#"{"type":"ping","msg_id":2}"#).is_empty());
}

#[derive(Default)]
struct PanicsInTimers;

#[maelstrom::node]
impl PanicsInTimers {
    #[every(self.interval())]
    fn tick(&mut self) {}

    fn interval(&self) -> std::time::Duration {
        panic!("no interval")
    }
}

#[test]
fn a_panic_during_init_is_error_13_and_ends_the_node() {
    let mut host = Host::<PanicsInTimers>::new();
    let lines = host.line(INIT);
    assert!(
        lines[0].contains(r#""type":"error","code":13,"text":"panicked while handling `init`: no interval""#)
    );
    assert!(host.engine.outcome().unwrap().is_err());
    assert_eq!(host.failures(), ["panicked while handling `init`: no interval"]);
}

#[derive(Default)]
struct ZeroInterval;

#[maelstrom::node]
impl ZeroInterval {
    #[every(std::time::Duration::ZERO)]
    fn tick(&mut self) {}
}

#[test]
fn an_interval_of_zero_is_an_error() {
    let mut host = Host::<ZeroInterval>::new();
    assert!(host.line(INIT)[0].contains("the interval of the timer `tick` is zero"));
}
