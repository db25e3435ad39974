//! Messages that arrive, but can't mean what their sender wanted; and messages that are missing, or far too many.

use super::Mistake;
use crate::{
    Value,
    harness::{checker::format, network::Address, record::Warning, reply::type_of},
    timed::cluster::{Cluster, shown_name},
};

/// The number of messages between nodes up to which timers can explain them.
const MIN_FLOOD: u64 = 50_000;

impl Cluster<'_> {
    /// Warns of a request that a service does not understand as it was meant.
    pub(in crate::timed::cluster) fn check_service_request(
        &mut self,
        node: usize,
        service: Address,
        body: &Value,
        line: &str,
    ) {
        let service = self.network.name(service);

        if let Some((what, fix)) = flaw_of_service_request(service, body) {
            self.mistake(Mistake::new(node, format!("sent {service} {what}"), fix).shown_by(line));
        }
    }

    /// Warns of the types of requests that no node has replied to, unless something else explains it. Programs often ignore
    /// a type that they have no handler for.
    pub(crate) fn warn_of_unanswered_types(&mut self) {
        let is_explained = !self.mistakes.is_empty() || !self.run.problems.is_empty();
        if is_explained
            || self.is_interrupted()
            || !self.fault_kinds.is_empty()
            || !self.has_maelstroms_workload()
        {
            return;
        }

        let texts = self.silence.unanswered_types().into_iter().map(|kind| {
            format!("no node replied to any `{kind}` request: add a handler that replies `{kind}_ok`, if there is none")
        });
        self.warnings.extend(texts.map(Warning::remark));
    }

    /// Warns if nodes have sent each other far more messages than any protocol needs for the operations.
    pub(crate) fn check_for_flood(&mut self) {
        let nodes = self.config.nodes.len() as u64;
        let operations = self.run.history.outline().invocations().count() as u64;
        let sent = self.run.servers.sent;

        // Flooding each value once over all links takes two messages for each pair of nodes.
        let plausible = (1_000 + 20 * nodes * nodes).saturating_mul(operations);
        if operations > 0 && sent > plausible.max(MIN_FLOOD) {
            self.warn(format!(
                "nodes sent each other {sent} messages for {}: forward only what is new to a node, and do not reply to \
                 replies",
                format::count(self.run.history.outline().invocations().count(), "operation")
            ));
        }
    }

    /// Warns of an error reply whose code no client can read.
    pub(in crate::timed::cluster) fn check_error_code(&mut self, node: usize, body: &Value, line: &str) {
        if type_of(body) == Some("error") && body.get("code").and_then(Value::as_integer).is_none() {
            let deed = "replied with an error that has no integer `code`, so its operation may have happened";
            let fix = "add one of Maelstrom's error codes, such as 20 for a key that does not exist";
            self.mistake(Mistake::new(node, deed, fix).shown_by(line));
        }
    }
}

/// Returns what is wrong with a request to a service, and the fix. Services take a missing field for null, and ignore an
/// unknown one.
fn flaw_of_service_request(service: &str, body: &Value) -> Option<(String, &'static str)> {
    const CREATE: &str = "create_if_not_exists";

    let kind = type_of(body).unwrap_or_default();
    let (names, fix): (&[&str], _) = match (service == "lin-tso", kind) {
        (false, "read") => {
            (&["key", "msg_id"], "a `read` has a `key`, and a `msg_id` by which to match the reply")
        }
        (false, "write") => (&["key", "value"], "a `write` has a `key` and a `value`"),
        (false, "cas") => (&["key", "from", "to"], "a `cas` has a `key`, `from` and `to`"),
        (true, "ts") => (&["msg_id"], "a `ts` has a `msg_id` by which to match the reply"),
        _ if body.get("in_reply_to").is_some() => {
            return Some(("a reply".to_owned(), "do not reply to replies"));
        }
        _ => {
            let what =
                format!("a request of type {}", format::value(body.get("type").unwrap_or(&Value::Null)));
            return Some((what, "the stores take `read`, `write` and `cas`, and lin-tso takes `ts`"));
        }
    };

    if let Some(missing) = names.iter().find(|name| body.get(name).is_none()) {
        return Some((format!("a `{kind}` without `{missing}`"), fix));
    }

    let (Value::Object(fields), "cas") = (body, kind) else { return None };
    let similar = fields.keys().find(|name| *name != CREATE && name.to_lowercase().contains("create"))?;
    let what = format!("a `{kind}` with `{}`, which is ignored", shown_name(similar));
    Some((what, "the option of `cas` is called `create_if_not_exists`"))
}
