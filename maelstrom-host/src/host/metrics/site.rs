//! Serves `/metrics` and the health checks over HTTP.

use hyper::{Method, StatusCode};
use prometheus::{Registry, TEXT_FORMAT, TextEncoder};

use crate::{
    host::Verdicts,
    http_server::{OwnNames, Request, Response, Site, TEXT, answer_health_check, response},
};

pub(super) struct MetricsSite {
    pub(super) registry: Registry,
    pub(super) verdicts: Verdicts,
    pub(super) names: OwnNames,
}

impl Site for MetricsSite {
    async fn respond(&self, request: Request) -> Response {
        if let Some(answer) =
            answer_health_check(&request, || self.verdicts.health(), || self.verdicts.readiness())
        {
            return answer;
        }

        if let Err(reason) = self.names.check(&request) {
            return response(StatusCode::FORBIDDEN, TEXT, format!("{reason}\n"));
        }

        match (request.method(), request.uri().path()) {
            (&Method::GET | &Method::HEAD, "/metrics") => {
                match TextEncoder.encode_to_string(&self.registry.gather()) {
                    Ok(text) => response(StatusCode::OK, TEXT_FORMAT, text),
                    Err(error) => response(StatusCode::INTERNAL_SERVER_ERROR, TEXT, format!("{error}\n")),
                }
            }
            _ => response(
                StatusCode::NOT_FOUND,
                TEXT,
                "a host serves GET /metrics, /livez, /healthz and /readyz\n",
            ),
        }
    }
}
