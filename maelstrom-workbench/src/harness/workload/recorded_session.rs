//! A session that records in the history which requests its operations have sent, since evidence is counted
//! by request.

use std::collections::BTreeMap;

use maelstrom_check::__private::REQUEST_TYPES;

use super::{Next, Op, Session, Workload};
use crate::{Difference, Value, base::history::Kind};

/// Returns the session of a new client, if the workload has sessions. With `compat`, operations count as in Maelstrom.
pub(crate) fn new_session(workload: &dyn Workload, compat: bool) -> Option<Box<dyn Session>> {
    let session = workload.session()?;
    Some(if compat { session } else { Box::new(RecordedSession { session, sent: Vec::new() }) })
}

#[derive(Debug)]
struct RecordedSession {
    session: Box<dyn Session>,
    /// The types of the requests of the current operation.
    sent: Vec<String>,
}

impl RecordedSession {
    fn record(&mut self, next: Next) -> Next {
        if let Next::Request(request) = &next {
            self.sent.push(request.message_type());
        }
        next
    }
}

impl Session for RecordedSession {
    fn begin(&mut self, op: &Op) -> Next {
        self.sent.clear();

        let next = self.session.begin(op);
        self.record(next)
    }

    fn reply(&mut self, op: &Op, reply: &Value) -> Result<Next, String> {
        let next = self.session.reply(op, reply)?;
        Ok(self.record(next))
    }

    fn refused(&mut self, op: &Op) -> Option<Difference> {
        self.session.refused(op)
    }

    fn further(&self, op: &Op, kind: Kind) -> BTreeMap<String, Value> {
        let mut further = self.session.further(op, kind);

        if self.sent != [&*op.f] {
            further.insert(REQUEST_TYPES.to_owned(), self.sent.iter().map(String::as_str).collect());
        }
        further
    }
}
