use maelstrom::{DurableMap, DurableTimers, Handle};

#[derive(Default)]
struct WithoutOption {
    leases: DurableTimers<u64>,
}

#[maelstrom::node(atomic, durable(leases))]
impl WithoutOption {
    #[event]
    fn expire(&mut self, _key: u64) {}
}

#[derive(Default)]
struct WithoutName {
    leases: DurableTimers<u64>,
}

#[maelstrom::node(atomic, durable(leases(on_due)))]
impl WithoutName {
    #[event]
    fn expire(&mut self, _key: u64) {}
}

#[derive(Default)]
struct WithoutEvent {
    leases: DurableTimers<u64>,
}

#[maelstrom::node(atomic, durable(leases(on_due = expire)))]
impl WithoutEvent {
    #[rpc]
    fn ping(&self) {}
}

#[derive(Default)]
struct WithoutKey {
    leases: DurableTimers<u64>,
}

#[maelstrom::node(atomic, durable(leases(on_due = expire)))]
impl WithoutKey {
    #[event]
    fn expire(&mut self) {}
}

#[derive(Default)]
struct OtherKey {
    leases: DurableTimers<u64>,
}

#[maelstrom::node(atomic, durable(leases(on_due = expire)))]
impl OtherKey {
    #[event]
    fn expire(&mut self, _key: String) {}
}

#[derive(Default)]
struct Waiting {
    leases: DurableTimers<u64>,
}

#[maelstrom::node(atomic, durable(leases(on_due = expire)))]
impl Waiting {
    #[event]
    async fn expire(_node: &Handle<Self>, _key: u64) {}
}

#[derive(Default)]
struct NoTimers {
    leases: DurableMap<u64, u64>,
}

#[maelstrom::node(atomic, durable(leases(on_due = expire)))]
impl NoTimers {
    #[event]
    fn expire(&mut self, _key: u64) {}
}

#[derive(Default)]
struct WithoutCell {
    leases: DurableTimers<u64>,
}

#[maelstrom::node(not_atomic, async, durable(leases(on_due = expire)))]
impl WithoutCell {
    #[event]
    fn expire(&self, _key: u64) {}
}

fn main() {}
