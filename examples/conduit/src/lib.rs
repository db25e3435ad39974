//! The data and the rules of Conduit, a site for articles. The program `conduit-front` adds its routes and checks passwords.

#![allow(clippy::trivially_copy_pass_by_ref, reason = "the function of an index takes `&K`")]

pub mod api;
mod articles;
mod comments;
mod lists;
mod profiles;
mod users;

use std::time::UNIX_EPOCH;

use maelstrom::{Context, Durable, DurableMap, DurableTimers, index::Indexed};

use crate::{
    api::{Id, Refusal},
    articles::Article,
    comments::Comment,
    users::User,
};

type Result<T> = std::result::Result<T, Refusal>;

/// All data of the site.
#[derive(Debug, Default)]
pub struct Conduit {
    last_id: Durable<Id>,
    users: DurableMap<Id, User>,
    /// The user of each token.
    sessions: DurableMap<String, Id>,
    expiries: DurableTimers<String>,
    /// By follower and author.
    follows: DurableMap<(Id, Id), ()>,
    articles: DurableMap<Id, Article>,
    /// By article and user.
    favorites: DurableMap<(Id, Id), ()>,
    /// By article and comment.
    comments: DurableMap<(Id, Id), Comment>,
}

/// A site for articles, with followers, favorites and comments.
#[maelstrom::node(
    atomic,
    deny_unknown_fields,
    handlers(users, profiles, articles, lists, comments),
    durable(
        last_id,
        users(index(User::email, User::username)),
        sessions(index(users::owner)),
        expiries(on_due = end_session),
        follows,
        articles(index(Article::slug, Article::author, Article::tags)),
        favorites(index(articles::fan)),
        comments,
    )
)]
impl Conduit {
    #[invariant]
    fn names_are_unique(&self) -> bool {
        self.users.by(User::email).is_unique()
            && self.users.by(User::username).is_unique()
            && self.articles.by(Article::slug).is_unique()
    }

    #[invariant]
    fn nothing_outlives_its_article(&self) -> bool {
        let mut keys = self.comments.keys().chain(self.favorites.keys());
        keys.all(|(article, _)| self.articles.contains_key(article))
    }

    #[invariant]
    fn each_session_expires(&self) -> bool {
        self.sessions.keys().eq(self.expiries.keys())
    }

    fn next_id(&mut self) -> Id {
        *self.last_id += 1;
        *self.last_id
    }
}

/// Returns the time as the API shows it: `2024-01-31T12:00:00.000Z`.
fn now(ctx: &Context<Conduit>) -> String {
    humantime::format_rfc3339_millis(UNIX_EPOCH + ctx.unix_time()).to_string()
}

/// Returns the second halves of the keys that begin with `first`. The order of the keys makes an index unnecessary.
fn ids_under<V>(map: &DurableMap<(Id, Id), V>, first: Id) -> impl Iterator<Item = Id> {
    map.range((first, Id::MIN)..=(first, Id::MAX)).map(|((_, id), _)| *id)
}

fn require_text(field: &str, text: &str) -> Result<()> {
    if text.trim().is_empty() { Err(Refusal::Blank { field: field.into() }) } else { Ok(()) }
}
