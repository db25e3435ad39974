//! The status and the body of a request that has failed.

use axum::{
    Json,
    http::StatusCode,
    response::{IntoResponse, Response},
};
use conduit::api::Refusal;
use maelstrom::{CallError, Error};
use serde_json::json;

#[derive(Debug)]
pub(crate) enum Failure {
    Refused(Refusal),
    Other(Error),
}

impl From<Error> for Failure {
    fn from(error: Error) -> Self {
        Self::Other(error)
    }
}

impl From<CallError<Refusal>> for Failure {
    fn from(error: CallError<Refusal>) -> Self {
        match error {
            CallError::Handler(refusal) => Self::Refused(refusal),
            CallError::Other(error) => Self::Other(error),
        }
    }
}

impl IntoResponse for Failure {
    fn into_response(self) -> Response {
        if let Self::Other(error) = &self {
            eprintln!("a request has failed: {error}");
        }

        let (status, field, text) = match &self {
            Self::Refused(Refusal::Unauthorized) => (StatusCode::UNAUTHORIZED, "credentials", "are invalid"),
            Self::Refused(Refusal::Forbidden) => (StatusCode::FORBIDDEN, "author", "is another user"),
            Self::Refused(Refusal::Missing { field }) => (StatusCode::NOT_FOUND, &**field, "not found"),
            Self::Refused(Refusal::Blank { field }) => {
                (StatusCode::UNPROCESSABLE_ENTITY, &**field, "can't be blank")
            }
            Self::Refused(Refusal::Taken { field }) => {
                (StatusCode::UNPROCESSABLE_ENTITY, &**field, "has already been taken")
            }
            Self::Other(error) if error.is_definite() => {
                (StatusCode::SERVICE_UNAVAILABLE, "request", "has had no effect")
            }
            Self::Other(_) => (StatusCode::INTERNAL_SERVER_ERROR, "request", "may have taken effect"),
        };
        (status, Json(json!({"errors": {field: [text]}}))).into_response()
    }
}
