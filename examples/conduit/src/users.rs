//! Accounts and their sessions.

use std::time::Duration;

use maelstrom::{Context, index::Indexed, rand::RngExt};
use serde::{Deserialize, Serialize};

use crate::{
    Conduit, Result,
    api::{Account, Id, Refusal, UserChanges},
    require_text,
};

const SESSION_TIME: Duration = Duration::from_secs(30 * 24 * 3600);

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub(crate) struct User {
    email: String,
    pub(crate) username: String,
    /// The front computes it, since a slow hash would hold up every other handler.
    password_hash: String,
    pub(crate) bio: Option<String>,
    pub(crate) image: Option<String>,
}

impl User {
    pub(crate) fn email(_: &Id, user: &Self) -> [String; 1] {
        [user.email.clone()]
    }

    pub(crate) fn username(_: &Id, user: &Self) -> [String; 1] {
        [user.username.clone()]
    }
}

pub(crate) fn owner(_: &String, user: &Id) -> [Id; 1] {
    [*user]
}

#[maelstrom::handlers(rename_all = "camelCase")]
impl Conduit {
    /// Creates a user, and logs them in.
    #[rpc(typed_error, reply(user))]
    fn register(
        &mut self,
        ctx: &Context<Self>,
        email: String,
        username: String,
        password_hash: String,
    ) -> Result<Account> {
        let id = self.next_id();

        self.store_user(id, User { email, username, password_hash, bio: None, image: None })?;
        Ok(self.start_session(ctx, id))
    }

    /// Returns the hash against which the front checks a password.
    #[rpc(reply(password_hash))]
    fn password_hash(&self, email: &str) -> Option<&str> {
        let id = self.users.by(User::email).first(email)?;
        Some(&self.users[id].password_hash)
    }

    /// Begins a session, unless the password has changed since the front has checked it.
    #[rpc(typed_error, reply(user))]
    fn login(&mut self, ctx: &Context<Self>, email: &str, password_hash: &str) -> Result<Account> {
        match self.users.by(User::email).first(email) {
            Some(&id) if self.users[&id].password_hash == password_hash => Ok(self.start_session(ctx, id)),
            _ => Err(Refusal::Unauthorized),
        }
    }

    /// Returns the caller's account.
    #[rpc(typed_error, reply(user))]
    fn current_user(&self, token: &str) -> Result<Account> {
        Ok(self.account(self.caller(token)?, token))
    }

    /// Changes the caller's account. A new password ends their other sessions.
    #[rpc(typed_error, reply(user))]
    fn update_user(
        &mut self,
        token: &str,
        #[field(flatten)] changes: UserChanges,
        password_hash: Option<String>,
    ) -> Result<Account> {
        let id = self.caller(token)?;

        if password_hash.is_some() {
            let others: Vec<String> =
                self.sessions.by(owner).get(&id).filter(|it| *it != token).cloned().collect();
            for other in others {
                self.end_session(other);
            }
        }

        let old = self.users[&id].clone();
        let user = User {
            email: changes.email.unwrap_or(old.email),
            username: changes.username.unwrap_or(old.username),
            password_hash: password_hash.unwrap_or(old.password_hash),
            bio: changes.bio.or(old.bio),
            image: changes.image.or(old.image),
        };
        self.store_user(id, user)?;
        Ok(self.account(id, token))
    }

    #[event]
    fn end_session(&mut self, token: String) {
        self.sessions.remove(&token);
        self.expiries.cancel(&token);
    }

    pub(crate) fn caller(&self, token: &str) -> Result<Id> {
        self.viewer(Some(token)).ok_or(Refusal::Unauthorized)
    }

    /// Like [`caller`](Self::caller), for what guests may see too.
    pub(crate) fn viewer(&self, token: Option<&str>) -> Option<Id> {
        self.sessions.get(token?).copied()
    }

    fn store_user(&mut self, id: Id, user: User) -> Result<()> {
        let names = [
            ("email", &user.email, self.users.by(User::email)),
            ("username", &user.username, self.users.by(User::username)),
        ];

        for (field, name, index) in names {
            require_text(field, name)?;
            if index.get(name).any(|other| *other != id) {
                return Err(Refusal::Taken { field: field.into() });
            }
        }

        self.users.insert(id, user);
        Ok(())
    }

    fn start_session(&mut self, ctx: &Context<Self>, id: Id) -> Account {
        let token = format!("{:032x}", ctx.rng().random::<u128>());

        self.sessions.insert(token.clone(), id);
        self.expiries.after(ctx, token.clone(), SESSION_TIME);
        self.account(id, &token)
    }

    fn account(&self, id: Id, token: &str) -> Account {
        let User { email, username, bio, image, .. } = self.users[&id].clone();
        Account { email, token: token.into(), username, bio, image }
    }
}
