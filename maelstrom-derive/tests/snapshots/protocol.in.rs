/// A store of numbers.
pub trait Kv {
    #[rpc(reply(value))]
    fn get(&self, key: String) -> Result<u64>;

    #[message]
    fn put(&mut self, key: String, value: u64);
}

impl Kv for Store {
    async fn get(ctx: &Context<Self>, key: String) -> Result<u64> {
        ctx.lin_kv().read(key).await
    }

    fn put(&mut self, key: String, value: u64) {
        self.values.insert(key, value);
    }
}
