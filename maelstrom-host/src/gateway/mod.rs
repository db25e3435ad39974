//! The HTTP gateway, in which `POST /TYPE` calls the service. The gateway is an ordinary client of the
//! service, and stores nothing.

mod health;
mod monitor;
mod request;
mod request_limiter;

use std::{pin::pin, sync::Arc, time::Duration};

use bytes::Bytes;
use hyper::{
    StatusCode,
    header::{ALLOW, HeaderValue},
};
use maelstrom::{
    Error, ErrorCode, Result,
    driver_api::{
        http::{Answer, OPENAPI_PATH},
        once::REFUSALS,
    },
};
use rustix::process::{Resource, Rlimit, getrlimit, setrlimit};
use tokio::{
    select,
    sync::{Mutex, SetOnce, watch},
    time::{sleep, timeout},
};
use tracing::{info, warn};

use self::{
    monitor::{MetricsSite, Monitor},
    request::USAGE,
    request_limiter::RequestLimiter,
};
use crate::{
    cli::{listen_address::ListenAddress, signals::Signals},
    client::raw::{Finding, RawClient},
    host::Verdicts,
    http_server::{
        HEALTH_PATHS, JSON, ListedName, MAX_REFUSALS, OwnNames, Request, Response, Server, Site, TEXT,
        is_get, response,
    },
    transport::{ClientTransport, budget::Budget},
};

const MAX_CONNECTIONS: usize = 8_192;
/// The number of file descriptors that the gateway needs besides those of its HTTP connections.
const OTHER_FILES: usize = MAX_REFUSALS + 32;
/// The maximum number of connections to the metrics port, so that scrapers can't use up the file descriptors in `OTHER_FILES`.
const MAX_METRICS_CONNECTIONS: usize = 8;
/// The memory limit for the bodies of all open requests together.
const MAX_REQUEST_BYTES: usize = 64 << 20;
/// The memory limit for all large responses that their clients have not read yet.
const MAX_RESPONSE_BYTES: usize = 128 << 20;
/// The size up to which a response does not count towards `MAX_RESPONSE_BYTES`. The connection limit already bounds the memory of
/// such responses.
const SMALL_RESPONSE_BYTES: usize = 8 << 10;
/// The maximum length of a logged error. The text of a crash has no limit of its own.
const MAX_LOGGED_CHARS: usize = 4_000;
const CONNECT_PAUSE: Duration = Duration::from_millis(500);
/// How long a request waits for a gateway that has not found its service yet.
const CONNECT_WAIT: Duration = Duration::from_secs(2);
/// How long a stopping gateway waits for replies, and then for its clients to read.
const STOP_TIME: Duration = Duration::from_secs(3);

struct Gateway {
    /// The client, or why there is none yet.
    client: watch::Sender<Result<RawClient>>,
    monitor: Arc<Monitor>,
    names: OwnNames,
    requests: RequestLimiter,
    responses: Budget,
    /// A lock that allows one request for the OpenAPI document at a time. The document is large, and shares the connection with
    /// the calls.
    openapi_turn: Mutex<()>,
    has_stopped: SetOnce<()>,
}

/// A gateway that listens, and does not serve yet.
pub struct Socket {
    server: Server,
    names: OwnNames,
    max_connections: usize,
    signals: Signals,
}

impl Socket {
    /// `files_of_host` are the files that a host in the same process needs.
    pub fn bind(address: &ListenAddress, listed: Option<ListedName>, files_of_host: usize) -> Result<Self> {
        let signals = Signals::catch()?;
        let max_connections = raise_limit_of_files(files_of_host);
        let server = Server::bind(address, max_connections)?;

        info!("listening on http://{}, for up to {max_connections} connections", server.address);
        if !server.address.ip().is_loopback() {
            warn!("whoever reaches this address can call the service, so let only your proxy reach it");
        }

        let names = OwnNames { address: address.clone(), listed };
        Ok(Self { server, names, max_connections, signals })
    }

    /// Runs until SIGTERM, SIGINT or SIGHUP. It fails if its options or credentials are wrong.
    pub async fn serve<T: ClientTransport, F: Future<Output = Result<T>>>(
        self,
        metrics: Option<&ListenAddress>,
        host: Option<Verdicts>,
        service: &str,
        connect: impl FnOnce() -> F + Clone + Send + 'static,
    ) -> Result<()> {
        let Self { server, names, max_connections, mut signals } = self;

        let monitor = Arc::new(Monitor::new(service, host));
        if let Some(address) = metrics {
            let server = Server::bind(address, MAX_METRICS_CONNECTIONS)?;
            let names = OwnNames { address: address.clone(), listed: names.listed.clone() };
            let site = Arc::new(MetricsSite { monitor: Arc::clone(&monitor), names });

            info!("the metrics are at http://{}/metrics", server.address);
            tokio::spawn(async move { server.serve(site).await });
        }

        let gateway = Arc::new(Gateway {
            monitor,
            names,
            client: watch::Sender::new(Err(Error::temporarily_unavailable(
                "the gateway has not found its service yet",
            ))),
            requests: RequestLimiter::new(MAX_REQUEST_BYTES, max_connections),
            responses: Budget::new(MAX_RESPONSE_BYTES),
            openapi_turn: Mutex::new(()),
            has_stopped: SetOnce::new(),
        });

        select! {
            never = server.serve(Arc::clone(&gateway)) => match never {},
            Err(error) = gateway.connect(service, connect) => return Err(error),
            () = signals.next() => {}
        }

        let mut drained = pin!(server.drain());
        if timeout(STOP_TIME, &mut drained).await.is_err() {
            gateway.has_stopped.set(()).ok();
            timeout(STOP_TIME, drained).await.ok();
        }

        info!("the gateway has stopped");
        Ok(())
    }
}

impl Gateway {
    /// Connects to the service, and retries until it is there, since machines start in any order. Then monitors the client, which
    /// reconnects by itself.
    async fn connect<T: ClientTransport, F: Future<Output = Result<T>>>(
        &self,
        service: &str,
        connect: impl FnOnce() -> F + Clone + Send + 'static,
    ) -> Result<()> {
        loop {
            let error = match RawClient::start(connect.clone()).await {
                Ok(client) => {
                    self.client.send_modify(|state| *state = Ok(client.clone()));
                    info!("found the service `{service}`");
                    match self.monitor.watch(&client).await {}
                }
                Err(error) if error.code() == ErrorCode::TemporarilyUnavailable => error,
                Err(error) => return Err(error),
            };

            self.monitor.note_finding(Finding::NoHostReady(error.clone()));
            self.client.send_modify(|state| *state = Err(error));
            sleep(CONNECT_PAUSE).await;
        }
    }

    async fn client(&self) -> Result<RawClient> {
        if self.client.borrow().is_err() {
            timeout(CONNECT_WAIT, self.client.subscribe().wait_for(Result::is_ok)).await.ok();
        }
        self.client.borrow().clone()
    }

    async fn call(&self, request: Request) -> Result<Answer, Answer> {
        request::check_head(&request)?;

        if is_get(&request) && request.uri().path() == OPENAPI_PATH {
            self.names.check(&request).map_err(Answer::forbidden)?;

            let client = self.client().await?;
            let _turn = self.openapi_turn.lock().await;
            return Ok(client.openapi().await);
        }

        let (request, share) = request::read(request, &self.requests).await?;

        let client = self.client().await?;
        self.monitor.admit().await?;

        let answer = client.call(request, share).await;
        if is_from_node(&answer) {
            self.monitor.note_served();
        }
        Ok(answer)
    }

    fn response_of(&self, answer: Answer, path: &str) -> Response {
        let log = |cause: &str| warn!("a request for {path:.300} has failed: {cause:.MAX_LOGGED_CHARS$}");
        let Answer { status, json, .. } = answer.for_caller(log);

        let status = status[..3].parse().expect("a status begins with its number");
        let body = Bytes::from([&json, "\n"].concat());
        let body = if body.len() <= SMALL_RESPONSE_BYTES { Some(body) } else { self.responses.admit(body) };

        let Some(body) = body else {
            let text = "the reply was dropped, because too many large ones are unread; the request may have taken effect";
            return self.response_of(Answer::error(ErrorCode::Crash, text), path);
        };

        response(status, JSON, body)
    }
}

impl Site for Gateway {
    async fn respond(&self, request: Request) -> Response {
        if let Some(answer) = self.monitor.answer_health_check(&request) {
            return answer;
        }
        if is_get(&request) && request.uri().path() == "/" {
            return response(StatusCode::OK, TEXT, format!("{USAGE}.\n"));
        }

        let path = request.uri().path().to_owned();
        let answer = select! {
            outcome = self.call(request) => outcome.unwrap_or_else(|refusal| refusal),
            () = self.has_stopped.wait() => {
                Answer::error(ErrorCode::Timeout, "the gateway has stopped; the request may still take effect")
            }
        };

        let mut response = self.response_of(answer, &path);
        if response.status() == StatusCode::METHOD_NOT_ALLOWED {
            response.headers_mut().insert(ALLOW, HeaderValue::from_static(allowed_methods(&path)));
        }
        response
    }
}

/// Returns the HTTP methods that a path allows. A POST is a call at any path, since a node may have a handler such as `healthz`.
fn allowed_methods(path: &str) -> &'static str {
    if path == OPENAPI_PATH || HEALTH_PATHS.contains(&path) { "GET, HEAD, POST" } else { "POST" }
}

/// Whether only a node can have given this answer.
fn is_from_node(answer: &Answer) -> bool {
    match answer.code {
        None => answer.status != Answer::sent().status,
        Some(code) => !matches!(code, ErrorCode::Timeout | ErrorCode::Crash) && !REFUSALS.contains(&code),
    }
}

/// Raises the process's limit of open files, and returns the number of HTTP connections that the limit then allows. With more
/// connections, no file descriptor would be left for reconnecting to the service.
pub(crate) fn raise_limit_of_files(files_of_host: usize) -> usize {
    let wanted = (MAX_CONNECTIONS + OTHER_FILES + files_of_host) as u64;

    let Rlimit { current, maximum } = getrlimit(Resource::Nofile);
    let raised = current.map(|current| current.max(wanted).min(maximum.unwrap_or(u64::MAX)));
    let files = setrlimit(Resource::Nofile, Rlimit { current: raised, maximum }).map_or(current, |()| raised);

    let files = files.and_then(|files| usize::try_from(files).ok()).unwrap_or(usize::MAX);
    files.saturating_sub(OTHER_FILES + files_of_host.min(files / 2)).clamp(2, MAX_CONNECTIONS)
}
