//! `/metrics` and `/healthz`.

use hyper::{Method, StatusCode};
use prometheus::{Registry, TEXT_FORMAT, TextEncoder};
use tokio::sync::watch;

use crate::http_server::{Request, Response, Site, TEXT, health_response, response};

/// The error says what is wrong.
pub(super) type Health = Result<(), String>;

pub(super) struct MetricsSite {
    pub(super) registry: Registry,
    pub(super) health: watch::Receiver<Health>,
}

impl Site for MetricsSite {
    async fn respond(&self, request: Request) -> Response {
        match (request.method(), request.uri().path()) {
            (&Method::GET | &Method::HEAD, "/metrics") => {
                match TextEncoder.encode_to_string(&self.registry.gather()) {
                    Ok(text) => response(StatusCode::OK, TEXT_FORMAT, text),
                    Err(error) => response(StatusCode::INTERNAL_SERVER_ERROR, TEXT, format!("{error}\n")),
                }
            }
            (&Method::GET | &Method::HEAD, "/healthz") => health_response(self.health.borrow().clone()),
            _ => response(StatusCode::NOT_FOUND, TEXT, "a host serves GET /metrics and GET /healthz\n"),
        }
    }
}
