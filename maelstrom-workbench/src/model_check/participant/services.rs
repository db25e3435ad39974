//! Maelstrom's services as one participant.

use std::time::Duration;

use maelstrom::engine::{Output, OutputLine};

use super::{Event, Failure, Fingerprint, Participant};
use crate::{
    harness::services::{Randomness, ServiceRequest, Services},
    journal::EventKind,
    model_check::{
        Prefix, Setup,
        hashing::{Digest, PinnedHash},
    },
    random::Streams,
};

/// Returns the services before the first step. After a timed prefix, they have served its requests again.
pub(crate) fn initial_services(setup: &Setup) -> Services {
    let mut services = Services::new(setup.test.options.compat);
    let Some(Prefix { run, .. }) = &setup.prefix else { return services };

    let mut streams = services.streams(Streams::new(run.seed));
    for event in run.journal.iter().filter(|event| event.kind == EventKind::Receive) {
        if let Ok(request) = serde_json::from_str(&event.line) {
            services.serve(event.time, &request, Randomness::Streams(&mut streams));
        }
    }
    services
}

impl Participant for Services {
    fn step(&mut self, seed: PinnedHash, event: Event<'_>, output: &mut Output) -> Result<(), Failure> {
        output.clear();
        let Event::Message(line) = event else { return Ok(()) };

        let request: ServiceRequest<'_> = serde_json::from_str(line).expect("engines write messages");
        let served = self.serve(Duration::ZERO, &request, Randomness::Seed(seed.0));

        if let Some(reply) = served.and_then(|served| served.reply) {
            output.bytes.extend_from_slice(reply.as_bytes());
            output.bytes.push(b'\n');

            let range = 0..output.bytes.len();
            output.lines.push(OutputLine { dest: request.src.into(), range, handled: None });
        }
        Ok(())
    }

    fn fingerprint(&mut self) -> Option<Fingerprint> {
        let fields = PinnedHash::of_text(&format!("{self:?}"));
        Some(Fingerprint { identity: Digest::of(fields), fields })
    }
}
