//! The parts of a request that all routes read in the same way.

use std::convert::Infallible;

use axum::{
    extract::FromRequestParts,
    http::{header::AUTHORIZATION, request::Parts},
};
use serde::Deserialize;

/// From the header `Authorization: Token …`. A guest's token is empty, and so belongs to no session.
pub(crate) struct Token(pub(crate) String);

/// The API wraps each body in one field.
#[derive(Deserialize)]
pub(crate) struct Wrapped<T> {
    #[serde(rename = "user", alias = "article", alias = "comment")]
    pub(crate) content: T,
}

impl<S: Sync> FromRequestParts<S> for Token {
    type Rejection = Infallible;

    async fn from_request_parts(request: &mut Parts, _: &S) -> Result<Self, Infallible> {
        let token =
            request.headers.get(AUTHORIZATION).and_then(|value| value.to_str().ok()?.strip_prefix("Token "));
        Ok(Self(token.unwrap_or_default().to_owned()))
    }
}
