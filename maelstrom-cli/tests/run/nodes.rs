//! The nodes under test: two on our runtime, and one that does as it is told without it.

use std::{
    collections::BTreeMap,
    io::{self, Write},
    process, thread,
};

use maelstrom::{Context, Error, Result};
use serde_json::{Value, json, value::RawValue};

#[derive(Default)]
pub(crate) struct Register;

#[maelstrom::node]
impl Register {
    #[rpc(reply(value))]
    fn get(ctx: &Context<Self>) -> Result<Option<u64>> {
        ctx.storage().get("value")
    }

    #[rpc]
    fn put(ctx: &Context<Self>, value: u64) -> Result<()> {
        ctx.storage().put("value", &value)
    }

    #[rpc]
    fn expect(ctx: &Context<Self>) -> Result<()> {
        let value: Option<u64> = ctx.storage().get("value")?;
        Err(Error::crash(format_args!("the value is {value:?}")))
    }

    #[rpc(peers_only)]
    fn vote() {}

    #[message]
    fn forget(ctx: &Context<Self>) {
        ctx.storage().remove("value");
    }
}

#[derive(Default)]
pub(crate) struct Labelled {
    label: String,
}

#[maelstrom::node]
impl Labelled {
    #[rpc]
    fn topology(_topology: Value) {}

    #[rpc]
    fn label(&mut self, label: String) {
        self.label = label;
    }

    #[status]
    fn status(&self) -> String {
        self.label.clone()
    }
}

pub(crate) fn puppet() {
    let mut relayed = BTreeMap::new();
    let mut greetings = 0;

    for line in io::stdin().lines().map_while(io::Result::ok) {
        let message: BTreeMap<&str, &RawValue> = serde_json::from_str(&line).unwrap();
        let body: BTreeMap<String, &RawValue> = serde_json::from_str(message["body"].get()).unwrap();
        let field = |name: &str| body.get(name).map_or("null", |value| value.get());
        let send =
            |to: &str, body: &str| println!(r#"{{"src":{},"dest":{to},"body":{body}}}"#, message["dest"]);

        let mut asker = (message["src"].to_string(), field("msg_id").to_owned());
        let mut reply = format!(r#""type":"mirror_ok","value":{}"#, field("value"));
        match field("type").trim_matches('"') {
            "ignore" => continue,
            "print" => {
                let text: String = serde_json::from_str(field("text")).unwrap();
                print!("{}", text.replace("CLIENT", &asker.0).replace("ID", &asker.1));
                io::stdout().flush().unwrap();
                continue;
            }
            _ if body.contains_key("in_reply_to") => {
                asker = relayed.remove(field("in_reply_to")).unwrap();
                reply = format!(r#""type":"relay_ok","reply":{}"#, message["body"]);
            }
            "init" => reply = r#""type":"init_ok""#.into(),
            "whoami" => reply = format!(r#""type":"whoami_ok","src":{},"id":{}"#, asker.0, asker.1),
            "fail" => reply = format!(r#""type":"error","code":{}"#, field("code")),
            "$once" => reply = r#""type":"error","code":10,"text":"no such type""#.into(),
            "relay" => {
                let mut request: Value = field("body").parse().unwrap();
                request["msg_id"] = asker.1.parse().unwrap();
                send(field("to"), &request.to_string());
                relayed.insert(asker.1.clone(), asker);
                continue;
            }
            "greet" => send(field("to"), &json!({"type": "greeting"}).to_string()),
            "greeting" => {
                greetings += 1;
                continue;
            }
            "count" => reply = format!(r#""type":"count_ok","greetings":{greetings}"#),
            "babble" => {
                print!("{}", "garbage\n".repeat(20_000));
                eprint!("{}", ("x".repeat(9_999) + "\n").repeat(2_000));
            }
            "hang" => thread::park(),
            "crash" => {
                eprintln!("panic: alas\n\tat line {}", field("line"));
                process::exit(3);
            }
            _ => {}
        }
        send(&asker.0, &format!(r#"{{{reply},"in_reply_to":{}}}"#, asker.1));
    }
}
