//! Probes whether the NATS server's permissions let requests reach a host, and let its replies leave.
//!
//! A probe publishes a few empty messages, and ends with a ping. The server works in order, so each of them
//! has come back or has been refused before the pong. Such a refusal alone is not a failure, since a host
//! needs no right to publish them.

use std::{cell::Cell, mem::take};

use maelstrom_host::__private::FOREIGN_INBOX;

/// The subject on which a probe tests replies. It has the form of the subject of a reply to another account.
const REPLY: &str = "_R_.$probe.reply";
/// A subject that no list of permissions names. A user who may publish here, but not on [`REPLY`], is explicitly denied replies.
/// Any other user may have `allow_responses`, or no clients in other accounts, so only a real reply shows whether replies are
/// permitted.
const UNLISTED: &str = "$probe";
/// The number of probes that leave a message out after the server has harmlessly refused it. The server logs each refusal.
const PAUSE: u32 = 60;

#[derive(Default)]
pub(super) struct Access {
    /// The subject of a request to this very host.
    request: String,
    request_pause: u32,
    reply_pause: u32,
    /// The number of replies to other accounts since the latest probe was sent.
    replies: Cell<u64>,
    /// The number of replies to other accounts that preceded the probe in flight. `None` if no probe is in flight.
    pending: Option<u64>,
    seen: Seen,
    missing_subscription: Option<String>,
    verdict: Replies,
}

/// What the server has sent since the end of the last probe.
#[derive(Default)]
struct Seen {
    has_request: bool,
    refused_subscription: Option<String>,
    refused_probes: Vec<String>,
    refused_replies: u64,
}

#[derive(Clone, Copy, Default, PartialEq)]
enum Replies {
    #[default]
    Permitted,
    Refused,
    /// Real replies pass, although the probe's reply is explicitly denied.
    OnlyReal,
}

impl Access {
    pub(super) fn new(request: String) -> Self {
        Self { request, ..Self::default() }
    }

    /// Returns the subjects to publish to, or `None` while a probe is on its way.
    pub(super) fn begin_probe(&mut self) -> Option<Vec<String>> {
        if self.pending.is_some() {
            return None;
        }
        self.pending = Some(self.replies.take());

        let subjects =
            [(&*self.request, self.request_pause), (UNLISTED, self.reply_pause), (REPLY, self.reply_pause)];
        Some(
            subjects
                .into_iter()
                .filter(|(_, pause)| *pause == 0)
                .map(|(subject, _)| subject.to_owned())
                .collect(),
        )
    }

    pub(super) fn end_probe(&mut self) {
        let seen = take(&mut self.seen);
        let replies = self.pending.take().unwrap_or(0);
        let is_permitted = |subject: &str, pause| {
            (pause == 0).then(|| seen.refused_probes.iter().all(|refused| refused != subject))
        };

        let request = is_permitted(&self.request, self.request_pause);
        let reply = is_permitted(REPLY, self.reply_pause);
        let unlisted = is_permitted(UNLISTED, self.reply_pause);

        let is_lost = request == Some(true) && !seen.has_request;
        self.missing_subscription =
            seen.refused_subscription.or_else(|| is_lost.then(|| self.request.clone()));
        self.request_pause =
            if request == Some(false) { PAUSE } else { self.request_pause.saturating_sub(1) };

        self.verdict = match self.verdict {
            _ if reply == Some(true) => Replies::Permitted,
            _ if replies > 0 && seen.refused_replies >= replies => Replies::Refused,
            Replies::Permitted if unlisted == Some(true) => Replies::Refused,
            Replies::Refused if replies > 0 => Replies::OnlyReal,
            unchanged => unchanged,
        };
        self.reply_pause = match self.verdict {
            Replies::Refused => 0,
            _ if [reply, unlisted].contains(&Some(false)) => PAUSE,
            _ => self.reply_pause.saturating_sub(1),
        };
    }

    /// Records a message that has no reply subject. Returns whether it belongs to the probe.
    pub(super) fn note_message(&mut self, subject: &str) -> bool {
        self.seen.has_request |= subject == self.request;
        subject == self.request
    }

    pub(super) fn note_reply(&self, inbox: &str) {
        self.replies.set(self.replies.get() + u64::from(inbox.starts_with(FOREIGN_INBOX)));
    }

    /// Records that the server has refused a published message. Returns whether the message belonged to the probe.
    pub(super) fn note_refused_message(&mut self, subject: &str) -> bool {
        let is_probe = [&*self.request, REPLY, UNLISTED].contains(&subject);

        if is_probe {
            self.seen.refused_probes.push(subject.to_owned());
        } else if subject.starts_with(FOREIGN_INBOX) {
            self.seen.refused_replies += 1;
        }
        is_probe
    }

    pub(super) fn note_refused_subscription(&mut self, subject: &str) {
        self.seen.refused_subscription = Some(subject.to_owned());
        self.missing_subscription = Some(subject.to_owned());
    }

    pub(super) fn lacks_subscription(&self) -> bool {
        self.missing_subscription.is_some()
    }

    /// Returns why clients are not served, and the next step.
    pub(super) fn refusal(&self) -> Option<String> {
        let action = match &self.missing_subscription {
            Some(subject) => format!("subscribe to `{subject}`"),
            None if self.verdict == Replies::Refused => format!("publish replies to `{FOREIGN_INBOX}>`"),
            None => return None,
        };
        Some(format!("NATS does not let the host {action}: permit that for its user, and reload the server"))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn under_any_reloads_a_host_with_clients_fails_exactly_while_they_are_not_served() {
        let mut rng = fastrand::Rng::with_seed(1);
        let mut access = Access::new("direct".to_owned());

        for _ in 0..5_000 {
            let denied: Vec<&str> = ["direct", REPLY, UNLISTED].into_iter().filter(|_| rng.bool()).collect();
            let allows_responses = rng.bool();
            let may_reply = allows_responses || !denied.contains(&REPLY);
            let may_subscribe = rng.bool();

            for _ in 0..rng.u32(2..5) {
                access.note_reply("_R_.a.b");
                if !may_reply {
                    access.note_refused_message("_R_.a.b");
                }
                if !may_subscribe {
                    access.note_refused_subscription("hosts");
                }

                for subject in access.begin_probe().expect("the last has ended") {
                    if denied.contains(&&*subject) {
                        access.note_refused_message(&subject);
                    } else {
                        access.note_message(&subject);
                    }
                }
                access.end_probe();
            }

            // An express denial counts until the next real reply.
            if !(allows_responses && denied.contains(&REPLY) && !denied.contains(&UNLISTED)) {
                assert_eq!(access.refusal().is_none(), may_reply && may_subscribe);
            }
        }
    }
}
