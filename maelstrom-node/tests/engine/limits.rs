//! The limits on input, at their exact values. `tests/memory_cap.rs` has them in a process.

use std::time::Duration;

use maelstrom::Context;
use serde_json::{Value, json};

use crate::support::{Host, INIT, INIT_OK};

const MAX_LINE: usize = 64 << 20;

#[derive(Default)]
struct Patient;

#[maelstrom::node]
impl Patient {
    #[rpc]
    fn ping(&self, #[field(default)] number: u64) {
        let _ = number;
    }

    #[rpc]
    async fn wait(&self, ctx: &Context<Self>) {
        ctx.sleep(Duration::from_secs(10)).await;
    }

    #[every(1s)]
    async fn tick(&self, ctx: &Context<Self>) {
        std::future::ready(()).await;
        maelstrom::log!(ctx, "tick");
    }
}

const PING: &str = r#"{"type":"ping","msg_id":2}"#;
const WAIT: &str = r#"{"type":"wait","msg_id":3}"#;

/// Returns the line of a message from `c1`, with an ignored field that gives it this length.
fn padded(body: &str, length: usize) -> String {
    let start = format!(r#"{{"src":"c1","dest":"n1","body":{body},"pad":""#);
    format!(r#"{start}{}"}}"#, "x".repeat(length - start.len() - 2))
}

fn only_body(lines: Vec<String>) -> Value {
    assert_eq!(lines.len(), 1);
    serde_json::from_str::<Value>(&lines[0]).unwrap()["body"].take()
}

#[test]
fn a_line_may_have_64_mib_without_its_newline() {
    let mut host = Host::<Patient>::ready();
    assert_eq!(only_body(host.line(padded(PING, MAX_LINE) + "\n"))["type"], "ping_ok");

    assert!(host.line(padded(PING, MAX_LINE + 1)).is_empty());
    let [log] = host.logs()[..] else { panic!("{:?}", host.logs()) };
    assert!(
        log.starts_with("ignored a line that is longer than 64 MiB: {") && log.ends_with("xx …"),
        "{log}"
    );
}

#[test]
fn a_name_may_have_4096_bytes() {
    let mut host = Host::<Patient>::ready();

    for pointer in ["/src", "/dest", "/body/type"] {
        for (length, replies) in [(4096, 1), (4097, 0)] {
            let mut message = json!({"src": "c1", "dest": "n1", "body": {"type": "ping", "msg_id": 2}});
            *message.pointer_mut(pointer).unwrap() = "x".repeat(length).into();
            assert_eq!(host.line(message.to_string()).len(), replies, "{pointer} of {length}");
        }
        assert!(host.logs()[0].contains("has a `src`, `dest` or `type` of more than 4096 bytes"));
    }
}

#[test]
fn a_body_may_have_a_million_fields() {
    let body = |others| format!(r#"{{"type":"ping",{}"msg_id":2}}"#, r#""a":0,"#.repeat(others));
    let mut host = Host::<Patient>::ready();

    assert_eq!(only_body(host.body(&body(999_999)))["type"], "ping_ok");
    assert!(host.body(&body(1_000_000)).is_empty());
    assert!(host.logs()[0].contains("the body has more than 1000000 fields"));
}

#[test]
fn an_init_with_huge_names_is_refused_and_the_next_one_counts() {
    let init =
        |id: &str, ids: Vec<&str>| json!({"type": "init", "msg_id": 1, "node_id": id, "node_ids": ids});
    let mut host = Host::<Patient>::new();

    for (init, text) in [
        (init(&"x".repeat(4097), vec![]), "`init`: the field `node_id` has 4097 bytes; the limit is 4096"),
        (
            init("n1", vec!["n1"; 300_000]),
            "`init`: the field `node_ids` has 1500001 bytes; the limit is 1048576",
        ),
    ] {
        let reply = only_body(host.body(&init.to_string()));
        assert_eq!((&reply["code"], &reply["text"]), (&json!(12), &json!(text)));
    }

    let reply = only_body(host.body(&init("n1", vec!["n99999"; 100_000]).to_string()));
    assert_eq!(reply["type"], "init_ok");
}

#[test]
fn errors_and_logs_quote_only_the_ends_of_a_long_value() {
    let long = "x".repeat(100_000);
    let mut host = Host::<Patient>::ready();

    let reply = only_body(host.body(&format!(r#"{{"type":"ping","msg_id":2,"number":"{long}"}}"#)));
    let text = reply["text"].as_str().unwrap();
    assert!(text.len() < 1_100 && text.ends_with("xx\", expected u64"), "{text}");

    host.body(&format!(r#"{{"type":"ping","msg_id":"{long}"}}"#));
    assert!(host.logs()[0].len() < 1_300 && host.logs()[0].contains("expected u64"), "{:?}", host.logs());
}

#[test]
fn a_hundred_bad_lines_are_logged_in_a_second() {
    let mut host = Host::<Patient>::new();

    for second in 0..2 {
        for _ in 0..500 {
            host.engine.receive(Duration::from_secs(second), b"y");
        }
        host.take();
        assert_eq!(host.logs().len(), 101);
        assert_eq!(host.logs()[100], "further warnings about input are not logged in this second");
    }
}

#[test]
fn a_request_beyond_the_queue_before_init_gets_error_11() {
    let mut host = Host::<Patient>::new();
    for _ in 0..100_000 {
        assert!(host.body(PING).is_empty());
    }
    assert_eq!(only_body(host.body(PING))["code"], 11);

    let replies = host.line(INIT);
    assert_eq!(replies.len(), 100_001);
    assert_eq!(replies[0], INIT_OK.replace(r#""msg_id":0"#, r#""msg_id":1"#));
    // The queue no longer counts.
    assert!(host.body(WAIT).is_empty());
}

#[test]
fn async_handlers_refuse_messages_while_too_many_wait() {
    let mut host = Host::<Patient>::ready();
    for _ in 0..2 {
        assert!(host.line(padded(WAIT, MAX_LINE / 2)).is_empty());
    }

    let reply = only_body(host.body(WAIT));
    let text =
        "2 messages of 67108864 bytes in all wait in `async` handlers; the limits are 100000 and 64 MiB";
    assert_eq!((&reply["code"], &reply["text"]), (&json!(11), &json!(text)));

    // Other handlers and timers go on.
    assert_eq!(only_body(host.body(PING))["type"], "ping_ok");
    host.at(1_000);
    assert_eq!(host.logs(), ["tick"]);

    assert_eq!(host.at(10_000).len(), 2);
    assert!(host.body(WAIT).is_empty());
}
