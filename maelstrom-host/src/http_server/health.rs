//! The health checks, which every port serves.

use hyper::StatusCode;

use super::{Request, Response, TEXT, is_get, response};

pub(crate) const LIVENESS_PATH: &str = "/livez";
const HEALTH_PATH: &str = "/healthz";
const READINESS_PATH: &str = "/readyz";
pub(crate) const HEALTH_PATHS: [&str; 3] = [LIVENESS_PATH, HEALTH_PATH, READINESS_PATH];

/// The result of a health check. The error says what is wrong.
pub(crate) type Verdict = Result<(), String>;

/// Answers a request if it is a health check. `/readyz` needs both verdicts.
pub(crate) fn answer_health_check(
    request: &Request,
    health: impl FnOnce() -> Verdict,
    readiness: impl FnOnce() -> Verdict,
) -> Option<Response> {
    let verdict = match request.uri().path() {
        _ if !is_get(request) => return None,
        LIVENESS_PATH => Ok(()),
        HEALTH_PATH => health(),
        READINESS_PATH => readiness().and_then(|()| health()),
        _ => return None,
    };
    Some(response_to_health_check(verdict))
}

pub(crate) fn response_to_health_check(verdict: Verdict) -> Response {
    match verdict {
        Ok(()) => response(StatusCode::OK, TEXT, "ok\n"),
        Err(reason) => response(StatusCode::SERVICE_UNAVAILABLE, TEXT, format!("{reason}\n")),
    }
}
