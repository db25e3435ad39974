#[derive(Default)]
struct Bank;

#[maelstrom::node(idempotency_ttl, idempotency_ttl = 24)]
impl Bank {
    #[rpc]
    fn charge(&mut self) {}
}

fn main() {
    Bank.charge();
}
