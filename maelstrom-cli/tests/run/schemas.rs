//! A node serves whatever its schema does, and the request for its document names the problem.

use std::{borrow::Cow, collections::BTreeMap, env, hint::black_box, process::Command};

use schemars::{JsonSchema, Schema, SchemaGenerator, json_schema};
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use test_support::{
    Trial,
    live::Live,
    sandbox::{self, Sandbox},
};

use crate::{assert_has, sandbox_with, start};

const MAKING: &str = "the OpenAPI document can't be built: making the schema of `Dish` for `put`: ";

pub(crate) fn trials() -> Vec<Trial> {
    test_support::trials![
        a_node_serves_whatever_its_schema_does,
        a_node_serves_while_its_schema_hangs,
        main_runs_again_only_for_the_first_request_for_the_document,
        a_host_gets_the_document_at_the_start_without_a_second_process,
        a_problem_of_the_start_is_repeated_without_a_second_process,
    ]
}

/// The program's second argument is its mistake.
pub(crate) fn run_node() {
    let is_first = env::var_os("MAELSTROM_PRINT_OPENAPI").is_none();

    match &*mistake() {
        "main" | "panic-once" if !is_first => return,
        "count" => std::fs::create_dir_all(starts().join(std::process::id().to_string())).unwrap(),
        "large" => std::mem::forget(black_box(Vec::<u8>::with_capacity(1 << 30))),
        "print" if !is_first => print!("an unfinished line"),
        _ => {}
    }
    maelstrom::run::<Kitchen>().unwrap();
}

fn mistake() -> String {
    env::args().nth(2).unwrap()
}

fn starts() -> std::path::PathBuf {
    env::args_os().nth(3).unwrap().into()
}

#[derive(Serialize, Deserialize, JsonSchema)]
#[serde(transparent)]
struct Transparent(BTreeMap<String, Transparent>);

#[derive(Serialize, Deserialize, JsonSchema)]
#[schemars(inline)]
struct Inline(Vec<Inline>);

#[derive(Serialize, Deserialize)]
struct Dish(u8);

impl JsonSchema for Dish {
    fn schema_name() -> Cow<'static, str> {
        "Dish".into()
    }

    fn json_schema(generator: &mut SchemaGenerator) -> Schema {
        match &*mistake() {
            "transparent" => generator.subschema_for::<Transparent>(),
            "inline" => generator.subschema_for::<Inline>(),
            "panic" | "panic-once" => panic!("no schema"),
            "exit" => std::process::exit(0),
            "memory" => json_schema!({"maximum": black_box(Vec::<u8>::with_capacity(1 << 30)).len()}),
            "long" => json_schema!({"description": "long ".repeat(1 << 20)}),
            "hang" => loop {
                std::thread::park();
            },
            _ => json_schema!({"type": "integer"}),
        }
    }
}

#[derive(Default)]
struct Kitchen;

#[maelstrom::node]
impl Kitchen {
    #[rpc(reply(dish))]
    fn put(dish: Dish) -> Dish {
        dish
    }
}

fn sandbox_of(mistake: &str) -> Sandbox {
    sandbox_with(&format!("kitchen {mistake} \"$(dirname \"$0\")/starts\""))
}

fn document(live: &Live) -> (u16, String) {
    live.connect().send("GET /openapi.json HTTP/1.1\r\nHost: localhost\r\n\r\n").response()
}

#[track_caller]
fn assert_serves(live: &Live) {
    assert_eq!(live.post("/put", r#"{"dish":7}"#), (200, r#"{"type":"put_ok","dish":7}"#.to_owned()));
}

fn a_node_serves_whatever_its_schema_does() {
    let crash = format!("{MAKING}the process has crashed");
    let panic = format!("{MAKING}the code has panicked: no schema");

    for (mistake, status, part) in [
        ("print", 200, r#""Dish":{"format":"int64","type":"integer"}"#),
        ("large", 200, r#""Dish":{"format":"int64","type":"integer"}"#),
        ("transparent", 500, &*crash),
        ("inline", 500, &crash),
        ("exit", 500, &crash),
        #[cfg(target_os = "linux")]
        ("memory", 500, &crash),
        ("panic", 500, &panic),
        ("long", 500, "bytes, but the limit is 4 MiB"),
        ("main", 500, "a second time: the process has ended before `maelstrom::run`"),
    ] {
        let sandbox = sandbox_of(mistake);
        let live = start(&sandbox, "--node-count 1");

        for _ in 0..2 {
            let answer = document(&live);
            assert_has(&answer.1, part);
            assert_eq!(answer.0, status, "{mistake}");
            assert_serves(&live);
        }
    }
}

fn a_node_serves_while_its_schema_hangs() {
    let sandbox = sandbox_of("hang");
    let live = start(&sandbox, "--node-count 1");

    let mut waiting = live.connect();
    let waiting = waiting.send("GET /openapi.json HTTP/1.1\r\nHost: localhost\r\n\r\n");
    assert_serves(&live);

    assert_has(&waiting.response().1, &format!("{MAKING}it has not ended within 10s"));
    assert_serves(&live);
}

fn main_runs_again_only_for_the_first_request_for_the_document() {
    let sandbox = sandbox_of("count");
    let live = start(&sandbox, "--node-count 1");
    let starts = || sandbox.path().join("starts").read_dir().unwrap().count();

    assert_serves(&live);
    assert_eq!(starts(), 1);

    assert_eq!([document(&live).0, document(&live).0], [200; 2]);
    assert_eq!(starts(), 2);
}

fn init_of_host() -> String {
    let deployment = json!({"is_copy": false, "wants_openapi": true});
    let init =
        json!({"type": "init", "msg_id": 1, "node_id": "n1", "node_ids": ["n1"], "$deployment": deployment});

    format!("{}\n", json!({"src": "host", "dest": "n1", "body": init}))
}

fn a_host_gets_the_document_at_the_start_without_a_second_process() {
    let line = init_of_host();

    for (mistake, has_document) in [("main", true), ("panic", false), ("long", false)] {
        let mut node = Command::new(env::current_exe().unwrap());
        let outcome = sandbox::run(node.args(["--kitchen", mistake]), &line);
        let reply = &outcome.stdout.parse::<Value>().unwrap()["body"];

        assert_eq!(reply["type"], "init_ok");
        assert_eq!(reply["$openapi"].as_str().is_some_and(|text| text.contains("/put")), has_document);
        assert_eq!(outcome.stderr.contains("the OpenAPI document can't be built"), !has_document);
    }
}

fn a_problem_of_the_start_is_repeated_without_a_second_process() {
    let request = json!({"src": "host", "dest": "n1", "body": {"type": "$openapi", "msg_id": 2}});
    let mut node = Command::new(env::current_exe().unwrap());
    let outcome =
        sandbox::run(node.args(["--kitchen", "panic-once"]), &format!("{}{request}\n", init_of_host()));

    // A second process would have ended in `main`.
    let reply: Value = outcome.stdout.lines().last().unwrap().parse().unwrap();
    assert_eq!(reply["body"]["in_reply_to"], 2);
    assert_has(reply["body"]["text"].as_str().unwrap(), &format!("{MAKING}the code has panicked: no schema"));
}
