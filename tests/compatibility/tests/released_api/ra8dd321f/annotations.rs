//! A node that uses the annotations, options and generated items that are new in this release.

use std::collections::BTreeMap;

use maelstrom::{
    Call, CallError, Calls, Context, Error, ErrorCode, Later, Node, NodeId, Result, reply,
    testing::{TestNode, json},
};
use serde::{Deserialize, Deserializer, Serialize, Serializer};

#[derive(Debug, Serialize, Deserialize)]
pub struct Overdrawn {
    balance: u64,
}

impl From<Overdrawn> for Error {
    fn from(_: Overdrawn) -> Self {
        Error::precondition_failed("overdrawn")
    }
}

#[derive(Debug, Serialize, Deserialize)]
pub struct Owner {
    name: String,
}

#[derive(Debug, Serialize, Deserialize)]
pub enum Standing {
    Good,
}

type Fallible<T> = Result<T>;

/// Numbers that are strings on the wire.
mod as_text {
    use super::*;

    pub fn serialize<S: Serializer>(number: &u64, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.collect_str(number)
    }

    pub fn deserialize<'de, D: Deserializer<'de>>(deserializer: D) -> Result<u64, D::Error> {
        String::deserialize(deserializer)?.parse().map_err(serde::de::Error::custom)
    }
}

#[derive(Debug, Default)]
pub struct Account {
    balance: u64,
}

#[maelstrom::node]
impl Account {
    #[rpc(typed_error)]
    fn withdraw(&mut self, amount: u64) -> Result<(), Overdrawn> {
        self.balance = self.balance.checked_sub(amount).ok_or(Overdrawn { balance: self.balance })?;
        Ok(())
    }

    #[rpc(alias = "get", alias = "fetch", reply(balance))]
    fn read(&self) -> Fallible<u64> {
        Ok(self.balance)
    }

    #[rpc(alias = "peek", reply = "seen")]
    fn look(&self) {}

    #[message(optional, alias = "credit")]
    fn deposit(
        &mut self,
        /// In cents.
        #[field(alias = "sum")]
        amount: u64,
        #[serde(default, skip_serializing_if = "Self::is_zero")] bonus: u64,
        #[field(skip_serializing_if = Option::is_none)] note: Option<String>,
    ) {
        self.balance += amount + bonus;
    }

    #[rpc(reply(sum))]
    fn add(
        &self,
        #[field(with = as_text)] left: u64,
        #[field(serialize_with = as_text::serialize, deserialize_with = as_text::deserialize)] right: u64,
    ) -> u64 {
        left + right
    }

    #[rpc(reply(name, others))]
    fn open(
        &self,
        #[field(flatten)] owner: Owner,
        #[serde(flatten)] others: BTreeMap<String, u64>,
    ) -> (String, BTreeMap<String, u64>) {
        (owner.name, others)
    }

    #[rpc]
    fn owner(&self) -> Option<Owner> {
        None
    }

    #[rpc]
    fn standing(&self) -> Standing {
        Standing::Good
    }

    #[rpc(reply(balance))]
    fn audit(&mut self, ctx: &Context) -> Later<Result<u64>> {
        let (reply, later) = ctx.later();
        reply.send(Ok(self.balance));
        later
    }

    #[cfg(unix)]
    #[message(name = "platform")]
    fn on_unix(&self) {}

    #[cfg(not(unix))]
    #[message(name = "platform")]
    fn elsewhere(&self) {}

    #[status]
    fn status(&self) -> String {
        format!("{} cents", self.balance)
    }

    fn is_zero(number: &u64) -> bool {
        *number == 0
    }
}

fn main() -> Result<()> {
    maelstrom::run::<Account>()?;
    maelstrom_deterministic::run::<Account>()
}

async fn clients(ctx: &Context<Account>) -> Result<()> {
    let client: AccountClient<'_, NodeId> = ctx.peer("n2");
    let _: Call<(), reply::Empty, CallError<Overdrawn>> = client.withdraw(1);
    let _: Result<(), CallError<Overdrawn>> = client.withdraw(1).await;
    let _: u64 = client.read().await?;
    let _: u64 = client.add(1, 2).await?;
    let _: Option<Owner> = client.owner().await?;
    let _: Standing = client.standing().await?;
    let _: u64 = client.audit().await?;

    let clients: AccountClient<'_, Vec<NodeId>> = ctx.peers(ctx.others());
    let _: Calls<u64, reply::Field> = clients.read();
    Ok(())
}

#[test]
fn annotations_read_the_same_messages() {
    let mut node = TestNode::<Account>::new("n1", ["n1", "n2"]);
    node.send("n2", json!({"type": "deposit", "amount": 1, "bonus": 2}));
    node.send("n2", json!({"type": "credit", "sum": 4}));

    for (request, reply) in [
        (json!({"type": "read"}), json!({"type": "read_ok", "balance": 7})),
        (json!({"type": "get"}), json!({"type": "get_ok", "balance": 7})),
        (json!({"type": "fetch"}), json!({"type": "fetch_ok", "balance": 7})),
        (json!({"type": "peek"}), json!({"type": "seen"})),
        (json!({"type": "add", "left": "1", "right": "2"}), json!({"type": "add_ok", "sum": 3})),
        (
            json!({"type": "open", "name": "a", "age": 3}),
            json!({"type": "open_ok", "name": "a", "others": {"age": 3}}),
        ),
        (json!({"type": "owner"}), json!({"type": "owner_ok"})),
        (json!({"type": "standing"}), json!({"type": "standing_ok", "$value": "Good"})),
        (json!({"type": "audit"}), json!({"type": "audit_ok", "balance": 7})),
    ] {
        assert_eq!(node.request(request).unwrap(), reply);
    }

    assert_eq!(Account::status_text(node.state()).unwrap(), "7 cents");
}

#[test]
fn annotations_write_the_same_messages() {
    let deposit = AccountPayload::Deposit { amount: 1, bonus: 0, note: None };
    assert_eq!(json!(deposit), json!({"type": "deposit", "amount": 1, "$optional": true}));

    let add = AccountPayload::Add { left: 1, right: 2 };
    assert_eq!(json!(add), json!({"type": "add", "left": "1", "right": "2"}));

    let owner = Owner { name: "a".to_owned() };
    let open = AccountPayload::Open { owner, others: BTreeMap::from([("age".to_owned(), 3)]) };
    assert_eq!(json!(open), json!({"type": "open", "name": "a", "age": 3}));
}

#[test]
fn a_typed_error_is_in_the_same_field() {
    let mut node = TestNode::<Account>::new("n1", ["n1"]);

    let error = node.request(json!({"type": "withdraw", "amount": 1})).unwrap_err();
    assert_eq!(error.code(), ErrorCode::PreconditionFailed);
    assert_eq!(error.fields()["detail"], json!({"balance": 0}));

    let result = node.run(async |account| account.withdraw(1).await);
    assert!(matches!(result, Err(CallError::Handler(Overdrawn { balance: 0 }))));
}
