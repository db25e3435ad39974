impl Shop {
    #[loaded]
    fn resume(&mut self, ctx: &Context<Self>) -> Result<()> {}

    #[rpc]
    fn restock(&mut self, item_name: String) {}
}
