//! `lww-kv`, an eventually consistent key-value store, in which the last write wins.

use std::{collections::BTreeMap, time::Duration};

use maelstrom_check::__private::CompactSort;

use super::{
    Answer, Service,
    kv::{KNOWN, Request},
    unsupported::UnsupportedRequests,
};
use crate::{Quirk, Value, base::random::Stream};

/// The number of replicas in Maelstrom's documentation.
const REPLICAS: usize = 5;

/// The number of replicas in Maelstrom's code.
const MAELSTROM_REPLICAS: usize = 2;

const WOULD_NOT_CONVERGE: &str = "send each lww-kv request to one of two replicas at random, and never synchronise them, so that a read can miss even an old write";

const WOULD_NOT_CREATE: &str = "ignore create_if_not_exists of a cas to lww-kv and answer error 20";

/// An eventually consistent store: several replicas, each with a Lamport clock and a timestamp for each key.
///
/// Before each request, a random replica is merged into another one. Then a random replica handles the request. If two
/// replicas have different values for a key, the one with the later timestamp wins, or, if these are equal, the one
/// that is merged in.
///
/// # Convergence
///
/// A value that is not overwritten reaches all replicas after 21 requests on average, by any client and for any keys.
/// Without requests nothing is merged. Until then, reads may or may not return it. Since replicas have their own
/// clocks, a write to a replica that is behind may get an earlier timestamp than the previous value, and be lost
/// although it was acknowledged. If two values have the same timestamp, either may win.
///
/// # Differences from Maelstrom
///
/// Maelstrom's documentation describes five replicas that are merged. Its code has two, and drops the result of merging
/// them (`Quirk::LwwKvNeverConverges`), so that a value written to one never reaches the other, and half of all reads miss it.
/// A test that waits for convergence would never end. This store follows the documentation. Also, Maelstrom ignores
/// `create_if_not_exists` here, and prints the second value of error 22 without quotes (`Quirk::LwwKvNeverCreates`). This store
/// behaves like the others.
#[derive(Debug)]
pub(super) struct LwwKv {
    compat: bool,
    replicas: Vec<Replica>,
    unsupported: UnsupportedRequests,
}

#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
struct Replica {
    clock: u64,
    entries: BTreeMap<Value, Entry>,
}

#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
struct Entry {
    time: u64,
    value: Value,
}

impl LwwKv {
    pub(super) fn new(compat: bool) -> Self {
        let replicas = if compat { MAELSTROM_REPLICAS } else { REPLICAS };
        Self {
            compat,
            replicas: vec![Replica::default(); replicas],
            unsupported: UnsupportedRequests::new("lww-kv", KNOWN, compat),
        }
    }

    /// Gives all replicas a value.
    pub(super) fn restore(&mut self, key: &Value, value: &Value) {
        self.replicas.iter_mut().for_each(|replica| replica.set(key, value.clone()));
    }

    /// Merges a random replica into a random one.
    fn merge_random(&mut self, random: &mut Stream) {
        let [source, destination] = [(); 2].map(|()| random.index(self.replicas.len()));
        // If both are the same replica, this is an error, and there is nothing to merge.
        if let Ok([source, destination]) = self.replicas.get_disjoint_mut([source, destination]) {
            destination.merge(source);
        }
    }
}

impl Replica {
    fn merge(&mut self, source: &Self) {
        self.clock = self.clock.max(source.clock);
        for (key, theirs) in &source.entries {
            match self.entries.get_mut(key) {
                Some(ours) if ours.time > theirs.time || ours == theirs => {}
                Some(ours) => ours.clone_from(theirs),
                None => {
                    self.entries.insert(key.clone(), theirs.clone());
                }
            }
        }
    }

    fn set(&mut self, key: &Value, value: Value) {
        self.entries.insert(key.clone(), Entry { time: self.clock, value });
        self.clock += 1;
    }
}

impl Service for LwwKv {
    fn name(&self) -> &'static str {
        "lww-kv"
    }

    /// Sorts the replicas, which are interchangeable. The one with the latest write comes last.
    fn normalize(&mut self) {
        self.replicas.compact_sort();
    }

    fn handle(&mut self, _now: Duration, _src: &str, body: &Value, random: &mut Stream) -> Answer {
        let Some(mut request) = Request::read(body) else { return self.unsupported.answer(body) };
        // All replicas give the same reply to a write, and to requests for a key that was never written.
        let depends_on_replica = !request.is_write()
            && self.replicas.iter().any(|replica| replica.entries.contains_key(request.key));
        if self.compat {
            request = request.as_in_lww_kv();
        } else {
            self.merge_random(random);
        }

        let replica = random.index(self.replicas.len());
        let replica = &mut self.replicas[replica];
        let current = replica.entries.get(request.key).map(|entry| &entry.value);
        let (reply, written) = (request.reply(current), request.writes(current));
        let creates = current.is_none() && !request.is_write() && written.is_some();
        if let Some(value) = written {
            replica.set(request.key, value.clone());
        }

        let would = if self.compat {
            None
        } else if creates {
            Some((Quirk::LwwKvNeverCreates, WOULD_NOT_CREATE))
        } else {
            depends_on_replica.then_some((Quirk::LwwKvNeverConverges, WOULD_NOT_CONVERGE))
        };
        Answer {
            reply: Some(reply),
            would: would.map(|(quirk, text)| (quirk, text.to_owned())),
            stale_since: None,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::base::random::Streams;

    #[test]
    fn a_write_reaches_all_replicas_after_21_requests_on_average() {
        let key = Value::Null;
        let mut requests = 0;
        for seed in 0..2000 {
            let mut random = Streams::new(seed).stream("test");
            let mut store = LwwKv::new(false);
            store.replicas[0].set(&key, Value::Null);
            while !store.replicas.iter().all(|replica| replica.entries.contains_key(&key)) {
                store.merge_random(&mut random);
                requests += 1;
            }
        }
        // If k of 5 replicas have it, the next one gets it with probability k (5 - k) / 25: 20.83 requests; ± 4
        // standard errors.
        assert!((19.97..21.69).contains(&(f64::from(requests) / 2000.0)), "{requests}");
    }

    #[test]
    fn the_later_value_wins_or_with_equal_timestamps_the_one_that_is_merged_in() {
        let [mut a, mut b] = [Replica::default(), Replica::default()];
        a.set(&1.into(), "a".into());
        b.set(&1.into(), "b".into());
        b.set(&2.into(), "later".into());
        a.set(&3.into(), "x".into());
        a.set(&2.into(), "latest".into());

        let mut merged = b.clone();
        merged.merge(&a);
        assert_eq!(merged.entries[&1.into()].value, "a".into());
        assert_eq!(merged.entries[&2.into()].value, "latest".into());
        assert_eq!(merged.entries[&3.into()].value, "x".into());
        assert_eq!(merged.clock, 3);

        let mut merged = a.clone();
        merged.merge(&b);
        assert_eq!(merged.entries[&1.into()].value, "b".into());
        assert_eq!(merged.entries[&2.into()].value, "latest".into());
        assert_eq!(merged.clock, 3);
    }
}
