//! Reliable messages of nodes that start from an old copy of their storage. The workbench's test `reliable` generates more cases.

use maelstrom::{
    Context, Result,
    engine::EngineOptions,
    storage::{Batch, Snapshot},
    testing::{TestNode, Value, json},
};

use crate::support::{Host, INIT};

#[derive(Default)]
struct Notes {
    handled: Vec<String>,
}

#[maelstrom::node]
impl Notes {
    #[message]
    fn tell(&self, ctx: &Context<Self>, text: String) -> Result<()> {
        ctx.peer("n2").note(text)
    }

    #[message(reliable)]
    fn note(&mut self, text: String) {
        self.handled.push(text);
    }
}

/// A sender with its disk, and a receiver.
struct Pair {
    sender: Host<Notes>,
    lives: u64,
    disk: Snapshot,
    in_flight: Vec<Value>,
    receiver: TestNode<Notes>,
}

impl Pair {
    fn new() -> Self {
        let receiver = TestNode::new("n2", ["n1", "n2"]);
        Self { sender: Host::ready(), lives: 0, disk: Snapshot::default(), in_flight: Vec::new(), receiver }
    }

    /// Restarts the sender with this disk. The batches in flight are lost.
    fn start_from(&mut self, disk: Snapshot) {
        self.lives += 1;
        self.sender = Host::with_options(EngineOptions::new(self.lives).stored(disk.clone()));
        self.disk = disk;

        self.in_flight.clear();
        self.give_sender(INIT);
    }

    fn restart(&mut self) {
        self.start_from(self.disk.clone());
    }

    fn tell(&mut self, text: &str) {
        self.give_sender(
            &json!({"src": "c1", "dest": "n1", "body": {"type": "tell", "text": text}}).to_string(),
        );
    }

    fn tell_and_settle(&mut self, text: &str) {
        self.tell(text);
        self.settle();
    }

    fn settle(&mut self) {
        while let Some(batch) = self.in_flight.pop() {
            self.receiver.send("n1", batch);

            for answer in self.receiver.sent() {
                self.give_sender(
                    &json!({"src": "n2", "dest": "n1", "body": answer.body.payload}).to_string(),
                );
            }
        }
    }

    fn give_sender(&mut self, line: &str) {
        let sent = self.sender.line(line).into_iter().map(|line| line.parse::<Value>().unwrap());
        self.in_flight.extend(sent.filter(|sent| sent["dest"] == "n2").map(|sent| sent["body"].clone()));
        self.disk.apply(&self.sender.output.writes);
    }

    fn handled(&self) -> &[String] {
        &self.receiver.state().handled
    }
}

/// Returns a batch of a sender that has sent one message in each life, and has numbered its streams by them.
fn batch_of_life(life: u64, replaces: Option<u64>) -> Value {
    let messages = json!([{"type": "note", "text": "a"}]);
    let follows = life.checked_sub(1);

    json!({
        "type": "$reliable", "stream": life, "replaces": replaces.or(follows), "follows": follows,
        "first": life, "messages": messages,
    })
}

#[test]
fn a_restart_begins_a_stream_in_the_documented_formats() {
    let mut pair = Pair::new();
    pair.tell("a");
    let old = pair.in_flight[0]["stream"].clone();
    pair.settle();

    pair.restart();
    pair.tell("b");
    let new = pair.in_flight[0]["stream"].clone();
    let messages = json!([{"type": "note", "text": "b"}]);

    assert_ne!(new, old);
    assert_eq!(
        pair.in_flight,
        [
            json!({"type": "$reliable", "stream": new, "replaces": old, "follows": old, "first": 1, "messages": messages})
        ]
    );
    assert_eq!(pair.disk.part("$reliable/starts/n2").log()[0].to_string(), format!("[{new},1,{old}]"));

    pair.settle();
    let replaced = pair.receiver.storage().part("$reliable/replaced/n1").entries::<Value>(..);
    assert_eq!(replaced.unwrap(), [json!([old, 1])]);
}

#[test]
fn a_backup_that_is_restored_again_and_again_neither_loses_nor_repeats_a_message() {
    let mut pair = Pair::new();
    pair.tell("a");
    let backup = pair.disk.clone();

    for text in ["b", "c", "d"] {
        pair.tell_and_settle(text);
        pair.start_from(backup.clone());
    }

    assert_eq!(pair.handled(), ["a", "b", "c", "d"]);
}

#[test]
fn a_restored_queue_that_was_handled_lets_no_late_batch_in() {
    let mut pair = Pair::new();
    pair.tell("a");
    let backup = pair.disk.clone();
    pair.settle();
    pair.tell("late");
    let late = pair.in_flight.remove(0);

    pair.start_from(backup.clone());
    pair.tell_and_settle("b");
    pair.start_from(backup);
    pair.settle();
    pair.receiver.send("n1", late);

    assert_eq!(pair.handled(), ["a", "b"]);
}

#[test]
fn messages_stay_in_the_stream_in_which_a_program_without_starts_has_sent_them() {
    let mut pair = Pair::new();
    pair.tell("a");
    let stream = pair.in_flight[0]["stream"].clone();
    pair.restart();
    pair.tell("b");

    // After a rollback, both are handled, and the first is acknowledged.
    let messages = json!([{"type": "note", "text": "a"}, {"type": "note", "text": "b"}]);
    pair.receiver
        .send("n1", json!({"type": "$reliable", "stream": stream, "first": 0, "messages": messages}));
    pair.disk.apply(&r#"[["part","$reliable/to/n2",["drop_prefix",1]]]"#.parse::<Batch>().unwrap());

    pair.restart();
    assert_eq!(pair.in_flight[0]["messages"], json!([messages[1]]));

    pair.tell_and_settle("c");
    assert_eq!(pair.handled(), ["a", "b", "c"]);
}

#[test]
fn a_receiver_that_is_behind_goes_on_and_logs_that_once() {
    let mut receiver = Pair::new().receiver;
    for life in [0, 2, 2] {
        receiver.send("n1", batch_of_life(life, Some(0)));
    }

    let [line] = receiver.logs().try_into().unwrap();
    assert!(line.starts_with("reliable messages from n1: some before number 2 are missing"), "{line}");
    assert_eq!(receiver.state().handled.len(), 2);
}

#[test]
fn a_receiver_forgets_the_oldest_streams_and_logs_when_that_may_matter() {
    let mut receiver = Pair::new().receiver;
    for life in 0..=1_025 {
        receiver.send("n1", batch_of_life(life, None));
    }

    receiver.send("n1", batch_of_life(1, Some(1_025)));
    assert_eq!((receiver.state().handled.len(), receiver.logs().len()), (1_026, 0));

    receiver.send("n1", batch_of_life(0, Some(1_025)));
    assert_eq!((receiver.state().handled.len(), receiver.logs().len()), (1_027, 1));
}

#[test]
fn replaced_streams_of_strangers_are_limited() {
    let mut receiver = Pair::new().receiver;
    receiver.send("n8", batch_of_life(0, None));
    for stream in 0..(1 << 15) - 1 {
        receiver.storage().part("$reliable/replaced/n8").append(&[stream, 1]).unwrap();
    }
    receiver.restart();

    for (sender, expected) in [("n9", 1), ("n1", 3)] {
        for life in 0..4 {
            receiver.send(sender, batch_of_life(life, None));
        }

        let replaced = receiver.storage().part(&format!("$reliable/replaced/{sender}")).entries::<Value>(..);
        assert_eq!(replaced.unwrap().len(), expected);
    }
}
