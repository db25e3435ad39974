//! The types in requests and replies.

#![allow(missing_docs, reason = "the fields have the names of RealWorld's specification")]

use std::collections::BTreeSet;

use maelstrom::Error;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// Users, articles and comments share one sequence of ids, in which a greater id is newer.
pub type Id = u64;

/// A user, as only they see themselves.
#[derive(Debug, Serialize, Deserialize, JsonSchema)]
pub struct Account {
    pub email: String,
    pub token: String,
    pub username: String,
    pub bio: Option<String>,
    pub image: Option<String>,
}

/// An absent field stays as it is.
#[derive(Debug, Default, Serialize, Deserialize, JsonSchema)]
pub struct UserChanges {
    pub email: Option<String>,
    pub username: Option<String>,
    pub bio: Option<String>,
    pub image: Option<String>,
}

/// A user, as others see them.
#[derive(Debug, Serialize, Deserialize, JsonSchema)]
pub struct Profile {
    pub username: String,
    pub bio: Option<String>,
    pub image: Option<String>,
    pub following: bool,
}

#[derive(Debug, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct Draft {
    pub title: String,
    pub description: String,
    pub body: String,
    #[serde(default)]
    pub tag_list: Vec<String>,
}

/// An absent field stays as it is.
#[derive(Debug, Serialize, Deserialize, JsonSchema)]
pub struct ArticleChanges {
    pub title: Option<String>,
    pub description: Option<String>,
    pub body: Option<String>,
}

#[derive(Debug, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct ArticleView {
    pub slug: String,
    pub title: String,
    pub description: String,
    /// Lists leave it out.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub body: Option<String>,
    pub tag_list: BTreeSet<String>,
    pub created_at: String,
    pub updated_at: String,
    pub favorited: bool,
    pub favorites_count: usize,
    pub author: Profile,
}

/// An article has to pass each field that is present.
#[derive(Debug, Default, Serialize, Deserialize, JsonSchema)]
pub struct Filter {
    pub tag: Option<String>,
    pub author: Option<String>,
    /// The name of a user who has favorited it.
    pub favorited: Option<String>,
}

#[derive(Debug, Default, Serialize, Deserialize, JsonSchema)]
pub struct Window {
    /// The default is 20, and the maximum 100.
    pub limit: Option<usize>,
    pub offset: Option<usize>,
}

#[derive(Debug, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct Page {
    /// The newest comes first.
    pub articles: Vec<ArticleView>,
    /// The number on all pages together.
    pub articles_count: usize,
}

#[derive(Debug, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct CommentView {
    pub id: Id,
    pub created_at: String,
    pub updated_at: String,
    pub body: String,
    pub author: Profile,
}

/// Why a request has changed nothing.
#[derive(Debug, Serialize, Deserialize, JsonSchema)]
#[serde(tag = "kind", rename_all = "snake_case")]
pub enum Refusal {
    Unauthorized,
    Forbidden,
    Missing { field: String },
    Blank { field: String },
    Taken { field: String },
}

impl Refusal {
    pub(crate) fn missing(field: &str) -> Self {
        Self::Missing { field: field.into() }
    }
}

/// Each code is definite, so clients know that nothing has happened. The front chooses the HTTP statuses.
impl From<Refusal> for Error {
    fn from(refusal: Refusal) -> Self {
        match refusal {
            Refusal::Unauthorized => Error::precondition_failed("log in first"),
            Refusal::Forbidden => Error::precondition_failed("that is not yours"),
            Refusal::Missing { field } => Error::key_does_not_exist(format!("no such {field}")),
            Refusal::Blank { field } => Error::precondition_failed(format!("the {field} is blank")),
            Refusal::Taken { field } => Error::key_already_exists(format!("the {field} is taken")),
        }
    }
}
