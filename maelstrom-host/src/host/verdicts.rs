//! The latest health and readiness verdicts of a host's loop, shared with the health checks on its ports.

use std::{
    sync::{Arc, Mutex, MutexGuard, PoisonError},
    time::Instant,
};

use super::FREEZE_TIME;
use crate::http_server::Verdict;

/// The host's latest health and readiness verdicts, shared among all clones.
#[derive(Clone, Default)]
pub struct Verdicts(Arc<Mutex<Option<Latest>>>);

struct Latest {
    time: Instant,
    health: Verdict,
    readiness: Verdict,
}

impl Verdicts {
    pub(super) fn set(&self, health: Verdict, readiness: Verdict) {
        *self.latest() = Some(Latest { time: Instant::now(), health, readiness });
    }

    /// Whether the host's loop runs, or has yet to start.
    pub(crate) fn liveness(&self) -> Verdict {
        match &*self.latest() {
            Some(latest) if latest.time.elapsed() > FREEZE_TIME => {
                Err("the host has stalled, or is stopping".to_owned())
            }
            _ => Ok(()),
        }
    }

    /// Whether this member can serve.
    pub(crate) fn health(&self) -> Verdict {
        self.read(|latest| &latest.health)
    }

    /// Whether the next member may be stopped.
    pub(crate) fn readiness(&self) -> Verdict {
        self.read(|latest| &latest.readiness)
    }

    fn read(&self, choose: fn(&Latest) -> &Verdict) -> Verdict {
        self.liveness()?;

        match &*self.latest() {
            None => Err("the host is starting".to_owned()),
            Some(latest) => choose(latest).clone(),
        }
    }

    fn latest(&self) -> MutexGuard<'_, Option<Latest>> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_host_is_alive_while_it_starts_but_not_once_it_has_stalled() {
        let verdicts = Verdicts::default();
        assert!(verdicts.liveness().is_ok() && verdicts.health().is_err());

        let time = Instant::now().checked_sub(2 * FREEZE_TIME).expect("the system has run for that long");
        *verdicts.latest() = Some(Latest { time, health: Ok(()), readiness: Ok(()) });
        assert!(verdicts.liveness().is_err() && verdicts.health().is_err());
    }
}
