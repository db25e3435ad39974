//! `seq-kv`, a sequentially consistent key-value store.

use std::{
    collections::{BTreeMap, VecDeque},
    time::Duration,
};

use super::{
    Answer, Service,
    kv::{KNOWN, Request},
    unsupported::UnsupportedRequests,
};
use crate::{Quirk, Value, base::random::Stream};

/// The number of states that the store keeps, including the newest one.
const STATES: usize = 32;

const WOULD: &str =
    "let a caller of seq-kv that is 32 or more changes behind see newer states and then older ones";

/// A sequentially consistent store.
///
/// It numbers its states, and remembers the last one that each client has seen. A request is first tried on a random
/// state since then. If it changes nothing there (a read, a cas that fails, or a write of the same value), the reply is
/// based on that state, which may be stale, and the client has now seen it. Otherwise the request is applied to the
/// newest state. So all clients see all changes in the same order, but possibly late. To see the newest state, a client
/// has to write a new value.
///
/// # Older states
///
/// Only 32 states are kept. If a client is further behind, Maelstrom uses a wrong state (at the lag modulo 32), but
/// records the one that was drawn, so that the client can go back in time. This store uses the oldest state instead,
/// and records that (`Quirk::SeqKvGoesBack`). The random draws are the same.
#[derive(Debug)]
pub(super) struct SeqKv {
    compat: bool,
    /// The newest state.
    pub(super) newest: BTreeMap<Value, Value>,
    /// The changes that lead back to older states, the latest at the end. Each request changes at most one key, so that
    /// older states need not be stored.
    undo: VecDeque<Undo>,
    /// The number of the newest state.
    last: u64,
    /// The number of the state that each client has seen.
    seen: BTreeMap<String, u64>,
    unsupported: UnsupportedRequests,
}

/// The value of a key before a change, and the time of the change.
#[derive(Debug)]
struct Undo {
    key: Value,
    value: Option<Value>,
    time: Duration,
}

impl SeqKv {
    pub(super) fn new(compat: bool) -> Self {
        Self {
            compat,
            newest: BTreeMap::new(),
            undo: VecDeque::with_capacity(STATES),
            last: 0,
            seen: BTreeMap::new(),
            unsupported: UnsupportedRequests::new("seq-kv", KNOWN, compat),
        }
    }

    /// Returns the value of a key `lag` changes ago.
    fn value(&self, key: &Value, lag: usize) -> Option<&Value> {
        let undone = self.undo.iter().skip(self.undo.len() - lag).find(|undo| undo.key == *key);
        undone.map_or_else(|| self.newest.get(key), |undo| undo.value.as_ref())
    }

    /// Returns the time at which the value of `lag` changes ago was overwritten; `None` if the key has that value now.
    fn overwritten(&self, key: &Value, lag: usize) -> Option<Duration> {
        let old = self.value(key, lag);
        if self.newest.get(key) == old {
            return None;
        }
        let later = self.undo.iter().skip(self.undo.len() - lag).filter(|undo| undo.key == *key);
        // A change may set the same value, so this is the last change before which the key had the old one.
        later.take_while(|undo| undo.value.as_ref() == old).last().map(|undo| undo.time)
    }

    /// Applies a request to the newest state. As in Maelstrom, the result counts as a new state even if it is the same.
    fn apply_to_newest(&mut self, now: Duration, request: Request<'_>) -> String {
        let current = self.newest.get(request.key);
        let (reply, written) = (request.reply(current), request.writes(current));
        self.undo.push_back(Undo { key: request.key.clone(), value: current.cloned(), time: now });
        if self.undo.len() == STATES {
            self.undo.pop_front();
        }
        self.last += 1;
        if let Some(value) = written {
            self.newest.insert(request.key.clone(), value.clone());
        }
        reply
    }
}

impl Service for SeqKv {
    fn name(&self) -> &'static str {
        "seq-kv"
    }

    fn handle(&mut self, now: Duration, src: &str, body: &Value, random: &mut Stream) -> Answer {
        let Some(request) = Request::read(body) else { return self.unsupported.answer(body) };
        let seen = self.seen.get(src).copied().unwrap_or_default();
        let drawn = random.below(self.last - seen + 1);
        // The lag that was drawn, limited to the states that are kept, and Maelstrom's wrong one.
        let lag = self.last - seen - drawn;
        let [clamped, wrapped] = [lag.min(self.undo.len() as u64), lag % STATES as u64];
        let (back, view) = if self.compat { (wrapped, seen + drawn) } else { (clamped, self.last - clamped) };

        let states = |lag: u64| usize::try_from(lag).expect("it is below the states' number");
        let value_back = |lag: u64| self.value(request.key, states(lag));
        let is_past = |lag: u64| request.changes_nothing(value_back(lag));
        // If either of them gives a stale reply, Maelstrom's may be different.
        let differs = !self.compat && clamped != lag && (is_past(clamped) || is_past(wrapped));
        let (reply, view, stale_since) = if is_past(back) {
            let stale_since = self.overwritten(request.key, states(back));
            (request.reply(value_back(back)), view, stale_since)
        } else {
            (self.apply_to_newest(now, request), self.last, None)
        };
        self.seen.insert(src.to_owned(), view);
        let would = differs.then(|| (Quirk::SeqKvGoesBack, WOULD.to_owned()));
        Answer { reply: Some(reply), would, stale_since }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::base::random::Streams;

    fn ask(store: &mut SeqKv, src: &str, body: &str, random: &mut Stream) -> String {
        store.handle(Duration::ZERO, src, &body.parse().unwrap(), random).reply.unwrap()
    }

    #[test]
    fn a_cas_that_matches_only_an_old_state_fails_on_the_newest_and_counts_as_a_change() {
        const FAILED: &str = r#""type":"error","code":22,"text":"current value 2 is not 1""#;
        let mut outcomes = BTreeMap::new();
        for seed in 0..100 {
            let mut random = Streams::new(seed).stream("test");
            let mut store = SeqKv::new(false);
            ask(&mut store, "n1", r#"{"type": "write", "key": "x", "value": 1}"#, &mut random);
            ask(&mut store, "n1", r#"{"type": "write", "key": "x", "value": 2}"#, &mut random);
            let cas = r#"{"type": "cas", "key": "x", "from": 1, "to": 3}"#;
            let reply = ask(&mut store, "n2", cas, &mut random);
            *outcomes.entry((reply, store.last, store.seen["n2"], store.undo.len())).or_insert(0) += 1;
            assert_eq!(store.newest[&"x".into()], 2.into());
        }
        let missing = r#""type":"error","code":20,"text":"key does not exist""#;
        let seen: Vec<_> =
            outcomes.keys().map(|(reply, last, seen, undo)| (reply.as_str(), (last, seen, undo))).collect();
        // From the empty state; from the newest; and from the one with 1, by way of the newest.
        assert_eq!(seen, [(missing, (&2, &0, &2)), (FAILED, (&2, &2, &2)), (FAILED, (&3, &3, &3))]);
        assert!(outcomes.values().all(|count| (15..=52).contains(count)), "{outcomes:?}");
    }

    #[test]
    fn a_write_of_a_value_in_an_old_state_may_change_nothing() {
        let mut outcomes = BTreeMap::new();
        for seed in 0..100 {
            let mut random = Streams::new(seed).stream("test");
            let mut store = SeqKv::new(false);
            for (src, value) in [("n1", 1), ("n1", 2), ("n1", 2), ("n2", 1)] {
                let write = format!(r#"{{"type": "write", "key": "x", "value": {value}}}"#);
                assert_eq!(ask(&mut store, src, &write, &mut random), r#""type":"write_ok""#);
            }
            let x = store.newest[&"x".into()].clone();
            *outcomes.entry((x, store.last, store.seen["n2"])).or_insert(0) += 1;
        }
        let seen: Vec<_> = outcomes.keys().collect();
        assert_eq!(seen, [&(1.into(), 3, 3), &(2.into(), 2, 1)]);
        assert!((15..=52).contains(&outcomes[&(2.into(), 2, 1)]), "{outcomes:?}");
    }

    #[test]
    fn the_recorded_state_of_a_client_is_that_of_its_last_reply() {
        let mut forgotten = 0;
        for seed in 0..100 {
            let mut random = Streams::new(seed).stream("test");
            let mut store = SeqKv::new(false);
            for state in 1..=100 {
                let write = format!(r#"{{"type": "write", "key": "x", "value": {state}}}"#);
                ask(&mut store, "n1", &write, &mut random);
            }
            let answer = store.handle(
                Duration::ZERO,
                "n2",
                &r#"{"type": "read", "key": "x"}"#.parse().unwrap(),
                &mut random,
            );
            let state = store.seen["n2"];
            assert_eq!(answer.reply.unwrap(), format!(r#""type":"read_ok","value":{state}"#));
            assert!(state >= 69, "{state}");
            assert!(answer.would.is_none() || state == 69, "{state}");
            forgotten += u32::from(answer.would.is_some());
        }
        // 69 of the 101 states are forgotten.
        assert!((50..=87).contains(&forgotten), "{forgotten}");
    }

    #[test]
    fn the_number_of_states_equals_maelstroms() {
        let mut random = Streams::new(1).stream("test");
        let mut store = SeqKv::new(false);
        for value in 0..100 {
            ask(
                &mut store,
                "n1",
                &format!(r#"{{"type": "write", "key": 0, "value": {value}}}"#),
                &mut random,
            );
        }
        let states: Vec<_> = (0..STATES).map(|lag| store.value(&0.into(), lag).cloned().unwrap()).collect();
        assert_eq!(states, (68..100).rev().map(Value::from).collect::<Vec<_>>());
        assert_eq!(store.undo.len(), STATES - 1);
    }

    #[test]
    fn a_stale_answer_has_the_time_at_which_its_value_was_overwritten() {
        let mut stale = 0;
        for seed in 0..100 {
            let mut random = Streams::new(seed).stream("test");
            let mut store = SeqKv::new(false);
            // The second write changes nothing, the third does, and the fourth is about another key.
            for (second, key, value) in [(1, "x", 1), (2, "x", 1), (3, "x", 2), (4, "y", 1)] {
                let write = format!(r#"{{"type": "write", "key": "{key}", "value": {value}}}"#);
                store.handle(Duration::from_secs(second), "n1", &write.parse().unwrap(), &mut random);
            }
            let read = r#"{"type": "read", "key": "x"}"#.parse().unwrap();
            let answer = store.handle(Duration::from_secs(9), "n2", &read, &mut random);
            let expected = match answer.reply.as_deref() {
                Some(r#""type":"read_ok","value":2"#) => None,
                Some(r#""type":"read_ok","value":1"#) => Some(Duration::from_secs(3)),
                _ => Some(Duration::from_secs(1)),
            };
            assert_eq!(answer.stale_since, expected, "{answer:?}");
            stale += u32::from(expected.is_some());
        }
        assert!((20..=80).contains(&stale), "{stale}");
    }
}
