//! One client, with its offset in each log that it polls.

use std::collections::BTreeMap;

use super::{
    super::{Next, Op, RequestBody, Session, fields, fields_without_maps},
    offsets::{self, Offsets},
};
use crate::{Difference, Quirk, Value, base::history::Kind};

/// A client. A new one has no log assigned.
#[derive(Debug, Default)]
pub(super) struct Client {
    /// The next offset to poll of each key.
    next: Offsets,
    /// The value of `next` before the last poll.
    before_poll: Offsets,
    replies: Replies,
}

/// The replies to the current operation so far.
#[derive(Debug, Default)]
enum Replies {
    #[default]
    NoReply,
    /// The messages that a poll returned, and the offsets to commit.
    Polled(Value, Offsets),
    /// The committed offsets that the node reported.
    Committed(Value),
}

impl Client {
    pub(super) fn first_request(&self, op: &Op) -> RequestBody {
        let body = RequestBody::new();
        match &*op.f {
            "send" => {
                let [key, message] = key_and_message(op);
                body.with("key", key).with("msg", message).with("type", "send")
            }
            "poll" => body.with("offsets", &self.next).with("type", "poll"),
            _ => body.with("keys", &op.value).with("type", "list_committed_offsets"),
        }
    }

    /// Returns the messages of a poll; otherwise the operation's own value.
    pub(super) fn value(&self, op: &Op) -> Value {
        match &self.replies {
            Replies::Polled(messages, _) => {
                Value::List(vec![Value::List(vec!["poll".into(), messages.clone()])])
            }
            Replies::NoReply | Replies::Committed(_) => op.value.clone(),
        }
    }

    fn polled(&mut self, op: &Op, messages: &Value) -> Next {
        let greatest = offsets::greatest(messages);
        let after = |(key, offset): (&String, &i64)| (key.clone(), offset.saturating_add(1));
        self.before_poll.clone_from(&self.next);
        offsets::merge(&mut self.next, greatest.iter().map(after).collect());
        let commit = RequestBody::new().with("offsets", &greatest).with("type", "commit_offsets");
        let has_messages = !greatest.is_empty();
        self.replies = Replies::Polled(messages.clone(), greatest);
        if has_messages { Next::Request(commit) } else { Next::Done(self.value(op)) }
    }

    /// Replaces the assigned keys. Each continues at the client's last offset, or else at the committed one, or else at
    /// 0.
    fn assign(&mut self, op: &Op, committed: &Offsets) {
        let before = std::mem::take(&mut self.next);
        for key in op.value.as_list().unwrap_or_default().iter().filter_map(Value::as_str) {
            let known = before.get(key).or_else(|| committed.get(key));
            let next = if is_from_beginning(op) { 0 } else { known.copied().unwrap_or(0) };
            self.next.insert(key.to_owned(), next);
        }
    }
}

impl Session for Client {
    fn begin(&mut self, op: &Op) -> Next {
        self.replies = Replies::NoReply;
        match &*op.f {
            "crash" => Next::Crash,
            "assign" if is_from_beginning(op) => {
                self.assign(op, &Offsets::new());
                Next::Done(op.value.clone())
            }
            _ => Next::Request(self.first_request(op)),
        }
    }

    fn reply(&mut self, op: &Op, reply: &Value) -> Result<Next, String> {
        match (&*op.f, &self.replies) {
            ("send", _) => {
                let [offset] = fields_without_maps(reply, "send_ok", ["offset"])?;
                offset.as_integer().ok_or("its `offset` is not an integer")?;
                let [key, message] = key_and_message(op);
                let pair = Value::List(vec![offset.clone(), message]);
                Ok(Next::Done(Value::List(vec![Value::List(vec!["send".into(), key, pair])])))
            }
            ("poll", Replies::NoReply) => {
                let [messages] = fields(reply, "poll_ok", ["msgs"])?;
                check_messages(messages)?;
                Ok(self.polled(op, messages))
            }
            ("poll", _) => fields(reply, "commit_offsets_ok", []).map(|[]| Next::Done(self.value(op))),
            _ => {
                let [offsets] = fields(reply, "list_committed_offsets_ok", ["offsets"])?;
                self.assign(op, &read_offsets(offsets)?);
                self.replies = Replies::Committed(offsets.clone());
                Ok(Next::Done(op.value.clone()))
            }
        }
    }

    fn refused(&mut self, _: &Op) -> Option<Difference> {
        let Replies::Polled(..) = self.replies else { return None };

        // The history does not have the messages of a failed poll, so going on after them would skip them.
        self.next.clone_from(&self.before_poll);
        let text =
            "go on after the messages of a poll whose commit was refused, and blame the node for the gap";
        Some(Difference { quirk: Quirk::RefusedCommits, text: text.to_owned() })
    }

    fn further(&self, op: &Op, kind: Kind) -> BTreeMap<String, Value> {
        let mut further = BTreeMap::new();
        if is_from_beginning(op) {
            further.insert("seek-to-beginning?".to_owned(), true.into());
        }
        match &self.replies {
            Replies::Committed(offsets) if kind == Kind::Ok => {
                further.insert("committed".to_owned(), offsets.clone());
            }
            Replies::Polled(_, offsets) if kind == Kind::Info && !offsets.is_empty() => {
                let offsets = offsets.iter().map(|(key, offset)| (key.as_str(), (*offset).into()));
                further.insert("committed".to_owned(), Value::object(offsets));
            }
            _ => {}
        }
        further
    }
}

/// Whether an operation is the assign of the final phase.
fn is_from_beginning(op: &Op) -> bool {
    op.is_final && op.f == "assign"
}

/// Returns the key and the message of a send, or nulls, since a schedule can contain any value.
fn key_and_message(op: &Op) -> [Value; 2] {
    match op.value.as_list().and_then(|ops| ops.first()?.as_list()) {
        Some([_, key, message]) => [key.clone(), message.clone()],
        _ => [Value::Null, Value::Null],
    }
}

/// Checks that messages are lists of `[offset, message]` by key.
fn check_messages(messages: &Value) -> Result<(), String> {
    let Value::Object(messages) = messages else { return Err("its `msgs` is not an object".to_owned()) };
    let is_pair = |pair: &Value| matches!(pair.as_list(), Some([offset, _]) if offset.as_i64().is_some());
    let is_valid =
        |pairs: &Value| pairs.is_null() || pairs.as_list().is_some_and(|pairs| pairs.iter().all(is_pair));
    match messages.iter().find(|(_, pairs)| !is_valid(pairs)) {
        Some((key, _)) => Err(format!("its `msgs` for key {key:?} is not a list of pairs [offset, message]")),
        None => Ok(()),
    }
}

fn read_offsets(offsets: &Value) -> Result<Offsets, String> {
    let Value::Object(offsets) = offsets else { return Err("its `offsets` is not an object".to_owned()) };
    let of_key = |(key, offset): (&String, &Value)| {
        let offset = offset.as_i64();
        let offset = offset.ok_or_else(|| format!("its `offsets` for key {key:?} is not an integer"))?;
        Ok((key.clone(), offset))
    };
    offsets.iter().map(of_key).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn json(text: &str) -> Value {
        text.parse().unwrap()
    }

    fn poll() -> Op {
        Op::new("poll", json(r#"[["poll"]]"#))
    }

    /// Checks the request that an operation begins with.
    fn begins(client: &mut Client, op: &Op, request: &str) {
        let Next::Request(body) = client.begin(op) else { panic!("{op:?} needs a request") };
        assert_eq!(body.to_string(), request);
    }

    /// Checks the offsets that a poll asks for.
    fn polls_from(client: &mut Client, offsets: &str) {
        begins(client, &poll(), &format!(r#"{{"offsets":{offsets},"type":"poll"}}"#));
    }

    fn assign(client: &mut Client, keys: &str, committed: &str) {
        let op = Op::new("assign", json(keys));
        begins(client, &op, &format!(r#"{{"keys":{keys},"type":"list_committed_offsets"}}"#));
        let reply = format!(r#"{{"type":"list_committed_offsets_ok","offsets":{committed}}}"#);
        assert_eq!(client.reply(&op, &json(&reply)), Ok(Next::Done(op.value.clone())));
        assert_eq!(client.further(&op, Kind::Ok)["committed"], json(committed));
    }

    #[test]
    fn an_assign_continues_at_the_own_offset_or_the_committed_one_or_0() {
        let mut client = Client::default();
        polls_from(&mut client, "{}");
        assign(&mut client, r#"["a","b"]"#, r#"{"b":4}"#);
        polls_from(&mut client, r#"{"a":0,"b":4}"#);
        // Offsets that others have committed do not change the client's own.
        assign(&mut client, r#"["b","c"]"#, r#"{"b":9,"c":2}"#);
        polls_from(&mut client, r#"{"b":4,"c":2}"#);
    }

    #[test]
    fn a_poll_commits_the_last_offset_of_each_key_and_the_next_one_continues_after_it() {
        let mut client = Client::default();
        assign(&mut client, r#"["a","b","c"]"#, "{}");
        let op = poll();
        client.begin(&op);
        let messages = r#"{"a":[[0,"x"],[3,"y"]],"b":[],"d":[[1,"z"]]}"#;
        let reply = json(&format!(r#"{{"type":"poll_ok","msgs":{messages}}}"#));
        let Ok(Next::Request(commit)) = client.reply(&op, &reply) else { panic!("it commits nothing") };
        assert_eq!(commit.to_string(), r#"{"offsets":{"a":3,"d":1},"type":"commit_offsets"}"#);
        // If there is no reply, the history at least has the offsets that may have been committed.
        assert_eq!(client.further(&op, Kind::Info)["committed"], json(r#"{"a":3,"d":1}"#));
        let done = client.reply(&op, &json(r#"{"type":"commit_offsets_ok"}"#));
        assert_eq!(done, Ok(Next::Done(json(&format!(r#"[["poll",{messages}]]"#)))));
        polls_from(&mut client, r#"{"a":4,"b":0,"c":0,"d":2}"#);
    }

    #[test]
    fn a_poll_without_messages_commits_nothing() {
        let mut client = Client::default();
        let op = poll();
        client.begin(&op);
        let done = client.reply(&op, &json(r#"{"type":"poll_ok","msgs":{"a":[]}}"#));
        assert_eq!(done, Ok(Next::Done(json(r#"[["poll",{"a":[]}]]"#))));
    }

    #[test]
    fn the_final_assign_begins_at_0_without_a_request() {
        let mut client = Client::default();
        assign(&mut client, r#"["a"]"#, r#"{"a":7}"#);
        let op = Op::new("assign", json(r#"["a","b"]"#)).as_final();
        assert_eq!(client.begin(&op), Next::Done(op.value.clone()));
        assert_eq!(client.further(&op, Kind::Ok)["seek-to-beginning?"], true.into());
        polls_from(&mut client, r#"{"a":0,"b":0}"#);
    }

    #[test]
    fn a_send_returns_its_offset_and_a_crash_nothing() {
        let mut client = Client::default();
        let op = Op::new("send", json(r#"[["send","a",5]]"#));
        begins(&mut client, &op, r#"{"key":"a","msg":5,"type":"send"}"#);
        let done = client.reply(&op, &json(r#"{"type":"send_ok","offset":12}"#));
        assert_eq!(done, Ok(Next::Done(json(r#"[["send","a",[12,5]]]"#))));
        assert_eq!(client.begin(&Op::new("crash", Value::Null)), Next::Crash);
    }

    #[test]
    fn malformed_replies_are_described() {
        let wrong = |op: &Op, reply: &str| {
            let mut client = Client::default();
            client.begin(op);
            client.reply(op, &json(reply)).unwrap_err()
        };
        let send = Op::new("send", json(r#"[["send","a",5]]"#));
        assert_eq!(wrong(&send, r#"{"type":"send_ok","offset":1.0}"#), "its `offset` is not an integer");
        for messages in [r#"{"a":[[0]]}"#, r#"{"a":[["0",1]]}"#, r#"{"a":5}"#] {
            let reply = format!(r#"{{"type":"poll_ok","msgs":{messages}}}"#);
            let expected = r#"its `msgs` for key "a" is not a list of pairs [offset, message]"#;
            assert_eq!(wrong(&poll(), &reply), expected);
        }
        let assign = Op::new("assign", json(r#"["a"]"#));
        let reply = r#"{"type":"list_committed_offsets_ok","offsets":{"a":null}}"#;
        assert_eq!(wrong(&assign, reply), r#"its `offsets` for key "a" is not an integer"#);
    }
}
