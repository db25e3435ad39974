//! A node for all of Maelstrom's workloads that does as little as it can. No test may pass it without a word.

use std::collections::BTreeMap;

use maelstrom::{Context, Error, RawMessage, Result};
use maelstrom_workbench::{Simulation, workload::Workload};
use serde_json::{Map, Value, json};

/// How a node avoids its work.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Laziness {
    /// Answers each request as a correct node would that has just started.
    Forgets,
    /// Answers every request with this error code.
    RefusesAll(i64),
    /// Answers every request that would change something with this error code, and the others correctly.
    RefusesWrites(i64),
    /// Acknowledges everything, and returns nothing for every read.
    ReadsNothing,
    /// Replies with the fields of the request.
    Echoes,
}

pub struct Lazy {
    laziness: Laziness,
    /// The workload's name. It decides the reply to `read`, since that request looks the same for a counter and a set.
    workload: String,
    /// The offset of the next message to a log.
    offset: u64,
}

impl Laziness {
    pub const ALL: [Self; 11] = [
        Self::Forgets,
        Self::ReadsNothing,
        Self::Echoes,
        Self::RefusesAll(11),
        Self::RefusesAll(13),
        Self::RefusesAll(20),
        Self::RefusesAll(22),
        Self::RefusesWrites(11),
        Self::RefusesWrites(20),
        Self::RefusesWrites(22),
        Self::RefusesWrites(30),
    ];

    /// Whether it is all that a workload asks for.
    pub fn solves(self, workload: &str) -> bool {
        workload == "echo" && matches!(self, Self::Forgets | Self::Echoes | Self::RefusesWrites(_))
    }

    /// Returns a test of nodes that avoid the work of this workload.
    pub fn simulation(self, workload: impl Workload + Send + Sync + 'static) -> Simulation<Lazy> {
        let name = workload.name();

        Simulation::<Lazy>::new(workload).config(move |_| (self, name.to_owned()))
    }
}

#[maelstrom::node]
impl Lazy {
    #[init]
    fn new(config: (Laziness, String)) -> Self {
        Self { laziness: config.0, workload: config.1, offset: 0 }
    }

    #[rpc]
    #[expect(clippy::unused_self, reason = "it is a handler")]
    fn topology(&self) {}

    #[fallback]
    fn request(&mut self, ctx: &Context<Self>, message: &RawMessage<'_>) -> Result<()> {
        let request: Map<String, Value> = message.body.payload.parse()?;
        let kind = message.kind();

        let mut reply = match self.laziness {
            Laziness::RefusesAll(code) => return Err(Error::new(code.into(), "no")),
            Laziness::RefusesWrites(code) if is_write(kind, &request) => {
                return Err(Error::new(code.into(), "no"));
            }
            Laziness::Forgets | Laziness::RefusesWrites(_) => self.as_if_new(kind, &request)?,
            Laziness::ReadsNothing => self.without_content(kind, &request),
            Laziness::Echoes => Value::Object(request),
        };

        reply["type"] = format!("{kind}_ok").into();
        ctx.reply(&reply);
        Ok(())
    }
}

impl Lazy {
    fn as_if_new(&mut self, kind: &str, request: &Map<String, Value>) -> Result<Value> {
        Ok(match kind {
            "read" | "cas" if self.workload == "lin-kv" => return Err(Error::key_does_not_exist("no")),
            "echo" => json!({"echo": request["echo"]}),
            "generate" => json!({"id": 0}),
            "send" => json!({"offset": 0}),
            "txn" => json!({"txn": with_own_writes(request["txn"].clone())}),
            _ => self.without_content(kind, request),
        })
    }

    fn without_content(&mut self, kind: &str, request: &Map<String, Value>) -> Value {
        match (kind, &*self.workload) {
            ("read", "broadcast") => json!({"messages": []}),
            ("read", "g-set") => json!({"value": []}),
            ("read", "lin-kv") => json!({"value": null}),
            ("read", _) => json!({"value": 0}),
            ("echo", _) => json!({"echo": null}),
            ("generate", _) => json!({"id": null}),
            ("poll", _) => json!({"msgs": {}}),
            ("list_committed_offsets", _) => json!({"offsets": {}}),
            ("txn", _) => json!({"txn": request["txn"]}),
            ("send", _) => {
                self.offset += 1;
                json!({"offset": self.offset})
            }
            _ => json!({}),
        }
    }
}

fn is_write(kind: &str, request: &Map<String, Value>) -> bool {
    match kind {
        "txn" => request["txn"].as_array().unwrap().iter().any(|operation| operation[0] != "r"),
        _ => !["read", "poll", "list_committed_offsets", "echo"].contains(&kind),
    }
}

/// Runs a transaction on an empty store.
fn with_own_writes(mut txn: Value) -> Value {
    let mut store: BTreeMap<String, Value> = BTreeMap::new();

    for operation in txn.as_array_mut().unwrap() {
        let stored = store.entry(operation[1].to_string()).or_default();

        match operation[0].as_str().unwrap() {
            "r" => operation[2] = stored.clone(),
            "w" => *stored = operation[2].clone(),
            _ => *stored = stored.as_array().into_iter().flatten().chain([&operation[2]]).cloned().collect(),
        }
    }
    txn
}
