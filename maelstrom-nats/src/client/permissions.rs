//! Tracks what the client has learned about its user's permissions. A NATS server does not list them: it only
//! reports each subject that it has refused.

use std::{
    collections::HashMap,
    sync::Arc,
    time::{Duration, Instant},
};

use tokio::sync::watch;

use crate::subjects::Subjects;

/// After this time a refused subject is tried again, since permissions can change. Each try is a line in the server's log.
const REFUSAL_LIFE: Duration = Duration::from_secs(60);
/// With this many subjects, all are forgotten and tried again. A gateway's callers can make up types.
const MAX_SUBJECTS: usize = 4_096;

// The errors of NATS's protocol have no codes. A subject in quotes follows these.
const PUBLISH_VIOLATION: &str = "Permissions Violation for Publish to ";
const SUBSCRIPTION_VIOLATION: &str = "Permissions Violation for Subscription to ";

#[derive(Clone)]
pub(super) struct Permissions {
    subjects: Subjects,
    known: Arc<watch::Sender<Known>>,
}

#[derive(Default)]
struct Known {
    /// The subjects that were used, with the time of their last refusal.
    used: HashMap<String, Option<Instant>>,
    is_inbox_refused: bool,
}

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Permission {
    Unknown,
    /// The subject was used, and no refusal has come.
    Assumed,
    Refused,
}

impl Permissions {
    pub(super) fn new(subjects: Subjects) -> Self {
        Self { subjects, known: Arc::default() }
    }

    pub(super) fn of(&self, subject: &str) -> Permission {
        match self.known.borrow().used.get(&self.subjects.for_any_host(subject)) {
            Some(None) => Permission::Assumed,
            Some(Some(time)) if time.elapsed() < REFUSAL_LIFE => Permission::Refused,
            _ => Permission::Unknown,
        }
    }

    pub(super) fn is_inbox_refused(&self) -> bool {
        self.known.borrow().is_inbox_refused
    }

    pub(super) fn assume(&self, subject: &str) {
        self.note(subject, None);
    }

    pub(super) async fn until_refused(&self, subject: &str) {
        let mut changes = self.known.subscribe();

        while self.of(subject) != Permission::Refused {
            changes.changed().await.expect("this has the sender");
        }
    }

    /// Takes an error of the server.
    pub(super) fn note_error(&self, error: &str) {
        if error.starts_with(SUBSCRIPTION_VIOLATION) {
            self.known.send_modify(|known| known.is_inbox_refused = true);
        } else if let Some(Ok(subject)) =
            error.strip_prefix(PUBLISH_VIOLATION).map(serde_json::from_str::<String>)
        {
            self.note(&subject, Some(Instant::now()));
        }
    }

    fn note(&self, subject: &str, refusal: Option<Instant>) {
        self.known.send_modify(|known| {
            if known.used.len() == MAX_SUBJECTS {
                known.used.clear();
            }
            known.used.insert(self.subjects.for_any_host(subject), refusal);
        });
    }
}
