//! Single articles, and their favorites.

use std::collections::BTreeSet;

use maelstrom::{Context, index::Indexed};
use serde::{Deserialize, Serialize};

use crate::{
    Conduit, Result,
    api::{ArticleChanges, ArticleView, Draft, Id, Refusal},
    ids_under, now, require_text,
};

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub(crate) struct Article {
    pub(crate) author: Id,
    pub(crate) tags: BTreeSet<String>,
    slug: String,
    title: String,
    description: String,
    body: String,
    created_at: String,
    updated_at: String,
}

impl Article {
    pub(crate) fn slug(_: &Id, article: &Self) -> [String; 1] {
        [article.slug.clone()]
    }

    pub(crate) fn author(_: &Id, article: &Self) -> [Id; 1] {
        [article.author]
    }

    pub(crate) fn tags(_: &Id, article: &Self) -> BTreeSet<String> {
        article.tags.clone()
    }
}

/// Returns the user of a favorite.
pub(crate) fn fan(&(_, user): &(Id, Id), (): &()) -> [Id; 1] {
    [user]
}

#[maelstrom::handlers]
impl Conduit {
    /// Publishes an article under a new slug.
    #[rpc(typed_error, reply(article))]
    fn create_article(&mut self, ctx: &Context<Self>, token: &str, article: Draft) -> Result<ArticleView> {
        let author = self.caller(token)?;
        let id = self.next_id();

        let Draft { title, description, body, tag_list } = article;
        let article = Article {
            author,
            tags: tag_list.into_iter().collect(),
            slug: slug_of(&title, id),
            title,
            description,
            body,
            created_at: now(ctx),
            updated_at: now(ctx),
        };
        self.store_article(id, article)
    }

    /// Returns an article with its body.
    #[rpc(typed_error, reply(article))]
    fn article(&self, token: Option<&str>, slug: &str) -> Result<ArticleView> {
        Ok(self.view(self.article_id(slug)?, self.viewer(token)))
    }

    /// Changes an article of the caller. A new title gives it a new slug.
    #[rpc(typed_error, reply(article))]
    fn update_article(
        &mut self,
        ctx: &Context<Self>,
        token: &str,
        slug: &str,
        changes: ArticleChanges,
    ) -> Result<ArticleView> {
        let id = self.own_article(token, slug)?;
        let old = self.articles[&id].clone();

        let title = changes.title.unwrap_or(old.title);
        let article = Article {
            slug: slug_of(&title, id),
            title,
            description: changes.description.unwrap_or(old.description),
            body: changes.body.unwrap_or(old.body),
            updated_at: now(ctx),
            ..old
        };
        self.store_article(id, article)
    }

    /// Deletes an article of the caller, with its comments and favorites.
    #[rpc(typed_error)]
    fn delete_article(&mut self, token: &str, slug: &str) -> Result<()> {
        let id = self.own_article(token, slug)?;
        self.articles.remove(&id);

        for user in ids_under(&self.favorites, id).collect::<Vec<_>>() {
            self.favorites.remove(&(id, user));
        }
        for comment in ids_under(&self.comments, id).collect::<Vec<_>>() {
            self.comments.remove(&(id, comment));
        }
        Ok(())
    }

    /// Adds an article to the caller's favorites, or removes it.
    #[rpc(typed_error, reply(article))]
    fn favorite(&mut self, token: &str, slug: &str, favorited: bool) -> Result<ArticleView> {
        let caller = self.caller(token)?;
        let id = self.article_id(slug)?;

        if favorited {
            self.favorites.insert((id, caller), ());
        } else {
            self.favorites.remove(&(id, caller));
        }

        // The derived test checks this postcondition at each call.
        let view = self.view(id, Some(caller));
        assert_eq!(view.favorited, favorited);
        Ok(view)
    }

    pub(crate) fn article_id(&self, slug: &str) -> Result<Id> {
        self.articles.by(Article::slug).first(slug).copied().ok_or_else(|| Refusal::missing("article"))
    }

    /// Returns an article without its body.
    pub(crate) fn summary(&self, id: Id, viewer: Option<Id>) -> ArticleView {
        let article = &self.articles[&id];

        ArticleView {
            slug: article.slug.clone(),
            title: article.title.clone(),
            description: article.description.clone(),
            body: None,
            tag_list: article.tags.clone(),
            created_at: article.created_at.clone(),
            updated_at: article.updated_at.clone(),
            favorited: viewer.is_some_and(|viewer| self.favorites.contains_key(&(id, viewer))),
            favorites_count: ids_under(&self.favorites, id).count(),
            author: self.profile_of(article.author, viewer),
        }
    }

    fn view(&self, id: Id, viewer: Option<Id>) -> ArticleView {
        ArticleView { body: Some(self.articles[&id].body.clone()), ..self.summary(id, viewer) }
    }

    fn own_article(&self, token: &str, slug: &str) -> Result<Id> {
        let caller = self.caller(token)?;
        let id = self.article_id(slug)?;

        if self.articles[&id].author == caller { Ok(id) } else { Err(Refusal::Forbidden) }
    }

    fn store_article(&mut self, id: Id, article: Article) -> Result<ArticleView> {
        require_text("title", &article.title)?;
        require_text("body", &article.body)?;

        let author = article.author;
        self.articles.insert(id, article);
        Ok(self.view(id, Some(author)))
    }
}

/// The id makes it unique.
fn slug_of(title: &str, id: Id) -> String {
    format!("{}-{id}", title.to_lowercase().replace(|sign: char| !sign.is_alphanumeric(), "-"))
}
