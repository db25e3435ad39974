//! Maelstrom's services as one participant.

use std::time::Duration;

use maelstrom::engine::{Output, OutputLine};

use super::{Failure, Fingerprint, Participant, StepInput, StepReport, v1_seed};
use crate::{
    base::{
        journal::EventKind,
        random::{Dictation, Streams},
    },
    harness::services::{Randomness, Served, ServiceRequest, Services},
    model_check::{
        Setup,
        hashing::{Digest, PinnedHash},
        trace::Outcome,
    },
    timed::backend::Prefix,
};

pub(crate) struct RunningServices {
    services: Services,
    /// The number of answers that the last request could have had.
    outcomes: u16,
}

impl RunningServices {
    /// Returns the services before the first step. After a timed prefix, they have served its requests again.
    pub(crate) fn new(setup: &Setup) -> Self {
        let mut services = Services::new(setup.test.config.compat);

        if let Some(Prefix { run, .. }) = &setup.prefix {
            let mut streams = services.streams(Streams::new(run.seed));
            for event in run.journal.iter().filter(|event| event.kind == EventKind::Receive) {
                if let Ok(request) = serde_json::from_str(&event.line) {
                    services.serve(event.time, &request, Randomness::Streams(&mut streams));
                }
            }
        }
        Self { services, outcomes: 1 }
    }

    /// Serves a request, with `outcome` selecting the results of the service's random draws. Each combination of results is an
    /// outcome. The bounds of the draws do not depend on each other.
    fn serve(&mut self, request: &ServiceRequest<'_>, outcome: Outcome) -> Option<Served> {
        let dictation = match outcome {
            Outcome::STALEST => Dictation::Last,
            Outcome(number) => Dictation::Number(number.into()),
        };

        let mut random = Streams::new(0).stream("services").dictate(dictation);
        let served = self.services.serve(Duration::ZERO, request, Randomness::Dictated(&mut random));
        self.services.normalize();

        let outcomes: u64 = random.dictated_bounds().iter().product();
        self.outcomes = u16::try_from(outcomes).unwrap_or(Outcome::MAX_COUNT);
        served
    }

    fn text(&self) -> String {
        format!("{:?}", self.services)
    }
}

impl Participant for RunningServices {
    fn step(
        &mut self,
        _: Digest,
        event: StepInput<'_>,
        outcome: Outcome,
        output: &mut Output,
    ) -> Result<(), Failure> {
        output.clear();
        self.outcomes = 1;

        let StepInput::Message(line) = event else { return Ok(()) };
        let request: ServiceRequest<'_> = serde_json::from_str(line).expect("engines write messages");

        let served = if outcome == Outcome::V1 {
            let seed = v1_seed(PinnedHash::of_text(&self.text()), event);
            self.services.serve(Duration::ZERO, &request, Randomness::Seed(seed.0))
        } else {
            self.serve(&request, outcome)
        };

        if let Some(reply) = served.and_then(|served| served.reply) {
            output.bytes.extend_from_slice(reply.as_bytes());
            output.bytes.push(b'\n');

            let range = 0..output.bytes.len();
            output.lines.push(OutputLine::new(request.src.into(), range));
        }
        Ok(())
    }

    fn report(&self) -> StepReport {
        StepReport { outcomes: self.outcomes, ..StepReport::default() }
    }

    fn fingerprint(&mut self) -> Option<Fingerprint> {
        Some(Fingerprint { identity: Digest::of(self.text()), is_exact: true, ..Fingerprint::default() })
    }
}
