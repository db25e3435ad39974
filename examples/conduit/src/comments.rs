//! The comments on articles.

use maelstrom::Context;
use serde::{Deserialize, Serialize};

use crate::{
    Conduit, Result,
    api::{CommentView, Id, Refusal},
    ids_under, now, require_text,
};

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub(crate) struct Comment {
    author: Id,
    body: String,
    created_at: String,
}

#[maelstrom::handlers]
impl Conduit {
    /// Adds a comment of the caller to an article.
    #[rpc(typed_error, reply(comment))]
    fn add_comment(
        &mut self,
        ctx: &Context<Self>,
        token: &str,
        slug: &str,
        body: String,
    ) -> Result<CommentView> {
        let author = self.caller(token)?;
        let article = self.article_id(slug)?;
        require_text("body", &body)?;

        let id = self.next_id();
        self.comments.insert((article, id), Comment { author, body, created_at: now(ctx) });
        Ok(self.comment_view(article, id, Some(author)))
    }

    /// Returns the comments on an article, oldest first.
    #[rpc(typed_error, reply(comments))]
    fn list_comments(&self, token: Option<&str>, slug: &str) -> Result<Vec<CommentView>> {
        let viewer = self.viewer(token);
        let article = self.article_id(slug)?;

        Ok(ids_under(&self.comments, article).map(|id| self.comment_view(article, id, viewer)).collect())
    }

    /// Deletes a comment of the caller.
    #[rpc(typed_error)]
    fn delete_comment(&mut self, token: &str, slug: &str, id: Id) -> Result<()> {
        let caller = self.caller(token)?;
        let article = self.article_id(slug)?;

        // The node is atomic, so the error puts the comment back.
        let comment = self.comments.remove(&(article, id)).ok_or_else(|| Refusal::missing("comment"))?;
        if comment.author == caller { Ok(()) } else { Err(Refusal::Forbidden) }
    }

    fn comment_view(&self, article: Id, id: Id, viewer: Option<Id>) -> CommentView {
        let Comment { author, body, created_at } = self.comments[&(article, id)].clone();
        CommentView {
            id,
            updated_at: created_at.clone(),
            created_at,
            body,
            author: self.profile_of(author, viewer),
        }
    }
}
