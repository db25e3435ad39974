//! Nodes made of parts.

use std::{
    cell::RefCell,
    hash::{BuildHasher, BuildHasherDefault, DefaultHasher},
    thread,
    time::Duration,
};

use maelstrom::{
    Context, Error, NodeId, Part, RawMessage, Result, Timer,
    testing::{TestNode, Value, json},
};
use test_support::time::ms;

/// Has every kind of handler, with `&mut self`.
struct Journal {
    entries: Vec<String>,
    reminder: Option<Timer>,
}

#[maelstrom::node]
impl Journal {
    #[init]
    fn new(ctx: &Context<Self>) -> Result<Self> {
        Ok(Self { entries: ctx.storage().entries(..)?, reminder: None })
    }

    #[rpc(reply(length))]
    fn append(&mut self, ctx: &Context<Self>, entry: String) -> Result<usize> {
        if entry.is_empty() {
            return Err(Error::precondition_failed("an entry needs a text"));
        }
        ctx.storage().append(&entry)?;
        ctx.storage().put("last", &entry)?;
        ctx.peers(ctx.others()).copy(&entry);
        self.entries.push(entry);
        Ok(self.entries.len())
    }

    #[message]
    fn copy(&mut self, entry: &str) {
        self.entries.push(entry.to_owned());
    }

    #[rpc]
    fn remind(&mut self, ctx: &Context<Self>, text: String) {
        self.reminder = Some(ctx.after(ms(50), JournalEvent::Reminder { text }));
    }

    #[event]
    fn reminder(&mut self, text: String) {
        self.entries.push(text);
    }

    #[every(100ms)]
    fn tick(&mut self) {
        self.entries.push("tick".to_owned());
    }

    #[rpc]
    fn fail(&self) {
        panic!("broken");
    }

    #[shutdown]
    fn close(&self, ctx: &Context<Self>) -> Result<()> {
        ctx.storage().put("closed", &true)
    }
}

/// Has `async` handlers.
#[derive(Debug, Default)]
struct Asker {
    answers: RefCell<Vec<u64>>,
}

#[maelstrom::node]
impl Asker {
    #[init]
    async fn new(ctx: &Context<Self>) -> Self {
        ctx.sleep(ms(10)).await;
        Self::default()
    }

    #[rpc(reply(number))]
    fn number(&self) -> u64 {
        7
    }

    #[rpc(reply(number))]
    async fn ask(&self, ctx: &Context<Self>, node: NodeId) -> Result<u64> {
        let number = ctx.peer(node).number().await?;
        self.answers.borrow_mut().push(number);
        Ok(number)
    }

    #[rpc]
    fn ask_later(&self, ctx: &Context<Self>, node: NodeId) {
        ctx.spawn(async move |asker, ctx| asker.ask(&ctx, node).await.map(drop));
    }

    #[shutdown]
    async fn close(&self, ctx: &Context<Self>) -> Result<()> {
        ctx.sleep(ms(10)).await;
        ctx.storage().put("closed", &true)
    }

    #[fallback]
    fn other(&self, ctx: &Context<Self>, message: &RawMessage<'_>) {
        ctx.reply(&json!({"type": "other_ok", "message": &message.body.payload}));
    }
}

/// A part with a part, and two parts of one type.
#[derive(Default)]
struct Office {
    inner: Part<Desk>,
    public: Part<Journal>,
}

#[derive(Debug, Default)]
struct Desk {
    journal: Part<Journal>,
    asker: Part<Asker>,
}

#[maelstrom::node(parts(journal: Journal as "journal.", asker: Asker as "asker."))]
impl Desk {
    #[rpc(reply(sum))]
    fn sum(&self) -> u64 {
        self.asker.answers.borrow().iter().sum()
    }
}

#[maelstrom::node(parts(inner: Desk as "desk.", public: Journal))]
impl Office {
    #[rpc(reply(lengths))]
    fn lengths(&self) -> [usize; 2] {
        [self.inner.borrow().journal.borrow().entries.len(), self.public.borrow().entries.len()]
    }

    #[rpc]
    fn note(&self, ctx: &Context<Self>, node: NodeId) {
        self.public.borrow_mut().copy("own");
        ctx.peer(&node).public().copy("theirs");
        ctx.peer(node).inner().journal().copy("hidden");
    }
}

fn office() -> TestNode<Office> {
    let mut node = TestNode::before_handshake((), 0);
    let init = node.start_request("c0", json!({"type": "init", "node_id": "n1", "node_ids": ["n1", "n2"]}));
    assert!(node.reply(init).is_none());
    node.advance(ms(10));
    assert_eq!(node.reply(init).unwrap().unwrap()["type"], "init_ok");
    node
}

fn sent(node: &mut TestNode<Office>) -> Vec<Value> {
    node.sent().into_iter().map(|message| message.body.payload).collect()
}

#[test]
fn messages_reach_their_part_and_it_sends_to_the_same_part() {
    let mut node = office();
    for (kind, length) in [("append", 1), ("desk.journal.append", 1), ("desk.journal.append", 2)] {
        let reply = node.request(json!({"type": kind, "entry": "a"})).unwrap();
        assert_eq!(reply, json!({"type": "append_ok", "length": length}));
        assert_eq!(sent(&mut node), [json!({"type": kind.replace("append", "copy"), "entry": "a"})]);
    }
    assert_eq!(node.request(json!({"type": "lengths"})).unwrap()["lengths"], json!([2, 1]));
    node.request(json!({"type": "note", "node": "n2"})).unwrap();
    let expected = [("copy", "theirs"), ("desk.journal.copy", "hidden")];
    assert_eq!(sent(&mut node), expected.map(|(kind, entry)| json!({"type": kind, "entry": entry})));
}

#[test]
fn errors_and_panics_of_a_part_are_replied_once() {
    let mut node = office().allow_failures();
    let refused = node.request(json!({"type": "desk.journal.append", "entry": ""})).unwrap_err();
    assert_eq!(refused.text(), "an entry needs a text");
    let panicked = node.request(json!({"type": "desk.journal.fail"})).unwrap_err();
    assert!(panicked.text().ends_with("broken"), "{panicked}");
    let unknown = node.request(json!({"type": "desk.journal.read"})).unwrap_err();
    assert_eq!(unknown.text(), "this node has no handler for `desk.journal.read`");
    assert!(node.sent().is_empty());
}

#[test]
fn an_async_handler_of_a_part_awaits_the_same_part_of_another_node() {
    let mut node = office();
    for kind in ["desk.asker.ask", "desk.asker.ask_later"] {
        let request = node.start_request("c1", json!({"type": kind, "node": "n2"}));
        let asked = node.sent().remove(0);
        assert_eq!(asked.body.payload, json!({"type": "desk.asker.number"}));
        node.answer(&asked, json!({"type": "number_ok", "number": 5}));
        assert!(node.reply(request).unwrap().is_ok());
    }
    assert_eq!(node.request(json!({"type": "desk.sum"})).unwrap()["sum"], 10);
}

#[test]
fn the_fallback_of_a_part_gets_the_messages_with_its_prefix() {
    let mut node = office();
    let reply = node.request(json!({"type": "desk.asker.what", "x": 1})).unwrap();
    assert_eq!(reply, json!({"type": "other_ok", "message": {"type": "what", "x": 1}}));
    assert!(node.request(json!({"type": "desk.what"})).is_err());
}

#[test]
fn parts_have_timers_and_events_of_their_own() {
    let mut node = office();
    node.request(json!({"type": "desk.journal.remind", "text": "b"})).unwrap();
    node.advance(ms(49));
    assert_eq!(node.request(json!({"type": "lengths"})).unwrap()["lengths"], json!([0, 0]));
    node.advance(ms(1));
    assert_eq!(node.request(json!({"type": "lengths"})).unwrap()["lengths"], json!([1, 0]));
    node.advance(ms(50));
    assert_eq!(node.request(json!({"type": "lengths"})).unwrap()["lengths"], json!([2, 1]));
    node.inject(OfficeEvent::Public(JournalEvent::Tick));
    assert_eq!(node.request(json!({"type": "lengths"})).unwrap()["lengths"], json!([2, 2]));
}

#[test]
fn another_thread_injects_events_into_a_part_until_the_node_ends() {
    let mut node = office();
    let injector = node.state().inner.borrow().journal.ctx().injector();
    let event = || JournalEvent::Reminder { text: "c".to_owned() };
    let injector = thread::spawn(move || {
        injector.inject(event()).unwrap();
        injector
    });
    let injector = injector.join().unwrap();
    assert_eq!(node.deadline(), Some(node.now()));
    node.advance(Duration::ZERO);
    assert_eq!(node.request(json!({"type": "lengths"})).unwrap()["lengths"], json!([1, 0]));
    node.shutdown().unwrap();
    injector.inject(event()).unwrap_err();
}

#[test]
fn parts_have_storage_of_their_own_and_are_shut_down() {
    let mut node = office();
    node.request(json!({"type": "append", "entry": "a"})).unwrap();
    node.request(json!({"type": "desk.journal.append", "entry": "b"})).unwrap();
    node.storage().append("c").unwrap();
    let writes = [
        r#"["part","$durable/parts",["put","",{"inner":"part","inner/asker":"part","inner/journal":"part","public":"part"}]]"#,
        r#"["part","public",["append","a"]]"#,
        r#"["part","public",["put","last","a"]]"#,
        r#"["part","inner/journal",["append","b"]]"#,
        r#"["part","inner/journal",["put","last","b"]]"#,
        r#"["append","c"]"#,
    ];
    assert_eq!(node.writes().to_string(), format!("[{}]", writes.join(",")));
    node.shutdown().unwrap();
    for part in ["public", "inner/journal", "inner/asker"] {
        assert_eq!(node.storage().part(part).get("closed").unwrap(), Some(true), "{part}");
    }
    assert_eq!(node.storage().keys(), Vec::<String>::new());
}

/// Two parts of one type.
#[derive(Default)]
struct Twins {
    left: Part<Journal>,
    right: Part<Journal>,
}

#[maelstrom::node(parts(left: Journal as "left.", right: Journal as "right."))]
impl Twins {}

#[test]
fn a_restarted_part_finds_its_own_data() {
    let mut node = TestNode::<Twins>::new("n1", ["n1"]);
    for (kind, entry) in [("left.append", "a"), ("right.append", "b"), ("left.append", "c")] {
        node.request(json!({"type": kind, "entry": entry})).unwrap();
    }
    node.restart();
    assert_eq!(node.state().left.borrow().entries, ["a", "c"]);
    assert_eq!(node.state().right.borrow().entries, ["b"]);
}

#[test]
fn the_debug_output_of_a_node_contains_its_parts() {
    let node = office();
    let desk = format!("{:?}", node.state().inner);
    assert_eq!(desk, "Desk { journal: Part, asker: Asker { answers: RefCell { value: [] } } }");
}

#[derive(Default, Hash)]
struct Tally(u64);

#[maelstrom::node]
impl Tally {
    #[rpc]
    fn count(&mut self) {
        self.0 += 1;
    }
}

#[derive(Default, Hash)]
struct Tallies {
    tally: Part<Tally>,
}

#[maelstrom::node(parts(tally: Tally))]
impl Tallies {}

#[test]
fn a_part_has_the_hash_of_its_node() {
    let hash_after = |counts| {
        let mut node = TestNode::<Tallies>::new("n1", ["n1"]);
        for _ in 0..counts {
            node.request(json!({"type": "count"})).unwrap();
        }

        // A shared borrow does not hide it.
        let _borrowed = node.state().tally.borrow();
        BuildHasherDefault::<DefaultHasher>::new().hash_one(node.state())
    };

    assert_eq!(hash_after(1), hash_after(1));
    assert_ne!(hash_after(1), hash_after(2));
}
