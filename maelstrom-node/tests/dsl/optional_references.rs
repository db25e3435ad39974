//! `Option<&T>` as a parameter.

use maelstrom::testing::json;
use proptest::{prop_assert_eq, proptest};
use serde::{Deserialize, Serialize};

use crate::start;

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
struct Entry {
    term: u64,
}

type Owned = (Option<Entry>, Option<String>, Option<Vec<u64>>);

#[derive(Default)]
struct Follower;

#[maelstrom::node]
impl Follower {
    #[rpc(reply(all))]
    fn echo(&self, entry: Option<&Entry>, name: Option<&str>, terms: Option<&[u64]>) -> Owned {
        (entry.cloned(), name.map(str::to_owned), terms.map(<[u64]>::to_vec))
    }

    #[rpc(reply(terms))]
    fn terms(
        &self,
        #[field(default = first, skip_serializing_if = Option::is_none)] previous: Option<&Entry>,
        #[field(rename = "entry")] own: Option<&Entry>,
    ) -> [Option<u64>; 2] {
        [previous, own].map(|entry| Some(entry?.term))
    }
}

#[expect(clippy::unnecessary_wraps, reason = "it is the default of an `Option`")]
fn first() -> Option<Entry> {
    Some(Entry { term: 1 })
}

proptest! {
    #[test]
    fn it_arrives_as_it_was_sent(term: Option<u64>, name: Option<String>, terms: Option<Vec<u64>>) {
        let entry = term.map(|term| Entry { term });

        let echo = start::<Follower>().run(async |node| node.echo(entry.as_ref(), name.as_deref(), terms.as_deref()).await);
        prop_assert_eq!(echo.expect("it is valid"), (entry, name, terms));
    }
}

#[test]
fn it_may_be_absent() {
    let reply = start::<Follower>().request(json!({"type": "echo"})).expect("all fields are optional");

    assert_eq!(reply["all"], json!([null, null, null]));
}

#[test]
fn it_takes_the_options_of_fields() {
    let terms = start::<Follower>().run(async |node| node.terms(None, Some(&Entry { term: 2 })).await);

    assert_eq!(terms.expect("it is valid"), [Some(1), Some(2)]);
}
