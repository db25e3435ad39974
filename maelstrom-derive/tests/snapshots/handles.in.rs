impl Counter {
    #[rpc(reply(total))]
    fn take(&mut self) -> u64 {
        std::mem::take(&mut self.total)
    }

    #[rpc]
    async fn collect(node: &Handle<Self>, ctx: &Context<Self>, from: NodeId) -> Result<()> {
        let amount = ctx.peer(from).take().await?;
        node.with(|counter| counter.total += amount);
        Ok(())
    }
}
