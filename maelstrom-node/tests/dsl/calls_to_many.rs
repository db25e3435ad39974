//! Requests to several nodes.

use maelstrom::{
    Context, Message, NodeId, Result,
    testing::{RequestId, TestNode, Value, json},
};
use test_support::time::ms;

use crate::start;

type Votes = Vec<(NodeId, bool)>;

#[derive(Default)]
struct Candidate;

#[maelstrom::node]
impl Candidate {
    #[rpc(reply(granted))]
    fn vote(&self) -> bool {
        true
    }

    #[rpc(reply(votes))]
    async fn quorum(&self, ctx: &Context<Self>, size: usize) -> Result<Votes> {
        ctx.peers(["n2", "n3", "n2", "n4"]).vote().timeout(ms(100)).quorum(size).await
    }

    #[rpc(reply(votes))]
    async fn granted(&self, ctx: &Context<Self>, size: usize) -> Result<Votes> {
        ctx.peers(ctx.others()).vote().read_only().quorum_where(size, |granted| *granted).await
    }

    #[rpc(reply(votes))]
    async fn all(&self, ctx: &Context<Self>) -> Result<Votes> {
        ctx.peers(ctx.others()).vote().all().await
    }

    #[rpc]
    async fn each(&self, ctx: &Context<Self>) {
        let mut replies = ctx.peers(ctx.others()).vote().timeout(ms(100)).replies();
        while let Some((node, vote)) = replies.next().await {
            maelstrom::log!(ctx, "{node} {:?}", vote.map_err(|error| error.code()));
        }
    }
}

struct Election {
    node: TestNode<Candidate>,
    request: RequestId,
    calls: Vec<Message<Value>>,
}

impl Election {
    fn start(kind: &str, size: usize) -> Self {
        let mut node = start();
        let request = node.start_request("c1", json!({"type": kind, "size": size}));
        let calls = node.sent();

        Self { node, request, calls }
    }

    fn answer(&mut self, voter: &str, payload: Value) -> &mut Self {
        let call = self.calls.iter().find(|call| call.dest == voter).expect("the voter was asked");
        self.node.answer(call, payload);
        self
    }

    fn vote(&mut self, voter: &str, granted: bool) -> &mut Self {
        self.answer(voter, json!({"type": "vote_ok", "granted": granted}))
    }

    fn refuse(&mut self, voter: &str) -> &mut Self {
        self.answer(voter, json!({"type": "error", "code": 11}))
    }

    fn result(&mut self) -> Option<Result<Value, i64>> {
        let reply = self.node.reply(self.request)?;
        Some(reply.map(|reply| reply["votes"].clone()).map_err(|error| error.code().number()))
    }
}

#[test]
fn a_quorum_counts_each_node_once_and_cancels_the_rest() {
    let mut election = Election::start("quorum", 2);
    assert_eq!(election.calls.len(), 3);

    assert_eq!(election.vote("n4", true).vote("n4", true).result(), None);
    assert_eq!(election.vote("n2", false).result(), Some(Ok(json!([["n4", true], ["n2", false]]))));
    assert_eq!(election.node.deadline(), None);
}

#[test]
fn a_missed_quorum_is_definite_only_if_every_node_refused() {
    assert_eq!(Election::start("quorum", 2).refuse("n2").result(), None);
    assert_eq!(Election::start("quorum", 2).refuse("n2").refuse("n3").result(), Some(Err(13)));
    assert_eq!(
        Election::start("quorum", 2).vote("n4", true).refuse("n2").refuse("n3").result(),
        Some(Err(13))
    );
    assert_eq!(Election::start("quorum", 1).refuse("n2").refuse("n3").refuse("n4").result(), Some(Err(11)));
}

#[test]
fn a_quorum_times_out() {
    let mut election = Election::start("quorum", 2);
    election.vote("n2", true).node.advance(ms(100));

    let error = election.node.reply(election.request).unwrap().unwrap_err();
    assert_eq!(error.to_string(), "timeout (0): 1 of 2 required replies; n4: no reply from n4 within 100ms");
}

#[test]
fn an_empty_quorum_still_sends_and_an_impossible_one_does_not() {
    let mut empty = Election::start("quorum", 0);
    assert_eq!(empty.calls.len(), 3);
    assert_eq!(empty.result(), Some(Ok(json!([]))));

    let mut impossible = Election::start("quorum", 4);
    assert_eq!(impossible.calls.len(), 0);
    assert_eq!(impossible.result(), Some(Err(14)));
}

#[test]
fn a_condition_decides_which_replies_count() {
    let won = Election::start("granted", 1).vote("n2", false).vote("n3", true).result();
    assert_eq!(won, Some(Ok(json!([["n3", true]]))));

    assert_eq!(Election::start("granted", 3).vote("n2", false).result(), Some(Err(14)));
}

#[test]
fn all_values_are_in_the_order_of_the_nodes() {
    let votes = Election::start("all", 0).vote("n4", true).vote("n2", false).vote("n3", true).result();
    assert_eq!(votes, Some(Ok(json!([["n2", false], ["n3", true], ["n4", true]]))));
}

#[test]
fn replies_come_as_they_arrive() {
    let mut election = Election::start("each", 0);
    assert_eq!(election.vote("n4", true).node.logs(), ["n4 Ok(true)"]);
    assert_eq!(election.refuse("n2").node.logs(), ["n2 Err(TemporarilyUnavailable)"]);

    election.node.advance(ms(100));
    assert_eq!(election.node.logs(), ["n3 Err(Timeout)"]);
    assert_eq!(election.result(), Some(Ok(Value::Null)));
}
