#[derive(Default)]
struct Counter(u64);

#[maelstrom::node]
impl Counter {
    #[invariant]
    fn only_rises(&self, before: &Self) -> bool { self.0 >= before.0 }

    #[rpc]
    fn add(&mut self) { self.0 += 1; }
}

fn main() {
    let _ = maelstrom::run::<Counter>();
}
