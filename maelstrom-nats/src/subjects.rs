//! The subjects of a service. They alone decide who is a client, a peer or an operator, since the server can restrict them.
//!
//! | Subject | Payload | Sender |
//! | --- | --- | --- |
//! | `request.TYPE` | the fields of a request, for any node | a client |
//! | `hosts` | none; each host answers with its `HostStatus` | a client |
//! | `direct.HOST.TYPE` | the fields of a request, for the node of one host | a client |
//! | `node.ID` | a line of Maelstrom's protocol | a node |
//! | `operator.status` | none; each host answers with its `Report` | an operator or a host |
//! | `operator.OPERATION.ID` | the fields of the request `$replicated.OPERATION` | an operator |
//!
//! Those of a service with a name begin with `service.NAME.`. A request with an idempotency key has the payload `[KEY, FIELDS]`.

use maelstrom::Result;
use maelstrom_host::__private::{is_inbox, is_printable, service_name};

/// The prefix of the inboxes of hosts and operators. It is reserved, since a client in their account could otherwise have its
/// reply sent to such an inbox.
const RESERVED_INBOX: &str = "_INBOX.$reserved-";

/// The type of a request that any one host answers with its status. Our client asks on `hosts` instead.
pub(crate) const DISCOVERY: &str = "$service";

#[derive(Clone, Debug)]
pub(crate) struct Subjects {
    name: String,
    prefix: String,
}

impl Subjects {
    pub(crate) fn of(service: Option<&str>) -> Result<Self> {
        let name = service_name(service)?.to_owned();
        let prefix = service.map_or_default(|name| format!("service.{name}."));

        Ok(Self { name, prefix })
    }

    /// Returns the name that people and NATS's tools see.
    pub(crate) fn service(&self) -> &str {
        &self.name
    }

    pub(crate) fn request(&self, kind: &str) -> String {
        format!("{}request.{kind}", self.prefix)
    }

    pub(crate) fn hosts(&self) -> String {
        format!("{}hosts", self.prefix)
    }

    pub(crate) fn direct(&self, host: &str, kind: &str) -> String {
        format!("{}direct.{host}.{kind}", self.prefix)
    }

    pub(crate) fn node(&self, id: &str) -> String {
        format!("{}node.{id}", self.prefix)
    }

    pub(crate) fn status_poll(&self) -> String {
        format!("{}operator.status", self.prefix)
    }

    pub(crate) fn operation(&self, operation: &str, node: &str) -> String {
        format!("{}operator.{operation}.{node}", self.prefix)
    }

    /// Returns the message type in a subject that [`request`](Self::request) or [`direct`](Self::direct) has made.
    pub(crate) fn type_of<'s>(&self, subject: &'s str) -> Option<&'s str> {
        let subject = subject.strip_prefix(&self.prefix)?;
        subject.strip_prefix("request.").or_else(|| Some(subject.strip_prefix("direct.")?.split_once('.')?.1))
    }

    /// Returns a subject in the form that a permission uses: the random id of a host is replaced by a wildcard.
    pub(crate) fn for_any_host(&self, subject: &str) -> String {
        let direct =
            subject.strip_prefix(&self.prefix).and_then(|rest| rest.strip_prefix("direct.")?.split_once('.'));
        direct.map_or_else(|| subject.to_owned(), |(_, kind)| self.direct("*", kind))
    }

    /// Returns the operation's name in a subject that [`operation`](Self::operation) has made.
    pub(crate) fn operation_of<'s>(&self, subject: &'s str) -> Option<&'s str> {
        subject.strip_prefix(&self.prefix)?.strip_prefix("operator.")?.split('.').next()
    }
}

/// Returns whether a client's reply may go to a subject. With any other, a client could make a host write to a node, a host or an
/// operator, or pass for a node.
pub(crate) fn is_client_inbox(subject: &str) -> bool {
    is_inbox(subject)
        && !subject.starts_with(RESERVED_INBOX)
        && is_printable(subject)
        && !subject.contains(' ')
}

/// Returns an inbox for a host or an operator.
pub(crate) fn new_reserved_inbox() -> String {
    format!("{RESERVED_INBOX}{:032x}", rand::random::<u128>())
}

/// Returns whether a subscription to the pattern covers a subject.
pub(crate) fn matches(pattern: &str, subject: &str) -> bool {
    let mut words = subject.split('.');
    let has_all =
        pattern.split('.').all(|wanted| words.next().is_some_and(|word| ["*", ">", word].contains(&wanted)));

    has_all && (pattern.ends_with('>') || words.next().is_none())
}
