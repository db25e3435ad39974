//! The annotations and options that are new in this release.

use std::time::Duration;

use maelstrom::{
    Context, Durable, DurableMap, DurableTimers, Error, Result,
    index::Indexed,
    testing::{TestNode, json},
};
use maelstrom_workbench::Simulation;

#[derive(Default)]
struct Library {
    books: DurableMap<u8, String>,
    loans: DurableTimers<u8>,
    #[cfg(test)]
    returns: Durable<u8>,
    #[cfg(not(test))]
    absent: u8,
}

fn words(_: &u8, title: &String) -> Vec<String> {
    title.split(' ').map(str::to_owned).collect()
}

#[maelstrom::node(
    atomic,
    durable(books(rename = "stock", index(words, Library::length)), loans(on_due = give_back), #[cfg(test)] returns),
    volatile(#[cfg(not(test))] absent),
    handlers(loans)
)]
impl Library {
    #[cfg(test)]
    #[init]
    fn new() -> Self {
        Self::default()
    }

    #[cfg(not(test))]
    #[init]
    fn new() -> Self {
        unreachable!()
    }

    fn length(_: &u8, title: &String) -> Option<usize> {
        Some(title.len())
    }

    #[rpc]
    fn add(&mut self, ctx: &Context<Self>, r#gen: u8, title: String) {
        self.books.insert(r#gen, title);
        self.loans.after(ctx, r#gen, Duration::from_secs(60));
    }

    #[deprecated]
    #[rpc(reply(found))]
    fn find(&self, word: &str) -> serde_json::Value {
        let (words, lengths) = (self.books.by(words), self.books.by(Self::length));

        json!([
            Vec::from_iter(words.get(word).rev()),
            words.first(word),
            words.is_unique(),
            Vec::from_iter(lengths.range(4..9)),
            Vec::from_iter(lengths.counts()),
        ])
    }
}

mod loans {
    #[maelstrom::handlers]
    impl super::Library {
        #[event]
        fn give_back(&mut self, book: u8) {
            *self.returns = book;
        }
    }
}

#[test]
fn an_index_finds_entries_by_their_terms() {
    let mut node = TestNode::<Library>::new("n1", ["n1"]);
    node.request(json!({"type": "add", "gen": 1, "title": "a b"})).unwrap();
    node.request(json!({"type": "add", "gen": 2, "title": "a cat"})).unwrap();

    let found = node.run(async |library| library.find("a").await).unwrap();
    assert_eq!(found, json!([[2, 1], 1, false, [[5, 2]], [[3, 1], [5, 1]]]));
}

#[test]
fn a_node_has_an_openapi_document() {
    let document = maelstrom::describe::<Library>().openapi();

    assert_eq!(document["paths"]["/find"]["post"]["deprecated"], true);
    assert_eq!(document["components"]["schemas"]["AddRequest"]["required"], json!(["gen", "title"]));
}

#[derive(Default)]
struct Doubtful {
    attempts: Durable<u64>,
}

#[maelstrom::node(durable(attempts))]
impl Doubtful {
    #[rpc]
    fn count(&mut self) {
        *self.attempts += 1;
    }

    #[rpc]
    fn refuse(&mut self) -> Result<()> {
        *self.attempts += 1;
        Err(Error::malformed_request("never"))
    }

    #[rpc]
    fn crash(&self) -> Result<()> {
        Err(Error::crash("always"))
    }
}

#[test]
fn a_derived_test_takes_its_allowances() {
    let test = Simulation::<Doubtful>::derived().allow_change_on_error("attempts").allow_untested("refuse");
    test.allow_crash("crash").allow_untested("crash").allow_unanswered("count").find(3).assert_valid();
}
