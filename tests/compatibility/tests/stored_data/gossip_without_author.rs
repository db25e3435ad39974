//! The node that wrote the sample `gossip` without the key `author`: durable gossip of each type, a typed map, and a reliable message that still
//! waits for `n1`.

use std::{
    collections::{BTreeMap, BTreeSet},
    env,
    io::Write,
    process::{Command, Stdio},
};

use maelstrom::{
    Context, Gossip, Result,
    gossip::{Counter, Max, Merge, OrMap, OrSet, Register},
};
use serde_json::{Value, json};
use tempfile::TempDir;

use crate::samples;

const RELEASE: &str = "895d0435";

/// This test's program is the node if that test is run with `NODE_VARIABLE`.
const NODE_TEST: &str = "gossip_without_author::gossip_and_a_typed_map_are_read_whole";
const NODE_VARIABLE: &str = "RUN_AS_KEEPER";

const STREAM: u64 = 119_978_744_146_278;

#[derive(Debug, Default, Merge)]
struct Shared {
    seen: BTreeSet<u64>,
    names: BTreeMap<String, Register<String>>,
    items: OrMap<String, Counter>,
    tags: OrSet<String>,
    peak: Max<u64>,
}

#[derive(Debug, Default)]
struct Keeper {
    shared: Gossip<Shared>,
}

#[maelstrom::node(gossip(shared(durable)))]
impl Keeper {
    #[rpc]
    fn fill(&mut self, ctx: &Context<Self>) -> Result<()> {
        self.shared.edit().seen().insert(7);
        self.shared.edit().names().entry("a".to_owned()).set("first".to_owned());
        self.shared.edit().peak().record(9);
        for key in ["kept", "removed"] {
            self.shared.edit().items().entry(key.to_owned()).add(3);
            self.shared.edit().tags().insert(key.to_owned());
        }
        self.shared.edit().items().remove("removed");
        self.shared.edit().tags().remove("removed");
        ctx.storage().map::<(u8, u8), u64>("cells").put(&(1, 2), &42)?;
        ctx.peer("n1").credit(5)
    }

    #[rpc(reply(state))]
    fn read(&self, ctx: &Context<Self>) -> Result<serde_json::Value> {
        let cell = ctx.storage().map::<(u8, u8), u64>("cells").get(&(1, 2))?;
        let Shared { seen, names, items, tags, peak } = &*self.shared;
        Ok(serde_json::json!([seen, names, items, tags, peak, cell]))
    }

    #[message(reliable)]
    fn credit(&self, amount: u64) {
        let _ = amount;
    }
}

#[test]
fn gossip_and_a_typed_map_are_read_whole() {
    if env::var_os(NODE_VARIABLE).is_some() {
        return maelstrom::run::<Keeper>().unwrap();
    }

    let member = samples::read(RELEASE, "gossip/expected.txt");
    let expected: Value = format!("{{{member}}}").parse().unwrap();
    let folder = samples::copy(RELEASE, "gossip/storage");

    // The second start finds whatever the first has rewritten.
    for _ in 0..2 {
        let sent = run_keeper(&folder, &[]);
        assert_eq!(state(&sent), expected["state"]);
    }
}

#[test]
fn what_was_removed_stays_removed_when_a_peer_still_has_it() {
    let addition = json!(["removed", [["n0", 427_328_646_853_u64], 2]]);
    let count = json!([["n0", 18_224_883_522_252_494_701_u64], 1, 3]);
    let deltas = json!([
        {"tags": [addition, []]},
        {"items": [[addition[0], addition[1], count], []]},
        {"seen": 8},
    ]);
    let gossip =
        json!({"type": "shared.gossip", "link": [1, null, 3, 0, "0"], "batch": [1, deltas], "group": [0, 3]});

    let sent = run_keeper(&samples::copy(RELEASE, "gossip/storage"), &[gossip]);

    assert_eq!(state(&sent), json!([[7, 8], {"a": "first"}, {"kept": 3}, ["kept"], 9, 42]));
}

#[test]
fn a_waiting_reliable_message_is_sent_until_it_is_acknowledged() {
    let messages = json!([{"type": "credit", "amount": 5}]);
    let batch = json!({"type": "$reliable", "stream": STREAM, "first": 0, "messages": messages});
    let acknowledgement = json!({"type": "$reliable_ack", "stream": STREAM, "next": 1});
    let folder = samples::copy(RELEASE, "gossip/storage");

    let before = run_keeper(&folder, &[acknowledgement]);
    let after = run_keeper(&folder, &[]);

    assert_eq!(first_of_type(&before, "$reliable"), Some(&json!({"src": "n0", "dest": "n1", "body": batch})));
    assert_eq!(first_of_type(&after, "$reliable"), None);
}

/// Starts the node as `n0`, and sends it these bodies from `n1` and then a `read`. Returns all that it sends.
fn run_keeper(storage: &TempDir, from_peer: &[Value]) -> Vec<Value> {
    let mut command = Command::new(env::current_exe().unwrap());
    command.args([NODE_TEST, "--exact", "--quiet"]);
    command.env(NODE_VARIABLE, "1").env("MAELSTROM_DATA", storage.path());
    let mut node =
        command.stdin(Stdio::piped()).stdout(Stdio::piped()).stderr(Stdio::piped()).spawn().unwrap();

    let mut send = |src: &str, body: &Value| {
        writeln!(node.stdin.as_mut().unwrap(), "{}", json!({"src": src, "dest": "n0", "body": body}))
            .unwrap();
    };
    send("c0", &json!({"type": "init", "msg_id": 1, "node_id": "n0", "node_ids": ["n0", "n1"]}));
    for body in from_peer {
        send("n1", body);
    }
    send("c0", &json!({"type": "read", "msg_id": 2}));

    let output = node.wait_with_output().unwrap();
    assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));

    // The other lines are those of the test harness.
    let stdout = String::from_utf8(output.stdout).unwrap();
    stdout.lines().filter(|line| line.starts_with('{')).map(|line| line.parse().unwrap()).collect()
}

fn first_of_type<'m>(messages: &'m [Value], kind: &str) -> Option<&'m Value> {
    messages.iter().find(|message| message["body"]["type"] == kind)
}

fn state(messages: &[Value]) -> Value {
    first_of_type(messages, "read_ok").unwrap()["body"]["state"].clone()
}
