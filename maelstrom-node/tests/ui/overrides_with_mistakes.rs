use maelstrom::Part;

#[derive(Default)]
struct Counter;

#[maelstrom::node]
impl Counter {
    #[rpc(reply(total), alias = "increase")]
    fn add(&self) -> u64 {
        0
    }
}

#[derive(Default)]
struct Owner {
    missing: Part<Counter>,
}

#[maelstrom::node(parts(missing: Counter))]
impl Owner {
    #[rpc(overrides = missing)]
    fn subtract(&self) {}

    #[rpc(overrides = other)]
    fn multiply(&self) {}

    #[rpc(overrides)]
    fn divide(&self) {}
}

#[derive(Default)]
struct OtherReply {
    counter: Part<Counter>,
}

#[maelstrom::node(parts(counter: Counter))]
impl OtherReply {
    #[rpc(overrides = counter, reply(sum))]
    fn add(&self) -> u64 {
        0
    }
}

#[derive(Default)]
struct WithoutAlias {
    counter: Part<Counter>,
}

#[maelstrom::node(parts(counter: Counter as "counter."))]
impl WithoutAlias {
    #[rpc(overrides = counter, reply(total))]
    fn add(&self) -> u64 {
        0
    }
}

#[derive(Default)]
struct OtherField {
    counter: Part<Counter>,
}

#[maelstrom::node(parts(counter: Counter))]
impl OtherField {
    #[rpc(overrides = counter, reply(total), alias = "increase")]
    fn add(&self, _reason: Option<String>, amount: u64) -> u64 {
        amount
    }
}

fn main() {}
