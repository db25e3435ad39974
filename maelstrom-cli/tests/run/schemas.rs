//! Tests that a node is served even if its schema is faulty, and that the log names the problem.

use std::{
    borrow::Cow,
    collections::BTreeMap,
    env, fs,
    path::{Path, PathBuf},
    process::Command,
    sync::Once,
};

use schemars::{JsonSchema, Schema, SchemaGenerator, json_schema};
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use test_support::{
    Trial,
    live::Live,
    sandbox::{self, Sandbox},
};

use crate::{CRASH, assert_has, sandbox_with, start, start_with_log};

const MAKING: &str = "the OpenAPI document can't be built: making the schema of `Dish` for `put`: ";

pub(crate) fn trials() -> Vec<Trial> {
    test_support::trials![
        a_node_serves_whatever_its_schema_does,
        main_runs_only_once,
        a_host_gets_the_document_at_the_start,
        time_without_a_processor_does_not_count_against_a_schema,
        a_failed_start_costs_the_document_only_if_a_schema_has_ended_it,
        a_program_prints_its_document_if_a_variable_asks_for_it,
    ]
}

/// The program's second argument is its mistake.
pub(crate) fn run_node() {
    if let Some(starts) = env::args_os().nth(3).map(PathBuf::from) {
        fs::create_dir_all(starts.join(std::process::id().to_string())).unwrap();
    }
    maelstrom::run::<Kitchen>().unwrap();
}

fn mistake() -> String {
    env::args().nth(2).unwrap()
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
            "panic" => panic!("no schema"),
            "exit" => std::process::exit(0),
            "long" => json_schema!({"description": "long ".repeat(1 << 20)}),
            "hang" => loop {
                std::thread::park();
            },
            "stopped" => {
                static STOP: Once = Once::new();

                STOP.call_once(stop_beyond_the_time_limit);
                json_schema!({"type": "integer"})
            }
            _ => json_schema!({"type": "integer"}),
        }
    }
}

/// Takes the processor from this process, as a busy machine does. Afterwards the waiting thread gets time to look at its clock.
fn stop_beyond_the_time_limit() {
    let script = "kill -STOP $PPID; sleep 6; kill -CONT $PPID; sleep 0.5";

    assert!(Command::new("sh").args(["-c", script]).status().unwrap().success());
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

fn count_starts(sandbox: &Sandbox) -> usize {
    sandbox.path().join("starts").read_dir().unwrap().count()
}

fn a_node_serves_whatever_its_schema_does() {
    let crash = format!("{MAKING}the last start has crashed or hung there");
    let panic = format!("{MAKING}the code has panicked: no schema");

    for (mistake, starts, part) in [
        ("transparent", 2, &*crash),
        ("inline", 2, &crash),
        ("exit", 2, &crash),
        ("hang", 2, &crash),
        ("panic", 1, &panic),
        ("long", 1, "bytes, but the limit is 4 MiB"),
    ] {
        let sandbox = sandbox_of(mistake);
        let live = start_with_log(&sandbox, "--node-count 3");

        for _ in 0..2 {
            assert_eq!(document(&live), (500, CRASH.to_owned()), "{mistake}");
            assert_serves(&live);
        }
        assert_has(&sandbox.read("log"), part);
        assert_eq!(count_starts(&sandbox), 3 * starts, "{mistake}");
    }
}

fn main_runs_only_once() {
    let sandbox = sandbox_of("none");
    let live = start(&sandbox, "--node-count 1");

    for _ in 0..2 {
        let (status, text) = document(&live);
        assert_has(&text, r#""Dish":{"format":"int64","type":"integer"}"#);
        assert_eq!(status, 200);
        assert_serves(&live);
    }
    assert_eq!(count_starts(&sandbox), 1);
}

/// Starts the node as a host does, and asks it for its document. Returns the document, the problem, or nothing after a failed start.
fn start_as_host(mistake: &str, data: Option<&Path>, has_failed: bool) -> Option<Result<String, String>> {
    let deployment = json!({"is_copy": false, "wants_openapi": true, "wants_openapi_on_request": has_failed});
    let init =
        json!({"type": "init", "msg_id": 1, "node_id": "n1", "node_ids": ["n1"], "$deployment": deployment});
    let lines = [init, json!({"type": "$openapi", "msg_id": 2})]
        .map(|body| format!("{}\n", json!({"src": "host", "dest": "n1", "body": body})));

    let mut node = Command::new(env::current_exe().unwrap());
    node.args(["--kitchen", mistake]).envs(data.map(|data| ("MAELSTROM_DATA", data)));
    let outcome = sandbox::run(&mut node, &lines.concat());

    let mut replies = outcome.stdout.lines().map(|line| line.parse::<Value>().unwrap()["body"].take());
    let (init_ok, answer) = (replies.next()?, replies.next().unwrap());
    assert_eq!(outcome.stderr.contains("the OpenAPI document can't be built"), init_ok["$openapi"] == true);

    Some(match init_ok["$openapi"].as_str() {
        Some(text) => Ok(text.to_owned()),
        None => Err(answer["text"].as_str().unwrap().to_owned()),
    })
}

fn a_host_gets_the_document_at_the_start() {
    assert_has(&start_as_host("none", None, false).unwrap().unwrap(), "/put");
    assert_has(
        &start_as_host("panic", None, false).unwrap().unwrap_err(),
        "the code has panicked: no schema",
    );
    assert_has(&start_as_host("long", None, false).unwrap().unwrap_err(), "the limit is 4 MiB");
}

fn time_without_a_processor_does_not_count_against_a_schema() {
    assert_has(&start_as_host("stopped", None, false).unwrap().unwrap(), "/put");
}

fn a_failed_start_costs_the_document_only_if_a_schema_has_ended_it() {
    let sandbox = sandbox_of("none");
    let data = sandbox.path().join("data");

    // The host of 79932753 does not say that a start has failed.
    for is_told in [true, false] {
        assert_eq!(start_as_host("exit", Some(&data), false), None);
        assert_has(&start_as_host("exit", Some(&data), is_told).unwrap().unwrap_err(), MAKING);

        assert_has(&start_as_host("none", Some(&data), is_told).unwrap().unwrap(), "/put");
        assert!(!data.join("openapi.unfinished").exists());
    }

    assert_has(&start_as_host("exit", None, true).unwrap().unwrap_err(), "a schema may have been the cause");
}

fn a_program_prints_its_document_if_a_variable_asks_for_it() {
    let mut node = Command::new(env::current_exe().unwrap());
    let outcome = sandbox::run(node.args(["--kitchen", "none"]).env("MAELSTROM_PRINT_OPENAPI", "1"), "");

    let report: Value = outcome.stdout.trim().strip_prefix("$openapi ").unwrap().parse().unwrap();
    assert_eq!(report[0], "document");
    assert_has(report[1].as_str().unwrap(), "/put");
}
