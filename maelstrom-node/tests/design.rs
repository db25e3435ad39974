//! Tests that pin the project's design decisions. A change that needs one of these tests removed changes the design.
//!
//! Unique ids, broadcast, gossip and topologies are pinned by the tests of the examples `2-unique-ids`,
//! `3a-single-node-broadcast` and `hardened/broadcast`.

use std::{
    collections::BTreeMap,
    path::Path,
    process::Command,
    thread::{self, JoinHandle},
    time::Duration,
};

use maelstrom::{
    Body, Context, Error, Message, RawMessage, Result,
    testing::{TestNode, Value, json},
};
use test_support::Trial;

use crate::process::{INIT, Running, node};

pub(crate) fn run_node(mood: &str) -> Result<()> {
    maelstrom::run_with::<Worker>(mood.to_owned())
}

pub(crate) fn trials() -> Vec<Trial> {
    test_support::trials![
        the_top_level_has_a_workspace_the_macro_the_runtime_examples_and_a_readme,
        the_macro_is_built_on_syn_quote_and_proc_macro2,
        the_runtime_is_built_on_serde_serde_json_and_ulid,
        a_message_has_an_envelope_two_ids_and_a_payload,
        the_generated_enum_is_tagged_by_type_in_snake_case_and_keeps_integer_keys,
        into_reply_swaps_the_addresses_and_names_the_request,
        replies_from_a_counter_have_rising_ids,
        only_a_request_expects_a_reply,
        messages_are_dispatched_to_annotated_methods,
        a_handler_sends_none_one_or_many_messages_besides_its_reply,
        a_timer_gossips_in_every_interval,
        init_ok_comes_first_with_id_0_and_later_replies_count_on,
        each_line_is_answered_while_the_input_is_open,
        the_node_is_built_from_init_and_from_outside_state,
        timers_and_threads_share_an_event_enum_that_no_message_can_reach,
        the_end_of_input_stops_timers,
        the_end_of_input_lets_the_node_join_its_threads_and_exit_with_0,
        a_panic_and_an_error_of_a_thread_are_reported_with_their_context,
        a_panic_of_a_handler_is_reported_with_its_message_and_sender,
    ]
}

#[derive(Default)]
struct Tally {
    counts: BTreeMap<u64, u64>,
}

#[maelstrom::node]
impl Tally {
    #[rpc(reply(keys))]
    fn add_all(&mut self, counts: BTreeMap<u64, u64>) -> usize {
        self.counts.extend(counts);
        self.counts.len()
    }

    #[rpc]
    fn tell(&self, ctx: &Context<Self>, peers: usize) {
        ctx.peers(ctx.others().take(peers)).gossip(self.counts.clone());
    }

    #[rpc]
    fn fail(&self) {
        panic!("as asked");
    }

    #[message]
    fn gossip(&mut self, counts: BTreeMap<u64, u64>) {
        self.counts.extend(counts);
    }

    #[every(300ms)]
    fn spread(&self, ctx: &Context<Self>) {
        ctx.peers(ctx.others()).gossip(self.counts.clone());
    }

    #[event]
    fn measured(&mut self, count: u64) {
        self.counts.insert(0, count);
    }
}

/// A node with a thread, which ends as the node's configuration says.
struct Worker {
    greeting: String,
    thread: Option<JoinHandle<Result<()>>>,
}

#[maelstrom::node]
impl Worker {
    #[init]
    fn new(ctx: &Context<Self>, mood: String) -> Self {
        let greeting = format!("{} of {} {mood}", ctx.id(), ctx.node_ids().len());
        let thread = thread::spawn(move || match mood.as_str() {
            "panics" => panic!("out of ideas"),
            "fails" => Err(Error::crash("out of paper")),
            _ => Ok(()),
        });
        Worker { greeting, thread: Some(thread) }
    }

    #[rpc(reply(greeting))]
    fn greet(&self) -> &str {
        &self.greeting
    }

    #[shutdown]
    fn join(&mut self, ctx: &Context<Self>) -> Result<()> {
        let ended = self.thread.take().unwrap().join();
        let result = ended.unwrap_or_else(|panic| std::panic::resume_unwind(panic));
        result.map_err(|error| error.context("printing"))?;
        ctx.log("joined");
        Ok(())
    }
}

const ADD_ALL: &str = r#"{"src":"c1","dest":"n1","body":{"type":"add_all","counts":{"3":4},"msg_id":7}}"#;
const GREET: &str = r#"{"src":"c1","dest":"n1","body":{"type":"greet","msg_id":7}}"#;

fn tally() -> TestNode<Tally> {
    TestNode::new("n1", ["n1", "n2", "n3"])
}

fn next_body(node: &Running) -> Body<Value> {
    serde_json::from_str::<Message<Value>>(&node.line()).unwrap().body
}

/// Returns a process that has answered `init`.
fn worker(mood: &str) -> Running {
    let mut worker = Running::start(&mut node(mood));
    worker.write(INIT);
    assert_eq!(next_body(&worker).payload, json!({"type": "init_ok"}));
    worker
}

fn root() -> &'static Path {
    Path::new(env!("CARGO_MANIFEST_DIR")).ancestors().nth(2).unwrap()
}

/// Returns cargo's description of the workspace's member in this directory.
fn package(directory: &str) -> Value {
    let arguments = ["metadata", "--no-deps", "--offline", "--format-version=1"];
    let output = Command::new(env!("CARGO")).args(arguments).current_dir(root()).output().unwrap();
    let metadata: Value = serde_json::from_slice(&output.stdout).unwrap();

    let manifest = json!(root().join(directory).join("Cargo.toml"));
    let packages = metadata["packages"].as_array().unwrap();
    packages.iter().find(|package| package["manifest_path"] == manifest).expect(directory).clone()
}

fn assert_depends_on(package: &Value, names: &[&str]) {
    for name in names {
        let is_required =
            |entry: &Value| entry["name"] == *name && entry["kind"].is_null() && entry["optional"] == false;
        assert!(package["dependencies"].as_array().unwrap().iter().any(is_required), "{name}");
    }
}

fn the_top_level_has_a_workspace_the_macro_the_runtime_examples_and_a_readme() {
    assert!(root().join("Cargo.toml").is_file());
    assert!(root().join("README.md").is_file());
    assert_eq!(package("maelstrom-derive")["targets"][0]["kind"], json!(["proc-macro"]));
    assert_depends_on(&package("maelstrom-node"), &["maelstrom-derive"]);
    assert_depends_on(&package("examples"), &["maelstrom"]);
}

fn the_macro_is_built_on_syn_quote_and_proc_macro2() {
    assert_depends_on(&package("maelstrom-derive"), &["syn", "quote", "proc-macro2"]);
}

fn the_runtime_is_built_on_serde_serde_json_and_ulid() {
    assert_depends_on(&package("maelstrom-node"), &["serde", "serde_json", "ulid"]);
}

fn a_message_has_an_envelope_two_ids_and_a_payload() {
    let line = r#"{"src":"n1","dest":"c1","body":{"type":"read_ok","value":3,"msg_id":1,"in_reply_to":2}}"#;
    let body =
        Body { msg_id: Some(1), in_reply_to: Some(2), payload: json!({"type": "read_ok", "value": 3}) };
    let message = Message { src: "n1".into(), dest: "c1".into(), body };

    assert_eq!(serde_json::to_string(&message).unwrap(), line);
    assert_eq!(serde_json::from_str::<Message<Value>>(line).unwrap(), message);
}

fn the_generated_enum_is_tagged_by_type_in_snake_case_and_keeps_integer_keys() {
    let request = RawMessage::from_line(ADD_ALL).unwrap();
    let payload = TallyPayload::decode(&request.body.payload).unwrap().unwrap();

    assert!(matches!(&payload, TallyPayload::AddAll { counts } if counts[&3] == 4));
    assert_eq!(json!(payload), json!({"type": "add_all", "counts": {"3": 4}}));
}

fn into_reply_swaps_the_addresses_and_names_the_request() {
    let reply =
        RawMessage::from_line(ADD_ALL).unwrap().into_reply(Some(2), TallyPayload::AddAllOk { keys: 1 });
    assert_eq!(
        serde_json::to_string(&reply).unwrap(),
        r#"{"src":"n1","dest":"c1","body":{"type":"add_all_ok","keys":1,"msg_id":2,"in_reply_to":7}}"#
    );
}

fn replies_from_a_counter_have_rising_ids() {
    let mut next_id = 1;
    for id in 1..=3 {
        let reply =
            RawMessage::from_line(ADD_ALL).unwrap().into_next_reply(&mut next_id, TallyPayload::TellOk);
        assert_eq!(json!(reply.body), json!({"type": "tell_ok", "msg_id": id, "in_reply_to": 7}));
    }
    assert_eq!(next_id, 4);
}

fn only_a_request_expects_a_reply() {
    let expects_reply = |msg_id, in_reply_to| {
        let body = Body { msg_id, in_reply_to, payload: () };
        Message { src: "c1".into(), dest: "n1".into(), body }.expects_reply()
    };

    assert!(expects_reply(Some(1), None));
    assert!(!expects_reply(None, None));
    assert!(!expects_reply(Some(1), Some(2)));
    assert!(!expects_reply(None, Some(2)));
}

fn messages_are_dispatched_to_annotated_methods() {
    let mut node = tally();
    node.send("n2", json!({"type": "gossip", "counts": {"1": 2}}));
    let reply = node.request(json!({"type": "add_all", "counts": {"3": 4}})).unwrap();

    assert_eq!(reply, json!({"type": "add_all_ok", "keys": 2}));
    assert_eq!(node.state().counts, BTreeMap::from([(1, 2), (3, 4)]));
}

fn a_handler_sends_none_one_or_many_messages_besides_its_reply() {
    let mut node = tally();
    for peers in 0..=2 {
        assert_eq!(node.request(TallyPayload::Tell { peers }).unwrap(), json!({"type": "tell_ok"}));
        assert_eq!(node.sent().len(), peers);
    }
}

fn a_timer_gossips_in_every_interval() {
    let mut node = tally();
    for _ in 0..3 {
        node.advance(Duration::from_millis(299));
        assert_eq!(node.sent(), []);

        node.advance(Duration::from_millis(1));
        let receivers: Vec<_> = node.sent().into_iter().map(|message| message.dest).collect();
        assert_eq!(receivers, ["n2", "n3"]);
    }
}

fn init_ok_comes_first_with_id_0_and_later_replies_count_on() {
    let mut worker = Running::start(&mut node("works"));
    for line in [GREET, INIT, GREET] {
        worker.write(line);
    }

    assert_eq!(json!(next_body(&worker)), json!({"type": "init_ok", "msg_id": 0, "in_reply_to": 1}));
    assert_eq!(next_body(&worker).msg_id, Some(1));
    assert_eq!(next_body(&worker).msg_id, Some(2));
}

fn each_line_is_answered_while_the_input_is_open() {
    let mut worker = worker("works");
    for _ in 0..3 {
        worker.write(GREET);
        assert_eq!(next_body(&worker).in_reply_to, Some(7));
    }
    assert!(worker.finish().0.is_empty());
}

fn the_node_is_built_from_init_and_from_outside_state() {
    let mut worker = worker("sings");
    worker.write(GREET);
    assert_eq!(next_body(&worker).payload["greeting"], "n1 of 2 sings");
}

fn timers_and_threads_share_an_event_enum_that_no_message_can_reach() {
    let mut node = tally();
    let injector = node.injector();
    let thread = thread::spawn(move || {
        injector.inject(TallyEvent::Measured { count: 5 }).unwrap();
        injector.inject(TallyEvent::Spread).unwrap();
    });
    thread.join().unwrap();

    node.advance(Duration::ZERO);
    assert_eq!(node.sent()[0].body.payload, json!({"type": "gossip", "counts": {"0": 5}}));

    let error = node.request(json!({"type": "measured", "count": 6})).unwrap_err();
    assert_eq!(json!(error)["code"], 10);
}

fn the_end_of_input_stops_timers() {
    let mut node = tally();
    node.shutdown().unwrap();
    assert_eq!(node.deadline(), None);

    node.advance(Duration::from_secs(1));
    assert_eq!(node.sent(), []);
}

fn the_end_of_input_lets_the_node_join_its_threads_and_exit_with_0() {
    let (_, status, stderr) = worker("works").finish();
    assert_eq!(status.code(), Some(0));
    assert!(stderr.contains(" n1 joined\n"), "{stderr}");
}

fn a_panic_and_an_error_of_a_thread_are_reported_with_their_context() {
    for (mood, text) in
        [("panics", "panicked while shutting down: out of ideas"), ("fails", "printing: out of paper")]
    {
        let (_, status, stderr) = worker(mood).finish();
        assert_eq!(status.code(), Some(1));
        assert!(stderr.contains(text), "{stderr}");
    }
}

fn a_panic_of_a_handler_is_reported_with_its_message_and_sender() {
    let error = tally().allow_failures().request(TallyPayload::Fail).unwrap_err();
    assert_eq!(error.text(), "panicked while handling `fail` from c1: as asked");
}
