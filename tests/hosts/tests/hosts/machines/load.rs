//! The clients of a trial, and what they have seen.

use std::{
    cell::{Cell, RefCell},
    collections::{BTreeMap, BTreeSet},
    net::SocketAddr,
    ops::Range,
    time::{Duration, Instant},
};

use maelstrom::Error;
use serde_json::{Value, json};
use tokio::{sync::RwLock, time::sleep};

use crate::{any_client::Client, curl::curl_at, history::History, nodes::Store, support::until};

pub(super) const CLIENTS: u64 = 6;
pub(super) const KEYS: u64 = 20;
/// Each call starts a process.
const CURL_PAUSE: Duration = Duration::from_millis(200);

pub(super) struct Load {
    has_mistakes: bool,
    pub(super) history: History,
    /// What the increments have returned.
    pub(super) totals: RefCell<BTreeSet<u64>>,
    pub(super) unknown_increments: Cell<u64>,
    /// When the increments of each client have succeeded.
    successes: RefCell<BTreeMap<u64, Vec<Instant>>>,
    /// Who has made each call, when it has ended, and how long it took with all its attempts.
    calls: RefCell<Vec<(Caller, Instant, Duration)>>,
    /// Each call holds it for reading, so its writer pauses the load.
    pub(super) gate: RwLock<()>,
    pub(super) is_over: Cell<bool>,
}

#[derive(Clone, Copy, PartialEq)]
enum Caller {
    Typed,
    Curl,
}

impl Load {
    pub(super) fn new(has_mistakes: bool) -> Self {
        Self {
            has_mistakes,
            history: History::new(),
            totals: RefCell::default(),
            unknown_increments: Cell::default(),
            successes: RefCell::default(),
            calls: RefCell::default(),
            gate: RwLock::default(),
            is_over: Cell::default(),
        }
    }

    /// Reads a key, changes the value that it has read, and writes another one; then the same with the next key.
    pub(super) async fn use_registers(&self, number: u64, client: &Client<Store>) {
        let (mut process, mut known) = (number, 0);

        for count in (0..).take_while(|_| !self.is_over.get()) {
            sleep(Duration::from_millis(10)).await;
            let _turn = self.gate.read().await;
            let (key, new, is_forgetful) =
                ((number + count / 3) % KEYS, count * CLIENTS + number, self.has_mistakes);

            let (f, mut value) = match count % 3 {
                0 => ("read", json!([key, null])),
                1 => ("cas", json!([key, [known, new]])),
                _ => ("write", json!([key, new])),
            };
            self.history.push(process, "invoke", f, &value);

            let call = client.call(async move |store| match count % 3 {
                0 => store.read(key).read_only().await,
                1 => store.cas(key, known, new).await.map(|()| None).map_err(Error::from),
                _ if is_forgetful => store.write_forgetfully(key, new).await.map(|()| None),
                _ => store.write(key, new).await.map(|()| None),
            });
            match self.timed(Caller::Typed, call).await {
                Ok(read) => {
                    if f == "read" {
                        (known, value) = (read.unwrap_or(0), json!([key, read]));
                    }
                    self.history.push(process, "ok", f, &value);
                }
                Err(error) if error.is_definite() => self.history.push(process, "fail", f, &value),
                // The operation may still happen, so its process never continues.
                Err(_) => {
                    self.history.push(process, "info", f, &value);
                    process += CLIENTS;
                }
            }
        }
    }

    pub(super) async fn count(&self, number: u64, client: &Client<Store>) {
        let has_mistakes = self.has_mistakes;

        while !self.is_over.get() {
            let _turn = self.gate.read().await;
            let call = client.call(async move |store| {
                if has_mistakes { store.increment().read_only().await } else { store.increment().await }
            });

            match self.timed(Caller::Typed, call).await {
                Ok(total) => {
                    self.acknowledge(total);
                    self.successes.borrow_mut().entry(number).or_default().push(Instant::now());
                }
                Err(error) => self
                    .unknown_increments
                    .set(self.unknown_increments.get() + u64::from(!error.is_definite())),
            }
        }
    }

    /// Repeats each increment with its key at the next address, as a proxy does.
    pub(super) async fn count_by_curl(&self, number: usize, addresses: &[SocketAddr]) {
        for count in (0..u64::MAX).take_while(|_| !self.is_over.get()) {
            sleep(CURL_PAUSE).await;
            let _turn = self.gate.read().await;

            let key = format!("-HIdempotency-Key:curl-{number}-{count}");
            let mut addresses = addresses.iter().cycle().skip(number);
            let call = until("curl succeeds", async || {
                let (_, body) =
                    curl_at(*addresses.next()?, "/increment", &["-d{}", "--max-time", "2", &key], "").await;
                body.parse::<Value>().ok()?["total"].as_u64()
            });
            self.acknowledge(self.timed(Caller::Curl, call).await);
        }
    }

    /// Prints the longest calls that have ended during each step, and in all.
    pub(super) fn print_longest_calls(&self, steps: &[(Instant, String)]) {
        let calls = self.calls.borrow();
        let print = |name: &str, span: Range<Instant>| {
            let [typed, curl] = [Caller::Typed, Caller::Curl].map(|wanted| {
                let within = calls.iter().filter(|(caller, end, _)| *caller == wanted && span.contains(end));
                within.map(|(.., time)| time).max().map_or("-".to_owned(), |time| format!("{time:.1?}"))
            });
            println!("{typed:>9} {curl:>9}  {name}");
        };

        println!("{:>9} {:>9}", "typed", "curl");
        let ends = steps.iter().skip(1).map(|(start, _)| *start).chain([Instant::now()]);
        for ((start, name), end) in steps.iter().zip(ends) {
            print(name, *start..end);
        }
        print("the longest call of all", self.history.begun..Instant::now());
    }

    /// Waits for more increments than can be under way.
    pub(super) async fn progress(&self) {
        let goal = self.totals.borrow().len() + 50;
        until("the clients succeed", async || (self.totals.borrow().len() >= goal).then_some(())).await;
    }

    /// Waits for this time.
    pub(super) async fn longest_gap_within(&self, time: Duration) -> Duration {
        let began = Instant::now();
        sleep(time).await;

        let gap = self.longest_gap(began);
        println!("  no client waits longer than {gap:.1?}");
        gap
    }

    /// Returns the longest time since then in which one client has had no success.
    pub(super) fn longest_gap(&self, since: Instant) -> Duration {
        let of_client = |times: &Vec<Instant>| {
            let times: Vec<Instant> = [since]
                .into_iter()
                .chain(times.iter().copied().filter(|time| *time > since))
                .chain([Instant::now()])
                .collect();
            times.windows(2).map(|pair| pair[1] - pair[0]).max()
        };
        self.successes.borrow().values().filter_map(of_client).max().unwrap()
    }

    fn acknowledge(&self, total: u64) {
        assert!(self.totals.borrow_mut().insert(total), "two increments have returned {total}");
    }

    async fn timed<T>(&self, caller: Caller, call: impl Future<Output = T>) -> T {
        let began = Instant::now();
        let outcome = call.await;

        self.calls.borrow_mut().push((caller, Instant::now(), began.elapsed()));
        outcome
    }
}
