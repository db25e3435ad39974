//! Maelstrom's services, as one participant of an exploration.

use std::time::Duration;

use maelstrom::engine::{Output, OutputLine};

use super::{
    beginning::Beginning,
    hashing::hash,
    participant::{Fingerprint, Input, Participant},
};
use crate::{
    Value,
    journal::EventKind,
    random::Streams,
    service::{self, Service},
};

pub(super) struct Services(Vec<Box<dyn Service>>);

impl Services {
    pub(super) fn new() -> Self {
        Self(service::all(false))
    }

    /// Returns the services after a timed run: they get all requests of its journal again.
    pub(super) fn after(Beginning { run, compat, .. }: &Beginning) -> Self {
        let mut services = service::all(*compat);
        let names = services.iter().map(|service| format!("service.{}", service.name()));
        let mut randoms: Vec<_> = names.map(|name| Streams::new(run.seed).stream(&name)).collect();
        for event in run.journal.iter().filter(|event| event.kind == EventKind::Receive) {
            let message: Value = serde_json::from_str(&event.line).unwrap_or_default();
            let text = |name| message.get(name).and_then(Value::as_str).unwrap_or_default();
            if let Some(at) = services.iter().position(|service| service.name() == text("dest")) {
                let body = message.get("body").unwrap_or(&Value::Null);
                services[at].handle(event.time, text("src"), body, &mut randoms[at]);
            }
        }
        Self(services)
    }
}

impl Participant for Services {
    fn step(&mut self, name: u64, input: Input<'_>, output: &mut Output) {
        output.clear();
        let Input::Message(line) = input else { return };
        let message: Value = serde_json::from_str(line).expect("engines write messages");
        let text = |name| message.get(name).and_then(Value::as_str).unwrap_or_default();
        let (src, dest, body) = (text("src"), text("dest"), message.get("body").unwrap_or(&Value::Null));
        let Some(service) = self.0.iter_mut().find(|service| service.name() == dest) else { return };
        let answer = service.handle(Duration::ZERO, src, body, &mut Streams::new(name).stream(dest));
        let Some(line) = answer.line(dest, src, body) else { return };
        output.bytes.extend([line.as_bytes(), b"\n"].concat());
        output.lines.push(OutputLine { dest: src.into(), range: 0..output.bytes.len(), handled: None });
    }

    fn fingerprint(&mut self) -> Option<Fingerprint> {
        let state = hash(format!("{:?}", self.0));
        Some(Fingerprint { all: state, state })
    }
}
