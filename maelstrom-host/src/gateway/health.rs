//! Tracks the gateway's health: whether its callers would be served, and whether it refuses them at once.
//!
//! A probe can be wrong, as when a permission stops only the probe. So while a host says that it is ready, failing probes refuse calls
//! only if probes have worked before. Even then some calls pass, and the first that is served overrules the probe.

use std::time::Duration;

use crate::client::raw::Finding;

/// The minimum length of an interruption that counts as an outage. A shorter one is a failover, which callers only notice as a
/// delay.
const OUTAGE_TIME: Duration = Duration::from_secs(3);
/// The length from which an outage counts as long. Calls wait through a shorter outage. The time covers the longest startup wait
/// plus an election.
const LONG_OUTAGE_TIME: Duration = Duration::from_secs(35);
/// The time between two calls that test a failing probe.
const TRIAL_INTERVAL: Duration = Duration::from_secs(5);

#[derive(Default)]
pub(super) struct Health {
    last_served: Option<Duration>,
    outage: Option<Outage>,
    is_probe_trusted: bool,
    next_trial: Duration,
}

struct Outage {
    cause: String,
    is_long: bool,
    has_ready_host: bool,
}

impl Health {
    pub(super) fn note_finding(&mut self, now: Duration, finding: Finding) {
        match finding {
            // A restart of this gateway's own member may have ended the service since.
            Finding::ProbeServed { age } if age > now => {}
            Finding::ProbeServed { .. } => {
                self.note_served(now);
                self.is_probe_trusted = true;
            }
            Finding::HostReady => self.note_served(now),
            Finding::ProbeFailed(error) => self.note_failure(now, error.text(), true),
            Finding::NoHostReady(error) => self.note_failure(now, error.text(), false),
        }
    }

    pub(super) fn note_served(&mut self, now: Duration) {
        self.is_probe_trusted &= self.outage.take().is_none();
        self.last_served = Some(now);
    }

    /// Returns the cause of the current outage.
    pub(super) fn outage(&self) -> Option<&str> {
        self.outage.as_ref().map(|outage| outage.cause.as_str())
    }

    /// Fails with the reason unless a caller would be served.
    pub(super) fn check(&self) -> Result<(), &str> {
        match (self.outage(), self.last_served) {
            (Some(cause), _) => Err(cause),
            (None, None) => Err("no probe of the service has succeeded yet"),
            (None, Some(_)) => Ok(()),
        }
    }

    pub(super) fn last_served(&self) -> Option<Duration> {
        self.last_served
    }

    pub(super) fn is_outage_long(&self) -> bool {
        self.outage.as_ref().is_some_and(|outage| outage.is_long)
    }

    /// Fails with the cause if a new call is to be refused.
    pub(super) fn admit(&mut self, now: Duration) -> Result<(), &str> {
        let Some(outage) = self.outage.as_ref().filter(|outage| outage.is_long) else { return Ok(()) };
        if !outage.has_ready_host || now < self.next_trial {
            return Err(&outage.cause);
        }

        self.next_trial = now + TRIAL_INTERVAL;
        Ok(())
    }

    fn note_failure(&mut self, now: Duration, cause: &str, has_ready_host: bool) {
        let length = now.saturating_sub(self.last_served.unwrap_or_default());
        let is_long = length >= LONG_OUTAGE_TIME && (self.is_probe_trusted || !has_ready_host);

        if length >= OUTAGE_TIME || self.last_served.is_none() {
            self.outage = Some(Outage { cause: cause.to_owned(), is_long, has_ready_host });
        }
    }
}

#[cfg(test)]
mod tests {
    use maelstrom::Error;

    use super::*;

    const SERVED: Finding = Finding::ProbeServed { age: Duration::ZERO };

    #[test]
    fn only_a_success_after_its_own_start_makes_it_healthy() {
        for (age_s, is_healthy) in [(2, true), (4, false), (u64::MAX, false)] {
            let mut health = Health::default();
            health.note_finding(
                Duration::from_secs(3),
                Finding::ProbeServed { age: Duration::from_secs(age_s) },
            );

            assert_eq!(health.check().is_ok(), is_healthy);
        }
    }

    #[test]
    fn calls_are_refused_from_the_35th_second_of_an_outage_until_its_end() {
        let mut rng = fastrand::Rng::with_seed(1);
        let mut health = Health::default();
        let mut times = (0..).map(Duration::from_secs);
        assert!(health.check().is_err());

        for _ in 0..200 {
            let now = times.next().expect("time goes on");
            health.note_finding(now, if rng.bool() { SERVED } else { Finding::HostReady });
            assert!(health.check().is_ok() && health.admit(now).is_ok());

            for (length, now) in (1..rng.u64(..70)).zip(&mut times) {
                health.note_finding(now, Finding::NoHostReady(Error::abort("the cause")));

                assert_eq!(health.check().err(), (length >= 3).then_some("the cause"));
                assert_eq!(health.admit(now).err(), (length >= 35).then_some("the cause"));
            }
        }
    }

    #[test]
    fn a_wrong_probe_refuses_no_call() {
        for seed in 0..100 {
            let mut rng = fastrand::Rng::with_seed(seed);
            let mut health = Health::default();
            let wrong_from = Duration::from_secs(rng.u64(..3));

            for now in (0..500).map(Duration::from_secs) {
                let wrong = Finding::ProbeFailed(Error::timeout("no reply"));
                health.note_finding(now, if now < wrong_from { SERVED } else { wrong });

                if rng.u8(..40) == 0 {
                    assert_eq!(health.admit(now), Ok(()), "seed {seed}");
                    health.note_served(now);
                }
            }
        }
    }
}
