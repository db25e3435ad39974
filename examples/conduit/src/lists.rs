//! Pages of articles, and the popular tags.

use std::cmp::Reverse;

use maelstrom::index::Indexed;

use crate::{
    Conduit, Result,
    api::{Filter, Id, Page, Window},
    articles::{Article, fan},
    ids_under,
};

const DEFAULT_LIMIT: usize = 20;
const MAX_LIMIT: usize = 100;

#[maelstrom::handlers]
impl Conduit {
    /// Returns the newest articles that pass a filter.
    #[rpc]
    fn list_articles(
        &self,
        token: Option<&str>,
        #[field(flatten)] filter: Filter,
        #[field(flatten)] window: Window,
    ) -> Page {
        let viewer = self.viewer(token);
        let user = |name: Option<String>| name.map(|name| self.user_id(&name)).transpose();
        let (Ok(author), Ok(favorited)) = (user(filter.author), user(filter.favorited)) else {
            return Page { articles: Vec::new(), articles_count: 0 };
        };

        // Start from the index that is likely to yield the fewest articles.
        let mut ids: Vec<Id> = match (favorited, author, &filter.tag) {
            (Some(user), ..) => self.favorites.by(fan).get(&user).map(|(id, _)| *id).collect(),
            (_, Some(author), _) => self.articles.by(Article::author).get(&author).copied().collect(),
            (.., Some(tag)) => return self.page(self.articles.by(Article::tags).get(tag), window, viewer),
            _ => return self.page(self.articles.keys(), window, viewer),
        };

        ids.retain(|id| author.is_none_or(|author| self.articles[id].author == author));
        ids.retain(|id| filter.tag.as_ref().is_none_or(|tag| self.articles[id].tags.contains(tag)));
        self.page(ids.iter(), window, viewer)
    }

    /// Returns the newest articles of the authors whom the caller follows.
    #[rpc(typed_error)]
    fn feed(&self, token: &str, #[field(flatten)] window: Window) -> Result<Page> {
        let caller = self.caller(token)?;
        let by_author = self.articles.by(Article::author);

        let mut ids: Vec<&Id> =
            ids_under(&self.follows, caller).flat_map(|author| by_author.get(&author)).collect();
        ids.sort_unstable();
        Ok(self.page(ids.into_iter(), window, Some(caller)))
    }

    /// Returns the commonest tags.
    #[rpc(reply(tags))]
    fn tags(&self) -> Vec<&str> {
        let mut tags: Vec<_> = self.articles.by(Article::tags).counts().collect();

        tags.sort_by_key(|(_, count)| Reverse(*count));
        tags.into_iter().take(DEFAULT_LIMIT).map(|(tag, _)| tag.as_str()).collect()
    }

    fn page<'i>(
        &self,
        oldest_first: impl DoubleEndedIterator<Item = &'i Id> + ExactSizeIterator,
        window: Window,
        viewer: Option<Id>,
    ) -> Page {
        let articles_count = oldest_first.len();
        let limit = window.limit.unwrap_or(DEFAULT_LIMIT).min(MAX_LIMIT);
        let ids = oldest_first.rev().skip(window.offset.unwrap_or(0)).take(limit);

        Page { articles: ids.map(|id| self.summary(*id, viewer)).collect(), articles_count }
    }
}
