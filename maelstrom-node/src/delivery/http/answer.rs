//! Converts a node's reply into the status and body of an HTTP response.

use std::fmt::Display;

use serde_json::Value;

use super::body::{BadCall, Fields, MAX_BODY, field, members};
use crate::base::error::{Error, ErrorCode};

/// The statuses with which a call can fail, and what each means to its client.
#[cfg(feature = "schemars")]
pub(crate) const ERROR_STATUSES: [(&str, &str); 12] = [
    ("400", "The request is malformed."),
    ("403", "This client may not send the request."),
    ("404", "Something that the request names does not exist."),
    ("408", "The body has not arrived in time."),
    ("409", "The handler has refused the request."),
    ("413", "The body is too large."),
    ("422", "The error has a code of the application. The request may have taken effect."),
    ("500", "The handler has crashed, and the log has the cause. The request may have taken effect."),
    ("501", "The running program does not support the request."),
    ("502", "The node has ended. The request may have taken effect, so retry only with the same key."),
    ("503", "The service is unavailable. Retry with the same key."),
    ("504", "No reply has come. The request may take effect, so retry only with the same key."),
];

/// The error text that an HTTP caller gets for a crash, in place of the real one.
const CRASH_TEXT: &str = "the request has failed, and may have taken effect; the service's log has the cause";

/// A reply of a node, or an error in the same form.
#[derive(Debug)]
pub struct Answer {
    /// The number and the reason, as in `200 OK`.
    pub status: &'static str,
    /// The body, without the ids of a message.
    pub json: String,
    /// The code, if it is an error.
    pub code: Option<ErrorCode>,
}

impl Answer {
    /// The HTTP status for a request that a client may not send.
    pub const FORBIDDEN: &str = "403 Forbidden";

    /// Converts the body of a node's reply into an HTTP response.
    pub fn reply(body: &Fields<'_>) -> Self {
        let kind: Value = field(body, "type").unwrap_or_default();
        let code =
            (kind == "error").then(|| field::<i64>(body, "code").map_or(ErrorCode::Crash, ErrorCode::from));

        let status = match code {
            None => "200 OK",
            Some(_) if field(body, "peers_only") == Some(true) => Self::FORBIDDEN,
            Some(code) => status_of(code),
        };
        Self { status, json: format!("{{{}}}", members(&kind, body)), code }
    }

    /// Returns the OpenAPI document of a program, or says why there is none.
    pub fn openapi(document: Option<String>) -> Self {
        let text = "the running program has no OpenAPI document: unless its log names another cause, build it with the feature \
                    `schemars` of `maelstrom`, and use the current release for it and its hosts";

        match document {
            Some(json) => Self { status: "200 OK", json, code: None },
            None => Self::error(ErrorCode::KeyDoesNotExist, text),
        }
    }

    /// Returns the response that acknowledges a one-way message.
    pub fn sent() -> Self {
        Self { status: "202 Accepted", json: "{}".to_owned(), code: None }
    }

    /// Returns an error with the usual status of its code.
    pub fn error(code: ErrorCode, text: impl Display) -> Self {
        let text = Value::from(text.to_string());
        let json = format!(r#"{{"type":"error","code":{},"text":{text}}}"#, code.number());

        Self { status: status_of(code), json, code: Some(code) }
    }

    /// Returns the response for a request that a client may not send.
    pub fn forbidden(text: impl Display) -> Self {
        Self::error(ErrorCode::NotSupported, text).with_status(Self::FORBIDDEN)
    }

    /// Refuses a body beyond [`MAX_BODY`].
    pub fn too_large() -> Self {
        let text = format!("the body is larger than the limit of {} MiB", MAX_BODY >> 20);
        Self::error(ErrorCode::MalformedRequest, text).with_status("413 Content Too Large")
    }

    /// Returns the response with the details that an HTTP caller may not see removed. Of a crash, only the
    /// detail of a typed error remains, and `log` gets the whole body.
    ///
    /// The text of a crash can quote any stored data, or a panic. The runtime gives all such texts this code.
    #[must_use]
    pub fn for_caller(self, log: impl FnOnce(&str)) -> Self {
        if self.code != Some(ErrorCode::Crash) {
            return self;
        }
        log(&self.json);

        let body: Fields<'_> = serde_json::from_str(&self.json).unwrap_or_default();
        let detail = body.get("detail").map_or_default(|detail| format!(r#","detail":{detail}"#));
        let code = ErrorCode::Crash.number();

        Self { json: format!(r#"{{"type":"error","code":{code}{detail},"text":"{CRASH_TEXT}"}}"#), ..self }
    }

    /// Replaces the status.
    #[must_use]
    pub fn with_status(self, status: &'static str) -> Self {
        Self { status, ..self }
    }
}

impl From<Error> for Answer {
    fn from(error: Error) -> Self {
        Self::error(error.code(), error.text())
    }
}

impl From<BadCall> for Answer {
    fn from(bad: BadCall) -> Self {
        match bad {
            BadCall::Init => Self::forbidden(bad),
            _ => Self::error(ErrorCode::MalformedRequest, bad),
        }
    }
}

fn status_of(code: ErrorCode) -> &'static str {
    match code {
        ErrorCode::MalformedRequest => "400 Bad Request",
        ErrorCode::NodeNotFound | ErrorCode::KeyDoesNotExist => "404 Not Found",
        ErrorCode::Abort
        | ErrorCode::KeyAlreadyExists
        | ErrorCode::PreconditionFailed
        | ErrorCode::TxnConflict => "409 Conflict",
        // Maelstrom leaves these codes to applications.
        ErrorCode::Other(1000..) => "422 Unprocessable Content",
        ErrorCode::NotSupported => "501 Not Implemented",
        ErrorCode::TemporarilyUnavailable => "503 Service Unavailable",
        ErrorCode::Timeout => "504 Gateway Timeout",
        _ => "500 Internal Server Error",
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Returns the JSON that an HTTP caller gets for a node's reply, and the text that is logged, if any.
    fn passed_on(body: &str) -> (String, Option<String>) {
        let mut logged = None;
        let answer = Answer::reply(&serde_json::from_str(body).unwrap());

        (answer.for_caller(|json| logged = Some(json.to_owned())).json, logged)
    }

    #[test]
    fn of_a_crash_the_caller_gets_only_the_detail_and_the_log_gets_all() {
        for (fields, detail) in [
            (r#""code":13,"text":"secret""#, ""),
            (r#""code":13,"stack":["secret"]"#, ""),
            (r#""text":"secret""#, ""),
            (r#""code":"secret""#, ""),
            (r#""code":13,"detail":[0.10],"text":"secret""#, r#","detail":[0.10]"#),
        ] {
            let body = format!(r#"{{"type":"error",{fields}}}"#);
            let shown = format!(r#"{{"type":"error","code":13{detail},"text":"{CRASH_TEXT}"}}"#);

            assert_eq!(passed_on(&body), (shown, Some(body)));
        }
    }

    #[test]
    fn any_other_reply_passes_unchanged() {
        let codes = (0..=1_000).filter(|code| *code != 13);
        let errors = codes.map(|code| format!(r#"{{"type":"error","code":{code},"text":"why"}}"#));

        for body in errors.chain([r#"{"type":"read_ok","code":13,"text":"stored"}"#.to_owned()]) {
            assert_eq!(passed_on(&body), (body, None));
        }
    }
}
