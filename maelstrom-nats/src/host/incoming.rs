//! Converts NATS messages into a host's incoming messages. The sender of each is derived from its
//! [subject](crate::subjects).

use async_nats::{Message, StatusCode};
use maelstrom::{Error, Result};
use maelstrom_host::__private::{FromClient, FromMember, INBOX, Report, Totals, is_inbox};

use super::{
    Transport,
    mailboxes::{ClientMail, MemberMail},
    service_api,
};
use crate::subjects::{DISCOVERY, is_client_inbox};

impl Transport {
    /// Returns `None` if the message has nothing for the host, as when more pieces follow.
    pub(super) fn read_member(&mut self, mail: MemberMail, message: &Message) -> Result<Option<FromMember>> {
        Ok(match mail {
            MemberMail::FromPeer => self.joiner.add(message).map(FromMember::Line),
            MemberMail::Operation => {
                let name = self.subjects.operation_of(&message.subject).unwrap_or_default().to_owned();
                let inbox = inbox_of(message, &name)?.to_owned();

                self.joiner.add(message).map(|payload| FromMember::Operation { inbox, name, payload })
            }
            MemberMail::StatusPoll => {
                Some(FromMember::StatusPoll { inbox: inbox_of(message, &message.subject)?.to_owned() })
            }
            // The server answers too, if nobody else does.
            MemberMail::Report => {
                Report::read(&message.payload).map(|report| FromMember::Report(report.map(Box::new)))
            }
            MemberMail::NoReceiver => {
                let name = message.subject.trim_start_matches(&self.mailboxes.notice_subject(""));
                let (number, receiver) = name.split_once('.').unwrap_or_default();
                let number =
                    number.parse().ok().filter(|_| message.status == Some(StatusCode::NO_RESPONDERS));

                Some(FromMember::NoReceiver { receiver: receiver.to_owned(), number })
            }
        })
    }

    pub(super) fn read_client(&self, mail: ClientMail, message: Message) -> Result<FromClient> {
        let kind = self.subjects.type_of(&message.subject).unwrap_or(&message.subject);
        let inbox = inbox_of(&message, kind)?.to_owned();
        if !is_client_inbox(&inbox) {
            return Err(Error::malformed_request(format_args!(
                "ignored a `{kind:.100}` whose reply subject is reserved, or not printable"
            )));
        }

        Ok(match mail {
            ClientMail::Request | ClientMail::DirectRequest if kind != DISCOVERY => FromClient::Request {
                inbox,
                kind: kind.to_owned(),
                payload: message.payload,
                is_direct: mail == ClientMail::DirectRequest,
            },
            ClientMail::Request | ClientMail::DirectRequest | ClientMail::Discovery => {
                FromClient::Discovery { inbox }
            }
            ClientMail::ServiceApi => {
                let subjects = self.subjects.clone();
                let answer = move |report: &Report, totals: &Totals| {
                    Some(service_api::answer(&message.subject, &subjects, report, totals)?.to_string())
                };

                FromClient::Inquiry { inbox, answer: Box::new(answer) }
            }
        })
    }
}

/// Returns the reply subject of a request, which has to be an inbox. With any other subject, a sender could make the host write to
/// a node, or impersonate a node.
fn inbox_of<'r>(request: &'r Message, what: &str) -> Result<&'r str> {
    request.reply.as_deref().filter(|reply| is_inbox(reply)).ok_or_else(|| {
        Error::malformed_request(format_args!(
            "ignored a `{what:.100}` whose reply subject does not begin with `{INBOX}`"
        ))
    })
}
