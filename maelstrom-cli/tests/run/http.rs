//! Tests of HTTP requests to `run`, and of their status codes.

use std::{
    io::{self, Write},
    net::TcpStream,
    thread,
    time::Duration,
};

use rustix::process::{Resource, Rlimit, Signal, getrlimit, setrlimit};
use serde_json::Value;
use test_support::{Trial, live::Live};

use crate::{CRASH, assert_has, overview, sandbox_with, start, start_with_log};

const POST: &str = "POST /n0/mirror HTTP/1.1\r\nHost: localhost\r\n";

pub(crate) fn trials() -> Vec<Trial> {
    test_support::trials![
        the_suggested_request_works_and_a_one_way_message_does_not_wait,
        a_node_that_declares_no_requests_is_suggested_none,
        a_client_of_a_host_gets_the_document_and_needs_no_node_in_its_paths,
        topology_is_mentioned_unless_no_node_handles_it,
        values_pass_unchanged_and_spoil_no_report,
        each_error_has_its_status_and_json,
        a_request_with_a_key_runs_once_and_is_one_operation,
        a_key_that_cannot_work_is_refused,
        only_the_refusal_of_a_node_without_keys_names_the_header,
        an_unknown_field_is_refused_and_leaves_its_key_unused,
        only_the_log_has_the_text_of_a_crash,
        foreign_and_malformed_http_is_refused,
        each_legal_spelling_of_a_request_is_served,
        a_body_arrives_however_it_is_framed,
        concurrent_clients_get_their_own_replies_beside_stalled_ones,
        requests_that_wait_do_not_keep_out_another,
    ]
}

fn mirrored(value: &str) -> (u16, String) {
    (200, format!(r#"{{"type":"mirror_ok","value":{value}}}"#))
}

fn the_suggested_request_works_and_a_one_way_message_does_not_wait() {
    let sandbox = sandbox_with("register");
    let live = start(&sandbox, "--role spare:1=./node");

    let words = shlex::split(&live.suggestion).unwrap();
    let path = words[0].strip_prefix(&format!("127.0.0.1:{}", live.port)).unwrap();
    assert_eq!(live.post(path, &words[4]), (200, r#"{"type":"put_ok"}"#.to_owned()));
    assert_has(&live.post("/n0/get", "").1, r#""value":1"#);

    assert_eq!(live.post("/n0/forget", "").0, 202);
    assert_eq!(live.post("/n0/get", ""), live.post("/spare0/get", "{}"));
    assert_has(&overview(&live), r#"put {"value": u64}"#);

    assert_eq!(live.post("/n0/vote", "").0, 403);
    assert!(!overview(&live).contains("vote"));
}

fn a_client_of_a_host_gets_the_document_and_needs_no_node_in_its_paths() {
    let sandbox = sandbox_with("register");
    let live = start(&sandbox, "");

    let (status, text) =
        live.connect().send("GET /openapi.json HTTP/1.1\r\nHost: localhost\r\n\r\n").response();
    let paths = &text.parse::<Value>().unwrap()["paths"];
    assert!(status == 200 && paths["/put"].is_object() && paths["/vote"].is_null(), "{text}");

    assert_eq!(live.post("/put", r#"{"value":7}"#).0, 200);
    assert_has(&live.post("/get", "").1, r#""value":7"#);
    assert_eq!(live.post("/vote", "").0, 403);
}

fn post_with_key(live: &Live, kind: &str, key: &str, body: &str) -> u16 {
    response_with_key(live, kind, key, body).0
}

fn response_with_key(live: &Live, kind: &str, key: &str, body: &str) -> (u16, String) {
    let headers = format!("Host: localhost\r\nidempotency-key: {key}\r\nContent-Length: {}", body.len());
    live.connect().send(&format!("POST /n0/{kind} HTTP/1.1\r\n{headers}\r\n\r\n{body}")).response()
}

fn a_request_with_a_key_runs_once_and_is_one_operation() {
    let sandbox = sandbox_with("register");
    let live = start(&sandbox, "--data data");

    assert_eq!(post_with_key(&live, "put", "a", r#"{"value":1}"#), 200);
    assert_eq!(post_with_key(&live, "put", "b", r#"{"value":2}"#), 200);
    assert_eq!(post_with_key(&live, "put", r#""a""#, r#"{ "value": 1 }"#), 200);
    live.stop(Signal::INT);

    let history = sandbox.read("store/run/latest/history.jsonl");
    assert_eq!(history.matches(r#""put""#).count(), 2 * 2, "{history}");

    let live = start(&sandbox, "--data data");
    assert_eq!(post_with_key(&live, "put", "a", r#"{"value":1}"#), 200);
    assert_eq!(post_with_key(&live, "put", "a", r#"{"value":3}"#), 400);
    assert_has(&live.post("/n0/get", "").1, r#""value":2"#);
}

fn a_key_that_cannot_work_is_refused() {
    let sandbox = sandbox_with("register");
    let live = start(&sandbox, "");

    for key in ["", &"k".repeat(256), "a\r\nIdempotency-Key: b"] {
        assert_eq!(post_with_key(&live, "get", key, ""), 400, "{key}");
    }
    assert_eq!(post_with_key(&live, "forget", "a", ""), 400);
    assert_eq!(post_with_key(&live, "vote", "a", ""), 403);
    assert_eq!(post_with_key(&live, "init", "a", ""), 403);
}

fn only_the_refusal_of_a_node_without_keys_names_the_header() {
    for (node, cause, names_header) in [("puppet", "no such type", true), ("register", "whoami", false)] {
        let sandbox = sandbox_with(node);
        let (status, body) = response_with_key(&start(&sandbox, ""), "whoami", "a", "");

        assert_eq!(status, 501);
        assert_has(&body, cause);
        assert_eq!(body.contains("leave out the header `Idempotency-Key`"), names_header, "{body}");
    }
}

fn a_node_that_declares_no_requests_is_suggested_none() {
    let sandbox = sandbox_with("puppet");
    let live = start(&sandbox, "");

    let form = "/n0/<TYPE> -H 'content-type: application/json' -d '{<FIELDS>}'";
    assert_eq!(live.suggestion, format!("127.0.0.1:{}{form}", live.port));
}

fn topology_is_mentioned_unless_no_node_handles_it() {
    const STAR: &str = r#"{"topology":{"n0":["n1","n2"],"n1":["n0"],"n2":["n0"]}}"#;

    for (node, is_mentioned) in [("puppet", true), ("labelled", true), ("register", false)] {
        let sandbox = sandbox_with(node);
        let mut live = start(&sandbox, "");

        assert_eq!(live.read_until("Logs are in").contains(STAR), is_mentioned, "{node}");
        assert_eq!(overview(&live).contains(STAR), is_mentioned, "{node}");
    }
}

fn values_pass_unchanged_and_spoil_no_report() {
    let sandbox = sandbox_with("puppet");
    let live = start(&sandbox, "");
    let nested = [123, 124, 125, 126, 127, 5_000].map(|depth| "[".repeat(depth) + &"]".repeat(depth));
    let plain =
        ["123456789012345678901234567890123456789012", "0.10", "1e999", r#""ü\n\ud800""#, r#"{"b":1,"a":2}"#];

    for value in plain.into_iter().chain(nested.iter().map(String::as_str)) {
        assert_eq!(live.post("/n1/part/mirror", &format!(r#"{{"value": {value}}}"#)), mirrored(value));
    }
    assert_eq!(live.post("/n0/mirror", "{\"type\":\"mirror\",\n\"value\":[1,\n2]}\n"), mirrored("[1, 2]"));
    assert_has(&live.post("/n0/whoami", r#"{"src": "n1"}"#).1, r#""src":"c"#);

    assert_eq!(live.stop(Signal::TERM).0, Some(143));
    let explained = sandbox.run("explain store/latest");
    assert_has(&(explained.stdout + &explained.stderr), "not checked");
}

fn each_error_has_its_status_and_json() {
    let sandbox = sandbox_with("puppet");
    let live = start(&sandbox, "");
    let mut connection = live.connect();

    for (path, body, status, text) in [
        ("/n0/mirror", "{", 400, "not valid JSON"),
        ("/n0/mirror", "{} {}", 400, "not valid JSON"),
        ("/n0/mirror", "[1]", 400, "JSON object"),
        ("/n0/mirror", "null", 400, "JSON object"),
        ("/n0/mirror", r#"{"typ\u0065":"init"}"#, 400, "`type`"),
        ("/n0/mirror", r#"{"Type":"init"}"#, 400, "`Type`"),
        ("/n0/mirror", r#"{"msg_id":1}"#, 400, "`msg_id`"),
        ("/n0/mirror", r#"{"in_reply_to":1}"#, 400, "`in_reply_to`"),
        ("/n0/mirror?value=1", "", 400, "in the body"),
        ("/n0/%69nit", "", 403, "`init`"),
        ("/n3/mirror", "", 404, "the nodes are n0, n1, n2"),
        ("/n0/", "", 404, "/NODE/TYPE"),
        ("/n0/mirror", &" ".repeat(8 << 20), 413, "1 MiB"),
    ] {
        let (found, json) = connection.post(path, body);
        assert_eq!(found, status, "{path} {json}");
        assert_has(json.parse::<Value>().unwrap()["text"].as_str().unwrap(), text);
    }

    for (code, status) in [(0, 504), (10, 501), (11, 503), (12, 400), (20, 404), (22, 409), (1000, 422)] {
        let expected = (status, format!(r#"{{"type":"error","code":{code}}}"#));
        assert_eq!(live.post("/n0/fail", &format!(r#"{{"code":{code}}}"#)), expected);
    }
}

fn an_unknown_field_is_refused_and_leaves_its_key_unused() {
    let sandbox = sandbox_with("register");
    let live = start(&sandbox, "");
    let refusal = |text: &str| (400, format!(r#"{{"type":"error","code":12,"text":"{text}"}}"#));
    let put = |body| response_with_key(&live, "put", "k", body);

    assert_eq!(
        put(r#"{"value":1,"vaule":2}"#),
        refusal("`put`: unknown field `vaule`, the nearest known one is `value`")
    );
    assert_eq!(put(r#"{"value":2}"#).0, 200);

    assert_eq!(
        live.post("/n0/forget", r#"{"all":true}"#),
        refusal("`forget`: unknown field `all`, there are no fields")
    );
    assert_eq!(live.post("/n0/get", ""), (200, r#"{"type":"get_ok","value":2}"#.to_owned()));
}

fn only_the_log_has_the_text_of_a_crash() {
    let sandbox = sandbox_with("register");
    let live = start_with_log(&sandbox, "");
    let keyed = || response_with_key(&live, "expect", "k", "");
    assert_eq!(live.post("/n0/put", r#"{"value":4711}"#).0, 200);

    // The last one is the stored reply.
    for response in [live.post("/n0/expect", ""), keyed(), keyed()] {
        assert_eq!(response, (500, CRASH.to_owned()));
    }
    assert_eq!(sandbox.read("log").matches("the value is Some(4711)").count(), 3);
}

fn foreign_and_malformed_http_is_refused() {
    let sandbox = sandbox_with("puppet");
    let live = start(&sandbox, "");

    for (request, status) in [
        (POST.replace("localhost", "other.test"), 403),
        (format!("{POST}Origin: http://other.test\r\n"), 403),
        (format!("{POST}Origin: null\r\n"), 403),
        (POST.replace("/n0", "http://other.test/n0"), 403),
        (POST.replace("Host: localhost\r\n", ""), 400),
        (format!("{POST}Host: localhost\r\n"), 400),
        (POST.replace("POST", "GET"), 405),
        ("POST\r\n".to_owned(), 400),
        (format!("{POST}Content-Length: -1\r\n"), 400),
        (format!("{POST}Content-Length: 2\r\nTransfer-Encoding: chunked\r\n"), 400),
        (format!("{POST}Transfer-Encoding: chunked\r\n\r\nzz"), 400),
        (format!("{POST}Transfer-Encoding: chunked\r\n\r\n1\r\n \r\n100000"), 413),
        (format!("{POST}Expect: 100-continue\r\nContent-Length: 99999999999999999999999\r\n"), 413),
    ] {
        assert_eq!(live.connect().send(&request).send("\r\n").response().0, status, "{request}");
    }
    assert_has(&live.stop(Signal::TERM).1, "requests         0 in ");
}

fn each_legal_spelling_of_a_request_is_served() {
    let sandbox = sandbox_with("puppet");
    let live = start(&sandbox, "");

    for request in [
        POST.replace("localhost", "LOCALHOST"),
        format!("{POST}Origin: http://LocalHost\r\n"),
        POST.replace("/n0", "HTTP://127.0.0.1/n0"),
        POST.replace("POST /n0/mirror", "GET http://localhost"),
    ] {
        assert_eq!(live.connect().send(&request).send("\r\n").response().0, 200, "{request}");
    }
    assert_eq!(live.post("/n0/mirror", "\u{feff}{\"value\":1}"), mirrored("1"));
}

fn a_body_arrives_however_it_is_framed() {
    const BODY: &str = r#"{"value":[1,2,3,4,5,6]}"#;
    let sandbox = sandbox_with("puppet");
    let live = start(&sandbox, "");
    let mut connection = live.connect();

    connection.send(&format!("{POST}Expect: 100-continue\r\nContent-Length: {}\r\n\r\n", BODY.len()));
    assert_eq!(connection.response().0, 100);
    connection.send(BODY);

    // All are sent before any response is read.
    for size in 1..=BODY.len() {
        connection.send(POST).send("transfer-encoding: Chunked\r\n\r\n");
        for chunk in BODY.as_bytes().chunks(size) {
            connection.send(&format!("{:x};a=b\r\n{}\r\n", chunk.len(), str::from_utf8(chunk).unwrap()));
        }
        connection.send("0\r\nTrailing: header\r\n\r\n");
    }
    for _ in 0..=BODY.len() {
        assert_eq!(connection.response(), mirrored("[1,2,3,4,5,6]"));
    }
}

fn concurrent_clients_get_their_own_replies_beside_stalled_ones() {
    let sandbox = sandbox_with("puppet");
    let live = start(&sandbox, "");
    let mut stalled: Vec<_> = (0..20).map(|_| live.connect()).collect();
    for connection in &mut stalled {
        connection.send(POST).send("Content-Length: 2\r\n\r\n{");
    }

    thread::scope(|scope| {
        for client in 0..20 {
            let mut connection = live.connect();
            scope.spawn(move || {
                for k in 0..20 {
                    let (path, value) = (format!("/n{}/mirror", k % 3), format!("[{client},{k}]"));
                    assert_eq!(connection.post(&path, &format!(r#"{{"value":{value}}}"#)), mirrored(&value));
                }
            });
        }
    });
    assert_eq!(stalled[0].send("}").response().0, 200);
}

fn requests_that_wait_do_not_keep_out_another() {
    let files = getrlimit(Resource::Nofile);
    setrlimit(Resource::Nofile, Rlimit { current: files.current.map(|limit| limit.max(2_048)), ..files })
        .unwrap();

    let sandbox = sandbox_with("puppet");
    let live = start(&sandbox, "");

    let poll = |_| {
        let mut stream = TcpStream::connect(("127.0.0.1", live.port)).unwrap();
        stream
            .write_all(b"POST /n0/ignore HTTP/1.1\r\nHost: localhost\r\nContent-Length: 0\r\n\r\n")
            .unwrap();
        stream
    };
    let polls: Vec<_> = (0..1_100).map(poll).collect();
    assert_eq!(live.post("/n0/mirror", r#"{"value":1}"#), mirrored("1"));

    // The oldest still waits.
    polls[0].set_read_timeout(Some(Duration::from_millis(1_500))).unwrap();
    assert_eq!(polls[0].peek(&mut [0]).unwrap_err().kind(), io::ErrorKind::WouldBlock);
}
