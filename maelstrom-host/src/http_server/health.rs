//! The health checks, which every port serves.

use hyper::{Method, StatusCode};

use super::{Request, Response, TEXT, response};

/// The error says what is wrong.
pub(crate) type Verdict = Result<(), String>;

/// Answers a request if it is a health check. `/readyz` needs both verdicts.
pub(crate) fn answer_health_check(
    request: &Request,
    health: impl FnOnce() -> Verdict,
    readiness: impl FnOnce() -> Verdict,
) -> Option<Response> {
    let verdict = match request.uri().path() {
        _ if !matches!(*request.method(), Method::GET | Method::HEAD) => return None,
        "/livez" => Ok(()),
        "/healthz" => health(),
        "/readyz" => readiness().and_then(|()| health()),
        _ => return None,
    };

    Some(match verdict {
        Ok(()) => response(StatusCode::OK, TEXT, "ok\n"),
        Err(reason) => response(StatusCode::SERVICE_UNAVAILABLE, TEXT, format!("{reason}\n")),
    })
}
