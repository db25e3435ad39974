//! The calls of one turn, and their timing.

use std::{
    cell::RefCell,
    time::{Duration, Instant, UNIX_EPOCH},
};

use futures_util::future::join_all;
use serde::{Deserialize, Serialize};

const KEYS: usize = 1_000;
/// All values have this many bytes.
pub(crate) const VALUE_BYTES: usize = 64;

#[derive(Clone, Copy, Debug, PartialEq, Serialize, Deserialize)]
pub(crate) enum Operation {
    Write,
    Read,
}

#[derive(Clone, Copy, Debug, PartialEq, Serialize, Deserialize)]
pub(crate) enum Access {
    /// All callers share one typed client, or one connection of gRPC.
    SharedClient,
    SeparateClients,
    /// Each caller has its own connection to the JSON API.
    Http,
}

#[derive(Clone, Copy, Serialize, Deserialize)]
pub(crate) struct Load {
    pub(crate) operation: Operation,
    pub(crate) access: Access,
    pub(crate) callers: usize,
    /// Without one, each key is used once.
    pub(crate) time: Option<Duration>,
}

#[derive(Clone, Copy, Serialize, Deserialize)]
pub(crate) struct Figures {
    pub(crate) calls: u32,
    pub(crate) per_second: f64,
    pub(crate) median: Duration,
    pub(crate) p99: Duration,
    pub(crate) longest: Duration,
}

impl Load {
    pub(crate) fn clients(self) -> usize {
        if self.access == Access::SharedClient { 1 } else { self.callers }
    }

    /// Each caller sends its next request when it has the last reply. `call` takes a key and a value, and panics unless it succeeds.
    pub(crate) async fn measure<C>(self, clients: &[C], call: impl AsyncFn(&C, String, String)) -> Figures {
        // A client's first call has to find the leader.
        join_all(clients.iter().map(|client| call(client, key(0), value(0)))).await;

        let began = Instant::now();
        let latencies = RefCell::new(Vec::new());
        let goes_on = |number: &usize| self.time.map_or(*number < KEYS, |time| began.elapsed() < time);

        let work = async |caller: usize| {
            for number in (caller..).step_by(self.callers).take_while(goes_on) {
                let sent = Instant::now();

                call(&clients[caller % clients.len()], key(number), value(number)).await;
                latencies.borrow_mut().push(sent.elapsed());
            }
        };
        join_all((0..self.callers).map(work)).await;
        let elapsed = began.elapsed();

        let mut latencies = latencies.into_inner();
        latencies.sort_unstable();

        let calls = u32::try_from(latencies.len()).expect("a turn is short");
        Figures {
            calls,
            per_second: f64::from(calls) / elapsed.as_secs_f64(),
            median: latencies[latencies.len() / 2],
            p99: latencies[latencies.len() * 99 / 100],
            longest: latencies[latencies.len() - 1],
        }
    }
}

fn key(number: usize) -> String {
    format!("key-{:04}", number % KEYS)
}

/// Never the same for long, since our storage skips a write that changes nothing.
fn value(number: usize) -> String {
    let nanos = UNIX_EPOCH.elapsed().unwrap_or_default().subsec_nanos();
    format!("{:>VALUE_BYTES$}", format!("{number}-{nanos}"))
}
