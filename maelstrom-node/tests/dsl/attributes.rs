//! `cfg_attr` and `allow` on handlers.

#![deny(nonstandard_style, unfulfilled_lint_expectations)]

use maelstrom::{Context, ErrorCode, testing::json};
use test_support::time::ms;

use crate::start;

#[derive(Default)]
struct Store {
    ticks: u64,
}

#[maelstrom::node(handlers(other))]
impl Store {
    #[cfg_attr(test, rpc)]
    fn compact(&self, _ctx: &Context) {}

    #[cfg_attr(not(test), rpc)]
    fn hidden(&self) -> u64 {
        self.ticks
    }

    #[cfg_attr(test, inline, cfg_attr(all(), rpc(name = "new")))]
    #[cfg_attr(not(test), rpc(name = "old"))]
    fn renamed(&self) {}

    #[rpc]
    #[cfg_attr(test, cfg(not(test)))]
    fn removed(&self) {}

    #[rpc(reply(sum))]
    fn put(
        &self,
        #[cfg_attr(test, field(default))] ttl: u64,
        #[cfg_attr(not(test), field(default))]
        #[cfg_attr(true, serde(rename = "v"))]
        value: u64,
    ) -> u64 {
        ttl + value
    }
}

mod other {
    #[maelstrom::handlers]
    impl super::Store {
        #[cfg_attr(test, every(10ms))]
        fn tick(&mut self) {
            self.ticks += 1;
        }
    }
}

#[test]
fn an_annotation_counts_if_its_condition_is_met() {
    let mut node = start::<Store>();

    for kind in ["compact", "new"] {
        node.request(json!({"type": kind})).expect(kind);
    }
    for kind in ["hidden", "old", "removed"] {
        assert_eq!(node.request(json!({"type": kind})).expect_err(kind).code(), ErrorCode::NotSupported);
    }

    node.advance(ms(30));
    assert_eq!(node.state().hidden(), 3);
}

#[test]
fn an_option_of_a_field_counts_if_its_condition_is_met() {
    let mut node = start::<Store>();

    assert_eq!(node.request(json!({"type": "put", "v": 2})).expect("`ttl` has a default")["sum"], 2);
    let error = node.request(json!({"type": "put", "ttl": 2})).expect_err("`v` has none");
    assert_eq!(error.code(), ErrorCode::MalformedRequest);
}

#[derive(Default)]
struct Follower;

#[maelstrom::node]
impl Follower {
    #[expect(non_snake_case, reason = "the names of the paper")]
    #[rpc(reply(matchIndex))]
    fn appendEntries(&self, prevLogIndex: u64) -> u64 {
        prevLogIndex + 1
    }
}

#[derive(Default)]
struct Candidate;

#[maelstrom::node]
impl Candidate {
    #[event]
    fn elect(&self, #[cfg_attr(test, allow(non_snake_case))] _currentTerm: u64) {}
}

#[derive(Default)]
struct Leader;

#[maelstrom::node]
#[allow(non_snake_case, reason = "the names of the paper")]
impl Leader {
    #[message]
    fn stepDown(&self, _newTerm: u64) {}
}

#[test]
fn what_a_handler_allows_is_allowed_in_generated_code() {
    let reply = start::<Follower>().run(async |node| node.appendEntries(1).await);
    assert_eq!(reply.expect("it has a handler"), 2);

    start::<Candidate>().inject(CandidateEvent::Elect { currentTerm: 1 });
    start::<Leader>().run(async |node| node.stepDown(1));
}
