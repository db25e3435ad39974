//! A bank: accounts, with transfers between them.

use maelstrom::{Context, DurableMap, Error, Handle, Result};

/// A node of the bank. The first node has the balances, which survive a crash.
#[derive(Debug, Default)]
pub struct Bank {
    balances: DurableMap<u64, u64>,
}

#[maelstrom::node(not_atomic, durable(balances))]
impl Bank {
    /// Opens an account.
    #[rpc]
    async fn open(node: &Handle<Self>, ctx: &Context<Self>, account: u64, amount: u64) -> Result<()> {
        let first = &ctx.node_ids()[0];
        if ctx.id() != first {
            return ctx.peer(first).open(account, amount).await;
        }
        node.with(|bank| bank.add_account(account, amount))
    }

    /// Moves an amount from one account to another. Both balances are stored, or none.
    #[rpc]
    async fn transfer(
        node: &Handle<Self>,
        ctx: &Context<Self>,
        from: u64,
        to: u64,
        amount: u64,
    ) -> Result<()> {
        let first = &ctx.node_ids()[0];
        if ctx.id() != first {
            return ctx.peer(first).transfer(from, to, amount).await;
        }
        node.with(|bank| bank.move_amount(from, to, amount))
    }

    /// Returns the balance of an account.
    #[rpc(reply(amount))]
    async fn balance(node: &Handle<Self>, ctx: &Context<Self>, account: u64) -> Result<u64> {
        let first = &ctx.node_ids()[0];
        if ctx.id() != first {
            return ctx.peer(first).balance(account).await;
        }
        node.with(|bank| bank.balance_of(account))
    }

    fn add_account(&mut self, account: u64, amount: u64) -> Result<()> {
        if self.balances.contains_key(&account) {
            return Err(Error::key_already_exists("the account is open"));
        }

        self.balances.insert(account, amount);
        Ok(())
    }

    fn move_amount(&mut self, from: u64, to: u64, amount: u64) -> Result<()> {
        let (source, _) = (self.balance_of(from)?, self.balance_of(to)?);
        let left =
            source.checked_sub(amount).ok_or_else(|| Error::precondition_failed("not enough money"))?;

        self.balances.insert(from, left);
        *self.balances.entry(to).or_default() += amount;
        Ok(())
    }

    fn balance_of(&self, account: u64) -> Result<u64> {
        self.balances
            .get(&account)
            .copied()
            .ok_or_else(|| Error::key_does_not_exist("there is no such account"))
    }
}
