//! What a host's loop has last concluded, for the health checks on its ports.

use std::{
    sync::{Arc, Mutex, MutexGuard, PoisonError},
    time::Instant,
};

use super::FREEZE_TIME;
use crate::http_server::Verdict;

/// Its clones share the verdicts.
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

    /// Whether this member can serve.
    pub(crate) fn health(&self) -> Verdict {
        self.read(|latest| &latest.health)
    }

    /// Whether the next member may be stopped.
    pub(crate) fn readiness(&self) -> Verdict {
        self.read(|latest| &latest.readiness)
    }

    fn read(&self, choose: fn(&Latest) -> &Verdict) -> Verdict {
        match &*self.latest() {
            None => Err("the host is starting".to_owned()),
            Some(latest) if latest.time.elapsed() > FREEZE_TIME => {
                Err("the host has stalled, or is stopping".to_owned())
            }
            Some(latest) => choose(latest).clone(),
        }
    }

    fn latest(&self) -> MutexGuard<'_, Option<Latest>> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}
