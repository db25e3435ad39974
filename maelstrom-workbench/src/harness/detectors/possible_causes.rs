//! Events of a run that can lead to a wrong result: restarts, and stale answers of services.

use std::{
    collections::{BTreeMap, BTreeSet},
    ops::RangeInclusive,
};

use maelstrom_check::__private::CompactSort;

use crate::{
    Value,
    base::{envelope::TypedLine, history::History, journal::message_kind, layout::intended_role},
    harness::{
        checker::Verdict,
        possible_cause::{PossibleCause, StaleAnswer},
        record::Run,
    },
};

/// The maximum number of kinds of messages to record. A node that sends more generates their names.
const MAX_TYPES: usize = 100;

/// Restarts, the messages that nodes sent after them, and stale answers. Times are in ns by the history's clock.
#[derive(Debug, Default)]
pub(crate) struct Observations {
    /// The time at which each node was last restarted.
    restarted: BTreeMap<usize, u64>,
    /// The node and the time span of each operation.
    sent: BTreeMap<String, Sent>,
    stale: Vec<Stale>,
    /// The time span in which something can have caused the wrong result.
    unrefreshed: BTreeMap<(&'static str, String, String), usize>,
}

/// The operations that show a wrong result.
struct FailingOperations<'n> {
    /// The node and the time of each.
    each: Vec<(&'n str, RangeInclusive<u64>)>,
    /// The time in which something can have caused it.
    time: RangeInclusive<u64>,
}

impl<'n> FailingOperations<'n> {
    /// Collects the operations at these positions of a history.
    fn new(history: &'n History, positions: impl Iterator<Item = usize>) -> Self {
        let entries = history.outline().operations();
        let mut each = Vec::new();
        let mut are_reads = true;

        for position in positions {
            let entry = &entries[position];
            let other = history.other_half(position).map_or(u64::MAX, |other| entries[other].time);
            let time = entry.time.min(other)..=entry.time.max(other);

            each.extend(history.node_of(entry.process).map(|node| (node, time)));
            are_reads &= entry.f == "read";
        }

        // Reads alone do not tell which earlier operation has gone wrong.
        let start = each.iter().map(|(_, time)| *time.start()).min().filter(|_| !are_reads);
        let end = each.iter().map(|(_, time)| *time.end()).max();
        Self { time: start.unwrap_or(0)..=end.unwrap_or(u64::MAX), each }
    }
}

#[derive(Debug, Default)]
struct Sent {
    /// The time at which each node last sent a message of this kind, or 0.
    last: Vec<u64>,
    /// The first two distinct receivers, which are enough to show whether some node is the only receiver.
    receivers: BTreeSet<String>,
}

impl Sent {
    fn add(&mut self, node: usize, dest: &str, now: u64) {
        if self.last.len() <= node {
            self.last.resize(node + 1, 0);
        }
        self.last[node] = now;

        if self.receivers.len() < 2 && !self.receivers.contains(dest) {
            self.receivers.insert(dest.to_owned());
        }
    }
}

#[derive(Debug)]
struct Stale {
    answer: StaleAnswer,
    /// The time of the node's next answer about the key.
    refreshed: Option<u64>,
}

impl Observations {
    pub(crate) fn restarted(&mut self, node: usize, now: u64) {
        self.restarted.insert(node, now);
    }

    /// Records the kind of a message from a node to another node. Before the first restart this is not needed.
    pub(crate) fn sent(&mut self, node: usize, dest: &str, line: TypedLine<'_>, now: u64) {
        if self.restarted.is_empty() {
            return;
        }

        // Parsing each message would take a fifth of a run. A type that was a kind by itself wraps no enum.
        if let Some(sent) = line.leading_type.and_then(|kind| self.sent.get_mut(kind)) {
            return sent.add(node, dest, now);
        }

        let kind = message_kind(line.text);
        if let Some(sent) = self.sent.get_mut(&*kind) {
            sent.add(node, dest, now);
        } else if self.sent.len() < MAX_TYPES {
            self.sent.entry(kind.into_owned()).or_default().add(node, dest, now);
        }
    }

    /// Records the answer of a service to a node. Only a stale one was `overwritten`.
    pub(crate) fn answered(
        &mut self,
        service: &'static str,
        node: &str,
        request: &Value,
        overwritten: Option<u64>,
        now: u64,
    ) {
        if overwritten.is_none() && self.unrefreshed.is_empty() {
            return;
        }
        let key = request.get("key").unwrap_or(&Value::Null).to_string();
        let of = (service, node.to_owned(), key);
        if let Some(last) = self.unrefreshed.remove(&of) {
            let last = &mut self.stale[last];
            last.refreshed = Some(now);
            last.answer.is_written_after = request.get("type") == Some(&"write".into());
        }
        let Some(overwritten) = overwritten else { return };
        let answer = StaleAnswer {
            service: service.to_owned(),
            node: of.1.clone(),
            key: of.2.clone(),
            answered: now,
            overwritten,
            is_written_after: false,
        };
        self.unrefreshed.insert(of, self.stale.len());
        self.stale.push(Stale { answer, refreshed: None });
    }

    /// Returns what may have led to the wrong results that the checkers of a run have found.
    pub(crate) fn explain(&self, run: &Run, running: &BTreeSet<usize>) -> Vec<PossibleCause> {
        let results = run.check_results.iter().map(|(_, result)| result);
        let wrong: Vec<_> = results.filter(|result| result.verdict() != Verdict::Valid).collect();

        // The guesses fit the failures of workloads. A property can be about anything, and checkers object to a run that it cuts short.
        if wrong.is_empty() || run.problems.iter().any(|problem| problem.kind.is_own_property()) {
            return Vec::new();
        }

        // The examples of a general finding show nothing about its time.
        let evidence = wrong.iter().map(|result| result.evidence()).filter(|evidence| !evidence.is_general);
        let indices = evidence.flat_map(|evidence| &evidence.operations);
        let failure =
            FailingOperations::new(&run.history, indices.filter_map(|index| run.history.position(*index)));

        self.possible_causes(&run.schedule.nodes, running, &failure)
    }

    fn possible_causes(
        &self,
        nodes: &[String],
        running: &BTreeSet<usize>,
        failure: &FailingOperations<'_>,
    ) -> Vec<PossibleCause> {
        let mut causes = self.silent_since_restart(nodes, running, *failure.time.end());

        let written = self.stale_writes().find(|answer| failure.time.contains(&answer.answered));
        let read = failure.each.iter().filter_map(|(node, time)| self.stale_answers(node, time).last());
        for answer in written.into_iter().chain(read) {
            let cause = PossibleCause::StaleAnswer(answer.clone());
            if !causes.contains(&cause) {
                causes.push(cause);
            }
        }
        causes
    }

    /// Finds the restarted nodes that have stopped sending some type of message: most other nodes of their role have sent it
    /// since the restart, and not only to the restarted node. The results are in the order of the restarts, up to `until`. Only
    /// nodes that are still `running` count.
    fn silent_since_restart(
        &self,
        nodes: &[String],
        running: &BTreeSet<usize>,
        until: u64,
    ) -> Vec<PossibleCause> {
        let of_node = |(node, restarted): (&usize, &u64)| {
            let is_alike =
                |other: &usize| running.contains(other) && are_alike(&nodes[*node], &nodes[*other]);
            let alike = (0..nodes.len()).filter(is_alike).count();

            let is_missing = |Sent { last, receivers }: &Sent| {
                let since = (0..last.len()).filter(|node| last[*node] > *restarted);
                let since: BTreeSet<usize> = since.filter(is_alike).collect();
                !since.contains(node)
                    && 2 * since.len() > alike - 1
                    && receivers.iter().any(|receiver| *receiver != nodes[*node])
            };
            let missing = self.sent.iter().filter(|(kind, sent)| !is_reply(kind) && is_missing(sent));
            let messages: Vec<String> = missing.map(|(kind, _)| kind.clone()).collect();
            (!messages.is_empty()).then(|| PossibleCause::SilentSinceRestart {
                node: nodes[*node].clone(),
                restarted: *restarted,
                messages,
            })
        };
        let mut restarts: Vec<_> = self.restarted.iter().collect();
        restarts.retain(|(node, restarted)| running.contains(node) && **restarted <= until);
        restarts.compact_sort_by_key(|(_, restarted)| **restarted);
        restarts.into_iter().filter_map(of_node).collect()
    }

    /// Returns the stale answers that were a node's last ones about their keys at some time in this range.
    fn stale_answers(&self, node: &str, time: &RangeInclusive<u64>) -> impl Iterator<Item = &StaleAnswer> {
        let is_current = move |stale: &&Stale| {
            stale.answer.node == node
                && stale.answer.answered <= *time.end()
                && stale.refreshed.is_none_or(|refreshed| refreshed >= *time.start())
        };
        self.stale.iter().filter(is_current).map(|stale| &stale.answer)
    }

    /// Returns the stale answers after which the node wrote the same key.
    fn stale_writes(&self) -> impl Iterator<Item = &StaleAnswer> {
        self.stale.iter().map(|stale| &stale.answer).filter(|answer| answer.is_written_after)
    }
}

/// Whether messages of a kind are sent only by nodes that are asked.
fn is_reply(kind: &str) -> bool {
    kind == "error" || kind.ends_with("_ok")
}

/// Whether two nodes have the same role, or both have none.
fn are_alike(one: &str, other: &str) -> bool {
    intended_role(one) == intended_role(other)
}

#[cfg(test)]
mod tests {
    use expect_test::expect;

    use super::*;

    const SECOND: u64 = 1_000_000_000;

    #[test]
    fn a_restarted_node_is_silent_if_most_others_go_on_sending() {
        let nodes: Vec<String> = (0..4).map(|k| format!("n{k}")).collect();
        let all = BTreeSet::from([0, 1, 2, 3]);
        let mut observations = Observations::default();
        let mut send = |node: usize, kind: &str, second: u64| {
            let line = format!(r#"{{"src":"n{node}","dest":"n0","body":{{"n":[1],"type":"{kind}"}}}}"#);
            observations.sent(node, "n0", TypedLine::new(&line), second * SECOND);
        };
        for node in 0..4 {
            send(node, "gossip", 1);
            send(node, "hello", 1);
        }
        send(0, "lead", 3);
        send(0, "gossip", 3);
        observations.restarted(3, 2 * SECOND);
        observations.restarted(1, 2 * SECOND);
        assert_eq!(
            observations.silent_since_restart(&nodes, &all, u64::MAX),
            [],
            "one of three others is not most of them"
        );
        let mut send = |node: usize, dest: &str, kind: &str| {
            let line = format!(r#"{{"src":"n{node}","dest":"{dest}","body":{{"type":"{kind}"}}}}"#);
            observations.sent(node, dest, TypedLine::new(&line), 4 * SECOND);
        };
        for node in [1, 2] {
            send(node, "n0", "gossip");
        }
        // n3 can't be expected to send `ask`, since the others send it only to n3.
        for node in 0..3 {
            send(node, "n3", "ask");
            send(node, "n0", "vote_ok");
        }
        assert_eq!(observations.silent_since_restart(&nodes, &all, SECOND), [], "the failure came first");
        assert_eq!(observations.silent_since_restart(&nodes, &[0, 1, 2].into(), u64::MAX), [], "it has left");

        let causes = observations.silent_since_restart(&nodes, &all, u64::MAX);
        let written: Vec<_> = causes.iter().map(ToString::to_string).collect();
        expect![[r#"n3 was restarted at 2.00 s and has sent no `gossip` since"#]]
            .assert_eq(&written.join("\n"));
    }

    #[test]
    fn a_restarted_node_need_not_send_what_another_role_does() {
        let nodes = ["n0", "n1", "store0"].map(str::to_owned);
        let mut observations = Observations::default();
        observations.restarted(2, SECOND);
        for node in [0, 1] {
            observations.sent(node, "n0", TypedLine::new(r#"{"body":{"type":"get"}}"#), 2 * SECOND);
        }

        assert_eq!(observations.silent_since_restart(&nodes, &[0, 1, 2].into(), u64::MAX), []);
    }

    #[test]
    fn a_write_after_a_stale_answer_is_a_cause_only_within_the_time_of_the_failure() {
        let mut observations = Observations::default();
        let request = |kind: &str| Value::object([("type", kind.into()), ("key", "total".into())]);
        observations.answered("seq-kv", "n1", &request("read"), Some(SECOND), 3 * SECOND);
        observations.answered("seq-kv", "n1", &request("write"), None, 4 * SECOND);

        let count = |from: u64, to: u64| {
            let failure = FailingOperations { each: Vec::new(), time: from * SECOND..=to * SECOND };
            observations.possible_causes(&[], &BTreeSet::new(), &failure).len()
        };
        assert_eq!([count(0, 2), count(0, 5), count(5, 9)], [0, 1, 0]);
    }

    #[test]
    fn a_stale_answer_counts_until_the_node_has_a_newer_one() {
        let mut observations = Observations::default();
        let request = |text: &str| text.parse::<Value>().unwrap();
        let read = request(r#"{"type": "read", "key": "total"}"#);
        let write = request(r#"{"type": "write", "key": "total", "value": 3}"#);
        observations.answered("seq-kv", "n1", &read, Some(2 * SECOND), 3 * SECOND);
        observations.answered("seq-kv", "n2", &read, None, 4 * SECOND);
        observations.answered("seq-kv", "n1", &write, None, 5 * SECOND);
        let count = |node: &str, from: u64, to: u64| {
            observations.stale_answers(node, &(from * SECOND..=to * SECOND)).count()
        };
        assert_eq!(
            [count("n1", 1, 2), count("n1", 1, 3), count("n1", 4, 9), count("n1", 6, 9)],
            [0, 1, 1, 0]
        );
        assert_eq!(count("n2", 0, 9), 0);
        let written: Vec<_> = observations
            .stale_writes()
            .cloned()
            .map(PossibleCause::StaleAnswer)
            .map(|it| it.to_string())
            .collect();
        expect![[r#"seq-kv answered n1 at 3.00 s with a value of "total" that was overwritten 1.00 s earlier, and n1 then wrote "total""#]]
            .assert_eq(&written.join("\n"));
    }
}
