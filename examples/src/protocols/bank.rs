//! A bank: accounts, with transfers between them.

use maelstrom::{Context, Error, Result};

/// A node of the bank. Balances are in the first node's storage, so that they survive a crash.
#[derive(Debug, Default)]
pub struct Bank;

#[maelstrom::node]
impl Bank {
    /// Opens an account.
    #[rpc]
    async fn open(ctx: &Context<Self>, account: u64, amount: u64) -> Result<()> {
        let first = &ctx.node_ids()[0];
        if ctx.id() != first {
            return ctx.peer(first).open(account, amount).await;
        }
        if ctx.storage().contains(&account.to_string()) {
            return Err(Error::key_already_exists("the account is open"));
        }
        ctx.storage().put(&account.to_string(), &amount)
    }

    /// Moves an amount from one account to another. Both balances are stored, or none.
    #[rpc]
    async fn transfer(ctx: &Context<Self>, from: u64, to: u64, amount: u64) -> Result<()> {
        let first = &ctx.node_ids()[0];
        if ctx.id() != first {
            return ctx.peer(first).transfer(from, to, amount).await;
        }
        let (source, _) = (balance(ctx, from)?, balance(ctx, to)?);
        let left =
            source.checked_sub(amount).ok_or_else(|| Error::precondition_failed("not enough money"))?;
        ctx.storage().put(&from.to_string(), &left)?;
        // Read after the first is written, since both can be the same account.
        ctx.storage().put(&to.to_string(), &(balance(ctx, to)? + amount))
    }

    /// Returns the balance of an account.
    #[rpc(reply(amount))]
    async fn balance(ctx: &Context<Self>, account: u64) -> Result<u64> {
        let first = &ctx.node_ids()[0];
        if ctx.id() != first {
            return ctx.peer(first).balance(account).await;
        }
        balance(ctx, account)
    }
}

fn balance(ctx: &Context<Bank>, account: u64) -> Result<u64> {
    ctx.storage()
        .get(&account.to_string())?
        .ok_or_else(|| Error::key_does_not_exist("there is no such account"))
}
