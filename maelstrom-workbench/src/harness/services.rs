//! Routing of requests to Maelstrom's services.

use std::{fmt, time::Duration};

use crate::{
    Value,
    base::{
        envelope::Envelope,
        random::{Stream, Streams},
    },
    harness::service::{self, Answer, Service},
};

/// The services of one cluster.
pub(crate) struct Services(pub(crate) Vec<Box<dyn Service>>);

/// The random streams of a timed run's services, in their order.
pub(crate) struct ServiceStreams(Vec<Stream>);

/// The source of a service's random choices, such as how stale a read is.
pub(crate) enum Randomness<'r> {
    /// A stream for the whole run.
    Streams(&'r mut ServiceStreams),
    /// A seed for this request, so that the answer does not depend on earlier draws.
    Seed(u64),
    /// A stream of the caller's, by which it enumerates the answers.
    Dictated(&'r mut Stream),
}

/// A message that may be for a service.
pub(crate) type ServiceRequest<'r> = Envelope<&'r str, Value>;

/// What a service did with a request.
pub(crate) struct Served {
    pub(crate) service: &'static str,
    pub(crate) answer: Answer,
    /// The answer as a message, unless the service stays silent.
    pub(crate) reply: Option<String>,
}

impl Services {
    /// Creates all services. With `compat`, they have Maelstrom's quirks.
    pub(crate) fn new(compat: bool) -> Self {
        Self(service::all(compat))
    }

    pub(crate) fn names(&self) -> impl Iterator<Item = &'static str> {
        self.0.iter().map(|service| service.name())
    }

    pub(crate) fn streams(&self, streams: Streams) -> ServiceStreams {
        ServiceStreams(self.names().map(|name| streams.stream(&format!("service.{name}"))).collect())
    }

    /// Passes a request to its receiver. Returns `None` if that is no service.
    pub(crate) fn serve(
        &mut self,
        now: Duration,
        request: &ServiceRequest<'_>,
        randomness: Randomness<'_>,
    ) -> Option<Served> {
        let ServiceRequest { src, dest, body } = request;
        let index = self.names().position(|name| name == *dest)?;
        let service = &mut self.0[index];

        let random = match randomness {
            Randomness::Streams(streams) => &mut streams.0[index],
            Randomness::Seed(seed) => &mut Streams::new(seed).stream(dest),
            Randomness::Dictated(stream) => stream,
        };
        let answer = service.handle(now, src, body, random);

        Some(Served { service: service.name(), reply: answer.line(dest, src, body), answer })
    }

    /// See [`Service::normalize`].
    pub(crate) fn normalize(&mut self) {
        self.0.iter_mut().for_each(|service| service.normalize());
    }
}

/// Formats the list of services. In traces of version 1, a hash of this text seeds the services.
impl fmt::Debug for Services {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.fmt(f)
    }
}

impl ServiceStreams {
    /// Draws from another seed from now on.
    pub(crate) fn redraw(&mut self, seed: u64) {
        self.0.iter_mut().for_each(|stream| stream.redraw(seed));
    }
}
