//! Tests of what a node logs about the lines that people type, or copy from the pages of the challenges.

use std::time::Duration;

use maelstrom::{Context, Later, Part, testing::TestNode};
use serde_json::{Value, json};

use crate::support::{Host, INIT, INIT_OK};

const EXAMPLE: &str =
    r#"{"src":"c1","dest":"n1","body":{"type":"init","msg_id":0,"node_id":"n1","node_ids":["n1"]}}"#;
const READ: &str = r#"{"src":"c1","dest":"n1","body":{"type":"read","msg_id":2}}"#;

type Offset = u64;

#[derive(Default)]
struct Inner;

#[maelstrom::node]
impl Inner {
    #[rpc]
    fn ping() {}
}

#[derive(Default)]
struct Log {
    inner: Part<Inner>,
}

#[maelstrom::node(parts(inner: Inner as "inner."))]
impl Log {
    #[rpc(reply(offset))]
    fn read() -> Offset {
        7
    }

    #[rpc]
    fn end(of_empty_log: Option<bool>) -> Option<Offset> {
        of_empty_log.is_none().then_some(7)
    }

    #[rpc]
    fn summary() -> Value {
        json!({"length": 7})
    }

    #[rpc]
    fn clear() {}

    #[rpc]
    async fn flush(ctx: &Context<Self>) {
        ctx.sleep(Duration::ZERO).await;
    }

    #[rpc]
    fn wait(ctx: &Context<Self>) -> Later<()> {
        ctx.later().1
    }

    #[message]
    fn note() {}
}

/// Returns the messages that a node sends for these lines, and what it logs up to the end of its input.
fn run(lines: &[&str]) -> (Vec<String>, Vec<String>) {
    let mut host = Host::<Log>::new();

    for line in lines {
        host.engine.receive_str(Duration::ZERO, line);
    }
    host.engine.advance(Duration::from_millis(1));
    host.engine.shutdown(Duration::from_millis(1));

    (host.take(), host.logs().into_iter().map(str::to_owned).collect())
}

/// Returns what a node logs for these lines. Checks that it handles the request after them.
fn logged(lines: &[&str]) -> Vec<String> {
    let (sent, logs) = run(&[&[INIT], lines, &[READ]].concat());

    assert!(sent.iter().any(|line| line.contains("read_ok")), "{sent:?}");
    logs
}

fn line(src: &str, body: &Value) -> String {
    json!({"src": src, "dest": "n1", "body": body}).to_string()
}

fn without_id(kind: &str) -> String {
    format!(r#"`{kind}` gets no reply, because it has no `msg_id`: add one to its body, as in `"msg_id": 1`"#)
}

fn several_lines() -> String {
    format!(
        "ignored JSON that is spread over several lines: a message must be on one line, as in {EXAMPLE}. `jq -c` converts a file to that form"
    )
}

fn unreadable(error: &str, line: &str) -> String {
    format!("ignored a line that is not a message ({error}): {}", line.escape_debug())
}

#[test]
fn a_request_of_a_client_without_an_id_gets_one_hint() {
    for kind in ["read", "clear", "flush", "wait", "inner.ping"] {
        let request = line("c1", &json!({"type": kind}));
        assert_eq!(logged(&[&request, &request]), [without_id(kind)]);
    }
}

#[test]
fn a_message_that_needs_no_id_gets_no_hint() {
    let read = json!({"type": "read"});
    let of_network = r#"{"id":4,"src":"c1","dest":"n1","body":{"type":"read"}}"#;
    let one_way = line("c1", &json!({"type": "note"}));

    assert_eq!(logged(&[&line("n2", &read), &line("proxy0", &read), of_network, &one_way]), [""; 0]);
}

#[test]
fn a_node_with_the_name_of_a_client_is_a_peer() {
    let mut node = TestNode::<Log>::new("c1", ["c1", "c2"]);

    node.send("c2", json!({"type": "read"}));
    assert_eq!(node.logs(), [""; 0]);

    node.send("c3", json!({"type": "read"}));
    assert_eq!(node.logs(), [without_id("read")]);
}

#[test]
fn an_init_without_an_id_gets_a_hint_unless_a_wrapper_or_a_host_sends_it() {
    let mut init = json!({"type": "init", "node_id": "n1", "node_ids": ["n1"]});

    let (sent, logs) = run(&[&line("c1", &init), READ]);
    assert_eq!((sent.len(), logs), (1, vec![without_id("init")]));
    assert_eq!(run(&[&line("n1", &init), READ]).1, [""; 0]);

    init["$deployment"] = json!({"is_embedded": true});
    assert_eq!(run(&[&line("c1", &init), READ]).1, [""; 0]);
}

#[test]
fn a_request_before_init_gets_one_hint_and_waits() {
    let (sent, logs) = run(&[READ, READ, INIT]);

    assert_eq!(logs, [format!("messages wait until the node has got its `init`: send {EXAMPLE}")]);
    assert_eq!((sent.len(), sent[0].as_str()), (3, INIT_OK));
}

#[test]
fn a_peer_and_the_network_may_come_before_init() {
    let of_network = r#"{"id":4,"src":"c1","dest":"n1","body":{"type":"read","msg_id":1}}"#;
    assert_eq!(run(&[&line("n2", &json!({"type": "note"})), of_network, INIT]).1, [""; 0]);
}

#[test]
fn json_on_several_lines_gets_one_hint() {
    let message =
        json!({"src": "c1", "dest": "n1", "body": {"type": "note", "texts": ["}", "\"{", {"a": []}, 1]}});
    let pretty = serde_json::to_string_pretty(&message).unwrap();
    let texts = [
        pretty.clone(),
        format!("{pretty}\n{pretty}"),
        pretty.replace('\n', "\r\n"),
        "{\n\"type\": \"read\"\n\n}".to_owned(),
        "{\"src\": \"c1\", \"dest\": \"n1\",\n \"body\": {\"type\": \"note\"}}".to_owned(),
    ];

    for text in texts {
        assert_eq!(logged(&text.split('\n').collect::<Vec<_>>()), [several_lines()], "{text}");
    }
}

#[test]
fn a_line_that_was_cut_off_is_reported() {
    let in_string = r#"{"src":"c"#;
    let after_value = r#"{"src":"c1""#;
    let expected = [
        unreadable("EOF while parsing a string at line 1 column 9", in_string),
        unreadable("EOF while parsing an object at line 1 column 11", after_value),
    ];

    assert_eq!(logged(&[in_string, after_value]), expected);
}

#[test]
fn an_object_that_never_ends_is_reported_and_hides_nothing() {
    let brace = unreadable("EOF while parsing an object at line 1 column 1", "{");
    let word = unreadable("expected value at line 1 column 1", "hello");

    assert_eq!(logged(&["{"]), [several_lines(), brace.clone()]);
    assert_eq!(run(&[INIT, "{"]).1, [several_lines(), brace.clone()]);
    assert_eq!(logged(&["{", "hello"]), [several_lines(), brace, word]);
}

#[test]
fn a_damaged_line_after_an_object_on_several_lines_is_reported() {
    let stray = unreadable("expected value at line 1 column 1", "}");
    assert_eq!(logged(&["{", "}", "}"]), [several_lines(), stray]);
}

#[test]
fn a_body_without_an_envelope_is_shown_how_to_wrap_it() {
    let expected = r#"ignored a line that is only the body of a message (wrap it as in {"src":"c1","dest":"n1","body":{"type":…,"msg_id":1}}): {\"type\": \"read\"}"#;
    assert_eq!(logged(&[r#"{"type": "read"}"#]), [expected]);

    let with_body = r#"{"type":"read","body":{}}"#;
    assert_eq!(logged(&[with_body]), [unreadable("a message needs `src`, `dest` and `body`", with_body)]);
}

#[test]
fn a_value_without_a_name_gets_one_hint() {
    let request = |src, kind| line(src, &json!({"type": kind, "msg_id": 3}));
    let expected = "the reply to `end` has its value in the field `$value`: to name that field, use `#[rpc(reply(name))]`";

    assert_eq!(logged(&[&request("c1", "end"), &request("c1", "end")]), [expected]);
    assert_eq!(logged(&[&request("n2", "end"), &request("c1", "summary"), &request("c1", "clear")]), [""; 0]);
}
