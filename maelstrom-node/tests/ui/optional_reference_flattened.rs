//! `Option<&T>` with `flatten`.

#[derive(serde::Serialize, serde::Deserialize)]
struct Entry {
    term: u64,
}

#[derive(Default)]
struct Follower;

#[maelstrom::node]
impl Follower {
    #[rpc(reply(term))]
    fn append(&self, #[field(flatten)] entry: Option<&Entry>) -> u64 {
        entry.map_or(0, |entry| entry.term)
    }
}

fn main() -> maelstrom::Result<()> {
    maelstrom::run::<Follower>()
}
