//! Probes the service, and reports the gateway's [`Health`] to its log, to `/healthz` and to Prometheus.

use std::{
    convert::Infallible,
    sync::{Arc, Mutex, MutexGuard, PoisonError},
    time::{Duration, Instant},
};

use hyper::{Method, StatusCode};
use maelstrom::{Error, Result};
use prometheus::TEXT_FORMAT;
use tokio::{
    sync::Notify,
    time::{sleep, timeout},
};
use tracing::{info, warn};

use super::health::Health;
use crate::{
    client::raw::{Finding, RawClient},
    host::Verdicts,
    http_server::{
        LIVENESS_PATH, OwnNames, Request, Response, Site, TEXT, answer_health_check, is_get, response,
        response_to_health_check,
    },
};

const PROBE_PAUSE: Duration = Duration::from_millis(250);
/// How long a call waits before it is refused. The service may be back since the last probe.
const REFUSAL_WAIT: Duration = Duration::from_millis(750);
/// The number of different causes that one outage logs.
const MAX_LOGGED_CAUSES: usize = 16;

pub(super) struct Monitor {
    service: String,
    /// The verdicts of the host in the same process.
    host: Option<Verdicts>,
    started: Instant,
    state: Mutex<State>,
    outage_ended: Notify,
}

/// What the gateway's port for metrics serves.
pub(super) struct MetricsSite {
    pub(super) monitor: Arc<Monitor>,
    pub(super) names: OwnNames,
}

#[derive(Default)]
struct State {
    health: Health,
    logged_causes: Vec<String>,
}

impl Monitor {
    pub(super) fn new(service: &str, host: Option<Verdicts>) -> Self {
        Self {
            service: service.to_owned(),
            host,
            started: Instant::now(),
            state: Mutex::default(),
            outage_ended: Notify::new(),
        }
    }

    pub(super) async fn watch(&self, client: &RawClient) -> Infallible {
        loop {
            self.note_finding(client.probe().await);
            client.set_outage_long(self.state().health.is_outage_long());

            sleep(PROBE_PAUSE).await;
        }
    }

    pub(super) fn note_finding(&self, finding: Finding) {
        self.update(|health, now| health.note_finding(now, finding));
    }

    pub(super) fn note_served(&self) {
        self.update(Health::note_served);
    }

    /// Refuses a new call in a long outage.
    pub(super) async fn admit(&self) -> Result<()> {
        let outage_ended = self.outage_ended.notified();
        let admit =
            || self.state().health.admit(self.started.elapsed()).map_err(Error::temporarily_unavailable);
        if admit().is_ok() {
            return Ok(());
        }

        timeout(REFUSAL_WAIT, outage_ended).await.ok();
        admit()
    }

    pub(super) fn answer_health_check(&self, request: &Request) -> Option<Response> {
        // The gateway has a thread of its own, so its answer alone does not show that the host's loop runs.
        if let Some(host) = &self.host
            && is_get(request)
            && request.uri().path() == LIVENESS_PATH
        {
            return Some(response_to_health_check(host.liveness()));
        }

        let health = || self.state().health.check().map_err(str::to_owned);
        answer_health_check(request, health, || self.host.as_ref().map_or(Ok(()), Verdicts::readiness))
    }

    /// A service's name needs no escapes.
    fn metrics(&self) -> String {
        const NAME: &str = "maelstrom_gateway_healthy";
        let value = u8::from(self.state().health.check().is_ok());

        format!(
            "# HELP {NAME} Whether a request to this gateway can succeed.\n# TYPE {NAME} gauge\n{NAME}{{service=\"{}\"}} {value}\n",
            self.service
        )
    }

    fn update(&self, change: impl FnOnce(&mut Health, Duration)) {
        let State { health, logged_causes } = &mut *self.state();
        let now = self.started.elapsed();
        let since_served = health.last_served().map(|time| now.saturating_sub(time));
        change(health, now);

        match health.outage() {
            Some(cause)
                if logged_causes.len() < MAX_LOGGED_CAUSES
                    && logged_causes.iter().all(|logged| logged != cause) =>
            {
                let news = match (since_served.is_some(), logged_causes.is_empty()) {
                    (false, _) => "the service is not ready yet",
                    (true, true) => "an outage has begun",
                    (true, false) => "the outage goes on",
                };

                warn!("{news}: {cause}; the gateway keeps trying");
                logged_causes.push(cause.to_owned());
            }
            None if !logged_causes.is_empty() => {
                if let Some(length) = since_served {
                    info!("the outage has ended, after at least {} s", length.as_secs());
                } else {
                    info!("the service is ready");
                }

                logged_causes.clear();
                self.outage_ended.notify_waiters();
            }
            _ => {}
        }
    }

    fn state(&self) -> MutexGuard<'_, State> {
        self.state.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl Site for MetricsSite {
    async fn respond(&self, request: Request) -> Response {
        if let Some(answer) = self.monitor.answer_health_check(&request) {
            return answer;
        }
        if let Err(reason) = self.names.check(&request) {
            return response(StatusCode::FORBIDDEN, TEXT, format!("{reason}\n"));
        }

        match (request.method(), request.uri().path()) {
            (&Method::GET | &Method::HEAD, "/metrics") => {
                response(StatusCode::OK, TEXT_FORMAT, self.monitor.metrics())
            }
            _ => response(
                StatusCode::NOT_FOUND,
                TEXT,
                "this port serves GET /metrics, /livez, /healthz and /readyz\n",
            ),
        }
    }
}
