//! Tells clients whether they would be served.

use maelstrom::{Error, Result};

use super::{Host, lines::error_body};
use crate::rules::check_readiness;

impl Host {
    pub(super) fn answer_probe(&self, inbox: &str) -> Result<()> {
        let error = check_readiness(&self.observe()).err().map(Error::temporarily_unavailable);
        let body =
            error.as_ref().map_or_else(|| r#"{"type":"$probe_ok","in_reply_to":1}"#.to_owned(), error_body);

        self.mailboxes.reply_to_client(inbox, body.as_bytes(), error.as_ref())
    }
}
