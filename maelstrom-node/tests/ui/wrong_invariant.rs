use maelstrom::Context;

#[derive(Clone, Default)]
struct Bank;

#[maelstrom::node]
impl Bank {
    #[invariant]
    fn changes(&mut self) -> bool { true }

    #[invariant]
    fn has_no_node() -> bool { true }

    #[invariant]
    async fn waits(&self) -> bool { true }

    #[invariant]
    unsafe fn is_unsafe(&self) -> bool { true }

    #[invariant]
    fn is_generic<T>(&self) -> bool { true }

    #[invariant]
    fn takes_context(&self, _ctx: &Context) -> bool { true }

    #[invariant]
    fn owns_before(&self, _before: Self) -> bool { true }

    #[invariant]
    fn takes_three(&self, _before: &Self, _earlier: &Self) -> bool { true }

    #[invariant]
    fn returns_nothing(&self) {}

    #[invariant]
    fn returns_result(&self) -> maelstrom::Result<()> { Ok(()) }

    #[maelstrom::invariant(always)]
    fn has_option(&self) -> bool { true }

    #[rpc]
    fn open(&mut self) {}
}

fn main() {
    let _ = maelstrom::run::<Bank>();
}
